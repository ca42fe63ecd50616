package servicestatus

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/controller/controllertest"
	"github.com/fairlead-lb/fairlead/internal/kube"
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
