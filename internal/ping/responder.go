package ping

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/time/rate"

	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/netif"
	"github.com/fairlead-lb/fairlead/internal/treemap"
)

// Limits of the requests that are read and answered in a second. The kernel drops what is not read, so
// a flood costs no more than the requests below maxRequests.
const (
	maxRequests   = 1000 // of all addresses together
	maxPerAddress = 100
)

// Addresses are the addresses that a node announces, and whether it answers for them.
type Addresses = treemap.Map[netip.Addr, bool]

// Responder answers echo requests for the addresses of the last Apply. Apply and Close must not be
// called concurrently.
type Responder struct {
	log           logr.Logger
	dial          func(netif.Interface, lb.Family) (conn, error)
	isLocal       func(netip.Addr) bool
	kernelAnswers func(netip.Addr) bool
	ctx           context.Context // ends the waits for requests
	stop          context.CancelFunc
	wg            sync.WaitGroup

	addrs      atomic.Pointer[Addresses]
	answers    int // number of those for which it answers
	interfaces []netif.Interface
	complete   bool // all connections of the last Apply are open
	conns      map[connKey]conn
	received   map[lb.Family]*netif.Coverage // the addresses whose requests the connections receive

	requests          *rate.Limiter // of all addresses
	recent            recent
	answered, limited atomic.Uint64
}

// connKey identifies one family on one interface. An interface that was recreated under the same
// name has another one.
type connKey struct {
	index  int
	family lb.Family
}

// New returns a Responder without addresses. dataplane says that package dataplane keeps the requests from
// the kernel.
func New(log logr.Logger, dataplane bool) *Responder {
	r := &Responder{
		log: log, dial: dial, isLocal: netif.IsLocal, conns: map[connKey]conn{}, received: map[lb.Family]*netif.Coverage{},
		requests: rate.NewLimiter(maxRequests, maxPerAddress), recent: newRecent(),
	}
	// kube-proxy in IPVS mode rejects everything but the ports of Services (chain KUBE-IPVS-FILTER).
	r.kernelAnswers = func(a netip.Addr) bool { return !dataplane && r.isLocal(a) && !netif.IsOnIPVS(a) }
	r.addrs.Store(&Addresses{})
	r.ctx, r.stop = context.WithCancel(context.Background())
	return r
}

// Apply answers for the addresses whose value is true, on the interfaces that are up. The error says on
// which it cannot; the next Apply retries them. Applying the same addresses costs nothing.
func (r *Responder) Apply(addrs Addresses, interfaces []netif.Interface) error {
	before := *r.addrs.Load()
	if r.complete && addrs.Same(before) && slices.EqualFunc(interfaces, r.interfaces, netif.Interface.Equal) {
		return nil
	}
	r.addrs.Store(&addrs)
	r.interfaces = interfaces
	grown := map[lb.Family]bool{}
	for a := range addrs.Changed(before) {
		if had, _ := before.Get(a); had {
			r.answers--
		}
		if has, _ := addrs.Get(a); !has {
			continue
		}
		r.answers++
		f := lb.FamilyOf(a)
		if r.received[f] == nil {
			r.received[f] = &netif.Coverage{}
		}
		grown[f] = r.received[f].Add(a) || grown[f]
	}
	if r.answers == 0 {
		clear(r.received)
	}
	err := r.connect(grown)
	r.complete = err == nil
	return err
}

// connect opens and closes connections, and has them receive the requests for addresses of the
// families that have new ones.
func (r *Responder) connect(grown map[lb.Family]bool) error {
	want := map[connKey]bool{}
	var errs []error
	for _, i := range r.interfaces {
		for f := range r.received {
			k := connKey{i.Index, f}
			if want[k] = i.Up; !i.Up {
				continue
			}
			c, open := r.conns[k]
			if !open {
				var err error
				if c, err = r.dial(i, f); err != nil {
					errs = append(errs, err)
					continue
				}
				r.conns[k] = c
				r.wg.Go(func() { r.answer(c) })
			}
			if open && !grown[f] {
				continue
			}
			if err := c.Receive(r.received[f].List()); err != nil {
				errs = append(errs, fmt.Errorf("answer ping on %s: %w", i.Name, err))
				want[k] = false // so that the next Apply opens it again
			}
		}
	}
	for k, c := range r.conns {
		if !want[k] {
			errs = append(errs, c.Close())
			delete(r.conns, k)
		}
	}
	return errors.Join(errs...)
}

// answer answers the requests on a connection until it is closed.
func (r *Responder) answer(c conn) {
	for r.requests.Wait(r.ctx) == nil {
		request, from, err := c.Next()
		if errors.Is(err, syscall.ENETDOWN) { // the connection continues when the interface is up again
			continue
		}
		if err != nil {
			return
		}
		r.limited.Add(c.Dropped())
		e, ok := turn(request)
		if ours, _ := r.addrs.Load().Get(e.pinged); !ok || !ours || r.recent.isCopy(&e, time.Now()) {
			continue
		}
		if !r.recent.allow(e.pinged) {
			r.limited.Add(1)
			continue
		}
		// A sender with an address of this node, or with the broadcast address of a subnet, is forged.
		if r.kernelAnswers(e.pinged) || r.isLocal(e.sender) {
			continue
		}
		if err := c.Send(e.reply, from); err != nil {
			r.log.V(1).Info("answering ping failed", "address", e.pinged.String(), "error", err.Error())
			continue
		}
		r.answered.Add(1)
	}
}

// Counts returns how many requests were answered since the start, and how many were not because of
// the limits. It is safe for concurrent use.
func (r *Responder) Counts() (answered, limited uint64) { return r.answered.Load(), r.limited.Load() }

// Close stops answering and waits until the last reply was sent.
func (r *Responder) Close() {
	r.stop()
	for _, c := range r.conns {
		_ = c.Close()
	}
	r.wg.Wait()
}
