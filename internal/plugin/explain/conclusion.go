package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/plugin/cluster"
)

// reported concludes from the conditions that the controller wrote, if the user may not read what they
// depend on.
func (r *ServiceReport) reported(c *cluster.Cluster, svc *corev1.Service) {
	assigned, announced := kube.AssignedCondition(svc), cluster.Reported(svc)
	failed := func(state State, condition *metav1.Condition) {
		r.State, r.Cause = state, condition.Message
		r.addFixes(lb.ReasonFrom(condition.Reason).Fix())
	}
	switch {
	case assigned == nil:
		r.State, r.Cause, r.Next = Pending, cluster.NotProcessed, []string{controllerFix(c)}
	case assigned.Status == metav1.ConditionFalse && len(kube.IngressAddresses(svc)) == 0:
		failed(Pending, assigned)
	case announced == nil:
		r.State, r.Cause, r.Next = NotAnnounced, assigned.Message+"; it is not known yet whether a node announces it", []string{"wait a few seconds"}
	case announced.Status == metav1.ConditionFalse:
		failed(NotAnnounced, announced)
	default:
		r.State, r.Cause = Healthy, announced.Message
	}
}

// conclude names the first cause for which the Service is not reachable, and what to do.
func (r *ServiceReport) conclude(c *cluster.Cluster, svc *corev1.Service, d *cluster.Decision) {
	condition := kube.AssignedCondition(svc)
	switch {
	case d.Invalid != nil:
		r.pending(d.Invalid.Error(), lb.ReasonInvalidRequest)
	case d.Foreign:
		r.State = NotOurs
		var has []string
		for _, a := range kube.IngressAddresses(svc) {
			has = append(has, a.String())
		}
		r.Cause = some(has) + " is in no pool: another controller assigned it, or its pool was deleted"
		r.Next = []string{"add the address to a pool, so that Fairlead handles the Service; or leave it to the other controller"}
	case !d.Now.Met:
		r.pending(d.Now.String(), refusalReasons(d.Now.Refusals)...)
		r.claimElsewhere(c, &d.Request, svc.Namespace)
	case len(r.Addresses) == 0 && condition != nil && condition.Status == metav1.ConditionFalse:
		r.pending("the controller reports: "+condition.Message, lb.ReasonFrom(condition.Reason))
	case len(r.Addresses) == 0:
		r.State, r.Cause = Pending, "a pool has a free address, and "+cmp.Or(leaderless(c), "the controller has not assigned it yet")
		r.Next = []string{controllerFix(c)}
	default:
		r.announcement()
	}
	if r.State != Pending && len(d.Now.Refusals)+len(d.Now.Unused) > 0 { // as a second family that is only preferred
		r.Notes = append(r.Notes, d.Now.String())
	}
}

func (r *ServiceReport) pending(cause string, reasons ...lb.Reason) {
	r.State, r.Cause = Pending, cause
	if len(r.Addresses) > 0 { // the Service keeps them
		r.announcement()
		r.Cause = cause + "; " + r.Cause
	}
	for _, reason := range reasons {
		r.addFixes(reason.Fix())
	}
}

// claimElsewhere adds a note if only another namespace has the claim that the Service names.
func (r *ServiceReport) claimElsewhere(c *cluster.Cluster, req *lb.Request, namespace string) {
	var elsewhere []string
	for i := range c.Claims {
		switch claim := &c.Claims[i]; {
		case claim.Name != req.Claim:
		case claim.Namespace == namespace:
			return
		default:
			elsewhere = append(elsewhere, claim.Namespace)
		}
	}
	if len(elsewhere) > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("there is an IPAddressClaim %q in %s; a Service can only use one of its own namespace", req.Claim, some(elsewhere)))
	}
}

// addFixes adds what to do, each once.
func (r *ServiceReport) addFixes(fixes ...string) {
	for _, fix := range fixes {
		if fix != "" && !slices.Contains(r.Next, fix) {
			r.Next = append(r.Next, fix)
		}
	}
}

// refusalReasons returns the reasons of the refusals. ReasonAddressNotInPool counts only if no pool
// has the requested address.
func refusalReasons(list []lb.Refusal) (out []lb.Reason) {
	elsewhere := slices.ContainsFunc(list, func(r lb.Refusal) bool { return r.Reason != lb.ReasonAddressNotInPool })
	for _, r := range list {
		if r.Reason != lb.ReasonAddressNotInPool || !elsewhere {
			out = append(out, r.Reason)
		}
	}
	return out
}

// leaderless returns why no controller is active, or "".
func leaderless(c *cluster.Cluster) string {
	why, _ := c.Leaderless()
	return why
}

// controllerFix returns what to do if the controller does not act.
func controllerFix(c *cluster.Cluster) string {
	if leaderless(c) != "" {
		return c.ControllerFix()
	}
	return fmt.Sprintf("wait a second; if nothing happens, read the log of the active controller, %s", cmp.Or(c.Leader(), "which is unknown"))
}

// announcement names the nodes that announce the addresses, or says why none does.
func (r *ServiceReport) announcement() {
	r.State = Healthy
	var fine, wrong []string
	for i := range r.Addresses {
		a := &r.Addresses[i]
		if a.block != nil && a.block.Unusable() {
			r.State = NotAnnounced
			wrong = append(wrong, a.Blocked)
			r.addFixes(a.block.Fix())
		}
		if a.announced() && a.elsewhere != "" {
			r.State = NotAnnounced
			wrong = append(wrong, a.elsewhere)
			r.addFixes(lb.ReasonEndpointsElsewhere.Fix())
			continue
		}
		if a.announced() {
			fine = append(fine, a.summary())
			r.Notes = append(r.Notes, a.notes()...)
			r.addFixes(a.remedies()...)
			continue
		}
		r.State = NotAnnounced
		for _, w := range a.ways() {
			cause := fmt.Sprintf("%s is not announced: %s", a.Address, w.cause)
			if !slices.Contains(wrong, cause) { // both protocols may lack the same
				wrong = append(wrong, cause)
			}
			r.addFixes(w.fixes...)
		}
	}
	r.Cause = strings.Join(append(wrong, fine...), "; ")
	if r.State == Healthy && len(r.Notes) == 0 {
		r.Next = []string{nothingToDo}
	}
}

const nothingToDo = "nothing; if clients cannot reach it, run kubectl fairlead doctor"

// summary names the nodes that announce the address.
func (a *AddressPart) summary() string {
	var parts []string
	for _, w := range []struct {
		name string
		way  *Way
	}{{"layer 2", &a.Layer2}, {"BGP", &a.BGP}} {
		var from []string
		for _, c := range w.way.Candidates {
			if c.Verdict == Announces {
				from = append(from, c.Node)
			}
		}
		if w.way.Announced {
			parts = append(parts, "by "+w.name+" from "+some(from))
		}
	}
	return a.Address.String() + " is announced " + strings.Join(parts, " and ")
}

// notes returns the minor defects of an address that is announced.
func (a *AddressPart) notes() (out []string) {
	for _, w := range a.ways() {
		if !w.Announced {
			out = append(out, fmt.Sprintf("%s: %s", a.Address, w.cause))
		}
		for _, c := range w.Candidates {
			switch {
			case c.Verdict == Announces && c.Words != "":
				out = append(out, fmt.Sprintf("%s is announced by %s; no better node is available: %s", a.Address, c.Node, c.Words))
			case c.Verdict == Silent:
				out = append(out, fmt.Sprintf("%s is not announced by %s: no established BGP session; %s", a.Address, c.Node, c.Words))
			}
		}
		for _, f := range w.Conflicts {
			out = append(out, fmt.Sprintf("%s: %s", a.Address, f))
		}
	}
	if a.block != nil && !a.block.Unusable() {
		out = append(out, a.Blocked)
	}
	if a.idle != "" {
		out = append(out, a.idle)
	}
	if a.Retiring {
		out = append(out, fmt.Sprintf("%s is no longer in pool %q; the Service keeps it until the Service is deleted or requests another", a.Address, a.Pool))
	}
	return out
}

// remedies returns what to do about the nodes that announce the address only because no better one
// is available.
func (a *AddressPart) remedies() (out []string) {
	for _, w := range a.ways() {
		for _, c := range w.Candidates {
			if c.Verdict == Announces {
				out = append(out, lb.ReasonFrom(c.Reason).FixOn(c.Node))
			}
		}
	}
	return out
}
