package layer2

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

// The network shows which node announces an address: a node whose speaker the gossip does not reach
// still answers ARP and NDP, unless it has failed. docs/adr/0053-the-network-is-a-witness.md.

// claimTimeout is how long a claim of another node counts after its last frame.
const claimTimeout = 2500 * time.Millisecond

// maxKnownHosts is how many hosts that have asked for addresses KnownHosts returns of an interface.
const maxKnownHosts = 16

// Question asks a node of the cluster whether it answers for an address.
type Question struct {
	Addr       netip.Addr
	Interfaces []string           // to ask on; none for all
	MACs       []net.HardwareAddr // of the node's interfaces
}

// concerns reports whether to ask the question on the link.
func (q Question) concerns(k linkKey) bool {
	return k.family == lb.FamilyOf(q.Addr) && (len(q.Interfaces) == 0 || slices.Contains(q.Interfaces, k.name))
}

// NodeClaim is the last frame by which another node of the cluster claimed an address.
type NodeClaim struct {
	MAC  string
	Seen time.Time
}

// Ask sends the questions, each to the node alone, on the interfaces of the last Apply. NodeClaims
// has the answers later.
func (a *Announcer) Ask(questions []Question) {
	for _, q := range questions {
		for k, l := range a.links {
			if q.concerns(k) {
				l.ask(q.Addr, q.MACs)
			}
		}
	}
}

// KnownHosts returns the gateway, and some hosts that have asked for addresses, on these interfaces;
// on all if there are none.
func (a *Announcer) KnownHosts(interfaces []string) (out []Question) {
	for k, l := range a.links {
		if len(interfaces) > 0 && !slices.Contains(interfaces, k.name) {
			continue
		}
		queries := l.queriers.some(maxKnownHosts)
		if gateway, ok := l.gateway(); ok {
			queries = append(queries, gateway)
		}
		for _, q := range queries {
			out = append(out, Question{Addr: q.Sender, Interfaces: []string{k.name}, MACs: []net.HardwareAddr{q.MAC}})
		}
	}
	return out
}

// ElicitReplies asks hosts for their own addresses, so that LastFrame and LastReply tell whether this
// node is connected. It asks a host without a MAC by broadcast.
func (a *Announcer) ElicitReplies(hosts []Question) {
	for k, l := range a.links {
		var errs []error
		for _, h := range hosts {
			if !h.concerns(k) {
				continue
			}
			if len(h.MACs) == 0 {
				errs = append(errs, l.conn.Probe(h.Addr))
			}
			for _, mac := range h.MACs {
				errs = append(errs, l.conn.Verify(h.Addr, mac))
			}
		}
		if err := errors.Join(errs...); err != nil {
			l.log.V(1).Info("asking the neighbours failed", "error", err.Error())
		}
	}
}

// LastFrame returns when the last frame of another machine was received on one of the interfaces;
// the zero time if none was.
func (a *Announcer) LastFrame(interfaces []string) time.Time {
	return a.latest(interfaces, func(l *link) int64 { return l.lastFrame.Load() })
}

// LastReply is as LastFrame, for replies to this node: they show that others receive what it sends.
func (a *Announcer) LastReply(interfaces []string) time.Time {
	return a.latest(interfaces, func(l *link) int64 { return l.lastReply.Load() })
}

func (a *Announcer) latest(interfaces []string, of func(*link) int64) (last time.Time) {
	for k, l := range a.links {
		if at := of(l); at > 0 && slices.Contains(interfaces, k.name) && time.Unix(0, at).After(last) {
			last = time.Unix(0, at)
		}
	}
	return last
}

// HasUnread reports whether frames have arrived that were not read yet, as on a busy node. An answer may
// be among them, so call it before NodeClaims.
func (a *Announcer) HasUnread() bool {
	for _, l := range a.links {
		if l.conn.HasUnread() {
			return true
		}
	}
	return false
}

// NodeClaims returns the claims of other nodes of the cluster within claimTimeout: on the
// addresses that this node answers for or probes, and those that it has asked for.
func (a *Announcer) NodeClaims() map[netip.Addr]NodeClaim {
	out := map[netip.Addr]NodeClaim{}
	for _, l := range a.links {
		for addr, c := range l.nodeClaims() {
			if c.Seen.After(out[addr].Seen) {
				out[addr] = c
			}
		}
	}
	return out
}

// ask asks a node whether it answers for the address.
func (l *link) ask(addr netip.Addr, macs []net.HardwareAddr) {
	l.mu.Lock()
	l.asked[addr] = time.Now()
	l.hasAsked.Store(true)
	l.mu.Unlock()
	for _, mac := range macs {
		if err := l.conn.Verify(addr, mac); err != nil {
			l.log.V(1).Info("asking a node failed", "address", addr.String(), "error", err.Error())
		}
	}
}

// isAsked reports whether the address was asked for within claimTimeout.
func (l *link) isAsked(addr netip.Addr) bool {
	if !l.hasAsked.Load() {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	at, asked := l.asked[addr]
	return asked && time.Since(at) <= claimTimeout
}

// recordNodeClaim records that another node of the cluster claims an address. The caller holds
// mu.
func (l *link) recordNodeClaim(addr netip.Addr, mac net.HardwareAddr) {
	now, last := time.Now(), l.claims[addr]
	l.claims[addr] = NodeClaim{MAC: mac.String(), Seen: now}
	if now.Sub(last.Seen) > claimTimeout/5 {
		l.changed()
	}
}

// nodeClaims returns the claims of other nodes that count.
func (l *link) nodeClaims() map[netip.Addr]NodeClaim {
	l.mu.Lock()
	defer l.mu.Unlock()
	out := make(map[netip.Addr]NodeClaim, len(l.claims))
	for addr, c := range l.claims {
		if time.Since(c.Seen) > claimTimeout {
			delete(l.claims, addr)
			continue
		}
		out[addr] = c
	}
	for addr, at := range l.asked {
		if time.Since(at) > claimTimeout {
			delete(l.asked, addr)
		}
	}
	l.hasAsked.Store(len(l.asked) > 0)
	return out
}
