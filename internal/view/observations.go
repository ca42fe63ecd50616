package view

import (
	"cmp"
	"slices"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

// Observation is an observation with the node that reports it.
type Observation struct {
	Node string
	lb.Observation
}

// Observed returns the latest observation of the subject. If two speakers report one, the other has
// failed, or has not updated its status yet.
func (l *Live) Observed(s lb.Subject) (Observation, bool) {
	all := l.observed[s]
	if len(all) == 0 {
		return Observation{}, false
	}
	return slices.MaxFunc(all, func(x, y Observation) int { return cmp.Or(x.Since.Compare(y.Since), cmp.Compare(x.Node, y.Node)) }), true
}

// replaceObservations records which observations the node reports instead of the former ones, and returns the
// addresses of those that differ.
func (l *Live) replaceObservations(node string, was, is []v1alpha1.SpeakerObservation) (changed []string) {
	if slices.Equal(was, is) {
		return nil
	}
	balance := map[v1alpha1.SpeakerObservation]int{}
	for _, entry := range was {
		balance[entry]--
		s := kube.Observation(&entry).Subject
		if l.observed[s] = slices.DeleteFunc(l.observed[s], func(o Observation) bool { return o.Node == node }); len(l.observed[s]) == 0 {
			delete(l.observed, s)
		}
	}
	for _, entry := range is {
		balance[entry]++
		o := kube.Observation(&entry)
		l.observed[o.Subject] = append(l.observed[o.Subject], Observation{node, o})
	}
	for entry, n := range balance {
		if n != 0 {
			changed = append(changed, entry.Address)
		}
	}
	return changed
}
