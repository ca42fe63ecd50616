package allocator

import (
	"cmp"
	"iter"
	"net/netip"
	"slices"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

// perFamily is a value for each address family.
type perFamily[T any] [lb.IPv6 + 1]T

// pool is a Pool with its free and assigned addresses. It stays the same object when the Pool is
// edited.
type pool struct {
	lb.Pool
	gone     bool
	resized  bool                // the last edit changed how many addresses its Services have
	overlaps string              // the older pool that has some of the same addresses, or ""
	free     perFamily[*freeSet] // nil for a family without ranges, and if the pool overlaps
	assigned perFamily[int]      // addresses
	withheld perFamily[int]      // addresses that are blocked and not assigned
	named    addrSet             // addresses that are blocked only because Services name them
	retiring map[netip.Addr]bool // assigned, but no longer in the ranges

	holderCounts map[*space]map[netip.Addr]int // how many holders each address has; only with a quota
	groups       map[group]addrSet             // addresses that Services share by key
}

// span is a range of an active pool.
type span struct {
	lb.Range
	pool *pool
}

// spans returns the ranges of the active pools, sorted.
func spans(pools []*pool) (out []span) {
	for _, p := range pools {
		for _, r := range p.Ranges {
			if p.overlaps == "" {
				out = append(out, span{r, p})
			}
		}
	}
	slices.SortFunc(out, func(x, y span) int { return x.From.Compare(y.From) })
	return out
}

// fill sets the free addresses to the pool's ranges without those in use. Cooldowns end.
func (p *pool) fill(inUse ...iter.Seq[netip.Addr]) {
	p.free = perFamily[*freeSet]{}
	if p.overlaps != "" {
		return
	}
	for _, s := range p.DHCP.Subnets {
		p.free[lb.FamilyOf(s.Addr())] = newFreeSet(p.AvoidBuggyIPs)
	}
	for _, r := range p.Ranges {
		f := lb.FamilyOf(r.From)
		if p.free[f] == nil {
			p.free[f] = newFreeSet(p.AvoidBuggyIPs)
		}
		p.free[f].addRange(r)
	}
	for _, addrs := range inUse {
		for addr := range addrs {
			if p.Contains(addr) {
				p.free[lb.FamilyOf(addr)].take(addr)
			}
		}
	}
}

// resetCounts resets all counts.
func (p *pool) resetCounts() {
	p.assigned, p.withheld = perFamily[int]{}, perFamily[int]{}
	p.named, p.retiring = nil, map[netip.Addr]bool{}
	p.holderCounts = map[*space]map[netip.Addr]int{}
	p.groups = map[group]addrSet{}
}

// count records that addr is assigned from the pool.
func (p *pool) count(addr netip.Addr) {
	p.assigned[lb.FamilyOf(addr)]++
	if !p.Contains(addr) {
		p.retiring[addr] = true
	}
}

// uncount reverts count.
func (p *pool) uncount(addr netip.Addr) {
	p.assigned[lb.FamilyOf(addr)]--
	delete(p.retiring, addr)
}

// countHolder records that a holder of the namespace has addr.
func (p *pool) countHolder(s *space, addr netip.Addr) {
	if p.MaxPerNamespace == 0 {
		return
	}
	if p.holderCounts[s] == nil {
		p.holderCounts[s] = map[netip.Addr]int{}
	}
	p.holderCounts[s][addr]++
}

// uncountHolder reverts countHolder.
func (p *pool) uncountHolder(s *space, addr netip.Addr) {
	of := p.holderCounts[s]
	if of == nil {
		return
	}
	if of[addr]--; of[addr] <= 0 {
		delete(of, addr)
	}
	if len(of) == 0 {
		delete(p.holderCounts, s)
	}
}

// admits returns the reason why the pool refuses the request, or 0. A pool without autoAssign
// serves only requests that name the pool or an exact address.
func (p *pool) admits(req *lb.Request, exact bool) lb.Reason {
	switch {
	case p.Deleting:
		return lb.ReasonPoolDeleting
	case p.Disabled:
		return lb.ReasonPoolDisabled
	case p.overlaps != "":
		return lb.ReasonPoolOverlap
	case !p.AutoAssign && req.Pool != p.Name && !exact:
		return lb.ReasonNotAutoAssign
	case !p.admitsNamespace(req.Holder.Namespace, req.NamespaceLabels):
		return lb.ReasonNamespaceNotAllowed
	case len(p.ServiceSelectors) > 0 && !lb.MatchesAny(p.ServiceSelectors, req.Labels):
		return lb.ReasonServiceNotSelected
	}
	return 0
}

func (p *pool) admitsNamespace(name string, labels lb.Labels) bool {
	if len(p.Namespaces)+len(p.NamespaceSelectors) == 0 {
		return true
	}
	return slices.Contains(p.Namespaces, name) || lb.MatchesAny(p.NamespaceSelectors, labels)
}

// preferredTo orders pools by priority (1 first, 0 last), then by narrowness, then by name.
func preferredTo(x, y *pool) int {
	last := func(p *pool) int {
		if p.Priority == 0 {
			return 1
		}
		return 0
	}
	return cmp.Or(
		cmp.Compare(last(x), last(y)),
		cmp.Compare(x.Priority, y.Priority),
		cmp.Compare(y.narrowness(), x.narrowness()),
		cmp.Compare(x.Name, y.Name),
	)
}

// narrowness is higher for a pool that admits fewer Services.
func (p *pool) narrowness() int {
	n := 0
	if len(p.Namespaces)+len(p.NamespaceSelectors) > 0 {
		n++
	}
	if len(p.ServiceSelectors) > 0 {
		n++
	}
	return n
}

// Overlaps returns the pools that are inactive because an older active pool has some of the same
// addresses, with the name of that one. A pool that is being deleted counts as the newest, so that
// a pool can be replaced by one with another name. Dynamic pools come next: a router or a DHCP server
// must not deactivate another pool.
func Overlaps(pools []lb.Pool) map[string]string {
	rank := func(p lb.Pool) int {
		switch {
		case p.Deleting:
			return 2
		case p.Dynamic():
			return 1
		}
		return 0
	}
	byAge := slices.SortedFunc(slices.Values(pools), func(x, y lb.Pool) int {
		return cmp.Or(cmp.Compare(rank(x), rank(y)), x.Created.Compare(y.Created), cmp.Compare(x.Name, y.Name))
	})
	out := map[string]string{}
	for i, p := range byAge {
		for _, older := range byAge[:i] {
			if out[older.Name] == "" && intersect(p, older) {
				out[p.Name] = older.Name
				break
			}
		}
	}
	return out
}

// intersect reports whether the pools have an address in common.
func intersect(p, q lb.Pool) bool {
	return slices.ContainsFunc(p.Ranges, func(r lb.Range) bool { return slices.ContainsFunc(q.Ranges, r.Overlaps) })
}

// addrSet is a small sorted set of addresses.
type addrSet []netip.Addr

func (s addrSet) with(a netip.Addr) addrSet {
	i, found := slices.BinarySearchFunc(s, a, netip.Addr.Compare)
	if found {
		return s
	}
	return slices.Insert(s, i, a)
}

func (s addrSet) without(a netip.Addr) addrSet {
	i, found := slices.BinarySearchFunc(s, a, netip.Addr.Compare)
	if !found {
		return s
	}
	return slices.Delete(s, i, i+1)
}
