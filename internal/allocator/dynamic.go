package allocator

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

// current returns the address of the pool that stands for addr (lb.Pool.Successor), or addr. p may be nil.
func (a *Allocator) current(addr netip.Addr, p *pool) netip.Addr {
	if p == nil || a.poolOf(addr) != nil {
		return addr
	}
	if next, ok := p.Successor(addr); ok && a.poolOf(next) == p {
		return next
	}
	return addr
}

// tracked returns the addresses of a status that the allocator tracks: the current ones, without those in further
// prefixes, even if another pool has these now. pools has their recorded pools.
func (a *Allocator) tracked(addrs []netip.Addr, pools map[netip.Addr]string) (out []netip.Addr) {
	for _, addr := range addrs {
		p := a.pools[pools[addr]]
		if p != nil {
			if next, ok := p.Successor(addr); ok && slices.Contains(addrs, next) {
				continue
			}
		}
		out = append(out, a.current(addr, p))
	}
	return out
}

// resolve replaces the addresses that the request names by the current ones: those that the holder has, else those
// of the first pool that admits it.
func (a *Allocator) resolve(req *lb.Request, holds func(netip.Addr) bool) {
	var named []netip.Addr
	for _, addr := range req.Addresses {
		found := addr
		for _, p := range a.order {
			next := a.current(addr, p)
			if next != addr && (req.Pool == "" || req.Pool == p.Name) && (holds(next) || found == addr && p.admits(req, true) == 0) {
				found = next
			}
		}
		if !slices.Contains(named, found) {
			named = append(named, found)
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
	for h := range a.holdings {
		for g := range h.everything {
			if next := a.current(g.addr, g.pool); next != g.addr && a.owners[next] == nil {
				moved[g.addr] = next
				a.move(g.addr, next)
			}
			if next, ok := moved[g.addr]; ok {
				g.addr = next
				affected = append(affected, h.holder())
			}
		}
		if h.more != nil {
			a.resolve(&h.more.request, h.has)
		}
	}
	return affected
}

// move transfers the owner and the sharers of an address to a free one.
func (a *Allocator) move(from, to netip.Addr) {
	a.owners[to] = a.owners[from]
	if s := a.sharers[from]; s != nil {
		a.sharers[to] = s
	}
	delete(a.owners, from)
	delete(a.sharers, from)
	a.poolOf(to).free[lb.FamilyOf(to)].take(to)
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
			isNew := i < len(p.Prefixes.Preferred) && a.poolOf(other.Addr) == nil && !slices.ContainsFunc(a.blocked[other.Addr], func(b lb.Block) bool {
				user := a.find(b.Service.Holder())
				return !b.Named && (user == nil || !user.has(g.Addr))
			})
			if a.owners[other.Addr] == nil && (isNew || slices.Contains(had, other.Addr)) {
				d.Grants, d.Picked = append(slices.Clip(d.Grants), other), append(slices.Clip(d.Picked), lb.ReasonKept)
			}
		}
	}
	return d
}

// CountsTo returns the pool that has the address, or from which it is retiring; "" if there is none.
func (a *Allocator) CountsTo(addr netip.Addr) string {
	for _, p := range a.order {
		if p.retiring[addr] || p == a.poolOf(addr) {
			return p.Name
		}
	}
	return ""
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
		taken := a.owners[c.Addr] != nil && cmp.Or(a.poolOf(c.Addr), p) == p
		d.Used[c.Addr] = taken || !p.Deleting && len(p.DHCP.Subnets) > 0 && (a.isBlocked(c.Addr) || p.overlaps != "")
	}
	waiting, counted := a.queues[topic{}], map[*space]int{}
	if waiting == nil {
		return d
	}
	waiting.Ascend(func(w waiter) bool {
		for _, f := range w.more.request.Families {
			if _, leases := p.DHCP.Subnet(f); leases && w.awaitsLease(p, f) && (p.MaxPerNamespace == 0 || counted[w.space] < p.MaxPerNamespace) {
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
