package allocator

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"github.com/google/btree"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

// topic is an event for which holders wait. The zero topic is any change: every waiting holder
// waits for it.
type topic struct {
	pool   *pool
	family lb.Family  // with pool: an address becomes free
	space  *space     // with pool: the namespace has fewer addresses of it; with claim: the claim's namespace
	group  group      // with pool: an address of the group becomes easier to share
	addr   netip.Addr // the address is released or shared by fewer holders
	claim  string     // with space: the claim's addresses are available
}

// waiter is a holding in a queue.
type waiter struct {
	further bool // it has an address of each family, and waits for more
	created time.Time
	key     lb.Holder
	*holding
}

// queue has the holders that wait for a topic, sorted by olderThan.
type queue = *btree.BTreeG[waiter]

func waiterOf(h *holding) waiter {
	further := !slices.ContainsFunc(h.more.refusals, func(r lb.Refusal) bool { return !r.Further })
	return waiter{further, h.more.request.Created, h.holder(), h}
}

// olderThan orders waiters: those without an address first, then by age.
func (w waiter) olderThan(o waiter) bool {
	if w.further != o.further {
		return o.further
	}
	return cmp.Or(w.created.Compare(o.created), w.key.Compare(o.key)) < 0
}

// startWaiting queues a holding whose request is not met in full.
func (a *Allocator) startWaiting(h *holding) {
	if len(h.extra().refusals) == 0 {
		return
	}
	h.more.topics = a.awaited(h)
	for _, t := range h.more.topics {
		if a.queues[t] == nil {
			a.queues[t] = btree.NewG(16, waiter.olderThan)
		}
		a.queues[t].ReplaceOrInsert(waiterOf(h))
	}
}

func (a *Allocator) stopWaiting(h *holding) {
	for _, t := range h.extra().topics { // a topic may occur twice, for two families
		if q := a.queues[t]; q != nil {
			if q.Delete(waiterOf(h)); q.Len() == 0 {
				delete(a.queues, t)
			}
		}
	}
	if h.more != nil {
		h.more.topics = nil
	}
}

// awaited returns the topics that may end one of the refusals. Refusals that only an edit of the
// pools or of the request can end need only the zero topic.
func (a *Allocator) awaited(h *holding) []topic {
	out := []topic{{}}
	key := h.more.request.ShareKey
	inPool := func(t topic) {
		out = append(out, t)
		if key != "" {
			out = append(out, topic{pool: t.pool, group: t.pool.groupOf(h.space, key)})
		}
	}
	for _, r := range h.more.refusals {
		p := a.pools[r.Pool]
		exact := len(h.more.request.Exact(r.Family)) > 0
		switch r.Reason {
		case lb.ReasonClaimNotFound, lb.ReasonClaimInUse, lb.ReasonClaimPending, lb.ReasonClaimDeleting, lb.ReasonClaimLacksFamily:
			out = append(out, topic{space: h.space, claim: r.Other})
		case lb.ReasonQuota:
			inPool(topic{pool: p, space: h.space})
		case lb.ReasonExhausted, lb.ReasonAwaitingLease, lb.ReasonAddressInUse,
			lb.ReasonPortConflict, lb.ReasonKeyDiffers, lb.ReasonSharingNotAllowed, lb.ReasonBackendsDiffer,
			lb.ReasonAddressOfNode, lb.ReasonAddressOfRouter, lb.ReasonSubnetAddress, lb.ReasonAddressOfService, lb.ReasonConflict:
			if exact {
				out = append(out, topic{addr: r.Addr})
				continue
			}
			inPool(topic{pool: p, family: r.Family})
		}
	}
	for _, addr := range h.more.request.Preferred {
		out = append(out, topic{addr: addr})
	}
	for _, g := range h.more.leaving { // the holder may take it back
		out = append(out, topic{addr: g.addr})
	}
	for g := range h.grants {
		if lender := a.lender(h, g.addr); lender != nil { // the Service becomes the owner when the claim is deleted
			out = append(out, topic{space: h.space, claim: lender.name})
		}
	}
	return out
}

// over reports whether nothing is left for the holders that wait for the topic.
func (a *Allocator) over(t topic) bool {
	if t.pool == nil || t.family == 0 {
		return false
	}
	free := t.pool.free[t.family]
	if free == nil || free.available() > 0 {
		return free == nil
	}
	_, ok := a.spare(t.pool, t.family, nil)
	return !ok
}

// Serve retries all waiting holders and returns those whose decision
// changed.
func (a *Allocator) Serve(now time.Time) []lb.Holder { return a.serve([]topic{{}}, now) }

// serve retries the holders that wait for these topics, oldest first. It is synchronous, so that no
// later request comes first. It returns the holders whose decision or loan changed.
func (a *Allocator) serve(happened []topic, now time.Time) []lb.Holder {
	var last waiter
	for {
		w, ok := a.next(happened, last)
		if !ok {
			touched := a.touched
			a.touched = nil
			return touched
		}
		last = w
		differs, more := a.retry(w.holding, now)
		if differs && !slices.Contains(a.touched, w.key) {
			a.touched = append(a.touched, w.key)
		}
		if len(more) > 0 {
			happened = append(happened, more...)
			last = waiter{} // an older holder may have waited for this
		}
	}
}

// next returns the oldest holder that waits for one of the topics and is younger than last.
func (a *Allocator) next(topics []topic, last waiter) (oldest waiter, found bool) {
	for _, t := range topics {
		q := a.queues[t]
		if q == nil || a.over(t) {
			continue
		}
		q.AscendGreaterOrEqual(last, func(w waiter) bool {
			if !last.olderThan(w) {
				return true // last itself
			}
			if !found || w.olderThan(oldest) {
				oldest, found = w, true
			}
			return false
		})
	}
	return oldest, found
}

// retry decides again for a waiting holder. It reports whether the decision changed, and the topics
// for which other holders may wait.
func (a *Allocator) retry(h *holding, now time.Time) (changed bool, happened []topic) {
	had, refused := a.granted(h), h.more.refusals
	req := h.more.request
	d, happened := a.decide(h, &req, now)
	if !slices.Equal(had, d.Grants) {
		if h.more == nil {
			h.more = &more{request: req}
		}
		h.more.pendingDecision = &d
	}
	return !slices.Equal(had, d.Grants) || !slices.Equal(refused, d.Refusals), happened
}
