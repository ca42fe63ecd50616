package ledger

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/controller/controllertest"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

// After a restart, the second address of a Service is not assigned from a pool that has it too.
func TestSecondAddressIsRestored(t *testing.T) {
	const first, second = "2001:db8:1::1", "2001:db8:2::1"
	pool, web, rival := controllertest.Pool("lan"), controllertest.Service("web", first, second), controllertest.Service("rival")
	pool.Spec.PrefixFrom = &v1alpha1.PrefixFrom{Range: "::1-::1"}
	pool.Status.Prefixes = []v1alpha1.PoolPrefix{{Prefix: "2001:db8:1::/64", State: "Preferred"}, {Prefix: "2001:db8:2::/64", State: "Preferred"}}
	web.Spec.IPFamilies, rival.Spec.IPFamilies = []corev1.IPFamily{"IPv6"}, []corev1.IPFamily{"IPv6"}
	had := lb.Decision{Grants: []lb.Grant{{Addr: netip.MustParseAddr(first), Pool: "lan"}, {Addr: netip.MustParseAddr(second), Pool: "lan"}}}
	kube.SetCondition(&web.Status.Conditions, v1alpha1.ConditionAddressAssigned, true, "Assigned", "", 0)
	kube.SetRecord(web, had)
	l := New(controllertest.NewAPI(t, pool, controllertest.Pool("static", second+"/128"), web, rival), kube.Class{Classless: true}, time.Now)
	if err := l.Restore(t.Context()); err != nil {
		t.Fatal(err)
	}
	req, _ := kube.Request(web, nil)
	d, _ := l.Decide(web, req)
	l.Written(req.Holder)
	if got := l.Holds(kube.Key(rival).Holder()); !slices.Equal(d.Grants, had.Grants) || len(got) > 0 {
		t.Errorf("web has %v, and the rival %v", d, got)
	}
	if why := l.ObstacleTo("other", had.Grants[0].Addr); why == "" {
		t.Error("another pool can lease the address")
	}
}
