package view

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

func TestOnlyChangedObservationsAreAChange(t *testing.T) {
	l := NewLive(Objects{})
	report := func(reasons ...string) []string {
		s := &v1alpha1.Speaker{Status: v1alpha1.SpeakerStatus{Conditions: []metav1.Condition{{Type: v1alpha1.ConditionReady, Status: metav1.ConditionTrue}}}}
		for i, r := range reasons {
			s.Status.Observations = append(s.Status.Observations, v1alpha1.SpeakerObservation{Address: fmt.Sprint("192.0.2.", i), Reason: r})
		}
		return slices.Compact(l.SetSpeaker("n1", s).Addresses)
	}
	report("Reachable", "Reachable")
	changed, subject := report("Reachable", "NoNeighborReply"), lb.Subject{Addr: netip.MustParseAddr("192.0.2.1")}
	if o, _ := l.Observed(subject); !slices.Equal(changed, []string{"192.0.2.1"}) || o.Reason != lb.ReasonNoNeighborReply {
		t.Errorf("changed %v, observed %+v", changed, o)
	}
	l.SetSpeaker("n1", nil)
	if _, ok := l.Observed(subject); ok || len(l.observed) > 0 {
		t.Errorf("the Speaker is gone, and there is %v", l.observed)
	}
}
