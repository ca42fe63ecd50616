package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/plan"
	"github.com/fairlead-lb/fairlead/internal/plugin/cluster"
	"github.com/fairlead-lb/fairlead/internal/view"
)

// The checks of Services and routers.

// pending finds Services without an address.
func pending(c *cluster.Cluster) []Finding {
	var g gathered
	for i := range c.Services {
		svc := &c.Services[i]
		if !c.Selects(svc) {
			continue
		}
		condition := kube.AssignedCondition(svc)
		about := "Service " + kube.Key(svc).String()
		switch {
		case condition == nil && len(kube.IngressAddresses(svc)) == 0:
			g.add(Finding{
				Code: kube.CodeNotProcessed, Severity: Warning, About: []string{about}, Says: cluster.NotProcessed,
				Evidence: []string{fmt.Sprintf("%s is %s old and has no condition of Fairlead", about, c.Age(svc.CreationTimestamp))},
			})
		case condition != nil && condition.Status == metav1.ConditionFalse:
			reason := lb.ReasonFrom(condition.Reason)
			g.add(Finding{
				Code: reason.Code(), Severity: Error, About: []string{about}, Says: condition.Message, Fix: reason.Fix(),
				Evidence: []string{fmt.Sprintf("%s: %s for %s", about, condition.Reason, c.Age(condition.LastTransitionTime))},
			})
		}
	}
	return g.list
}

// observed finds Services whose probes, mDNS names or DHCP leases fail.
func observed(c *cluster.Cluster) []Finding {
	var g gathered
	for i := range c.Services {
		svc := &c.Services[i]
		for _, condition := range kube.Observed(svc) {
			if condition.Status != metav1.ConditionFalse || !c.Selects(svc) {
				continue
			}
			reason, about := lb.ReasonFrom(condition.Reason), "Service "+kube.Key(svc).String()
			g.add(Finding{
				Code: reason.Code(), Severity: Error, About: []string{about}, Says: reason.Text().Meaning, Fix: reason.Fix(), Evidence: []string{condition.Message},
			})
		}
	}
	return g.list
}

// unassigned finds Services that Fairlead handles with an ingress entry that it did not write, such
// as one that another load balancer left behind. Fairlead does not change it, and no speaker
// announces it.
func unassigned(c *cluster.Cluster) []Finding {
	var g gathered
	for i := range c.Services {
		svc := &c.Services[i]
		if !c.Selects(svc) {
			continue
		}
		var foreign []string
		for _, in := range svc.Status.LoadBalancer.Ingress {
			if !assignedTo(c, svc, in.IP) {
				foreign = append(foreign, cmp.Or(in.IP, in.Hostname))
			}
		}
		if len(foreign) == 0 {
			continue
		}
		about := "Service " + kube.Key(svc).String()
		f := Finding{
			Code: lb.ReasonForeignAddress.Code(), Severity: Warning, About: []string{about}, Says: "status.loadBalancer.ingress has an entry that Fairlead did not write, and does not announce",
			Evidence: []string{fmt.Sprintf("%s: %s", about, kube.Some(foreign, few))},
			Fix: "if another load balancer serves the Service, let only one of the two handle it (spec.loadBalancerClass, or handleClassless=false); if not, remove the entry, and Fairlead assigns an address: " +
				`kubectl patch service NAME -n NAMESPACE --subresource=status --type=merge -p '{"status":{"loadBalancer":{"ingress":null}}}'`,
		}
		if manager, at := kube.IngressWriter(svc); manager != "" {
			f.Says += fmt.Sprintf("; field manager %q wrote it", manager)
			f.Evidence[0] += fmt.Sprintf(", written %s ago", c.Age(at))
		}
		g.add(f)
	}
	return g.list
}

// assignedTo reports whether Fairlead assigned the address of an ingress entry to the Service.
func assignedTo(c *cluster.Cluster, svc *corev1.Service, ip string) bool {
	addr, err := netip.ParseAddr(ip)
	return err == nil && slices.ContainsFunc(c.Users[addr.Unmap()], func(u lb.Assignment) bool { return u.Service == kube.Key(svc) })
}

// blocked finds addresses of Services that are in use elsewhere too, since they were assigned.
func blocked(c *cluster.Cluster) []Finding {
	var g gathered
	for as := range c.View.Assignments.Values() {
		if !c.Selects(c.Service(as.Service)) {
			continue
		}
		for _, b := range c.Blocked(as.Service) {
			f := Finding{Code: b.Reason.Code(), Severity: Error, About: []string{"Service " + as.Service.String()}, Says: b.Words(), Fix: b.Fix()}
			if !b.Unusable() {
				f.Severity = Warning
			}
			g.add(f)
		}
	}
	return g.list
}

// reported finds addresses that are not announced, according to the controller.
func reported(c *cluster.Cluster) []Finding {
	var g gathered
	for i := range c.Services {
		svc := &c.Services[i]
		condition := cluster.Reported(svc)
		if !c.Selects(svc) || condition == nil || condition.Status != metav1.ConditionFalse {
			continue
		}
		reason, about := lb.ReasonFrom(condition.Reason), "Service "+kube.Key(svc).String()
		g.add(Finding{
			Code: reason.Code(), Severity: Error, About: []string{about}, Says: condition.Message, Fix: reason.Fix(),
			Evidence: []string{fmt.Sprintf("%s: %s for %s", about, condition.Reason, c.Age(condition.LastTransitionTime))},
		})
	}
	return g.list
}

// announced finds addresses that no node announces, or only one that should not.
func announced(c *cluster.Cluster) []Finding {
	if c.Partial() {
		return reported(c)
	}
	var g gathered
	for _, a := range c.Addresses() {
		grant, _ := c.Grant(a)
		found := c.Announcement(grant)
		if !slices.ContainsFunc(found.Users, func(u lb.Assignment) bool { return c.Selects(c.Service(u.Service)) }) {
			continue
		}
		var about []string
		for _, u := range found.Users {
			about = append(about, "Service "+u.Service.String())
		}
		why := found.Why()
		switch {
		case why == 0:
			for _, u := range found.Users {
				if nodes := found.WithoutEndpoints(&u); len(nodes) > 0 && c.Selects(c.Service(u.Service)) {
					is := lb.ReasonEndpointsElsewhere
					g.add(Finding{
						Code: is.Code(), Severity: Error, About: []string{"Service " + u.Service.String()},
						Says: found.Elsewhere(nodes), Evidence: evidence(a, &found), Fix: is.Fix(),
					})
				}
			}
			for _, s := range lastResort(&found) {
				g.add(Finding{
					Code: s.Reason.Code(), Severity: Note, About: about, Says: fmt.Sprintf("is announced by %s; no better node is available: %s", s.Node, s.Reason.Words()),
					Evidence: []string{a.String()}, Fix: s.Reason.FixOn(s.Node),
				})
			}
		case why == lb.ReasonConflict, why == lb.ReasonNotOwner && c.Read.Sub(assignedAt(c, found.Users)) < patience:
			// Another check reports conflicts. A new address is announced in a moment.
		default:
			g.add(Finding{
				Code: why.Code(), Severity: Error, About: about, Says: "is not announced: " + c.View.WhyNot(&found),
				Evidence: evidence(a, &found), Fix: strings.Join(found.Fixes(), "; "),
			})
		}
	}
	return g.list
}

// patience is the age of an assignment from which on a speaker must report that it announces the
// address: speakers write their status at most once a second.
const patience = 3 * time.Second

// assignedAt returns when the last of the Services got its address.
func assignedAt(c *cluster.Cluster, users []lb.Assignment) (last time.Time) {
	for _, u := range users {
		if condition := kube.AssignedCondition(c.Service(u.Service)); condition != nil && condition.LastTransitionTime.After(last) {
			last = condition.LastTransitionTime.Time
		}
	}
	return last
}

// lastResort returns the nodes that announce only because no better node is available.
func lastResort(a *view.Announcement) (out []plan.Rejection) {
	for _, s := range a.Layer2.LastResort {
		if s.Node == a.Layer2.Owner.Node {
			out = append(out, s)
		}
	}
	for _, s := range a.BGP.LastResort {
		if slices.Contains(a.BGP.From, s.Node) {
			out = append(out, s)
		}
	}
	return out
}

func evidence(addr netip.Addr, a *view.Announcement) (out []string) {
	s := fmt.Sprintf("%s of pool %q", addr, a.Grant.Pool)
	if names := slices.Concat(a.Layer2.Adverts, a.BGP.Adverts); len(names) > 0 {
		s += ", selected by " + kube.Some(names, few)
	}
	if n := a.Layer2.Good; len(n) > 0 {
		s += "; candidates: " + kube.Some(n, few)
	}
	if n := a.BGP.Silent; len(n) > 0 {
		s += "; without an established BGP session: " + kube.Some(n, few)
	}
	return []string{s}
}

// peers finds routers to which nodes do not advertise what they should.
func peers(c *cluster.Cluster) (out []Finding) {
	for i := range c.BGPPeers {
		name := c.BGPPeers[i].Name
		about := []string{"BGPPeer " + name}
		sessions := slices.DeleteFunc(c.Sessions(name), func(s view.Session) bool { return !s.Wanted })
		if len(sessions) == 0 {
			out = append(out, Finding{Code: kube.ReasonCode(v1alpha1.ReasonNoNodes), Severity: Warning, About: about, Says: "no node with a speaker has a session with it", Fix: kube.ReasonFix(v1alpha1.ReasonNoNodes)})
		}
		for _, words := range distinctMessages(sessions) {
			f := Finding{Code: kube.CodeSessionLimited, Severity: Warning, About: about}
			var nodes []string
			for _, s := range sessions {
				if s.Words != words {
					continue
				}
				nodes = append(nodes, s.Node)
				switch code := kube.ReasonCode(s.Reason); {
				case !s.Established():
					f.Code, f.Severity = cmp.Or(code, kube.ReasonCode(v1alpha1.ReasonNotEstablished)), Error
				case code != "" && f.Severity != Error:
					f.Code = code
				}
				if s.State != "" && len(f.Evidence) < few {
					f.Evidence = append(f.Evidence, fmt.Sprintf("Speaker %s: %s, for %s", s.Node, s.State, c.Age(s.Since)))
				}
			}
			f.Says = kube.Some(nodes, few) + ": " + words // the words name the fix
			out = append(out, f)
		}
	}
	return out
}

// distinctMessages returns the messages about the sessions, each once.
func distinctMessages(sessions []view.Session) (out []string) {
	for _, s := range sessions {
		if s.Words != "" && !slices.Contains(out, s.Words) {
			out = append(out, s.Words)
		}
	}
	return out
}
