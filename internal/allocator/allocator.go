package allocator

import (
	"cmp"
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"time"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

// Allocator has the pools, the addresses of each holder, and the holders that wait. Use New.
type Allocator struct {
	pools    map[string]*pool
	order    []*pool // the preferred ones first
	inEffect []span  // sorted by address
	spaces   map[string]*space
	owners   map[netip.Addr]*holding // address -> its holder; of several, the first one
	sharers  map[netip.Addr]*sharing // address -> the holders that share it by key
	queues   map[topic]queue
	blocked  map[netip.Addr][]lb.Block // address -> its other users; never empty slices
	labels   map[string]lb.Labels      // namespace -> its labels
	touched  []lb.Holder               // holders whose decision or loan changed during the current call
}

// New returns an Allocator without pools.
func New() *Allocator {
	return &Allocator{
		pools:   map[string]*pool{},
		spaces:  map[string]*space{},
		owners:  map[netip.Addr]*holding{},
		sharers: map[netip.Addr]*sharing{},
		queues:  map[topic]queue{},
		blocked: map[netip.Addr][]lb.Block{},
		labels:  map[string]lb.Labels{},
	}
}

// SetPools replaces the pools. No holder loses an address: an address that its pool no longer has
// is retiring until it is released, unless it has a successor. SetPools returns the holders whose
// address has changed or now counts to
// another pool, and those who may get another number of addresses. Call Serve afterwards, once the
// holders with addresses of new pools are restored, and then Allocate for the returned ones.
func (a *Allocator) SetPools(pools []lb.Pool) []lb.Holder {
	overlaps := Overlaps(pools)
	next := make(map[string]*pool, len(pools))
	for _, spec := range pools {
		p := a.pools[spec.Name]
		if p == nil {
			p = &pool{}
		}
		p.resized = p.AddressCount != spec.AddressCount || !reflect.DeepEqual(p.Prefixes, spec.Prefixes)
		same := reflect.DeepEqual(p.Pool, spec) && (p.overlaps == "") == (overlaps[spec.Name] == "")
		p.Pool, p.overlaps = spec, overlaps[spec.Name]
		if !same {
			p.fill(maps.Keys(a.owners), maps.Keys(a.blocked))
		}
		next[p.Name] = p
	}
	for name, p := range a.pools {
		p.gone = next[name] == nil
	}
	a.pools = next
	a.order = slices.SortedFunc(maps.Values(next), preferredTo)
	a.inEffect = spans(a.order)
	affected := a.renumber()
	affected = append(affected, a.recount()...)
	slices.SortFunc(affected, lb.Holder.Compare)
	return slices.Compact(affected)
}

// recount recounts every address. If its pool no longer has the address, it counts to the pool that
// has it now, as after a pool is split or renamed; if there is none, it is retiring. recount
// returns the holders of the addresses that moved, and of those in resized pools.
func (a *Allocator) recount() (moved []lb.Holder) {
	for _, p := range a.pools {
		p.resetCounts()
	}
	counted := make(map[netip.Addr]bool, len(a.owners))
	for h := range a.holdings {
		for g := range h.everything {
			if p := a.rightful(*g); p != g.pool || p.resized {
				g.pool = p
				moved = append(moved, h.holder())
			}
			if a.lender(h, g.addr) != nil {
				continue
			}
			g.pool.countHolder(h.space, g.addr)
			if !counted[g.addr] {
				counted[g.addr] = true
				g.pool.count(g.addr)
			}
		}
	}
	for addr, s := range a.sharers {
		a.regroup(addr, s, addrSet.with)
	}
	for addr := range a.blocked {
		a.withhold(addr, 1)
		a.indexNamed(addr)
	}
	return moved
}

// rightful returns the pool that a granted address counts to.
func (a *Allocator) rightful(g grant) *pool {
	p := g.pool
	if p.gone && a.pools[p.Name] != nil {
		p = a.pools[p.Name] // recreated under the same name
	}
	if !p.gone && p.overlaps == "" && p.Contains(g.addr) {
		return p
	}
	if other := a.poolOf(g.addr); other != nil {
		return other
	}
	return p
}

// Restore records addresses that the holder had before the controller started. If two Services have
// the same address and do not share it, the older one keeps it. Restore returns the accepted
// addresses: those that a pool has or had (retiring has the names of the pools), and that no older
// Service has. The refusals say why others were not accepted. Call it once per holder before any
// new address is assigned: for claims first, then for Services, oldest first.
func (a *Allocator) Restore(req lb.Request, addrs []netip.Addr, retiring map[netip.Addr]string) ([]lb.Grant, []lb.Refusal) {
	h := a.enter(req.Holder)
	var had []grant
	var conflicts []lb.Refusal
	addrs = a.tracked(addrs, retiring)
	a.resolve(&req, func(addr netip.Addr) bool { return slices.Contains(addrs, addr) })
	for _, addr := range addrs {
		p := a.origin(addr, retiring)
		if p == nil || has(had, addr) {
			continue
		}
		if r := a.conflict(h, &req, addr); r != nil {
			r.Pool, r.Family = p.Name, lb.FamilyOf(addr)
			conflicts = append(conflicts, *r)
			continue
		}
		had = append(had, grant{addr, p})
	}
	a.applyGrants(h, &req, had, nil)
	if h.more != nil {
		h.more.unwritten = false
	}
	a.touched = nil
	if !h.first.addr.IsValid() {
		a.leave(h)
	}
	return a.granted(h), conflicts
}

// conflict returns why the holder cannot keep an address that its status has, or nil if the address
// is free, shared, or lent by a claim of its namespace.
func (a *Allocator) conflict(h *holding, req *lb.Request, addr netip.Addr) *lb.Refusal {
	owner := a.owners[addr]
	if owner == nil {
		return nil
	}
	if owner.kind() == lb.KindClaim {
		lent := owner.more.lentTo
		if owner.space == h.space && req.Holder.Kind == lb.KindService && (lent == nil || lent == h) {
			return nil
		}
		return &lb.Refusal{Reason: lb.ReasonAddressInUse, Addr: addr, By: owner.holder()}
	}
	return a.sharingConflict(h, req, addr, staying)
}

// origin returns the pool to which an address in use counts: the active pool with the address, else
// the pool from which it is retiring, else an inactive one with the address.
func (a *Allocator) origin(addr netip.Addr, retiring map[netip.Addr]string) *pool {
	if p := a.poolOf(addr); p != nil {
		return p
	}
	if name, ok := retiring[addr]; ok && a.pools[name] != nil {
		return a.pools[name]
	}
	for _, p := range a.order {
		if p.Contains(addr) {
			return p
		}
	}
	return nil
}

// poolOf returns the active pool whose ranges have addr, or nil.
func (a *Allocator) poolOf(addr netip.Addr) *pool {
	i, found := slices.BinarySearchFunc(a.inEffect, addr, func(s span, addr netip.Addr) int { return s.From.Compare(addr) })
	if !found {
		i--
	}
	if i >= 0 && a.inEffect[i].Contains(addr) {
		return a.inEffect[i].pool
	}
	return nil
}

// Usage is the use of a pool's addresses.
type Usage struct {
	Assigned  map[lb.Family]int
	Available map[lb.Family]uint64 // at most 2^64-1
	Blocked   map[lb.Family]int    // not assigned, because they are in use elsewhere
	Retiring  []Retiring           // sorted by address, then holder
	Overlaps  string               // the older pool that has some of the same addresses, or ""
}

// Retiring is an address in use that its pool no longer has.
type Retiring struct {
	Addr   netip.Addr
	Holder lb.Holder
}

// Usage returns the usage of the pool, and whether the pool exists.
func (a *Allocator) Usage(name string) (Usage, bool) {
	p := a.pools[name]
	if p == nil {
		return Usage{}, false
	}
	u := Usage{Assigned: map[lb.Family]int{}, Available: map[lb.Family]uint64{}, Blocked: map[lb.Family]int{}, Overlaps: p.overlaps}
	for _, f := range []lb.Family{lb.IPv4, lb.IPv6} {
		u.Assigned[f], u.Blocked[f] = p.assigned[f], p.withheld[f]
		if p.free[f] != nil {
			u.Available[f] = saturatingAdd(p.free[f].available(), uint64(p.DHCP.Room(f)))
		}
	}
	for addr := range p.retiring {
		for _, h := range a.users(addr) {
			u.Retiring = append(u.Retiring, Retiring{addr, h.holder()})
		}
	}
	slices.SortFunc(u.Retiring, func(x, y Retiring) int {
		return cmp.Or(x.Addr.Compare(y.Addr), x.Holder.Compare(y.Holder))
	})
	return u, true
}

// users returns the Services with an address, or the claim that reserves it if no Service uses it.
func (a *Allocator) users(addr netip.Addr) []*holding {
	if s := a.sharing(addr); s != nil {
		return s
	}
	h := a.owners[addr]
	if h.kind() == lb.KindClaim && h.more.lentTo != nil {
		h = h.more.lentTo
	}
	return []*holding{h}
}

// Knows reports whether the holder has an address or waits for one.
func (a *Allocator) Knows(key lb.Holder) bool { return a.find(key) != nil }

// Holds returns the holder's addresses.
func (a *Allocator) Holds(key lb.Holder) []lb.Grant {
	if h := a.find(key); h != nil {
		return a.granted(h)
	}
	return nil
}

// Keep decides about a holder whose request is invalid, except for its sharing key and ports. The
// holder keeps its addresses and gets no others, unless it can no longer share one of them.
func (a *Allocator) Keep(req lb.Request, now time.Time) (lb.Decision, []lb.Holder) {
	h := a.find(req.Holder)
	if h == nil {
		return lb.Decision{}, nil
	}
	last := h.extra().request
	last.Holder, last.Created, last.Labels, last.NamespaceLabels = req.Holder, req.Created, req.Labels, req.NamespaceLabels
	last.ShareKey, last.Ports, last.Backends = req.ShareKey, req.Ports, req.Backends
	last.Families, last.Addresses, last.RequireAll, last.Count = nil, nil, false, 0
	number := map[lb.Family]int{}
	for g := range h.grants {
		f := lb.FamilyOf(g.addr)
		if number[f]++; number[f] == 1 {
			last.Families = append(last.Families, f)
		}
		last.Count = max(last.Count, number[f])
	}
	return a.Allocate(last, now)
}

// LentTo returns the Service that uses the claim's addresses, if there is one.
func (a *Allocator) LentTo(claim lb.Holder) (lb.Holder, bool) {
	if h := a.find(claim); h != nil && h.extra().lentTo != nil {
		return h.more.lentTo.holder(), true
	}
	return lb.Holder{}, false
}

// Users returns the holders of addresses of the pool, sorted: Services, and claims that no Service
// uses.
func (a *Allocator) Users(pool string) []lb.Holder {
	var out []lb.Holder
	for addr, owner := range a.owners {
		for g := range owner.everything {
			if g.addr == addr && g.pool.Name == pool {
				for _, h := range a.users(addr) {
					out = append(out, h.holder())
				}
			}
		}
	}
	slices.SortFunc(out, lb.Holder.Compare)
	return slices.Compact(out)
}
