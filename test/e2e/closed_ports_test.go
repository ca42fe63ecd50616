package e2e

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/test/lab"
)

// byIPTables is bare with kube-proxy in its iptables mode.
var byIPTables = shared{options: lab.Options{ProxyMode: "iptables"}, prepare: (*lab.Lab).Install}

// knock sends something to a port, and returns the error that comes back.
func knock(from *lab.Host, network string, to netip.AddrPort) error {
	// Longer than a second: at one packet a second, redirects use up all of the kernel's rate limit for errors. And
	// TCP may act only on the ICMP error for its second SYN, if the first one arrives while connect(2) holds the socket.
	const patience = 1500 * time.Millisecond
	return from.Do(func() error {
		conn, err := net.DialTimeout(network, to.String(), patience)
		if err != nil {
			return err
		}
		defer conn.Close()
		if err := conn.SetDeadline(time.Now().Add(patience)); err != nil {
			return err
		}
		if _, err := conn.Write([]byte("x")); err != nil {
			return err
		}
		_, err = conn.Read(make([]byte, 1))
		return err
	})
}

// untilRefused waits until a closed port is refused by TCP and UDP. For ten seconds after an address was
// announced, packets for its closed ports are dropped.
func untilRefused(t *testing.T, from *lab.Host, to netip.Addr) {
	t.Helper()
	for _, network := range []string{"tcp", "udp"} {
		lab.Eventually(t, 2*soon, func() error {
			if err := knock(from, network, netip.AddrPortFrom(to, 81)); !errors.Is(err, syscall.ECONNREFUSED) {
				return fmt.Errorf("%s knocks at %s port 81 of %s: %w, want it refused", from.Name, network, to, err)
			}
			return nil
		})
	}
}

// tables returns the names of a node's nftables tables.
func tables(t *testing.T, n *lab.Host) string {
	t.Helper()
	out, err := n.Exec(t.Context(), "nft", "list", "tables")
	must(t, err)
	return string(out)
}

// Closed ports of an address are refused at once, and open ones served, whatever rules kube-proxy
// writes. No rule is left when the speaker ends, or is killed.
func TestClosedPorts(t *testing.T) {
	t.Run("nftables", func(t *testing.T) { closedPorts(t, bare.corner(t)) })
	t.Run("iptables", func(t *testing.T) { closedPorts(t, byIPTables.corner(t)) })
}

func TestClosedPortsWithIPVS(t *testing.T) {
	requireIPVS(t)
	closedPorts(t, bare.corner(t))
}

func closedPorts(t *testing.T, c *corner) {
	f := c.startFairlead(t, nil, "--dataplane")
	for _, a := range c.openPort(t) {
		// The client behind the router waits for the end of the ten seconds. The one in the LAN would use up
		// its ICMP errors meanwhile: docs/ping.md, "Refuse closed ports".
		for _, from := range []*lab.Host{c.Far, c.Client} {
			served(t, from, a)
			untilRefused(t, from, a)
			served(t, from, a)
			untilPinged(t, from, a)
		}
	}
	untilValue(t, c.Nodes, 2, "fairlead_dataplane_addresses")
	must(t, f.speakers[0].Kill())
	stopAll(t, f.speakers[1:]...)
	for _, n := range c.Nodes {
		lab.Eventually(t, soon, func() error {
			if found := tables(t, n); strings.Contains(found, "fairlead") {
				return fmt.Errorf("%s still has the table: %s", n.Name, found)
			}
			return nil
		})
	}
}

// openPort returns the addresses of a new Service, one of each family.
func (c *corner) openPort(t *testing.T) []netip.Addr {
	t.Helper()
	c.pool(t, "closed", "172.30.0.73/32", "fd30::73/128")
	c.create(t, &v1alpha1.L2Advertisement{ObjectMeta: meta1("closed")})
	web := c.service(t, "web", dualStack)
	c.backends(t, web)
	return c.addresses(t, web)
}

// In IPVS mode kube-proxy rejects echo requests. With the dataplane a client gets the replies alone.
func TestPingErrorsWithIPVS(t *testing.T) {
	requireIPVS(t)
	c := bare.corner(t)
	f := c.startFairlead(t, nil)
	addresses := c.openPort(t)
	untilRejected := func(want bool) {
		t.Helper()
		for _, a := range addresses {
			served(t, c.Far, a)
			lab.Eventually(t, soon, func() error {
				before := unreachables(t, c.Far)
				err := ping(t, c.Far, a, 56)
				if rejected := unreachables(t, c.Far) != before; err == nil && rejected != want {
					err = fmt.Errorf("pings of %s are rejected: %t, want %t", a, rejected, want)
				}
				return err
			})
		}
	}
	untilRejected(true)
	for i, n := range c.Nodes {
		c.restartSpeaker(t, n.Name, "--dataplane")
		f.speakers[i] = c.speaker(n.Name)
	}
	untilValue(t, c.Nodes, 2, "fairlead_dataplane_addresses")
	untilRejected(false)
}

// unreachables returns the counters of the errors "destination unreachable" that a host has received.
func unreachables(t *testing.T, h *lab.Host) string {
	t.Helper()
	out, err := h.Exec(t.Context(), "nstat", "--ignore", "--noupdate", "--json", "IcmpInDestUnreachs", "Icmp6InDestUnreachs")
	must(t, err)
	return string(out)
}

// A packet for a closed port of a BGP address does not travel between the router and the node until its
// hop limit is used up.
func TestClosedPortsByBGP(t *testing.T) {
	c := peered(t)
	c.defaultRoute(t, c.Routers()[0])
	for _, n := range c.Nodes {
		stopAll(t, c.Process("speaker-"+n.Name))
		c.startSpeaker(t, n.Name, "--dataplane")
		t.Cleanup(func() {
			stopAll(t, c.Process("speaker-"+n.Name))
			c.startSpeaker(t, n.Name)
		})
	}
	c.advertise(t, "closed")
	_, a := c.web(t)
	from := c.Routers()[0].Client
	servedByAll(t, from, a)
	untilRefused(t, from, a)
	servedByAll(t, from, a)
}

// defaultRoute has the nodes send what they have no other route for to a BGP router, as is usual.
func (c *bgpCorner) defaultRoute(t *testing.T, r *lab.Router) {
	t.Helper()
	for _, n := range c.Nodes {
		set := func(gateway netip.Addr) {
			_, err := n.Exec(context.Background(), "ip", "route", "replace", "default", "via", gateway.String())
			must(t, err)
		}
		set(r.IPv4)
		t.Cleanup(func() { set(c.Router.IPv4) })
	}
}
