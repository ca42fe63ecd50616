// Package dhcp acquires, renews and releases the leases of pools, by DHCPv4 (RFC 2131) and DHCPv6 (RFC 8415).
// A lease has no state on a node, so another node can continue it at any time (ADR 0102).
package dhcp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/rawip"
	"github.com/fairlead-lb/fairlead/internal/retry"
	"github.com/fairlead-lb/fairlead/internal/task"
)

const (
	// replyTimeout allows for servers that ping an address for 3 s before they offer it.
	replyTimeout = 4 * time.Second
	minPause     = time.Second
	maxPause     = 32 * time.Second
	// unknownLifetime is assumed of a lease that another process has renewed last. After that time other
	// addresses are accepted, as a server may be silent about a lease that it does not know.
	unknownLifetime = 5 * time.Minute
)

// errRefused is the error if a server answers that the client cannot have the address.
var errRefused = errors.New("the DHCP server has refused the address")

// lease is a server's answer.
type lease struct {
	addr     netip.Addr
	server   netip.Addr
	lifetime time.Duration
	t1       time.Duration // when to renew; 0 leaves it to the client
	release  rawip.Packet  // to send at the end
}

// renewAfter returns T1, or half of the lifetime if that is less.
func (l *lease) renewAfter() time.Duration {
	return max(minPause, min(cmp.Or(l.t1, l.lifetime), l.lifetime/2))
}

// protocol is one version of DHCP.
type protocol interface {
	// acquire asks for any address, preferably for hint if that is valid.
	acquire(ctx context.Context, hint netip.Addr) (lease, error)
	// renew asks all servers to extend the lease of the address.
	renew(ctx context.Context, addr netip.Addr) (lease, error)
}

// link is rawip.Link.
type link interface {
	Exchange(ctx context.Context, p rawip.Packet, port uint16, timeout time.Duration, accept func(rawip.Packet) bool) error
}

// client is what both protocols need.
type client struct {
	link   link
	source netip.Addr // link-local, for DHCPv6
	id     net.HardwareAddr
	subnet netip.Prefix
}

// Task holds one lease.
type Task struct {
	lb.DHCPClient
	Link rawip.Link // from the link-local address
}

// Subject implements task.Task.
func (t Task) Subject() lb.Subject { return lb.Subject{Addr: t.Addr, ClientID: t.ID} }

// Run implements task.Task.
func (t Task) Run(ctx context.Context, report func(lb.Result)) {
	id, err := net.ParseMAC(t.ID)
	c := client{link: t.Link, source: t.Link.Source, id: id, subnet: t.Subnet}
	var p protocol = client4(c)
	if t.Subnet.Addr().Is6() {
		if p = client6(c); !c.source.IsValid() {
			err = fmt.Errorf("%s has no link-local address", t.Link.Name)
		}
	}
	if err != nil {
		report(lb.Result{Reason: lb.ReasonSocketFailed, Message: err.Error()})
		return
	}
	last := t.hold(ctx, p, report)
	if !task.Ended(ctx) || !last.addr.IsValid() {
		return
	}
	if last.lifetime == 0 { // the server is not known yet
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		last, err = p.renew(ctx, last.addr)
	}
	if err == nil {
		_ = t.Link.Send(last.release) // otherwise the lease expires
	}
}

// hold keeps an address leased until ctx ends, and returns the last lease.
func (t Task) hold(ctx context.Context, p protocol, report func(lb.Result)) lease {
	h := holding{lease: lease{addr: t.Addr}, expires: time.Now().Add(unknownLifetime)}
	for backoff := minPause; ctx.Err() == nil; {
		pause := backoff
		if err := h.extend(ctx, p); err == nil {
			result := lb.Result{Reason: lb.ReasonLeased, Message: "leased from " + h.server.String()}
			if h.addr != t.Addr {
				result.Leased = h.addr
			}
			report(result)
			pause, backoff = h.renewAfter(), minPause
		} else {
			if backoff > minPause || h.refused { // not for one lost packet
				report(h.failure(err, &t))
			}
			backoff = min(2*backoff, maxPause)
		}
		_ = retry.Sleep(ctx, pause) // the loop ends with ctx
	}
	return h.lease
}

// holding is the state of a lease. Its lifetime is 0 until this process has renewed it.
type holding struct {
	lease
	expires time.Time
	refused bool
}

// extend renews the lease, or acquires one if there is none, or if it is lost.
func (h *holding) extend(ctx context.Context, p protocol) (err error) {
	var next lease
	began := time.Now()
	if h.addr.IsValid() {
		next, err = p.renew(ctx, h.addr)
		h.refused = h.refused || errors.Is(err, errRefused)
	}
	if !h.addr.IsValid() || err != nil && (h.refused || began.After(h.expires)) {
		next, err = p.acquire(ctx, h.addr)
	}
	if err == nil {
		*h = holding{lease: next, expires: began.Add(next.lifetime)}
	}
	return err
}

func (h *holding) failure(err error, t *Task) lb.Result {
	silent, expiry := "no DHCP server answers on "+t.Link.Name, h.expires.UTC().Format(time.RFC3339)
	switch {
	case !errors.Is(err, rawip.ErrNoReply) && !errors.Is(err, errRefused):
		return lb.Result{Reason: lb.ReasonSocketFailed, Message: err.Error()}
	case h.refused:
		return lb.Result{Reason: lb.ReasonLeaseLost, Message: fmt.Sprintf("%v, and offers no other in %s", errRefused, t.Subnet)}
	case !h.addr.IsValid():
		return lb.Result{Reason: lb.ReasonNoDHCPServer, Message: fmt.Sprintf("no DHCP server on %s offers an address in %s", t.Link.Name, t.Subnet)}
	case h.lifetime == 0:
		return lb.Result{Reason: lb.ReasonNoDHCPServer, Message: silent + ", so the lease may expire"}
	case time.Now().Before(h.expires):
		return lb.Result{Reason: lb.ReasonNoDHCPServer, Message: silent + ", and the lease expires at " + expiry}
	default:
		return lb.Result{Reason: lb.ReasonLeaseLost, Message: silent + ", and the lease expired at " + expiry}
	}
}

func addressOf(ip net.IP) netip.Addr {
	a, _ := netip.AddrFromSlice(ip)
	return a.Unmap()
}
