package e2e

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/test/lab"
)

const reachable = v1alpha1.ConditionReachable

func probed(s *v1alpha1.IPAddressPoolSpec) { s.Probe = &v1alpha1.Probe{PeriodSeconds: 1} }

// observed waits for a condition that follows from observations, which repeat what fails for some seconds. The
// reason "" waits until the Service does not have the condition.
func (c *corner) observed(t *testing.T, svc *corev1.Service, typ, reason string, words ...string) {
	t.Helper()
	lab.Eventually(t, time.Minute, func() error {
		if err := c.api.Get(t.Context(), client.ObjectKeyFromObject(svc), svc); err != nil {
			return err
		}
		if got := meta.FindStatusCondition(svc.Status.Conditions, typ); got == nil && reason == "" || got != nil && got.Reason == reason && hasAll(got.Message, words...) {
			return nil
		}
		return fmt.Errorf("want %s %s %q, have %s", typ, reason, words, formatConditions(svc.Status.Conditions))
	})
}

// filter adds an nftables rule to the hosts, before those of kube-proxy, until remove is called or the test ends.
func filter(t *testing.T, family, hook, rule string, hosts ...*lab.Host) (remove func()) {
	t.Helper()
	nft := func(command string) {
		for _, h := range hosts {
			_, err := h.Exec(context.Background(), "nft", command)
			must(t, err)
		}
	}
	nft(fmt.Sprintf("table %s e2e { chain c { type filter hook %s priority -150; %s; }; }", family, hook, rule))
	remove = sync.OnceFunc(func() { nft("delete table " + family + " e2e") })
	t.Cleanup(remove)
	return remove
}

// The probes find what only a client sees, while every other condition is True.
func exampleProbe(t *testing.T, c *corner) {
	web := c.service(t, "web", dualStack, localTraffic)
	c.observed(t, web, reachable, "NotObserved", "is not announced")
	pool := &v1alpha1.IPAddressPool{ObjectMeta: meta1("lan")}
	c.edit(t, pool, probed)
	dns := c.service(t, "dns", ports("UDP/53"), onlyIPv6, localTraffic)
	closed := c.service(t, "closed", func(svc *corev1.Service) { svc.Spec.LoadBalancerSourceRanges = []string{"192.0.2.0/24"} })
	for _, svc := range []*corev1.Service{web, dns, closed} {
		c.backend(t, svc, "n1")
	}
	a := c.addresses(t, web)
	c.observed(t, web, reachable, "Reachable", a[0].String()+":80 from", a[1].String()+"]:80 from", "connected on eth0")
	c.observed(t, dns, reachable, "Reachable", "no port was probed")
	c.observed(t, closed, reachable, "Reachable", "no port was probed")

	open := filter(t, "ip", "prerouting", "tcp dport 80 drop", c.Node("n1"))
	answer := filter(t, "ip6", "output", fmt.Sprintf("icmpv6 type nd-neighbor-advert @th,64,128 0x%x drop", c.addresses(t, dns)[0].AsSlice()), c.Node("n1"))
	c.observed(t, web, reachable, "ConnectionTimedOut", "connection timed out on eth0", "connected on eth0")
	c.observed(t, dns, reachable, "NoNeighborReply")
	c.untilService(t, web, announced, true, "Announced")
	c.untilEvent(t, web, "ConnectionTimedOut", "Fix: check kube-proxy")
	c.explain(t, web, "Unreachable")
	c.doctor(t, "/web", "get no answer")
	c.plugin(t, "explain", "service", "web", "-n", c.namespace)
	open()
	answer()
	c.observed(t, web, reachable, "Reachable")

	c.edit(t, pool, func(s *v1alpha1.IPAddressPoolSpec) { s.Probe = nil })
	c.observed(t, web, reachable, "")
}

// Addresses that are advertised by BGP are probed through the router, also if that chooses the probing node.
func TestProbeThroughRouter(t *testing.T) {
	c := peered(t)
	r := c.Routers()[0]
	for _, n := range c.Nodes {
		for network, via := range map[string]any{lab.BGPLoadBalancers4.String(): r.IPv4, lab.BGPLoadBalancers6.String(): r.IPv6} {
			c.ip(t, n, fmt.Sprintf("route add %s via %s", network, via))
			t.Cleanup(func() { c.ip(t, n, "route del "+network) })
		}
	}
	c.advertise(t, "all")
	var pools v1alpha1.IPAddressPoolList
	must(t, c.api.List(t.Context(), &pools))
	pool := &pools.Items[0]
	web := c.service(t, "web", dualStack, localTraffic)
	a := c.addresses(t, web)
	for _, node := range allNodes { // one of them probes
		c.edit(t, pool, func(s *v1alpha1.IPAddressPoolSpec) { s.Probe = nil })
		c.untilNothingIsObserved(t)
		t.Run(node, func(t *testing.T) {
			c.backend(t, web, node)
			c.untilVia(t, soon, c.Routers(), host(a[0]), node)
			c.untilVia(t, soon, c.Routers(), host(a[1]), node)
			c.edit(t, pool, probed)
			c.observed(t, web, reachable, "Reachable", "through router "+r.IPv4.String(), "through router "+r.IPv6.String())
		})
	}
	filter(t, "ip6", "forward", "tcp dport 80 drop", r.Host)
	c.backends(t, web)
	c.observed(t, web, reachable, "ConnectionTimedOut", "timed out through router "+r.IPv6.String())
}

func (c *corner) untilNothingIsObserved(t *testing.T) {
	t.Helper()
	for _, node := range allNodes {
		sp := &v1alpha1.Speaker{ObjectMeta: meta1(node)}
		c.until(t, sp, func() error {
			if len(sp.Status.Observations) > 0 {
				return fmt.Errorf("%s reports %v", node, sp.Status.Observations)
			}
			return nil
		})
	}
}
