package allocator

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

// current returns the address of an active pool that stands for addr (lb.Pool.Successor), or addr. Only the
// named pool is considered, unless that is "".
func (a *Allocator) current(addr netip.Addr, pool string) netip.Addr {
	if a.poolOf(addr) != nil {
		return addr
	}
	for _, p := range a.order {
		if next, ok := p.Successor(addr); ok && p.overlaps == "" && (pool == "" || pool == p.Name) {
			return next
		}
	}
	return addr
}

// resolve replaces the addresses that the request names by the current ones.
func (a *Allocator) resolve(req *lb.Request) {
	var named []netip.Addr
	for _, addr := range req.Addresses {
		if addr = a.current(addr, req.Pool); !slices.Contains(named, addr) {
			named = append(named, addr)
		}
	}
	req.Addresses = named
}

// renumber replaces the addresses that the network has changed. Sharing and loans stay as they are.
func (a *Allocator) renumber() (affected []lb.Holder) {
	if !slices.ContainsFunc(a.order, (*pool).Dynamic) {
		return nil
	}
	moved := map[netip.Addr]netip.Addr{}
	for _, addr := range slices.Collect(maps.Keys(a.owners)) {
		next := a.current(addr, "")
		if a.owners[next] != nil {
			continue
		}
		moved[addr], a.owners[next] = next, a.owners[addr]
		if s := a.sharers[addr]; s != nil {
			a.sharers[next] = s
		}
		delete(a.owners, addr)
		delete(a.sharers, addr)
		a.poolOf(next).free[lb.FamilyOf(next)].take(next)
	}
	for h := range a.holdings {
		for g := range h.everything {
			if next, ok := moved[g.addr]; ok {
				g.addr = next
				affected = append(affected, h.holder())
			}
		}
		if h.more != nil {
			a.resolve(&h.more.request)
		}
	}
	return affected
}

// InAllPrefixes adds to the decision about a Service its addresses in the other prefixes of their pools. had
// are the addresses in its status. The allocator does not track the added ones: they follow from the others.
func (a *Allocator) InAllPrefixes(d lb.Decision, had []netip.Addr) lb.Decision {
	for _, g := range d.Grants {
		p := a.poolOf(g.Addr)
		if p == nil || !p.Prefixes.Current.Contains(g.Addr) {
			continue
		}
		for i, prefix := range slices.Concat(p.Prefixes.Preferred, p.Prefixes.Deprecated) {
			other := g
			other.Addr = lb.InPrefix(prefix, g.Addr)
			isFree := a.current(other.Addr, "") == g.Addr && a.owners[other.Addr] == nil && !a.isBlocked(other.Addr)
			if isFree && (i < len(p.Prefixes.Preferred) || slices.Contains(had, other.Addr)) {
				d.Grants, d.Picked = append(slices.Clip(d.Grants), other), append(slices.Clip(d.Picked), lb.ReasonKept)
			}
		}
	}
	return d
}

// Demand is what a pool with spec.dhcp needs.
type Demand struct {
	Used    map[netip.Addr]bool // leased addresses that are assigned or blocked
	Lacking map[lb.Family]int   // addresses for which holders wait
}

// Demand returns the demand for leases of the pool.
func (a *Allocator) Demand(pool string) Demand {
	d := Demand{Used: map[netip.Addr]bool{}, Lacking: map[lb.Family]int{}}
	p := a.pools[pool]
	if p == nil {
		return d
	}
	for _, c := range p.DHCP.Clients {
		// The server would offer a blocked address again after its release, and one of another pool too.
		d.Used[c.Addr] = a.owners[c.Addr] != nil || a.isBlocked(c.Addr) || c.Addr.IsValid() && p.overlaps != ""
	}
	waiting, counted := a.queues[topic{}], map[*space]int{}
	if waiting == nil {
		return d
	}
	waiting.Ascend(func(w waiter) bool {
		for _, f := range w.more.request.Families {
			if w.awaitsLease(p, f) && (p.MaxPerNamespace == 0 || counted[w.space] < p.MaxPerNamespace) {
				counted[w.space]++
				d.Lacking[f]++
			}
		}
		return true
	})
	return d
}

// awaitsLease reports whether the waiting holder needs a lease of the family: it waits for one, or it
// leaves one unused until it can have both families.
func (h *holding) awaitsLease(p *pool, f lb.Family) bool {
	req, refused := &h.more.request, false
	for _, r := range h.more.refusals {
		if r.Family == f && r.Pool == p.Name && r.Reason == lb.ReasonAwaitingLease {
			return true
		}
		refused = refused || r.Family == f
	}
	return !refused && !h.first.addr.IsValid() && req.Claim == "" && (req.Pool == "" || req.Pool == p.Name) && p.admits(req, false) == 0
}
