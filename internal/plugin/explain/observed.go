package explain

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/plugin/term"
)

// Observed is the state of a Service's probes, mDNS name or DHCP leases, as in its condition.
type Observed struct {
	Condition string `json:"condition"`
	Status    string `json:"status"`
	Reason    string `json:"reason"`
	Message   string `json:"message"`
}

var observedLabels = map[string]string{v1alpha1.ConditionLeased: "DHCP", v1alpha1.ConditionReachable: "Probe", v1alpha1.ConditionNamePublished: "mDNS"}

// observed adds what speakers have observed to a report that has its conclusion.
func (r *ServiceReport) observed(svc *corev1.Service) {
	for _, c := range kube.Observed(svc) {
		r.Observed = append(r.Observed, Observed{c.Type, string(c.Status), c.Reason, c.Message})
		if c.Status != metav1.ConditionFalse {
			continue
		}
		r.Next = slices.DeleteFunc(r.Next, func(step string) bool { return step == nothingToDo })
		r.addFixes(lb.ReasonFrom(c.Reason).Fix())
		if c.Type == v1alpha1.ConditionReachable && r.State == Healthy {
			r.State, r.Cause = Unreachable, r.Cause+"; but "+lb.ReasonFrom(c.Reason).Text().Meaning
		}
	}
}

func (o Observed) text(p *term.Page) {
	mark := term.In(term.Faint, "·")
	switch metav1.ConditionStatus(o.Status) {
	case metav1.ConditionTrue:
		mark = term.In(term.Good, "✓")
	case metav1.ConditionFalse:
		mark = term.In(term.Bad, "✗")
	}
	p.Field(observedLabels[o.Condition], mark, term.Say("%s", o.Message))
}
