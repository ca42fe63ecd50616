package e2e

import (
	"errors"
	"fmt"
	"net/netip"
	"syscall"
	"testing"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/test/lab"
)

// An annotated Service is announced by both protocols while it has no endpoint, and follows its policy when it
// has one.
func TestAnnounceWithoutEndpoints(t *testing.T) {
	const annotation = v1alpha1.AnnotationAnnounceWithoutEndpoints
	c := peered(t)
	c.advertise(t, "all")
	c.create(t, &v1alpha1.L2Advertisement{ObjectMeta: meta1("all"), Spec: v1alpha1.L2AdvertisementSpec{Interfaces: []v1alpha1.InterfacePattern{"eth0"}}})
	web := c.service(t, "web", localTraffic, annotated(annotation, "yes"))
	c.refused(t, web, "InvalidRequest", annotation, `write "true" or "false"`)
	c.change(t, web, func() { web.Annotations[annotation] = "true" })
	a := c.addresses(t, web)[0]
	c.untilVia(t, soon, c.Routers(), host(a), allNodes...)
	c.untilService(t, web, announced, true, "Announced", "by layer 2 from", "no ready IPv4 endpoint")
	c.untilPrints(t, []string{"explain", a.String()}, "no ready IPv4 endpoint")
	from := c.Routers()[0].Client
	lab.Eventually(t, soon, func() error {
		if err := knock(from, "tcp", netip.AddrPortFrom(a, 80)); !errors.Is(err, syscall.ECONNREFUSED) {
			return fmt.Errorf("want the connection refused: %w", err)
		}
		return nil
	})

	b := c.backend(t, web, "n2")
	c.untilVia(t, soon, c.Routers(), host(a), "n2")
	c.untilService(t, web, announced, true, "Announced", "by layer 2 from n2")
	served(t, from, a)
	must(t, b.SetReady(t.Context(), false))
	c.untilVia(t, soon, c.Routers(), host(a), allNodes...)
	c.change(t, web, func() { delete(web.Annotations, annotation) })
	c.untilVia(t, soon, c.Routers(), host(a))
	c.untilService(t, web, announced, false, "NoEndpoints")
}

// exampleOptions: the Service answers ping before it has a pod, on an interface that is not excluded.
func exampleOptions(t *testing.T, c *corner) {
	svc := c.exampleService(t, "default", "game", "172.30.0.100", "172.30.0.149")
	c.untilService(t, svc, announced, true, "Announced", "(eth0)", "no ready IPv4 endpoint")
	untilPinged(t, c.Client, ingress(svc)[0])
	c.untilPrints(t, []string{"explain", ingress(svc)[0].String()}, "excludes the interfaces", "wlan*")
	c.untilDegraded(t, 1, "NoEndpoints")
	c.reached(t, svc)
	c.untilDegraded(t, 0, "NoEndpoints")
}
