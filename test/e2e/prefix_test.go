package e2e

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strconv"
	"testing"
	"time"

	"github.com/mdlayher/ndp"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/test/lab"
)

// acceptPrefixes has the nodes and the client form addresses from router advertisements until the test ends.
func (c *corner) acceptPrefixes(t *testing.T) {
	t.Helper()
	for _, h := range append([]*lab.Host{c.Client}, c.Nodes...) {
		accept := func(value string) {
			_, err := h.Exec(context.Background(), "sh", "-c", "echo "+value+" >/proc/sys/net/ipv6/conf/eth0/accept_ra")
			must(t, err)
		}
		accept("2")
		t.Cleanup(func() { accept("0") })
	}
	t.Cleanup(func() { c.expirePrefix(t, "2001:db8::/32") })
}

// expirePrefix removes the prefix from the hosts. An advertisement cannot do so in less than two hours (RFC 4862, 5.5.3).
func (c *corner) expirePrefix(t *testing.T, prefix string) {
	t.Helper()
	for _, h := range append([]*lab.Host{c.Client}, c.Nodes...) {
		c.ip(t, h, "-6 addr flush dev eth0 to "+prefix, "-6 route flush root "+prefix)
	}
}

// advertisePrefix sends a router advertisement.
func (c *corner) advertisePrefix(t *testing.T, prefix string, preferred time.Duration) {
	t.Helper()
	must(t, c.Router.Do(func() error {
		eth0, err := net.InterfaceByName("eth0")
		if err != nil {
			return err
		}
		eth0.Name = strconv.Itoa(eth0.Index) // Go caches the index of a name across namespaces
		conn, _, err := ndp.Listen(eth0, ndp.LinkLocal)
		if err != nil {
			return err
		}
		defer conn.Close()
		return conn.WriteTo(&ndp.RouterAdvertisement{Options: []ndp.Option{&ndp.PrefixInformation{
			Prefix: netip.MustParseAddr(prefix), PrefixLength: 64, OnLink: true, AutonomousAddressConfiguration: true, ValidLifetime: time.Hour, PreferredLifetime: preferred,
		}}}, nil, netip.IPv6LinkLocalAllNodes())
	}))
}

func (c *corner) untilPool(t *testing.T, p *v1alpha1.IPAddressPool, ok bool, reason string, words ...string) {
	t.Helper()
	lab.Eventually(t, 3*soon, func() error { // speakers repeat what fails before they report it
		return errors.Join(c.api.Get(t.Context(), client.ObjectKeyFromObject(p), p), checkCondition(p.Status.Conditions, ready, ok, reason, words...))
	})
}

func exampleProviderPrefix(t *testing.T, c *corner) {
	const old, next = "2001:db8:1:1::", "2001:db8:2:1::"
	pool := &v1alpha1.IPAddressPool{ObjectMeta: meta1("lan")}
	c.untilPool(t, pool, false, v1alpha1.ReasonNoPrefix, "default route")
	c.poolWith(t, "routed", func(s *v1alpha1.IPAddressPoolSpec) {
		s.AutoAssign, s.PrefixFrom = new(bool), &v1alpha1.PrefixFrom{Interface: "eth*", MinLength: 56, SubnetID: ptr.To[int32](16), Range: "::1-::9"}
	})
	web := c.service(t, "web", onlyIPv6, shares("key"))
	c.backends(t, web)
	dns := c.service(t, "dns", dualStack, exactly("172.30.0.105,::1053"))
	routed := c.service(t, "routed", onlyIPv6, fromPool("routed"))
	c.acceptPrefixes(t)
	c.advertisePrefix(t, old, time.Hour)
	c.has(t, web, old+"1000")
	c.has(t, dns, "172.30.0.105", old+"1053")
	c.has(t, routed, "2001:db8:1:10::1")
	sharer := c.service(t, "sharer", onlyIPv6, shares("key"), ports("TCP/81"))
	c.has(t, sharer, old+"1000")
	claim := c.claim(t, "kept", claimFamilies("IPv6"))
	c.reserved(t, claim, "lan", old+"1001")
	served(t, c.Client, ingress(web)[0])
	probe := c.Client.ProbeUDP(netip.AddrPortFrom(ingress(web)[0], 80), patiently)
	defer probe.Stop()
	answered(t, probe, 1)

	// One node's prefix does not count. That of the router gives every Service a second address.
	c.ip(t, c.Node("n3"), "addr add 2001:db8:bad::3/64 dev eth0 nodad")
	c.advertisePrefix(t, next, time.Hour)
	c.has(t, web, old+"1000", next+"1000")
	c.has(t, sharer, old+"1000", next+"1000")
	c.has(t, dns, "172.30.0.105", old+"1053", next+"1053")
	served(t, c.Client, ingress(web)[1])
	t.Run("another pool with a second address", func(t *testing.T) {
		c.pool(t, "static", next+"1000/128")
		c.refused(t, c.service(t, "rival", onlyIPv6, fromPool("static"), externalIPs(next+"1053")), "Exhausted")
	})

	// The old prefix is deprecated while no controller runs.
	c.withoutController(t, func() {
		c.advertisePrefix(t, old, 0)
	})
	c.untilPrints(t, []string{"explain", "pool", "lan"}, old+"/64, Deprecated")
	for _, state := range []string{"Preferred", "Deprecated"} {
		c.untilControllerValue(t, 1, "fairlead_pool_prefixes", `pool="lan"`, state)
	}
	c.reserved(t, claim, "lan", next+"1001")
	c.has(t, dns, "172.30.0.105", next+"1053", old+"1053")
	c.has(t, c.service(t, "late", onlyIPv6), next+"1002")
	c.has(t, web, next+"1000", old+"1000")
	if r := probe.Stop(); lost(r) > 0 {
		t.Errorf("a client of the old address: %v", r)
	}
	c.expirePrefix(t, old+"/64")
	c.has(t, web, next+"1000")
	c.has(t, routed, "2001:db8:2:10::1")

	// The provider is down.
	c.advertisePrefix(t, next, 0)
	c.untilPool(t, pool, false, v1alpha1.ReasonNoPrefix)
	c.has(t, web, next+"1000")
}
