package plan

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/fairlead-lb/fairlead/internal/election"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

// target is an assigned address with the nodes that can announce it.
type target struct {
	lb.Grant                    // as the first Service has it
	users      []*lb.Assignment // the Services that have it, sorted
	changed    bool             // users have changed since the last plan
	introduced uint64           // the epoch of the record that first announces it: a later one takes over an announced address, without a probe; 0 until a node can announce it
	crowded    bool             // while it is introduced: as isCrowded

	group      *group    // has the candidates
	advertised *bgpShare // what this node advertises of it by BGP, nil if nothing; shared by many targets

	record    election.Record
	unsettled bool      // the outcome depends on other addresses
	reason    lb.Reason // as Outcome
	owner     string    // as Outcome
}

// setUser adds a Service that has the address, or replaces it; nil removes it.
func (t *target) setUser(key lb.ServiceKey, as *lb.Assignment) {
	i, found := slices.BinarySearchFunc(t.users, key, func(u *lb.Assignment, key lb.ServiceKey) int { return u.Service.Compare(key) })
	switch {
	case found && as == nil:
		t.users = slices.Delete(t.users, i, i+1)
	case found:
		t.users[i] = as
	case as != nil:
		t.users = slices.Insert(t.users, i, as)
	}
}

// position returns the index of the address in the first Service that has it.
func (t *target) position() int {
	return slices.IndexFunc(t.users[0].Grants, func(g lb.Grant) bool { return g.Addr == t.Addr })
}

// compare orders targets by the first Service that has them, so that all speakers expect the same
// takeovers.
func (t *target) compare(o *target) int {
	return cmp.Or(t.users[0].Service.Compare(o.users[0].Service), cmp.Compare(t.position(), o.position()))
}

// ownerStays reports whether the outcome depends on the record alone: there is no candidate, or the
// owner is a good one.
func (t *target) ownerStays() bool {
	if t.group.Reason != 0 {
		return true
	}
	_, stays := slices.BinarySearch(t.mayStay(), t.record.Owner)
	return stays
}

// mayStay returns the nodes that keep the address if they own it. Preferences of advertisements move
// no address that is announced, but one that is introduced to the network: its last owner announced
// it for another Service.
func (t *target) mayStay() []string {
	switch {
	case t.record.Epoch >= t.introduced:
		return t.group.Good
	case t.crowded:
		return nil
	case t.isOneOfSeveral(): // apart may place it on a node without endpoints
		return t.group.Preferred
	default:
		return t.nearEndpoints(t.group.Preferred)
	}
}

// isOneOfSeveral reports whether a Service with the address has another one of its family.
func (t *target) isOneOfSeveral() bool {
	return slices.ContainsFunc(t.users, func(as *lb.Assignment) bool {
		return slices.ContainsFunc(as.Grants, func(g lb.Grant) bool { return g.Addr != t.Addr && g.Addr.Is4() == t.Addr.Is4() })
	})
}

// introduce sets the epoch with which the target is introduced to the network, once a node can
// announce it. A foreign host may have started to use an address that was released and assigned
// again: it is introduced by the last owner's record or, if that must be replaced, by the next one.
// That is decided again until the next record exists: once the last owner may stay, no preference moves the
// address.
func (t *target) introduce(records map[netip.Addr]election.Record) {
	awaited := t.record.Epoch < t.introduced && records[t.Addr] == t.record // Make may not have set a new record yet
	if t.introduced != 0 && !awaited || t.group.Reason != 0 {
		return
	}
	t.crowded = t.isCrowded(records)
	if t.introduced = t.record.Epoch + 1; t.ownerStays() {
		t.introduced--
	}
}

// isCrowded reports whether the recorded owner has an earlier address of the same Service and family, while a
// preferred candidate has none of them.
func (t *target) isCrowded(records map[netip.Addr]election.Record) bool {
	grants := t.users[0].Grants
	ownsOneOf := func(node string, grants []lb.Grant) bool {
		return slices.ContainsFunc(grants, func(g lb.Grant) bool { return g.Addr.Is4() == t.Addr.Is4() && records[g.Addr].Owner == node })
	}
	return ownsOneOf(t.record.Owner, grants[:t.position()]) && slices.ContainsFunc(t.group.Best, func(node string) bool { return !ownsOneOf(node, grants) })
}

// targets has the assigned addresses.
type targets struct {
	assignments Assignments // the Services with the addresses
	withExtras  Assignments // those of them with a name or probes
	byAddr      map[netip.Addr]*target
	ofFamily    [lb.IPv6 + 1]int // number of targets
}

func newTargets() targets { return targets{byAddr: map[netip.Addr]*target{}} }

// outcomes yields the outcome for each target.
func (ts *targets) outcomes(yield func(Outcome) bool) {
	for _, t := range ts.byAddr {
		if !yield(Outcome{Addr: t.Addr, Reason: t.reason, Owner: t.owner, Deprioritized: t.group.Deprioritized, Best: ts.apart(t)}) {
			return
		}
	}
}

// apart returns the preferred candidates for an address that own no other address of its family for
// the same Service, so that the failure of one node costs clients as little as possible. If there are
// none, it returns all preferred candidates. Owners that this plan has not decided about yet do not count.
func (ts *targets) apart(t *target) []string {
	f, isNew := lb.FamilyOf(t.Addr), t.record == (election.Record{})
	var owners []string
	var family []netip.Addr    // of the first Service
	place, reached := 0, false // of the address among the new ones
	for i, as := range t.users {
		for _, g := range as.Grants {
			other := ts.byAddr[g.Addr]
			if lb.FamilyOf(g.Addr) != f || other == nil {
				continue
			}
			if i == 0 {
				family = append(family, g.Addr)
			}
			switch otherIsNew := other.record == (election.Record{}); {
			case other == t:
				reached = true
			case !isNew || !otherIsNew:
				owners = append(owners, other.owner)
			case !reached:
				place++
			}
		}
	}
	if len(family) < 2 && len(owners) == 0 {
		return t.nearEndpoints(t.group.Best)
	}
	free := slices.DeleteFunc(slices.Clone(t.group.Best), func(node string) bool { return slices.Contains(owners, node) })
	if len(free) == 0 {
		free = t.group.Best
	}
	if !isNew || len(free) == 0 {
		return t.nearEndpoints(free)
	}
	// Speakers elect the owners of new addresses at the same time, and may know other loads: each address
	// has its place in an order that does not depend on them.
	ranked := election.Ranked(family[0], free)
	if near := t.nearEndpoints(ranked); len(near) < len(ranked) {
		ranked = slices.Concat(near, slices.DeleteFunc(ranked, func(node string) bool { return slices.Contains(near, node) }))
	}
	return []string{ranked[place%len(ranked)]}
}

// nearEndpoints returns those of the nodes that have a ready endpoint of a Service with the address, if an
// advertisement prefers them and there are any; otherwise all.
func (t *target) nearEndpoints(nodes []string) []string {
	if !slices.ContainsFunc(t.group.kind.adverts.list, func(a *lb.L2Advertisement) bool { return a.PreferEndpoints }) {
		return nodes
	}
	near := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool {
		return !slices.ContainsFunc(t.users, func(as *lb.Assignment) bool { return as.Ready.Has(node, lb.FamilyOf(t.Addr)) })
	})
	if len(near) == 0 {
		return nodes
	}
	return near
}

// assign updates the targets for the assignments. It returns the targets whose Services have
// changed, and those that no Service has any more.
func (ts *targets) assign(next Assignments) (changed, removed []*target) {
	var found []*target
	set := func(as, user *lb.Assignment) {
		for _, g := range as.Grants {
			t := ts.byAddr[g.Addr]
			if t == nil {
				t = &target{Grant: g}
				ts.byAddr[g.Addr] = t
				ts.ofFamily[lb.FamilyOf(g.Addr)]++
			}
			t.setUser(as.Service, user)
			if !t.changed {
				t.changed = true
				found = append(found, t)
			}
		}
	}
	for key := range next.Changed(ts.assignments) {
		if before, had := ts.assignments.Get(key); had {
			set(before, nil)
			ts.withExtras = ts.withExtras.Without(key)
		}
		if now, has := next.Get(key); has {
			set(now, now)
			if now.Extras != (lb.Extras{}) {
				ts.withExtras = ts.withExtras.With(key, now)
			}
		}
	}
	ts.assignments = next
	for _, t := range found {
		if len(t.users) > 0 {
			t.Grant = t.users[0].Grants[t.position()]
			changed = append(changed, t)
			continue
		}
		delete(ts.byAddr, t.Addr)
		ts.ofFamily[lb.FamilyOf(t.Addr)]--
		removed = append(removed, t)
	}
	return changed, removed
}
