package view

import (
	"fmt"
	"slices"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/plan"
)

// Announcement says which nodes announce an address, by each protocol, and why others do not.
type Announcement struct {
	Grant  lb.Grant
	Users  []lb.Assignment // the Services with the address
	Layer2 Layer2
	BGP    BGP
}

// Layer2 says which node announces an address by ARP or NDP.
type Layer2 struct {
	plan.Candidates
	Adverts   []string // names of the advertisements that select the address
	Owner     Owner    // the node that reports that it announces the address; Node is "" if there is none
	Conflicts []Conflict

	preferEndpoints bool // one of Adverts prefers nodes with endpoints
}

// BGP says which nodes advertise an address to routers.
type BGP struct {
	plan.Announcers
	Adverts []string // names of the advertisements that select the address
	From    []string // those of Nodes with an established session over which they advertise it
	To      []string // the routers it is advertised to
	Silent  []string // those of Nodes without such a session
}

// Announcement finds who announces an address for the Services that have it.
func (v *View) Announcement(users []lb.Assignment, g lb.Grant) Announcement {
	return v.withReports(Announcement{Grant: g, Users: users, Layer2: v.layer2(users, g), BGP: v.bgp(users, g)})
}

// withReports adds what speakers report about the address itself.
func (v *View) withReports(a Announcement) Announcement {
	l, address := &a.Layer2, a.Grant.Addr.String()
	l.Conflicts = credible(v.Conflicts[address], l.Able)
	owner := v.Owners[address]
	if _, able := l.Able[owner.Node]; able {
		l.Owner = owner
	}
	return a
}

func (v *View) layer2(users []lb.Assignment, g lb.Grant) Layer2 {
	l := Layer2{Candidates: v.Candidates(users, g)}
	for i := range v.Advertisements {
		if a := &v.Advertisements[i]; chosenBy(&a.Scope, users, g) {
			l.Adverts, l.preferEndpoints = append(l.Adverts, a.Name), l.preferEndpoints || a.PreferEndpoints
		}
	}
	return l
}

// credible returns the conflicts that were reported by nodes which can announce the address on
// that interface: only they probe for it. Otherwise a stolen token of one node would be enough
// to report a conflict for any address, and its Service would get another one.
func credible(reported []Conflict, able map[string][]string) []Conflict {
	return slices.DeleteFunc(slices.Clone(reported), func(c Conflict) bool {
		return !slices.Contains(able[c.Node], c.Interface)
	})
}

func (v *View) bgp(users []lb.Assignment, g lb.Grant) BGP {
	b := BGP{Announcers: v.Announcers(users, g)}
	for i := range v.BGPAdvertisements {
		if a := &v.BGPAdvertisements[i]; chosenBy(&a.Scope, users, g) {
			b.Adverts = append(b.Adverts, a.Name)
		}
	}
	for _, node := range b.Nodes {
		advertised := 0
		for _, p := range b.Peers[node] {
			if slices.Contains(v.Up[node], p) {
				b.To = append(b.To, p)
				advertised++
			}
		}
		if advertised > 0 {
			b.From = append(b.From, node)
		} else {
			b.Silent = append(b.Silent, node)
		}
	}
	slices.Sort(b.To)
	b.To = slices.Compact(b.To)
	return b
}

// chosenBy reports whether an advertisement selects one of the Services with the address.
func chosenBy(s *lb.Scope, users []lb.Assignment, g lb.Grant) bool {
	return slices.ContainsFunc(users, func(as lb.Assignment) bool { return s.Selects(g, as.Labels) })
}

// Why returns why no node announces the address by layer 2, or 0 if one does.
func (l *Layer2) Why() lb.Reason {
	switch {
	case l.Owner.Node != "":
		return 0
	case l.Reason != 0:
		return l.Reason
	case len(l.Conflicts) > 0:
		return lb.ReasonConflict
	default:
		return lb.ReasonNotOwner
	}
}

// Why returns why no node advertises the address by BGP, or 0 if one does.
func (b *BGP) Why() lb.Reason {
	switch {
	case len(b.From) > 0:
		return 0
	case b.Reason != 0:
		return b.Reason
	default:
		return lb.ReasonNotEstablished
	}
}

// Why returns why no node announces the address by any protocol, or 0 if one does. A protocol
// for which no advertisement selects the address does not matter.
func (a *Announcement) Why() lb.Reason {
	l2, bgp := a.Layer2.Why(), a.BGP.Why()
	switch {
	case l2 == 0 || bgp == 0:
		return 0
	case l2 == lb.ReasonNoAdvertisement:
		return bgp
	default:
		return l2
	}
}

// Rejected returns the nodes that cannot announce the address by the protocol for which there
// is an advertisement, and why.
func (a *Announcement) Rejected() []plan.Rejection {
	if a.Layer2.Reason == lb.ReasonNoAdvertisement {
		return a.BGP.Rejected
	}
	return a.Layer2.Rejected
}

// Idle returns a sentence if the address is announced although no Service with it has a ready endpoint; otherwise "".
func (a *Announcement) Idle() string {
	f := lb.FamilyOf(a.Grant.Addr)
	if a.Why() != 0 || !slices.ContainsFunc(a.Users, func(as lb.Assignment) bool { return as.Always }) ||
		slices.ContainsFunc(a.Users, func(as lb.Assignment) bool { return len(as.Ready.Of(f)) > 0 }) {
		return ""
	}
	return fmt.Sprintf("there is no ready %s endpoint, and %s is set", f, v1alpha1.AnnotationAnnounceWithoutEndpoints)
}

// OwnerLacksEndpoints reports whether the owner has no ready endpoint of a Service with the address,
// although an advertisement prefers nodes that have one.
func (a *Announcement) OwnerLacksEndpoints() bool {
	owner, f := a.Layer2.Owner.Node, lb.FamilyOf(a.Grant.Addr)
	return a.Layer2.preferEndpoints && owner != "" && !slices.ContainsFunc(a.Users, func(as lb.Assignment) bool { return as.Ready.Has(owner, f) })
}

// WithoutEndpoints returns the nodes that announce the address although they have no ready endpoint of
// this Service, whose externalTrafficPolicy is Local: it shares the address with Services that have other
// pods. Its clients get no answer from these nodes.
func (a *Announcement) WithoutEndpoints(as *lb.Assignment) (nodes []string) {
	ready := as.Ready.Of(lb.FamilyOf(a.Grant.Addr))
	if as.Policy != lb.TrafficLocal || len(a.Users) < 2 || len(ready) == 0 {
		return nil
	}
	for _, n := range append(slices.Clone(a.BGP.From), a.Layer2.Owner.Node) {
		if _, has := slices.BinarySearch(ready, n); n != "" && !has && !slices.Contains(nodes, n) {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// Elsewhere says that these nodes, as WithoutEndpoints returns them, announce the address.
func (a *Announcement) Elsewhere(nodes []string) string {
	return fmt.Sprintf("%s is announced by %s, which also serves other Services: %s", a.Grant.Addr, kube.Some(nodes, fewNodes), lb.ReasonEndpointsElsewhere.Words())
}
