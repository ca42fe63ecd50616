package e2e

import (
	"fmt"
	"testing"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/test/lab"
)

// An address is not announced on an excluded interface, whether its subnet or its name selects it.
func TestExcludeInterfaces(t *testing.T) {
	c := cluster.corner(t)
	c.pool(t, "excluded", "172.30.0.74/32")
	advert := &v1alpha1.L2Advertisement{ObjectMeta: meta1("excluded")}
	c.create(t, advert)
	web := c.service(t, "web")
	c.backend(t, web, "n1")
	a := c.addresses(t, web)[0]
	for _, named := range [][]v1alpha1.InterfacePattern{nil, {"eth0"}} {
		c.change(t, advert, func() {
			advert.Spec.Interfaces, advert.Spec.ExcludeInterfaces = named, []v1alpha1.InterfacePattern{"wlan*"}
		})
		c.untilService(t, web, announced, true, "Announced", "eth0")
		untilPinged(t, c.Client, a)
		c.change(t, advert, func() { advert.Spec.ExcludeInterfaces = []v1alpha1.InterfacePattern{"eth*"} })
		c.untilService(t, web, announced, false, "NoCandidate")
		untilNotPinged(t, c.Client, a)
	}
	c.untilPrints(t, []string{"explain", a.String()}, "excludes the interfaces eth*")
}

// Promiscuous mode ends with the speaker.
func TestPromiscuousMode(t *testing.T) {
	c := bare.corner(t)
	f := c.startFairlead(t, nil, "--promiscuous=eth*")
	c.pool(t, "wifi", "172.30.0.75/32", "fd30::75/128")
	c.create(t, &v1alpha1.L2Advertisement{ObjectMeta: meta1("wifi")})
	c.reached(t, c.service(t, "web", dualStack))
	untilPromiscuous := func(want bool) {
		t.Helper()
		lab.Eventually(t, soon, func() error {
			out, err := c.Nodes[0].Exec(t.Context(), "ip", "-details", "link", "show", "eth0")
			if err == nil && hasAll(string(out), "promiscuity 0") == want {
				err = fmt.Errorf("want promiscuous mode %t: %s", want, out)
			}
			return err
		})
	}
	untilPromiscuous(true)
	f.stopSpeakers(t)
	untilPromiscuous(false)
}
