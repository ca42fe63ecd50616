package poolstatus

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/controller/controllertest"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

func speakerWith(name string, addresses ...string) (*corev1.Node, *v1alpha1.Speaker) {
	named := metav1.ObjectMeta{Name: name}
	return &corev1.Node{ObjectMeta: named}, &v1alpha1.Speaker{ObjectMeta: named, Status: v1alpha1.SpeakerStatus{
		Interfaces: []v1alpha1.SpeakerInterface{{Name: "eth0", Up: true, Addresses: addresses, UplinkFor: []v1alpha1.IPFamily{"IPv6"}}},
		Conditions: []metav1.Condition{{Type: v1alpha1.ConditionReady, Status: metav1.ConditionTrue}},
	}}
}

// report replaces the Speaker.
func (o *office) report(s *v1alpha1.Speaker) {
	o.t.Helper()
	fresh := &v1alpha1.Speaker{ObjectMeta: metav1.ObjectMeta{Name: s.Name}}
	o.api.Read(fresh)
	fresh.Status = s.Status
	if err := o.api.Status().Update(o.t.Context(), fresh); err != nil {
		o.t.Fatal(err)
	}
}

func TestPrefixes(t *testing.T) {
	pool := controllertest.Pool("lan")
	pool.Spec.PrefixFrom = &v1alpha1.PrefixFrom{Range: "::1-::9"}
	node, s := speakerWith("n1")
	o := open(t, pool, node, s)
	subnets := func(letters string) (out []string) {
		for _, l := range letters {
			out = append(out, fmt.Sprintf("2001:db8:%c::/64", l))
		}
		return out
	}
	for _, step := range []struct {
		why, has, deprecated string
		after                time.Duration
		reason, want         string
	}{
		{"only a unique local prefix", "", "", 0, "NoPrefix", ""},
		{"the first", "e", "", 0, "Accepted", "e Preferred"},
		{"the provider is down", "e", "e", time.Hour, "NoPrefix", "e Preferred"},
		{"it is back with another", "ef", "e", 0, "Accepted", "f Preferred e Deprecated"},
		{"the node keeps the old one", "ef", "e", retireTime, "Accepted", "f Preferred e Expired"},
		{"and still does", "ef", "e", time.Hour, "Accepted", "f Preferred e Expired"},
		{"a flood", "123456789f", "", 0, "TooManyPrefixes", "f Preferred 1 Preferred 2 Preferred e Expired"},
		{"the first returns", "e", "", 0, "Accepted", "e Preferred f Expired 1 Expired 2 Expired"},
	} {
		s.Status.Interfaces[0].Addresses, s.Status.Interfaces[0].Deprecated = append(subnets(step.has), "fd00::1/64"), subnets(step.deprecated)
		o.report(s)
		o.now = o.now.Add(step.after)
		o.expect(pool, step.why, step.reason)
		var got []string
		for _, p := range pool.Status.Prefixes {
			got = append(got, p.Prefix[len("2001:db8:"):][:1], string(p.State))
		}
		if strings.Join(got, " ") != step.want {
			t.Errorf("%s: %v, want %s", step.why, got, step.want)
		}
	}
	if got := o.dynamicPools(t.Context(), s); len(got) != 1 {
		t.Errorf("a Speaker queues %v", got)
	}
	o.edit(pool, func(s *v1alpha1.IPAddressPoolSpec) { s.PrefixFrom.Range = "::9-::1" })
	o.expect(pool, "reversed", "Invalid", "spec.prefixFrom.range")
}

func TestHalfOfTheNodesMustHaveAPrefix(t *testing.T) {
	got := agreed([]map[string]bool{{"new": true, "old": false}, {"new": true}, {"old": true, "odd": true}, {}, {}, {}}, nil)
	if want := (map[string]v1alpha1.PrefixState{"new": v1alpha1.PrefixPreferred, "old": v1alpha1.PrefixDeprecated}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestLeases(t *testing.T) {
	pool, a, b := controllertest.Pool("lan"), controllertest.Service("a"), controllertest.Service("b")
	pool.Spec.DHCP = &v1alpha1.DHCP{Subnets: []string{"192.0.2.0/24"}, MaxLeases: 2}
	node, s := speakerWith("n1", "192.0.2.11/24")
	o := open(t, pool, node, s, a, b, controllertest.Service("c"))
	// serve has a server lease these addresses to the clients, until nothing changes.
	serve := func(why, want string, addresses ...string) {
		t.Helper()
		leased := map[string]string{}
		for i, address := range addresses {
			leased[pool.Status.Leases[i].ClientID] = address
		}
		for range 5 {
			s.Status.Observations = nil
			for _, l := range pool.Status.Leases {
				s.Status.Observations = append(s.Status.Observations, v1alpha1.SpeakerObservation{ClientID: l.ClientID, Address: l.Address, Leased: leased[l.ClientID], Reason: "Leased"})
			}
			o.report(s)
			o.expect(pool, why, "Accepted")
		}
		has := lb.Decision{Grants: append(o.ledger.Holds(kube.Key(a).Holder()), o.ledger.Holds(kube.Key(b).Holder())...)}
		if got := fmt.Sprint(len(pool.Status.Leases), has.Addresses()); got != want {
			t.Fatalf("%s: leases and addresses are %s, want %s; %+v", why, got, want, pool.Status.Leases)
		}
	}
	serve("three Services wait", "2 []")
	serve("outside of the subnet", "2 []", "8.8.8.8")
	serve("leased", "2 [192.0.2.1 192.0.2.2]", "192.0.2.1", "192.0.2.2")
	serve("the server exchanges them", "2 [192.0.2.1 192.0.2.2]", "192.0.2.2", "192.0.2.1")
	serve("it shifts them", "2 [192.0.2.3 192.0.2.2]", "192.0.2.2", "192.0.2.3")
	o.ledger.Gone(lb.ServiceKey{Namespace: a.Namespace, Name: "c"})
	o.ledger.Gone(kube.Key(a))
	serve("one is left", "1 [192.0.2.2]")

	s.Status.Observations[0].Leased = "192.0.2.11"
	o.report(s)
	o.expect(pool, "the address of a node", "LeaseUnusable", "node n1")
	s.Status.Observations[0].Reason, s.Status.Observations[0].Leased = "LeaseLost", ""
	o.report(s)
	o.expect(pool, "lost", "LeaseLost", "on n1")
	o.edit(pool, func(s *v1alpha1.IPAddressPoolSpec) {
		s.DHCP, s.Addresses = nil, []v1alpha1.AddressRange{"198.51.100.0/24"}
	})
	serve("it retires, and is renewed", "1 [192.0.2.2]")
	o.ledger.Gone(kube.Key(b))
	serve("none is left", "0 []")
}
