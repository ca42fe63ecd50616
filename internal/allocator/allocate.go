package allocator

import (
	"net/netip"
	"slices"
	"time"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

// Allocate decides about a request. The holder keeps its addresses, unless it requests others that
// can be assigned. A request that is not met in full waits until it is met, released or made again.
// Released addresses become free only when Written is called. The second result has the other
// holders whose decision changed.
func (a *Allocator) Allocate(req lb.Request, now time.Time) (lb.Decision, []lb.Holder) {
	h := a.enter(req.Holder)
	d, changed := a.decide(h, &req, now)
	if req.Claim != "" && !d.Complete() {
		for g := range h.grants { // the claim may wait for this address
			changed = append(changed, topic{addr: g.addr})
		}
	}
	a.dismiss(h)
	woken := a.serve(changed, now)
	if i := slices.Index(woken, req.Holder); i >= 0 {
		woken = slices.Delete(woken, i, i+1)
		first := d
		if d, _ = a.decide(h, &req, now); slices.Equal(first.Grants, d.Grants) {
			d.Picked, d.Passed = first.Picked, first.Passed // not that it keeps what it got just now
		}
	}
	return d, woken
}

// Written must be called when the holder's status has the result of the last decision. The
// addresses that it released then go to the holders that have waited longest, which are returned. A
// claim can lend its addresses only from then on: after a restart, the controller knows them from
// the status.
func (a *Allocator) Written(key lb.Holder, now time.Time) []lb.Holder {
	h := a.find(key)
	if h == nil || h.more == nil {
		return nil
	}
	left := h.more.leaving
	h.more.leaving, h.more.pendingDecision = nil, nil
	var freed []topic
	if h.more.unwritten {
		h.more.unwritten = false
		freed = append(freed, topic{space: h.space, claim: h.name})
	}
	for _, g := range left {
		freed = append(freed, a.unassign(h, g, now)...)
	}
	if plain(&h.more.request) && len(h.more.others)+len(h.more.refusals) == 0 {
		h.more = nil
	}
	return a.serve(freed, now)
}

// Release removes the holder. Its addresses go to the holders that have waited longest, which are
// returned. A Service keeps the addresses that a released claim has lent it, and is returned too.
func (a *Allocator) Release(key lb.Holder, now time.Time) []lb.Holder {
	h := a.find(key)
	if h == nil {
		return nil
	}
	a.stopWaiting(h)
	had := make([]grant, 0, 2)
	for g := range h.everything {
		had = append(had, *g)
	}
	a.leave(h)
	heir := h.extra().lentTo
	h.first = grant{}
	if h.more != nil {
		h.more.others, h.more.leaving = nil, nil
	}
	var freed []topic
	for _, g := range had {
		freed = append(freed, a.unassign(h, g, now)...)
	}
	if key.Kind == lb.KindClaim {
		freed = append(freed, topic{space: h.space, claim: h.name})
	}
	if heir == nil {
		return a.serve(freed, now)
	}
	_, more := a.retry(heir, now) // its claim is missing now
	a.touched = append(a.touched, heir.holder())
	return a.serve(append(freed, more...), now)
}

// Peek returns the decision that Allocate would make, and changes nothing. It does not consider
// that waiting holders may release addresses because of it.
func (a *Allocator) Peek(req lb.Request, now time.Time) lb.Decision {
	h := a.find(req.Holder)
	if h == nil {
		s := a.spaces[req.Holder.Namespace]
		if s == nil {
			s = &space{name: req.Holder.Namespace}
		}
		h = newHolding(s, req.Holder) // not added to a
	}
	d, _ := a.answer(h, &req, nil, now)
	return d
}

// decide updates the holding as far as the pools allow, and returns the topics for which other
// holders may wait.
func (a *Allocator) decide(h *holding, req *lb.Request, now time.Time) (lb.Decision, []topic) {
	a.stopWaiting(h)
	var room [2]grant // one of each family, without an allocation
	d, next := a.answer(h, req, room[:0], now)
	a.inherit(h, req)
	changed := a.applyGrants(h, req, next, d.Refusals)
	a.startWaiting(h)
	return d, changed
}

// answer makes the decision about a request, and changes nothing. next are the grants of the holder
// by this decision; they are in room if they fit.
func (a *Allocator) answer(h *holding, req *lb.Request, room []grant, now time.Time) (d lb.Decision, next []grant) {
	last := h.extra()
	a.resolve(req, h.has)
	d.Asked = req.Addresses
	for _, addr := range req.Addresses {
		if f := lb.FamilyOf(addr); !slices.Contains(req.Families, f) {
			d.Refusals = append(d.Refusals, lb.Refusal{Family: f, Reason: lb.ReasonFamilyMismatch, Addr: addr})
		}
	}
	next = room
	var wishes [2]wish
	of := wishes[:0]
	for _, f := range req.Families {
		of = append(of, a.wishOf(h, req, f, &d))
	}
	// The first address of each family comes before further ones, as the quota may not suffice for all.
	for lacks := true; lacks; {
		lacks = false
		for i := range of {
			for had := of[i].granted; of[i].granted == had && of[i].isOpen(req); {
				next, lacks = a.grantOne(h, req, &of[i], &d, next, now), true
			}
		}
	}
	slices.SortStableFunc(d.Refusals, func(x, y lb.Refusal) int { // the same when it is decided again
		return slices.Index(req.Families, x.Family) - slices.Index(req.Families, y.Family)
	})
	if req.RequireAll && !h.first.addr.IsValid() && slices.ContainsFunc(of, func(w wish) bool { return w.granted == 0 }) {
		next, d.Picked, d.Passed = nil, nil, nil // all or none
	}
	d.Grants, d.Blocked = a.grantsOf(h, req, next), a.blocksOf(h, next)
	if last.pendingDecision != nil && slices.Equal(last.pendingDecision.Grants, d.Grants) {
		d.Picked, d.Passed = last.pendingDecision.Picked, last.pendingDecision.Passed
	}
	for _, addr := range req.Preferred {
		f := lb.FamilyOf(addr)
		mayName := req.Claim == "" && req.Count == 0 && slices.Contains(req.Families, f) && len(req.Exact(f)) == 0
		if mayName && len(next) > 0 && !has(next, addr) && a.poolOf(addr) != nil {
			d.Unused = append(d.Unused, addr)
		}
	}
	d.Met = a.met(req, &d)
	return d, next
}

// applyGrants replaces the grants of the holder by next, and its last request. Grants that are not
// in next start to leave. It returns the topics for which other holders may wait.
func (a *Allocator) applyGrants(h *holding, req *lb.Request, next []grant, refusals []lb.Refusal) (changed []topic) {
	had := make([]grant, 0, 2)
	var leaving []grant // those that were released first are the first
	leave := func(g grant) {
		had = append(had, g)
		if !has(next, g.addr) {
			leaving = append(leaving, g)
		}
	}
	last := h.extra()
	for _, g := range last.leaving {
		leave(g)
	}
	for g := range h.grants {
		leave(*g)
	}
	h.more = nil
	if !plain(req) || len(next) > 1 || len(leaving)+len(refusals) > 0 || last.pendingDecision != nil {
		h.more = &more{request: *req, leaving: leaving, refusals: refusals, lentTo: last.lentTo, unwritten: last.unwritten, pendingDecision: last.pendingDecision}
	}
	h.arrange(next)
	news := false
	var kept []grant
	for _, g := range next {
		if req.ShareKey != "" && (!has(had, g.addr) || has(last.leaving, g.addr)) { // others may share it now
			changed = append(changed, topic{pool: g.pool, group: g.pool.groupOf(h.space, req.ShareKey)})
		}
		if has(had, g.addr) {
			kept = append(kept, g)
			continue
		}
		news = true
		a.assign(h, g)
		if lender := a.lender(h, g.addr); lender != nil { // it is news for others that name the claim
			changed = append(changed, topic{space: lender.space, claim: lender.name})
		}
	}
	if req.Holder.Kind == lb.KindClaim {
		h.more.unwritten = h.more.unwritten || news // waiting holders are retried when it is written
		// A new or edited claim is news for the holders that wait for it.
		isOther := !h.more.unwritten && !slices.Equal(req.Families, last.request.Families)
		if isOther || req.Deleting != last.request.Deleting {
			changed = append(changed, topic{space: h.space, claim: h.name})
		}
	}
	return append(changed, a.rekey(h, kept, &last.request)...)
}

// met reports whether the request is met: the holder has an address, and every refused one was
// optional. An address that another host uses counts, if there is none to replace it.
func (a *Allocator) met(req *lb.Request, d *lb.Decision) bool {
	required := func(r lb.Refusal) bool {
		named, replaces := len(req.Exact(r.Family)) > 0, false
		for _, g := range d.Grants {
			if lb.FamilyOf(g.Addr) != r.Family {
				continue
			}
			if r.Further || a.conflicts(g.Addr) {
				return false
			}
			replaces = true
		}
		return req.RequireAll || named || replaces
	}
	return len(d.Grants) > 0 && !slices.ContainsFunc(d.Refusals, required)
}

// asksForOther reports whether the request asks for another address in place of g: if it names
// another claim, or none any more; another exact address; or another pool, if the user has changed
// that name since. A pool edit that moves the address to another pool, or no longer admits the
// Service, changes nothing. A claim keeps the addresses that it has lent. An address that was never
// announced, because another host uses it, is replaced.
func (a *Allocator) asksForOther(h *holding, req *lb.Request, g grant, last *more) bool {
	lender := a.lenderFor(h, req, g.addr)
	switch {
	case last.lentTo != nil:
		return false
	case req.Claim != "":
		return lender == nil || lender.name != req.Claim
	case lender != nil:
		return true
	}
	f := lb.FamilyOf(g.addr)
	if named := req.Exact(f); len(named) > 0 {
		return !slices.Contains(named, g.addr)
	}
	if a.conflicts(g.addr) && req.Holder.Kind == lb.KindService {
		return true
	}
	if req.Pool == "" || req.Pool == g.pool.Name {
		return false
	}
	refusedBefore := slices.ContainsFunc(last.refusals, func(r lb.Refusal) bool { return r.Family == f && !r.Further })
	return req.Pool != last.request.Pool || refusedBefore
}

// pick selects an address of the family, and returns why it is that one, or 0 if there is none. The
// refusals are those of the pools that were considered before. want is the address that the request
// names, if it is valid. next are the grants that were decided before.
func (a *Allocator) pick(h *holding, req *lb.Request, f lb.Family, want netip.Addr, next []grant, now time.Time) (grant, lb.Reason, []lb.Refusal) {
	switch {
	case req.Claim != "":
		return a.borrow(h, req, f)
	case req.Deleting:
		return grant{}, 0, []lb.Refusal{{Family: f, Reason: lb.ReasonClaimDeleting, Other: h.name}}
	}
	var refusals []lb.Refusal
	for _, addr := range req.Preferred {
		p := a.poolOf(addr)
		if want.IsValid() || p == nil || req.Pool != "" && req.Pool != p.Name || lb.FamilyOf(addr) != f || has(next, addr) || a.conflicts(addr) {
			continue
		}
		_, why, refusal := a.pickFrom(p, h, req, f, addr, next, now)
		if why != 0 {
			return grant{addr, p}, why, refusals
		}
		refusal.Pool, refusal.Family = p.Name, f
		refusals = append(refusals, refusal)
	}
	for _, p := range a.order {
		if req.Pool != "" && req.Pool != p.Name {
			continue
		}
		addr, why, refusal := a.pickFrom(p, h, req, f, want, next, now)
		if why != 0 {
			return grant{addr, p}, why, refusals
		}
		refusal.Pool, refusal.Family = p.Name, f
		refusals = append(refusals, refusal)
		if refusal.Reason == lb.ReasonAwaitingLease && p.Priority > 0 { // the user prefers it to the next ones
			break
		}
	}
	switch {
	case len(refusals) > 0:
	case req.Pool != "":
		refusals = []lb.Refusal{{Pool: req.Pool, Family: f, Reason: lb.ReasonUnknownPool}}
	default:
		refusals = []lb.Refusal{{Family: f, Reason: lb.ReasonNoPool}}
	}
	return grant{}, 0, refusals
}

// pickFrom selects an address of the family in one pool, or returns why there is none.
func (a *Allocator) pickFrom(p *pool, h *holding, req *lb.Request, f lb.Family, want netip.Addr, next []grant, now time.Time) (netip.Addr, lb.Reason, lb.Refusal) {
	no := netip.Addr{}
	exact := want.IsValid()
	if exact && !p.Contains(want) {
		return no, 0, lb.Refusal{Reason: lb.ReasonAddressNotInPool}
	}
	if r := p.admits(req, exact); r != 0 {
		return no, 0, lb.Refusal{Reason: r, Other: p.overlaps}
	}
	free := p.free[f]
	if free == nil {
		return no, 0, lb.Refusal{Reason: lb.ReasonFamilyAbsent}
	}
	if exact {
		if refusal := a.obstacle(p, h, req, want, next); refusal != nil {
			return no, 0, *refusal
		}
		return want, lb.ReasonNamed, lb.Refusal{}
	}
	if addr := a.regain(p, h, req, f, next); addr.IsValid() {
		return addr, lb.ReasonKept, lb.Refusal{}
	}
	full := a.full(p, h, req, f, next)
	addr, refusal := a.join(p, h, req, f, next, full)
	if addr.IsValid() {
		return addr, lb.ReasonShared, lb.Refusal{}
	}
	addr, ok := free.lowest(now, next)
	why := lb.ReasonLowest
	if ok && free.cools(addr) {
		why = lb.ReasonFreedLongest
	} else if !ok {
		addr, ok = a.spare(p, f, next)
	}
	mayLease := p.DHCP.Room(f) > 0
	switch {
	case (ok || mayLease) && full: // only then: an address of the other family, decided next, may use up the quota
		return no, 0, lb.Refusal{Reason: lb.ReasonQuota, Count: p.MaxPerNamespace}
	case ok:
		return addr, why, lb.Refusal{}
	case mayLease:
		return no, 0, lb.Refusal{Reason: lb.ReasonAwaitingLease}
	case refusal != nil:
		return no, 0, *refusal
	default:
		n := p.assigned[f]
		for _, g := range next {
			if g.pool == p && lb.FamilyOf(g.addr) == f && a.owners[g.addr] == nil {
				n++ // assigned by this decision
			}
		}
		return no, 0, lb.Refusal{Reason: lb.ReasonExhausted, Count: n, Blocked: p.withheld[f]}
	}
}

// regain returns an address of the pool that is leaving the holder, and that the holder can keep
// after all.
func (a *Allocator) regain(p *pool, h *holding, req *lb.Request, f lb.Family, next []grant) netip.Addr {
	for _, g := range h.extra().leaving {
		if p.Contains(g.addr) && lb.FamilyOf(g.addr) == f && !has(next, g.addr) && a.lender(h, g.addr) == nil && a.sharingConflict(h, req, g.addr, coming) == nil {
			return g.addr
		}
	}
	return netip.Addr{}
}

// obstacle returns why the holder cannot have the address that it requests, or nil.
func (a *Allocator) obstacle(p *pool, h *holding, req *lb.Request, want netip.Addr, next []grant) *lb.Refusal {
	owner := a.owners[want]
	if refusal := a.sharingConflict(h, req, want, coming); refusal != nil && !h.mayAdopt(owner, want) {
		return refusal
	}
	if b := a.blockUnlessUnentitled(p, h, want); b != nil && b.Reason != lb.ReasonConflict {
		return &lb.Refusal{Reason: b.Reason, Addr: want, Other: b.Holder}
	}
	switch {
	case p.holderCounts[h.space][want] > 0:
		return nil // the namespace has it already
	case owner == nil && !p.free[lb.FamilyOf(want)].has(want) && !a.isBlocked(want):
		return &lb.Refusal{Reason: lb.ReasonAddressNotInPool, Other: "avoidBuggyIPs"}
	case a.full(p, h, req, lb.FamilyOf(want), next):
		return &lb.Refusal{Reason: lb.ReasonQuota, Count: p.MaxPerNamespace}
	}
	return nil
}

// full reports whether the namespace can have no more addresses of the pool.
// The holder's other addresses of the family do not count: they are replaced.
func (a *Allocator) full(p *pool, h *holding, req *lb.Request, f lb.Family, next []grant) bool {
	if p.MaxPerNamespace == 0 {
		return false
	}
	of := p.holderCounts[h.space]
	n := len(of)
	for g := range h.everything {
		if g.pool == p && lb.FamilyOf(g.addr) == f && of[g.addr] == 1 && !has(next, g.addr) && a.lenderFor(h, req, g.addr) == nil {
			n--
		}
	}
	for _, g := range next {
		if g.pool == p && of[g.addr] == 0 {
			n++
		}
	}
	return n >= p.MaxPerNamespace
}

// assign records that the holder has g.
func (a *Allocator) assign(h *holding, g grant) {
	switch owner := a.owners[g.addr]; {
	case owner == nil:
		a.withhold(g.addr, -1)
		a.owners[g.addr] = h
		g.pool.count(g.addr)
		if p := a.poolOf(g.addr); p != nil {
			p.free[lb.FamilyOf(g.addr)].take(g.addr)
		}
	case owner.kind() == lb.KindClaim:
		a.lend(owner, h)
		return
	case h.kind() == lb.KindClaim:
		a.owners[g.addr] = h
		a.lend(h, owner)
		return
	}
	g.pool.countHolder(h.space, g.addr)
	a.share(h, g.addr)
}

// unassign records that the holder no longer has g, and returns the topics for which other holders
// may wait.
func (a *Allocator) unassign(h *holding, g grant, now time.Time) []topic {
	if lender := a.lender(h, g.addr); lender != nil {
		return a.endLoan(h, lender)
	}
	if heir := h.extra().lentTo; heir != nil && heir.has(g.addr) {
		a.transferToService(heir, g.addr)
		return nil
	}
	group := a.leaveShared(h, g.addr)
	g.pool.uncountHolder(h.space, g.addr)
	others := a.sharing(g.addr)
	if len(others) > 0 {
		a.owners[g.addr] = others[0]
	} else {
		a.free(g, now)
	}
	if len(a.queues) == 0 {
		return nil
	}
	freed := []topic{{addr: g.addr}, {pool: g.pool, space: h.space}}
	if p := a.poolOf(g.addr); p != nil && len(others) == 0 {
		return append(freed, topic{pool: p, family: lb.FamilyOf(g.addr)})
	}
	return append(freed, topic{pool: g.pool, group: group})
}

// free frees an address without a holder.
func (a *Allocator) free(g grant, now time.Time) {
	delete(a.owners, g.addr)
	g.pool.uncount(g.addr)
	if p := a.poolOf(g.addr); p != nil && !a.isBlocked(g.addr) {
		p.free[lb.FamilyOf(g.addr)].put(g.addr, now)
	}
	a.withhold(g.addr, 1)
}
