package servicestatus

import (
	"fmt"
	"net/netip"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/metrics"
	"github.com/fairlead-lb/fairlead/internal/view"
)

// observed has the results that make up each of kube.ObservedConditions. It is nil for most Services.
type observed map[string][]lb.Result

// observedFor returns what speakers have observed about a Service with these addresses.
func observedFor(v *view.Live, pools kube.PoolSet, as *lb.Assignment, addresses []announced) (out observed) {
	add := func(condition string, r lb.Result) {
		if out == nil {
			out = observed{}
		}
		out[condition] = append(out[condition], r)
	}
	for i := range addresses {
		a := &addresses[i].announcement
		if c, leased := pools.DHCPClient(a.Grant.Addr); leased {
			add(v1alpha1.ConditionLeased, resultOf(v, lb.Subject{Addr: c.Addr, ClientID: c.ID}, c.Addr.String()+" on", "no node has renewed the lease of "+c.Addr.String()+" yet"))
		}
		if as.Extras.ProbePeriod > 0 {
			add(v1alpha1.ConditionReachable, probeResult(v, as, a))
		}
	}
	switch {
	case as.Extras.NameRefused:
		add(v1alpha1.ConditionNamePublished, lb.Result{Reason: lb.ReasonNameNotAllowed, Message: lb.ReasonNameNotAllowed.Text().Meaning})
	case as.Extras.Name != "":
		add(v1alpha1.ConditionNamePublished, nameResult(v, as.Extras.Name, addresses))
	}
	return out
}

// resultOf returns the result for the subject, whose message begins with prefix and the node.
func resultOf(v *view.Live, s lb.Subject, prefix, missing string) lb.Result {
	o, ok := v.Observed(s)
	if !ok {
		return notObserved(missing)
	}
	if o.Leased.IsValid() { // the Service gets that in a moment, unless the pool's condition says why not
		o.Reason, o.Message = lb.ReasonLeaseLost, fmt.Sprintf("the DHCP server has leased %s instead", o.Leased)
	}
	return lb.Result{Reason: o.Reason, Message: fmt.Sprintf("%s %s: %s", prefix, o.Node, o.Message)}
}

func notObserved(why string) lb.Result { return lb.Result{Reason: lb.ReasonNotObserved, Message: why} }

func probeResult(v *view.Live, as *lb.Assignment, a *view.Announcement) lb.Result {
	s := lb.Subject{Addr: a.Grant.Addr, Port: as.ProbedPort(lb.FamilyOf(a.Grant.Addr))}
	what := s.Addr.String()
	switch {
	case a.Why() != 0:
		return notObserved(what + " is not announced")
	case s.Port != 0:
		what = netip.AddrPortFrom(s.Addr, s.Port).String()
	case a.Layer2.Why() != 0:
		return notObserved(what + " is advertised only by BGP, and has no TCP port that is open to all clients")
	}
	return resultOf(v, s, what+" from", "no other node has probed "+what+" yet")
}

// nameResult returns the result of the node that publishes the name: the owner of the first address with one.
func nameResult(v *view.Live, name string, addresses []announced) lb.Result {
	for i := range addresses {
		if a := &addresses[i].announcement; a.Layer2.Reason == 0 && a.Layer2.Why() != lb.ReasonConflict {
			return resultOf(v, lb.Subject{Addr: a.Grant.Addr, Name: name}, name+".local from", "no node publishes "+name+".local yet")
		}
	}
	return notObserved(name + ".local is not published, as no address is announced by layer 2")
}

// setConditions sets the conditions with results, each to the worst of them, and removes the others.
func (o observed) setConditions(svc *corev1.Service) {
	for _, typ := range kube.ObservedConditions {
		results := o[typ]
		if len(results) == 0 {
			meta.RemoveStatusCondition(&svc.Status.Conditions, typ)
			continue
		}
		status, reason := metav1.ConditionTrue, results[0].Reason
		var parts []string
		for _, r := range results {
			parts = append(parts, r.Message)
			switch {
			case status == metav1.ConditionFalse:
			case r.Reason.Failed():
				status, reason = metav1.ConditionFalse, r.Reason
			case r.Reason == lb.ReasonNotObserved:
				status, reason = metav1.ConditionUnknown, r.Reason
			}
		}
		meta.SetStatusCondition(&svc.Status.Conditions, metav1.Condition{
			Type: typ, Status: status, Reason: reason.String(), Message: strings.Join(parts, "; "), ObservedGeneration: svc.Generation,
		})
	}
}

// recordFailures records an event for each observed condition that has a new failure.
func (c *Controller) recordFailures(before, after *corev1.Service) {
	key, conditions := client.ObjectKeyFromObject(after), kube.Observed(after)
	c.history.observe(key, conditions)
	if after.ResourceVersion == before.ResourceVersion { // nothing was written
		return
	}
	for _, is := range conditions {
		was := meta.FindStatusCondition(before.Status.Conditions, is.Type)
		if is.Status == metav1.ConditionFalse && (was == nil || was.Reason != is.Reason) && c.history.failureDue(key, c.now()) {
			c.events.Eventf(after, nil, corev1.EventTypeWarning, is.Reason, "Observe", "%s. Fix: %s", is.Message, lb.ReasonFrom(is.Reason).Fix())
		}
	}
}

// Observed returns how many Services have each of kube.ObservedConditions, by type, status and reason.
func (c *Controller) Observed() map[metrics.Condition]int { return c.history.observed() }
