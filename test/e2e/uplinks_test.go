package e2e

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/test/lab"
)

// needs skips a test on a kernel that has no such interfaces: `ip link add` gets these words.
func (c *corner) needs(t *testing.T, link string) {
	t.Helper()
	if _, err := c.Observer.Exec(t.Context(), append([]string{"ip", "link", "add", "name", "probe7"}, strings.Fields(link)...)...); err != nil {
		t.Skipf("make test-kernel runs this test on a kernel that has such interfaces: %v", err)
	}
	c.ip(t, c.Observer, "link del probe7")
}

// ip runs ip commands on a host.
func (c *corner) ip(t *testing.T, h *lab.Host, commands ...string) {
	t.Helper()
	for _, words := range commands {
		_, err := h.Exec(context.Background(), append([]string{"ip"}, strings.Fields(words)...)...)
		must(t, err)
	}
}

// Clients reach an address on a bond, and on a VLAN above it, after the bond has changed its active
// port. The policy fail_over_mac decides whether the bond's MAC address changes with that.
func TestBondUplink(t *testing.T) {
	c := cluster.corner(t)
	addresses := c.servicesOnBond(t)
	for _, policy := range []string{"none", "active", "follow"} {
		t.Run("fail_over_mac "+policy, func(t *testing.T) {
			c.failEachPort(t, c.bond(t, c.Node("n1"), "active-backup fail_over_mac "+policy), addresses)
		})
	}
}

// The same with LACP between the node and the switch.
func TestLACPUplink(t *testing.T) {
	c := cluster.corner(t)
	addresses := c.servicesOnBond(t)
	ports := c.bond(t, c.Node("n1"), "802.3ad lacp_rate fast")
	undo, err := lab.Aggregate(t.Context(), ports...)
	must(t, err)
	t.Cleanup(func() { must(t, undo()) })
	c.failEachPort(t, ports, addresses)
}

// servicesOnBond creates Services in the subnets of a bond and its VLAN, and returns their addresses.
func (c *corner) servicesOnBond(t *testing.T) (addresses []netip.Addr) {
	t.Helper()
	c.needs(t, "type bond")
	c.needs(t, "link eth0 type vlan id 7")
	c.pool(t, "bond", "172.30.78.100/31", "fd30:0:0:78::100/127")
	c.pool(t, "vlan", "172.30.79.100/31", "fd30:0:0:79::100/127")
	c.create(t, &v1alpha1.L2Advertisement{ObjectMeta: meta1("all")})
	c.ip(t, c.Client,
		"addr add 172.30.78.200/24 dev eth0", "addr add fd30:0:0:78::200/64 dev eth0 nodad",
		"link add link eth0 name eth0.7 type vlan id 7", "link set eth0.7 up",
		"addr add 172.30.79.200/24 dev eth0.7", "addr add fd30:0:0:79::200/64 dev eth0.7 nodad")
	t.Cleanup(func() {
		c.ip(t, c.Client, "link del eth0.7", "addr del 172.30.78.200/24 dev eth0", "addr del fd30:0:0:78::200/64 dev eth0")
	})
	for _, pool := range []string{"bond", "vlan"} {
		svc := c.service(t, pool, dualStack, annotated(v1alpha1.AnnotationAddressPool, pool))
		c.backend(t, svc, "n2")
		addresses = append(addresses, c.addresses(t, svc)...)
	}
	return addresses
}

// failEachPort pulls and plugs the cables of a bond, one after the other, while clients use the addresses.
func (c *corner) failEachPort(t *testing.T, ports []*lab.Cable, addresses []netip.Addr) {
	t.Helper()
	var probes []*lab.Probe
	for _, a := range addresses {
		served(t, c.Client, a)
		p := c.Client.ProbeUDP(netip.AddrPortFrom(a, 80), calmly)
		t.Cleanup(func() { p.Stop() })
		answered(t, p, 20)
		probes = append(probes, p)
	}
	for _, port := range ports {
		must(t, port.Pull(t.Context()))
		for i, p := range probes {
			answered(t, p, 20)
			t.Logf("%s after %s failed: %v", addresses[i], port.Interface, p.Report())
		}
		must(t, port.Plug(t.Context()))
		answered(t, probes[0], 30) // LACP takes seconds to use a port again
	}
	for i, p := range probes {
		if r := p.Stop(); r.LongestOutage > longestOutage {
			t.Errorf("%s was not reachable for %v, want at most %v", addresses[i], r.LongestOutage, longestOutage)
		}
	}
}

// bond gives the node a bond of two cables, in this mode, with a VLAN. It goes when the
// test ends.
func (c *corner) bond(t *testing.T, node *lab.Host, mode string) (ports []*lab.Cable) {
	t.Helper()
	c.ip(t, node, "link add bond7 type bond miimon 50 mode "+mode)
	t.Cleanup(func() { c.ip(t, node, "link del bond7") })
	for i := range 2 {
		name := fmt.Sprintf("port%d", i)
		cable, err := node.AddCable(t.Context(), name, net.HardwareAddr{2, 0, 0, 0, 0x78, byte(1 + i)}, netip.Prefix{})
		must(t, err)
		t.Cleanup(func() { must(t, cable.Remove(context.Background())) })
		c.ip(t, node, "link set "+name+" down", "link set "+name+" master bond7")
		ports = append(ports, cable)
	}
	c.ip(t, node,
		"link set bond7 up", "addr add 172.30.78.1/24 dev bond7", "addr add fd30:0:0:78::1/64 dev bond7 nodad",
		"link add link bond7 name bond7.7 type vlan id 7", "link set bond7.7 up",
		"addr add 172.30.79.1/24 dev bond7.7", "addr add fd30:0:0:79::1/64 dev bond7.7 nodad")
	return ports
}

// A dummy interface has a subnet, and no client behind it.
func TestDummyInterface(t *testing.T) {
	c := cluster.corner(t)
	c.needs(t, "type dummy")
	c.ip(t, c.Node("n1"), "link add inner7 type dummy", "link set inner7 up", "addr add 172.30.80.1/24 dev inner7")
	t.Cleanup(func() { c.ip(t, c.Node("n1"), "link del inner7") })
	c.pool(t, "inner", "172.30.80.100/32")
	c.create(t, &v1alpha1.L2Advertisement{ObjectMeta: meta1("all")})
	svc := c.service(t, "web")
	c.backend(t, svc, "n1")
	c.untilService(t, svc, announced, false, "NoSubnet", "172.30.80.100")
}

// Delay, jitter, reordering and loss on all nodes move no address, and a node that fails is replaced
// all the same.
func TestUnreliableNetwork(t *testing.T) {
	const (
		phase = 30 * time.Second
		setup = "tc qdisc replace dev eth0 root netem "
	)
	f := newFailover(t)
	run := func(command string) error {
		var err error
		for _, n := range f.Nodes {
			if _, e := n.Exec(context.Background(), strings.Fields(command)...); e != nil {
				err = e
			}
		}
		return err
	}
	if err := run(setup + "delay 1ms"); err != nil {
		t.Skipf("this kernel has no netem; make test-kernel runs this test in one that has: %v", err)
	}
	t.Cleanup(func() { must(t, run("tc qdisc del dev eth0 root")) })
	a := f.addresses[0]
	for _, quality := range []string{
		"delay 5ms 2ms loss 1%",
		"delay 20ms 10ms loss 2% reorder 5% 50%",
		"delay 50ms 20ms distribution normal loss 5% duplicate 1%",
	} {
		t.Run(quality, func(t *testing.T) {
			w := f.begin(t, a)
			must(t, run(setup+quality))
			steadily(t, phase, func() error {
				if changes := w.seen.Changes(); len(changes) != 1 {
					return fmt.Errorf("false failover\n%v", w.seen)
				}
				return nil
			})
			t.Logf("no failover within %v: %v", phase, w.probe.Report())
			must(t, pull(f, w.owner))
			next := onlyOwner(t, w.seen, soon, w.owner)
			t.Logf("%s took over from %s: %v", next, w.owner, w.probe.Stop())
			must(t, run(setup+"delay 1ms")) // begin needs many answers in a row
			f.heal(t)
		})
	}
}
