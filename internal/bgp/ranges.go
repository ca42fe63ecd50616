package bgp

import (
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/fairlead-lb/fairlead/internal/netif"
)

// A Caller is a host in the listen range of a peer that has connected, and has no peer of its own. Its connection
// waits, unread, until Apply adds a passive peer with these addresses, for at most openTimeout.
type Caller struct {
	Peer          string
	Router, Local netip.Addr
}

// Callers returns the hosts that wait. Changed receives when there is a new one.
func (e *Engine) Callers() (out []Caller) {
	e.listeners.mu.Lock()
	defer e.listeners.mu.Unlock()
	for _, k := range e.listeners.candidates {
		if k.waiter.isRange() {
			out = append(out, Caller{k.waiter.settings.rangeOf, remoteOf(k.conn), k.waiter.key.addr})
		}
	}
	return out
}

func (w *waiter) isRange() bool { return w.settings.rangeOf != "" }

func remoteOf(c *net.TCPConn) netip.Addr { return addrPort(c.RemoteAddr()).Addr().WithZone("") }

// waiterFor returns the waiter for the router, else that of the smallest range with it, as the kernel chooses the
// password; nil if there is none.
func (l *listener) waiterFor(router netip.Addr) (found *waiter) {
	for w := range l.waiters {
		switch {
		case !w.router.Contains(router):
		case !w.isRange():
			return w
		case found == nil || w.router.Bits() > found.router.Bits():
			found = w
		}
	}
	return found
}

// ownAddressIn returns an address of this node in the network, if there is one.
func ownAddressIn(network netip.Prefix) netip.Addr {
	if !network.IsValid() {
		return netip.Addr{}
	}
	all, _ := netif.Addresses() // the caller continues with the routing table
	for _, a := range all {
		if a.Stable && network.Contains(a.Addr) {
			return a.Addr
		}
	}
	return netip.Addr{}
}

// park has a candidate of a range wait, in place of an older one of its host. The caller holds ls.mu.
func (ls *listeners) park(k *candidate) {
	drop := func(match func(*candidate) bool) {
		if i := slices.IndexFunc(ls.candidates, match); i >= 0 {
			ls.dropCandidate(i)
		}
	}
	drop(func(o *candidate) bool { return o != k && o.waiter == k.waiter && remoteOf(o.conn) == remoteOf(k.conn) })
	time.AfterFunc(openTimeout, func() {
		ls.mu.Lock()
		defer ls.mu.Unlock()
		drop(func(o *candidate) bool { return o == k && o.waiter.isRange() })
	})
	ls.changed()
}

// adoptCallers hands the waiting connections of its router to a new waiter, if they have its password. The caller
// holds ls.mu.
func (ls *listeners) adoptCallers(l *listener, w *waiter) {
	for _, k := range ls.candidates {
		if k.waiter.isRange() && !w.isRange() && w.place == (place{k.waiter.key, only(remoteOf(k.conn))}) && k.waiter.settings.key == w.settings.key {
			k.waiter = w
			ls.wg.Go(func() { ls.proveCandidate(l, k) })
		}
	}
}
