// Package routing runs the BGP and BFD sessions of a plan, and advertises its routes.
package routing

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/go-logr/logr"

	"github.com/fairlead-lb/fairlead/internal/bfd"
	"github.com/fairlead-lb/fairlead/internal/bfd/session"
	"github.com/fairlead-lb/fairlead/internal/bgp"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/metrics"
	"github.com/fairlead-lb/fairlead/internal/netif"
	"github.com/fairlead-lb/fairlead/internal/plan"
	"github.com/fairlead-lb/fairlead/internal/retry"
)

// Config is the configuration of Routes.
type Config struct {
	// DrainWait is how long routers are asked to prefer other nodes before a route is
	// withdrawn (RFC 8326).
	DrainWait time.Duration
	// ListenPort is the port to which the routers of passive peers connect. 0 is 179.
	ListenPort uint16
	// BFD is a command that calls bfd.Serve.
	BFD []string
}

// Wanted has the sessions that this node should have.
type Wanted struct {
	Peers  []lb.BGPPeer
	BFD    map[string]lb.BFDProfile // by peer: the BFD profile of its path
	Faults map[string]*lb.Fault     // by peer: why the session is missing, or differs from the spec
}

// Session is a session that this node has with a router, or should have.
type Session struct {
	Peer      string
	State     bgp.State
	Since     time.Time // of the state; zero if this node cannot have the session
	Prefixes  int       // advertised
	LastError string    // why it is not established, or was not the last time
	Note      string    // what an established session lacks
	Reason    string    // of the Fault of its peer, if there is one
	Refused   bool      // the engine refused the peer; LastError says why
	Watched   bool      // whether BFD monitors the path
	Path      bfd.State // the state of the BFD session, if Watched
}

// engine runs the BGP sessions; see bgp.Engine.
type engine interface {
	Apply(peers []lb.BGPPeer, routes bgp.Routes) []bgp.Refusal
	Sessions() []bgp.Session
	Callers() []bgp.Caller
	Changed() <-chan struct{}
	Readdress()
	Drain(ctx context.Context, wait time.Duration, message string)
	Close()
}

// Routes has the sessions with routers and the advertised routes. Only Measure, Changed and Run may
// be called by several goroutines.
type Routes struct {
	cfg    Config
	log    logr.Logger
	now    func() time.Time
	engine engine
	paths  *paths

	drains   drains
	version  uint64      // of wanted
	due      time.Time   // when a drained route is withdrawn; zero if there is none
	rows     plan.Routes // the advertised routes
	gateways gateways
	callers  callers
	wanted   Wanted                // resolved
	refused  map[string]string     // peers that the engine refused -> why
	routers  map[string]netip.Addr // peer -> the discovered address of an unnumbered one
	errors   map[string]string     // peer -> the last error of its session
	up       map[string]bool       // peer -> whether its session was established last time
}

// New returns Routes without a session.
func New(cfg Config, log logr.Logger) *Routes {
	e := bgp.New(bgp.Config{Log: log.WithName("bgp"), ListenPort: cfg.ListenPort})
	return &Routes{
		cfg: cfg, log: log, now: time.Now, engine: e, paths: newPaths(log.WithName("bfd"), cfg.BFD, e), drains: drains{wait: cfg.DrainWait, since: map[netip.Prefix]time.Time{}},
		routers: map[string]netip.Addr{}, errors: map[string]string{}, up: map[string]bool{}, callers: callers{},
	}
}

// Run runs the BFD process while there are paths to monitor, until ctx ends.
func (r *Routes) Run(ctx context.Context) { r.paths.run(ctx) }

// Changed receives after the state of a BGP session has changed.
func (r *Routes) Changed() <-chan struct{} { return r.engine.Changed() }

// PathsChanged receives after the state of a BFD session has changed.
func (r *Routes) PathsChanged() <-chan struct{} { return r.paths.changed }

// Readdress updates the sessions after addresses of interfaces changed.
func (r *Routes) Readdress() { r.engine.Readdress() }

// Apply updates the sessions and routes. It returns when to call it again to withdraw a drained
// route, or 0. version must change whenever wanted changes.
func (r *Routes) Apply(wanted Wanted, routes plan.Routes, version uint64, interfaces []netif.Interface) time.Duration {
	var wait time.Duration
	gateways := r.gateways.next(interfaces)
	now := r.now()
	called := r.callers.update(r.engine, func() []lb.BGPPeer { return gateways.resolve(wanted).Peers }, now)
	if called || version != r.version || gateways != r.gateways || !routes.Same(r.drains.plan) || !r.due.IsZero() && !now.Before(r.due) {
		var again time.Duration
		r.rows, again = r.drains.step(routes, now)
		r.version, r.gateways, r.wanted, r.due = version, gateways, r.callers.resolve(gateways.resolve(wanted)), time.Time{}
		if again > 0 {
			r.due, wait = now.Add(again), again
		}
		r.refused = map[string]string{}
		for _, refusal := range r.engine.Apply(r.wanted.Peers, r.rows) {
			if refusal.Prefix.IsValid() {
				r.log.Error(refusal.Err, "advertising a route failed", "peer", refusal.Peer, "prefix", refusal.Prefix.String())
				continue
			}
			r.refused[refusal.Peer] = refusal.Err.Error()
		}
	}
	r.paths.setWanted(r.watched(interfaces))
	return wait
}

// watched returns the paths to monitor by BFD.
func (r *Routes) watched(interfaces []netif.Interface) (out []watched) {
	if len(r.wanted.BFD) == 0 {
		return nil
	}
	for _, s := range r.engine.Sessions() {
		if s.Router.IsValid() {
			r.routers[s.Peer] = s.Router.Addr().WithZone("")
		}
	}
	for i := range r.wanted.Peers {
		p := &r.wanted.Peers[i]
		profile, ok := r.wanted.BFD[p.Name]
		if !ok || p.Range.IsValid() || r.refused[p.Name] != "" {
			continue
		}
		key := bfd.Key{Peer: p.Address, Local: p.Source, Interface: p.Interface, VRF: p.VRF, MultiHop: severalHops(p, interfaces)}
		if p.Discovered() {
			if key.Peer = r.routers[p.Name]; !key.Peer.IsValid() {
				continue // not found yet
			}
		}
		// RFC 5883, 3 forbids echo packets over several hops. Those of FRR for IPv6 are addressed to the node, which
		// does not return them.
		if key.MultiHop || key.Peer.Is6() {
			profile.EchoReceive = 0
		}
		out = append(out, watched{peers: []string{p.Name}, spec: bfd.SessionSpec{
			Key: key, TransmitInterval: profile.Transmit, ReceiveInterval: profile.Receive, DetectMultiplier: profile.DetectMultiplier,
			Passive: profile.Passive, MinimumTTL: profile.MinimumTTL, EchoReceiveInterval: profile.EchoReceive,
			Auth: session.AuthKey{Type: session.AuthType(profile.AuthType), ID: profile.KeyID, Secret: string(profile.Password)},
		}})
	}
	return out
}

// severalHops reports whether the router is not in a subnet of this node, so that multihop BFD is
// needed (RFC 5883).
func severalHops(p *lb.BGPPeer, interfaces []netif.Interface) bool {
	if p.Interface != "" {
		return false
	}
	if !p.Internal() {
		return p.Multihop
	}
	return !slices.ContainsFunc(interfaces, func(i netif.Interface) bool { return i.Has(p.Address) || slices.Contains(i.Gateways, p.Address) })
}

// OnlyAdvertiser reports whether this node advertises a route that is not being drained.
func (r *Routes) OnlyAdvertiser() bool {
	for rows := range r.rows.Values() {
		if !rows[0].Drain {
			return true
		}
	}
	return false
}

// Leave ends all sessions. If the node leaves for good, routers first get time to prefer other
// nodes, and then the routes are withdrawn. Otherwise, routers with graceful restart keep the
// routes until the speaker is back (RFC 4724); for the others, the routes are drained too.
func (r *Routes) Leave(ctx context.Context, forGood bool, why string) {
	if len(r.wanted.Peers) == 0 {
		r.engine.Close()
		return
	}
	if forGood {
		wait := r.cfg.DrainWait
		if r.rows.Len() == 0 {
			wait = 0
		}
		r.engine.Drain(ctx, wait, why)
		return
	}
	var lose []string // peers without graceful restart
	for _, s := range r.engine.Sessions() {
		if s.State == bgp.Established && !s.GracefulRestart {
			lose = append(lose, cmp.Or(s.Parent, s.Peer))
		}
	}
	if len(lose) > 0 && r.rows.Len() > 0 {
		r.engine.Apply(r.wanted.Peers, drained(r.rows, lose))
		_ = retry.Sleep(ctx, r.cfg.DrainWait)
	}
	r.engine.Close()
}

// drained returns the routes with those for some of the peers drained.
func drained(routes plan.Routes, peers []string) (out plan.Routes) {
	for prefix, rows := range routes.All() {
		var all []lb.BGPRoute
		for _, row := range rows {
			soft := row
			soft.Drain, soft.Peers, row.Peers = true, nil, slices.Clone(row.Peers)
			row.Peers = slices.DeleteFunc(row.Peers, func(p string) bool {
				if slices.Contains(peers, p) {
					soft.Peers = append(soft.Peers, p)
					return true
				}
				return false
			})
			for _, r := range []lb.BGPRoute{row, soft} {
				if len(r.Peers) > 0 {
					all = append(all, r)
				}
			}
		}
		out = out.With(prefix, all)
	}
	return out
}

// Sessions returns the sessions that this node has or should have, sorted by peer. For a listen range, that is
// the one in the best state.
func (r *Routes) Sessions() []Session {
	var out []Session
	seen := map[string]bool{}
	for _, s := range withoutServedRanges(r.engine.Sessions()) {
		name := cmp.Or(s.Parent, s.Peer)
		seen[s.Peer], seen[name] = true, true
		r.observe(s)
		row := Session{Peer: name, State: s.State, Since: s.Since, Prefixes: s.PrefixesIPv4 + s.PrefixesIPv6, LastError: r.errors[s.Peer]}
		if r.lacks(s) {
			row.Note = s.Note
		}
		row.Path, row.Watched = r.paths.stateOf(s.Peer)
		if row.Watched && row.Path != bfd.Up && r.wanted.BFD[s.Peer].AuthType != 0 {
			row.Note = strings.Join(nonEmpty("BFD is not up; "+checkKey, row.Note), "; ")
		}
		if f := r.wanted.Faults[name]; f != nil { // the session runs in spite of it
			row.Reason, row.Note = f.Reason, strings.Join(nonEmpty(f.Message, row.Note), "; ")
		}
		out = append(out, row)
	}
	idle := func(s Session) {
		if !seen[s.Peer] {
			seen[s.Peer], s.State = true, bgp.Idle
			out = append(out, s)
		}
	}
	for peer, f := range r.wanted.Faults {
		idle(Session{Peer: peer, Reason: f.Reason, LastError: f.Message})
	}
	for peer, why := range r.refused {
		idle(Session{Peer: peer, Refused: true, LastError: why})
	}
	for peer := range r.errors {
		if !seen[peer] {
			delete(r.errors, peer)
			delete(r.up, peer)
			delete(r.routers, peer)
		}
	}
	slices.SortStableFunc(out, func(a, b Session) int { return cmp.Or(cmp.Compare(a.Peer, b.Peer), cmp.Compare(b.State, a.State)) })
	return slices.CompactFunc(out, func(a, b Session) bool { return a.Peer == b.Peer })
}

// lacks reports whether the session does not carry the routes of a family that should be advertised
// in it.
func (r *Routes) lacks(s bgp.Session) bool {
	if s.Note == "" {
		return false
	}
	announced := map[bool]int{true: s.PrefixesIPv4, false: s.PrefixesIPv6}
	for prefix, rows := range r.rows.All() {
		if announced[prefix.Addr().Is4()] == 0 && slices.ContainsFunc(rows, func(row lb.BGPRoute) bool { return slices.Contains(row.Peers, cmp.Or(s.Parent, s.Peer)) }) {
			return true
		}
	}
	return false
}

// Measure returns the metrics of the sessions. Any goroutine may call it.
func (r *Routes) Measure() []metrics.Session {
	var out []metrics.Session
	for _, s := range withoutServedRanges(r.engine.Sessions()) {
		state, watched := r.paths.stateOf(s.Peer)
		out = append(out, metrics.Session{
			Peer: s.Peer, Up: s.State == bgp.Established, Watched: watched, PathUp: state == bfd.Up, Prefixes: s.PrefixesIPv4 + s.PrefixesIPv6,
			UpdatesSent: s.UpdatesSent, UpdatesReceived: s.UpdatesReceived,
			NotificationsSent: s.NotificationsSent, NotificationsReceived: s.NotificationsReceived, Lost: s.TimesLost,
		})
	}
	return out
}

// observe records a session's last error, and logs when the session is established or lost.
func (r *Routes) observe(s bgp.Session) {
	if s.LastError != "" || r.errors[s.Peer] == "" {
		r.errors[s.Peer] = s.LastError
	}
	switch up := s.State == bgp.Established; {
	case up == r.up[s.Peer]:
	case up:
		r.log.Info("BGP session established", "peer", s.Peer, "router", s.Router.String())
		r.up[s.Peer] = true
	default:
		r.log.Info("BGP session lost", "peer", s.Peer, "reason", cmp.Or(s.LastError, "ended by this node"))
		r.up[s.Peer] = false
	}
}

func nonEmpty(list ...string) []string {
	return slices.DeleteFunc(list, func(s string) bool { return s == "" })
}
