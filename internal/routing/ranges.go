package routing

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/fairlead-lb/fairlead/internal/bgp"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

const (
	// maxCallers limits the routers of one listen range.
	maxCallers = 8
	// callerTimeout is how long a router of a listen range stays a peer without an established session.
	callerTimeout = time.Minute
)

// callers has the routers that have connected from listen ranges, and when each did or last had a session.
type callers map[bgp.Caller]time.Time

func peerName(c bgp.Caller) string { return c.Peer + "@" + c.Router.String() }

// rangeOf returns the peer whose listen range admits the caller. A router with a BGPPeer of its own is not admitted.
func rangeOf(c bgp.Caller, peers []lb.BGPPeer) (lb.BGPPeer, bool) {
	i := slices.IndexFunc(peers, func(p lb.BGPPeer) bool { return p.Name == c.Peer && p.Range.Contains(c.Router) })
	if i < 0 || slices.ContainsFunc(peers, func(p lb.BGPPeer) bool { return p.Address == c.Router && p.VRF == peers[i].VRF }) {
		return lb.BGPPeer{}, false
	}
	return peers[i], true
}

// update adds the routers that wait, and removes those that are gone. It reports whether that was any.
func (cs callers) update(e engine, wanted func() []lb.BGPPeer, now time.Time) (changed bool) {
	waiting := e.Callers()
	if len(cs)+len(waiting) == 0 {
		return false
	}
	peers, sessions, number := wanted(), e.Sessions(), map[string]int{}
	for c := range cs {
		if slices.ContainsFunc(sessions, func(s bgp.Session) bool { return s.Peer == peerName(c) && s.State == bgp.Established }) {
			cs[c] = now
		}
		if _, admitted := rangeOf(c, peers); admitted && now.Sub(cs[c]) < callerTimeout {
			number[c.Peer]++
			continue
		}
		delete(cs, c)
		changed = true
	}
	for _, c := range waiting {
		known := slices.ContainsFunc(slices.Collect(maps.Keys(cs)), func(o bgp.Caller) bool { return peerName(o) == peerName(c) })
		if _, admitted := rangeOf(c, peers); admitted && !known && number[c.Peer] < maxCallers {
			cs[c], changed = now, true
			number[c.Peer]++
		}
	}
	return changed
}

// resolve adds a peer for each router, with the settings of its range.
func (cs callers) resolve(w Wanted) Wanted {
	out := Wanted{Peers: slices.Clone(w.Peers), BFD: maps.Clone(w.BFD), Faults: w.Faults}
	for _, c := range slices.SortedFunc(maps.Keys(cs), func(x, y bgp.Caller) int { return x.Router.Compare(y.Router) }) {
		p, _ := rangeOf(c, w.Peers)
		p.Name, p.Parent, p.Address, p.Source, p.Range = peerName(c), c.Peer, c.Router, c.Local, netip.Prefix{}
		out.Peers = append(out.Peers, p)
		if profile, watched := w.BFD[c.Peer]; watched {
			out.BFD[p.Name] = profile
		}
	}
	return out
}

// withoutServedRanges leaves out the listen ranges that have a router: they are never established themselves.
func withoutServedRanges(all []bgp.Session) []bgp.Session {
	return slices.DeleteFunc(slices.Clone(all), func(s bgp.Session) bool {
		return slices.ContainsFunc(all, func(o bgp.Session) bool { return o.Parent == s.Peer })
	})
}
