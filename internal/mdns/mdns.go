// Package mdns publishes host names by multicast DNS (RFC 6762; ADR 0101).
package mdns

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/miekg/dns"

	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/retry"
	"github.com/fairlead-lb/fairlead/internal/task"
)

const (
	probes        = 3
	probeInterval = 250 * time.Millisecond
	// responseInterval is the least time between two responses by multicast, except to probes (RFC 6762, 6).
	responseInterval = time.Second
	// maxPause is the longest time between two attempts to get a name.
	maxPause = 8 * time.Second
)

// Addresses are those of a name, in a comparable form.
type Addresses [32]netip.Addr

// AddressesOf returns the Addresses with those of the list, which are no more than a Service can have.
func AddressesOf(list []netip.Addr) (out Addresses) {
	copy(out[:], slices.SortedFunc(slices.Values(list), netip.Addr.Compare))
	return out
}

// ReplacedBy reports whether announcing the next addresses removes these from caches: they have each family too.
func (a *Addresses) ReplacedBy(next []netip.Addr) bool {
	has := slices.ContainsFunc[[]netip.Addr]
	return (has(next, netip.Addr.Is4) || !has(a[:], netip.Addr.Is4)) && (has(next, netip.Addr.Is6) || !has(a[:], netip.Addr.Is6))
}

// Task publishes one name on one interface.
type Task struct {
	lb.Hostname
	Addresses Addresses
	Link      Link
	Sockets   *Sockets
}

// Subject implements task.Task.
func (t Task) Subject() lb.Subject { return lb.Subject{Addr: t.Addr, Name: t.Name} }

// Run implements task.Task.
func (t Task) Run(ctx context.Context, report func(lb.Result)) {
	if t.TakenBy != (lb.ServiceKey{}) {
		report(lb.Result{Reason: lb.ReasonNameInUse, Message: fmt.Sprintf("the older Service %s has the name", t.TakenBy)})
		return
	}
	h := host{name: t.Name + ".local.", addrs: slices.DeleteFunc(t.Addresses[:], func(a netip.Addr) bool { return !a.IsValid() })}
	_ = retry.Until(ctx, maxPause, func(ctx context.Context) error {
		inbox := make(chan *message, inboxSize)
		l, err := t.Sockets.subscribe(t.Link, h.name, inbox)
		if err != nil {
			return err
		}
		defer t.Sockets.unsubscribe(t.Link, h.name, inbox)
		return (&publisher{host: h, on: t.Interface, inbox: inbox, send: l.send}).run(ctx, report)
	}, func(err error) {
		report(lb.Result{Reason: lb.ReasonSocketFailed, Message: fmt.Sprintf("mDNS on %s: %v", t.Interface, err)})
	})
}

// message is a received message. It must not be modified.
type message struct {
	dns.Msg
	from netip.AddrPort
}

// toAll stands for the groups of both families.
var toAll netip.AddrPort

// publisher has the protocol for one name.
type publisher struct {
	host
	on    string
	inbox <-chan *message
	send  func(m *dns.Msg, to netip.AddrPort) error
}

// run publishes the name whenever no other host has it, until ctx ends or probes cannot be sent.
func (p *publisher) run(ctx context.Context, report func(lb.Result)) error {
	for backoff := time.Second; ; {
		rival, err := p.claim(ctx)
		if task.Ended(ctx) { // also while probing: another node may have announced the name
			return p.send(p.withdrawal(), toAll)
		}
		if err != nil {
			return err
		}
		if rival != nil {
			if backoff > time.Second { // the first may be the node that has published other addresses until now
				report(lb.Result{Reason: lb.ReasonNameInUse, Message: "another host on " + p.on + " has the name"})
			}
			p.await(ctx, backoff, func(*message) bool { return false })
			backoff = min(2*backoff, maxPause)
			continue
		}
		backoff = time.Second
		report(lb.Result{Reason: lb.ReasonPublished, Message: "published on " + p.on})
		p.answer(ctx)
	}
}

// await returns the first message for which match is true; nil after d, or if ctx ends.
func (p *publisher) await(ctx context.Context, d time.Duration, match func(*message) bool) *message {
	for timeout := time.After(d); ; {
		select {
		case <-ctx.Done():
			return nil
		case <-timeout:
			return nil
		case m := <-p.inbox:
			if match(m) {
				return m
			}
		}
	}
}

// claim probes for the name (RFC 6762, 8.1). It returns the message of a host that has it, or gets it first.
func (p *publisher) claim(ctx context.Context) (rival *message, err error) {
	p.await(ctx, rand.N(probeInterval), func(*message) bool { return false })
	for i := 0; i < probes && rival == nil && ctx.Err() == nil; i++ {
		if err := p.send(p.probe(), toAll); err != nil {
			return nil, err
		}
		rival = p.await(ctx, probeInterval, func(m *message) bool { return p.conflicts(m) || p.losesTo(m) })
	}
	return rival, ctx.Err()
}

// answer announces the name twice and answers queries, until there is a conflict or ctx ends. Errors of sending
// are like lost packets.
func (p *publisher) answer(ctx context.Context) {
	_ = p.send(p.announcement(), toAll)
	last, pause := time.Now(), responseInterval
	due := time.After(pause) // nil if no response is
	for {
		select {
		case <-ctx.Done():
			return
		case <-due:
			_ = p.send(p.announcement(), toAll)
			last, pause, due = time.Now(), responseInterval, nil
		case m := <-p.inbox:
			switch q, asked := p.question(m); {
			case p.conflicts(m):
				return
			case asked && m.from.Port() != port:
				_ = p.send(p.legacyReply(m.Id, q), m.from)
			case asked:
				if len(m.Ns) > 0 {
					pause = probeInterval
				}
				due = time.After(time.Until(last.Add(pause)))
			}
		}
	}
}
