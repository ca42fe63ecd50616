package e2e

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
)

func externalIPs(list ...string) func(*corev1.Service) {
	return func(svc *corev1.Service) { svc.Spec.ExternalIPs = list }
}

// Services get the address of their Gateway in each form that docs/ingress.md lists, within the rules of the
// pools.
func TestAddressesOfGateways(t *testing.T) {
	c := control.corner(t)
	c.controller(t)
	c.poolWith(t, c.freshName("manual"), func(s *v1alpha1.IPAddressPoolSpec) { s.AutoAssign = new(bool) }, "192.0.2.64/28", "2001:db8:7::/64")
	envoy := c.service(t, "envoy", dualStack, externalIPs("203.0.113.1", "2001:db8:7::5", "192.0.2.65"))
	c.has(t, envoy, "192.0.2.65", "2001:db8:7::5")
	c.has(t, c.service(t, "cilium", annotated("io.cilium/lb-ipam-ips", "192.0.2.66")), "192.0.2.66")
	istio := c.service(t, "istio", func(svc *corev1.Service) { svc.Spec.LoadBalancerIP = "192.0.2.67" })
	c.has(t, istio, "192.0.2.67")
	c.has(t, c.service(t, "annotated", externalIPs("192.0.2.68"), annotated(v1alpha1.AnnotationLoadBalancerIPs, "192.0.2.69")), "192.0.2.69")

	second := c.service(t, "second", externalIPs("192.0.2.67"))
	c.refused(t, second, "NoPoolFits", "the address is in use", "istio")
	c.remove(t, istio)
	c.has(t, second, "192.0.2.67")

	// An address stays. The second change shows that the controller has decided again.
	c.change(t, envoy, func() {
		envoy.Spec.ExternalIPs = []string{"192.0.2.70"}
		annotated(v1alpha1.AnnotationLoadBalancerIPs, "2001:db8:7::6")(envoy)
	})
	c.has(t, envoy, "192.0.2.65", "2001:db8:7::6")
	c.untilService(t, envoy, assigned, true, "Assigned", "192.0.2.70 is only preferred")
	c.untilDegraded(t, 1, "PreferredAddressUnused")

	c.pool(t, c.freshName("any"), "192.0.2.80/31")
	c.has(t, c.service(t, "behind-nat", externalIPs("203.0.113.2")), "192.0.2.80")
	c.poolWith(t, c.freshName("others"), func(s *v1alpha1.IPAddressPoolSpec) {
		s.ServiceAllocation = &v1alpha1.ServiceAllocation{NamespaceSelectors: []v1alpha1.LabelSelector{selects("team", "other")}}
	}, "192.0.2.90/32")
	c.has(t, c.service(t, "not-admitted", externalIPs("192.0.2.90")), "192.0.2.81")
}

// exampleGatewayServices: each Service gets the address of its Gateway, and clients reach it there.
func exampleGatewayServices(t *testing.T, c *corner) {
	for name, a := range map[string]string{"web-istio": "172.30.0.120", "envoy-web": "172.30.0.121", "cilium-gateway-web": "172.30.0.122", "web-nginx": "172.30.0.123"} {
		c.reached(t, c.exampleService(t, "default", name, a, a))
	}
	c.untilDegraded(t, 0, "PreferredAddressUnused")
}
