package e2e

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/test/lab"
)

// examplePlacement: new addresses go to the node with their endpoints, and stay there when other nodes get some,
// also with a mistake in the schedule. A run moves one without a loss.
func examplePlacement(t *testing.T, c *corner) {
	var services []*corev1.Service
	var onN2 []*lab.Backend
	for i := range 3 {
		svc := c.service(t, fmt.Sprint("web-", i))
		onN2 = append(onN2, c.backend(t, svc, "n2"))
		c.untilService(t, svc, announced, true, "Announced", "from n2")
		services = append(services, svc)
	}
	if text := c.plugin(t, "explain", ingress(services[0])[0].String()); !strings.Contains(text, "lan selects it; prefers nodes with endpoints, rebalances") {
		t.Errorf("want both settings in:\n%s", text)
	}
	owners := func() (out []string) {
		for _, svc := range services {
			out = append(out, c.owner(t, ingress(svc)[0]))
		}
		slices.Sort(out)
		return out
	}

	advert := &v1alpha1.L2Advertisement{ObjectMeta: meta1("lan")}
	c.change(t, advert, func() { advert.Spec.Rebalance.Schedule = "0 24 * * *" })
	c.until(t, advert, func() error {
		return checkCondition(advert.Status.Conditions, ready, false, v1alpha1.ReasonInvalid, "spec.rebalance.schedule", "addresses are announced")
	})
	var probes []*lab.Probe
	for _, svc := range services {
		c.backend(t, svc, "n3")
		served(t, c.Client, ingress(svc)[0])
		p := c.Client.ProbeUDP(netip.AddrPortFrom(ingress(svc)[0], 80), lab.ProbeOptions{Interval: calmly.Interval, Patience: patiently.Patience, FreshPort: true})
		defer p.Stop()
		probes = append(probes, p)
	}
	if got := owners(); !slices.Equal(got, []string{"n2", "n2", "n2"}) {
		t.Errorf("the owners are %v before a run", got)
	}

	scheduled := value(t, c.Nodes, "fairlead_layer2_takeovers_total", `reason="scheduled"`)
	c.change(t, advert, func() { advert.Spec.Rebalance.Schedule = "* * * * *" })
	lab.Eventually(t, 4*soon, func() error {
		if got := owners(); !slices.Equal(got, []string{"n2", "n2", "n3"}) {
			return fmt.Errorf("the owners are %v", got)
		}
		return nil
	})
	for _, p := range probes {
		answered(t, p, 20)
		if r := p.Stop(); lost(r) > 0 {
			t.Errorf("a client lost packets: %v", r)
		}
	}
	untilValue(t, c.Nodes, scheduled+1, "fairlead_layer2_takeovers_total", `reason="scheduled"`)

	c.untilDegraded(t, 0, "OwnerWithoutEndpoints")
	for _, b := range onN2 {
		must(t, b.SetReady(t.Context(), false))
	}
	c.untilDegraded(t, 2, "OwnerWithoutEndpoints")
}
