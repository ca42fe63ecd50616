package servicestatus

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/controller/controllertest"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/metrics"
)

func TestObservedConditions(t *testing.T) {
	const address = "192.0.2.100"
	pool, svc, n1, n2 := controllertest.Pool("lan"), controllertest.Service("web", address), announcing(speaker("n1"), address), speaker("n2")
	pool.Spec.DHCP, pool.Spec.MDNS, pool.Spec.Probe = &v1alpha1.DHCP{Subnets: []string{"192.0.2.0/24"}}, v1alpha1.MDNSAll, &v1alpha1.Probe{PeriodSeconds: 1}
	pool.Status.Leases = []v1alpha1.PoolLease{{ClientID: "id", Family: "IPv4", Address: address}}
	svc.Spec.Ports = []corev1.ServicePort{{Protocol: corev1.ProtocolUDP, Port: 53}, {Protocol: corev1.ProtocolTCP, Port: 80}}
	b := open(t, pool, svc, node("n1"), node("n2"), n1, n2, layer2Advert(), endpoint(svc, "n1"))
	expect := func(want string, events int) {
		t.Helper()
		b.reconcile(svc)
		got := ""
		for _, c := range kube.Observed(svc) {
			got += fmt.Sprintf("%s %s;", c.Status, c.Reason)
		}
		if recorded := b.api.Recorded(); got != want || len(recorded) != events || len(b.Observed()) != len(kube.Observed(svc)) {
			t.Errorf("conditions %s, events %q, metrics %v; want %s and %d events", got, recorded, b.Observed(), want, events)
		}
	}
	expect("Unknown NotObserved;Unknown NotObserved;Unknown NotObserved;", 1)
	n1.Status.Observations = []v1alpha1.SpeakerObservation{
		{Address: address, ClientID: "id", Reason: "Leased"}, {Address: address, Port: 80, Reason: "Reachable"}, {Address: address, Name: "web", Reason: "Published"},
	}
	b.setStatus(n1)
	expect("True Leased;True Reachable;True Published;", 0)
	n2.Status.Observations = []v1alpha1.SpeakerObservation{{Address: address, Port: 80, Reason: "ConnectionRefused", Since: metav1.NowMicro()}}
	b.setStatus(n2)
	expect("True Leased;False ConnectionRefused;True Published;", 1)
	expect("True Leased;False ConnectionRefused;True Published;", 0)
}

func TestDegraded(t *testing.T) {
	const first, second = "192.0.2.100", "192.0.2.101"
	for _, tt := range []struct {
		name                string
		onN1, onN2          []string
		endpointOn          string
		preferred, annotate bool
		want                map[metrics.Degradation]int
	}{
		{name: "two nodes", onN1: []string{first}, onN2: []string{second}, endpointOn: "n1"},
		{name: "one node", onN1: []string{first, second}, endpointOn: "n1", want: map[metrics.Degradation]int{metrics.SameNode: 1}},
		{name: "an owner with an endpoint", onN1: []string{first}, endpointOn: "n1", preferred: true},
		{name: "an owner without one", onN1: []string{first}, endpointOn: "n2", preferred: true, want: map[metrics.Degradation]int{metrics.OwnerWithoutEndpoints: 1}},
		{name: "no endpoint at all", onN1: []string{first}, preferred: true, annotate: true, want: map[metrics.Degradation]int{metrics.NoEndpoints: 1}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			svc, advert, n1, n2 := controllertest.Service("web", slices.Concat(tt.onN1, tt.onN2)...), layer2Advert(), speaker("n1"), speaker("n2")
			advert.Spec.PreferNodesWithEndpoints = tt.preferred
			metav1.SetMetaDataAnnotation(&svc.ObjectMeta, v1alpha1.AnnotationAnnounceWithoutEndpoints, fmt.Sprint(tt.annotate))
			for s, addresses := range map[*v1alpha1.Speaker][]string{n1: tt.onN1, n2: tt.onN2} {
				for _, a := range addresses {
					announcing(s, a)
				}
			}
			objects := []client.Object{controllertest.Pool("lan", "192.0.2.100/30"), svc, node("n1"), node("n2"), n1, n2, advert}
			if tt.endpointOn != "" {
				objects = append(objects, endpoint(svc, tt.endpointOn))
			}
			b := open(t, objects...)
			if condition, _ := b.reconcile(svc); !maps.Equal(b.Degraded(), tt.want) || len(b.Unannounced()) > 0 {
				t.Errorf("%v, want %v; the condition is %s", b.Degraded(), tt.want, condition)
			}
		})
	}
}
