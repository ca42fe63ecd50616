package e2e

import (
	"bytes"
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
	return from.Do(func() error {
		conn, err := net.DialTimeout(network, to.String(), time.Second)
		if err != nil {
			return err
		}
		defer conn.Close()
		// Longer than a second: at one packet a second, redirects use up all of the kernel's rate limit for errors.
		if err := conn.SetDeadline(time.Now().Add(1200 * time.Millisecond)); err != nil {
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
	for _, mode := range []struct {
		name string
		in   *shared
	}{{"nftables", &bare}, {"iptables", &byIPTables}} {
		t.Run(mode.name, func(t *testing.T) {
			c := mode.in.corner(t)
			f := c.startFairlead(t, nil, "--dataplane")
			c.pool(t, "closed", "172.30.0.73/32", "fd30::73/128")
			c.create(t, &v1alpha1.L2Advertisement{ObjectMeta: meta1("closed")})
			web := c.service(t, "web", dualStack)
			c.backends(t, web)
			for _, a := range c.addresses(t, web) {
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
		})
	}
}

// An address that the nodes have as in kube-proxy's IPVS mode has one reply to each ping, and with the dataplane no error
// besides. No kernel of the lab has both IPVS and the nftables that the dataplane needs: make test-kernel runs TestPing with
// the real mode.
func TestPingAsWithIPVS(t *testing.T) {
	c := bare.corner(t)
	addresses := []netip.Addr{netip.MustParseAddr("172.30.0.76"), netip.MustParseAddr("fd30::76")}
	for _, n := range c.Nodes {
		run := func(script string) {
			_, err := n.Exec(context.Background(), "sh", "-ec", script)
			must(t, err)
		}
		run(`sysctl -qw net.ipv4.conf.all.arp_ignore=1
ip link add kube-ipvs0 type bridge
ip addr add 172.30.0.76/32 dev kube-ipvs0
ip addr add fd30::76/128 dev kube-ipvs0 nodad
nft 'table inet ipvs { chain input { type filter hook input priority 0; ct state new ip daddr 172.30.0.76 counter reject; ct state new ip6 daddr fd30::76 counter reject; }; }'`)
		t.Cleanup(func() {
			run("nft delete table inet ipvs; ip link del kube-ipvs0; sysctl -qw net.ipv4.conf.all.arp_ignore=0")
		})
	}
	f := c.startFairlead(t, nil, "--dataplane")
	c.pool(t, "ipvs", "172.30.0.76/32", "fd30::76/128")
	c.create(t, &v1alpha1.L2Advertisement{ObjectMeta: meta1("ipvs")})
	web := c.service(t, "web", dualStack)
	c.backends(t, web)
	pingsRejected := func() (rejected bool) {
		c.untilService(t, web, announced, true, "Announced")
		for _, a := range addresses {
			untilPinged(t, c.Client, a)
		}
		for _, n := range c.Nodes {
			rules, err := n.Exec(t.Context(), "nft", "list", "table", "inet", "ipvs")
			must(t, err)
			rejected = rejected || bytes.Count(rules, []byte("packets 0 ")) < len(addresses)
		}
		return rejected
	}
	if pingsRejected() {
		t.Error("the client gets errors despite the dataplane")
	}
	for i, n := range c.Nodes {
		stopAll(t, f.speakers[i])
		c.start(t, n.Name)
		f.speakers[i] = c.speaker(n.Name)
		must(t, f.speakers[i].Ready(t.Context()))
	}
	if !pingsRejected() {
		t.Error("the rules of this test reject nothing")
	}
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
