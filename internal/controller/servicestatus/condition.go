package servicestatus

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/metrics"
	"github.com/fairlead-lb/fairlead/internal/netif"
	"github.com/fairlead-lb/fairlead/internal/plan"
	"github.com/fairlead-lb/fairlead/internal/view"
)

// condition is the Announced condition to write, and its inputs.
type condition struct {
	announced bool
	pending   bool         // should be announced in a moment
	contested bool         // another host uses an address that is announced
	free      []netip.Addr // those that are announced, and that no other host uses
	taken     []taken      // those that another host used before Fairlead announced them
	owners    []owner      // one for each address
	degraded  []metrics.Degradation
	reason    lb.Reason
	message   string
	fixes     []string // what to do about the addresses that are not announced
}

// withFix returns the message and what to do.
func (c *condition) withFix() string {
	if len(c.fixes) == 0 {
		return c.message
	}
	return c.message + ". Fix: " + strings.Join(c.fixes, "; ")
}

// conditionFor returns the condition for the Service's addresses. An address that is announced by
// only one of the two protocols counts as announced. A blocked one that clients cannot use does not.
func conditionFor(addresses []announced, blocked []lb.Blocked) condition {
	cond := condition{announced: true, reason: lb.ReasonAnnounced, degraded: degradations(addresses)}
	var parts []string
	for _, found := range addresses {
		addr, why := found.announcement.Grant.Addr, found.announcement.Why()
		cond.owners = append(cond.owners, owner{addr, found.announcement.Layer2.Owner.Node})
		if why != 0 {
			cond.announced, cond.reason = false, why
			if why != lb.ReasonNoSubnet { // the message has it
				cond.addFixes(found.announcement.Fixes()...)
			}
		}
		if why == 0 && len(found.elsewhere) > 0 {
			cond.announced, cond.pending, cond.reason = false, true, lb.ReasonEndpointsElsewhere // endpoints change one after the other
			cond.addFixes(cond.reason.Fix())
			parts = append(parts, found.announcement.Elsewhere(found.elsewhere))
			continue
		}
		protocols := found.advertised()
		for _, p := range protocols {
			cond.pending = cond.pending || p.pending
			cond.taken = append(cond.taken, p.taken...)
			cond.free = append(cond.free, p.free...)
			cond.contested = cond.contested || p.contested
			switch {
			case p.announced:
				parts = append(parts, p.text)
			case why == 0:
				parts = append(parts, fmt.Sprintf("not by %s: %s", p.name, p.text))
			case len(protocols) > 1:
				parts = append(parts, fmt.Sprintf("%s is not announced by %s: %s", addr, p.name, p.text))
			default:
				parts = append(parts, fmt.Sprintf("%s is not announced: %s", addr, p.text))
			}
		}
		if idle := found.announcement.Idle(); idle != "" {
			parts = append(parts, idle)
		}
	}
	for _, b := range blocked {
		if b.Unusable() {
			cond.announced, cond.reason = false, b.Reason
		}
		parts = append(parts, b.String())
	}
	cond.message = strings.Join(parts, "; ")
	return cond
}

// degradations returns in which ways a Service with these addresses has less than it asks for.
func degradations(addresses []announced) (out []metrics.Degradation) {
	add := func(d metrics.Degradation, applies bool) {
		if applies && !slices.Contains(out, d) {
			out = append(out, d)
		}
	}
	for i := range addresses {
		a := &addresses[i].announcement
		idle, owner := a.Idle() != "", a.Layer2.Owner.Node
		add(metrics.NoEndpoints, idle)
		add(metrics.OwnerWithoutEndpoints, !idle && a.OwnerLacksEndpoints())
		add(metrics.SameNode, owner != "" && slices.ContainsFunc(addresses[:i], func(other announced) bool {
			return other.announcement.Layer2.Owner.Node == owner && other.announcement.Grant.Addr.Is4() == a.Grant.Addr.Is4()
		}))
	}
	return out
}

// addFixes adds what to do, each once.
func (c *condition) addFixes(fixes ...string) {
	for _, fix := range fixes {
		if fix != "" && !slices.Contains(c.fixes, fix) {
			c.fixes = append(c.fixes, fix)
		}
	}
}

// fewNodes is how many nodes or routers a condition names.
const fewNodes = 10

// announced is the state of the announcement of one address.
type announced struct {
	announcement view.Announcement
	layer2, bgp  protocol
	dependsOn    []string // the nodes on whose state the rest depends; lb.AnyNode for all
	elsewhere    []string // nodes that announce the address, and cannot serve the Service
}

// announcementOf returns the state of the announcement of an address of these Services.
func announcementOf(v *view.Live, users []lb.Assignment, g lb.Grant) announced {
	a := v.Announcement(users, g)
	return announced{
		announcement: a, layer2: layer2(&v.View, &a), bgp: bgp(&v.View, &a),
		dependsOn: append(layer2DependsOn(&v.View, &a), bgpDependsOn(&a)...),
	}
}

// layer2DependsOn returns the nodes on whose state the text about layer 2 depends. While a node
// announces the address without a defect, that is this node alone: all others would only be named if
// none did.
func layer2DependsOn(v *view.View, a *view.Announcement) []string {
	l, addr := &a.Layer2, a.Grant.Addr
	ofOwner := func(r plan.Rejection) bool { return r.Node == l.Owner.Node }
	inSubnet := func(i netif.Interface) bool { return !i.Internal && i.Has(addr) }
	switch {
	case l.Reason == lb.ReasonNoAdvertisement || l.Reason == lb.ReasonNoEndpoints:
		return nil
	case l.Owner.Node == "" || len(v.Conflicts[addr.String()]) > 0:
		return []string{lb.AnyNode}
	case slices.ContainsFunc(l.LastResort, ofOwner) || slices.ContainsFunc(l.Deprioritized, ofOwner):
		return []string{lb.AnyNode}
	case !slices.ContainsFunc(v.Speakers[l.Owner.Node].Interfaces, inSubnet): // otherwise the subnets of others matter
		return []string{lb.AnyNode}
	default:
		return []string{l.Owner.Node}
	}
}

// bgpDependsOn returns the nodes on whose state the text about BGP depends: all that may announce
// the address.
func bgpDependsOn(a *view.Announcement) (nodes []string) {
	b := &a.BGP
	if b.Reason == lb.ReasonNoAdvertisement || b.Reason == lb.ReasonNoEndpoints {
		return nil
	}
	for _, as := range a.Users {
		if as.Policy == lb.TrafficLocal {
			nodes = append(nodes, as.Ready.Of(lb.FamilyOf(a.Grant.Addr))...)
		}
	}
	if len(nodes) == 0 || len(b.From) == 0 {
		return []string{lb.AnyNode}
	}
	return nodes
}

// advertised returns the protocols for which there is an advertisement; layer 2 if there is
// none.
func (a *announced) advertised() []protocol {
	switch lb.ReasonNoAdvertisement {
	case a.announcement.BGP.Reason:
		return []protocol{a.layer2}
	case a.announcement.Layer2.Reason:
		return []protocol{a.bgp}
	default:
		return []protocol{a.layer2, a.bgp}
	}
}

// protocol is the state of the announcement of an address by one protocol.
type protocol struct {
	name      string
	announced bool
	text      string       // which nodes announce it, or why none does
	pending   bool         // should be announced in a moment
	taken     []taken      // the address, if another host used it before Fairlead announced it
	free      []netip.Addr // the address, if it is announced and no other host uses it
	contested bool         // it is announced, and another host uses it too
}

// taken is an address that another host used before Fairlead announced it.
type taken struct {
	addr netip.Addr
	mac  string
}

// layer2 returns the state of the announcement by layer 2.
func layer2(v *view.View, a *view.Announcement) protocol {
	p := protocol{name: "layer 2", text: v.WhyNotLayer2(a)}
	l, addr := &a.Layer2, a.Grant.Addr
	switch l.Why() {
	case 0:
		p.announced, p.contested = true, len(l.Conflicts) > 0
		p.text = fmt.Sprintf("%s by layer 2 from %s (%s)", addr, l.Owner.Node, strings.Join(l.Owner.Interfaces, ", ")) +
			lastResort(l.LastResort, []string{l.Owner.Node}, lb.FamilyOf(addr))
		for _, c := range l.Conflicts {
			p.text += "; " + c.Words()
		}
		if !p.contested {
			p.free = []netip.Addr{addr}
		}
	case lb.ReasonConflict:
		if !l.Conflicts[0].Announced {
			p.taken = []taken{{addr, l.Conflicts[0].MAC}}
		}
	case lb.ReasonNotOwner:
		p.pending = true
		p.text += "; candidates: " + kube.Some(l.Good, fewNodes)
	case lb.ReasonNoSubnet:
		p.text += "; " + lb.ReasonNoSubnet.Fix()
	}
	return p
}

// bgp returns the state of the announcement by BGP.
func bgp(v *view.View, a *view.Announcement) protocol {
	p := protocol{name: "BGP", text: v.WhyNotBGP(a)}
	b := &a.BGP
	switch b.Why() {
	case 0:
		p.announced = true
		p.text = fmt.Sprintf("%s by BGP from %s to %s", a.Grant.Addr, kube.Some(b.From, fewNodes), kube.Some(b.To, fewNodes))
		if len(b.Silent) > 0 {
			p.text += fmt.Sprintf(" (not from %s: %s)", kube.Some(b.Silent, fewNodes), lb.ReasonNotEstablished.Words())
		}
		p.text += lastResort(b.LastResort, b.From, lb.FamilyOf(a.Grant.Addr))
		if len(b.Contradictions) > 0 {
			p.text += "; " + lb.Contradictions(b.Contradictions)
		}
	case lb.ReasonNotEstablished:
		p.pending = true
		p.text += "; see the BGPPeers"
	}
	return p
}

// lastResort returns why those of the nodes are not preferred that announce an address only because
// no better node can.
func lastResort(list []plan.Rejection, nodes []string, f lb.Family) string {
	list = slices.DeleteFunc(slices.Clone(list), func(r plan.Rejection) bool { return !slices.Contains(nodes, r.Node) })
	if len(list) == 0 {
		return ""
	}
	return "; no better node is available: " + view.Rejections(list, f)
}
