package speaker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/dhcpwatch"
	"github.com/fairlead-lb/fairlead/internal/election"
	"github.com/fairlead-lb/fairlead/internal/layer2"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/members"
	"github.com/fairlead-lb/fairlead/internal/metrics"
	"github.com/fairlead-lb/fairlead/internal/netif"
	"github.com/fairlead-lb/fairlead/internal/nodecheck"
	"github.com/fairlead-lb/fairlead/internal/notify"
	"github.com/fairlead-lb/fairlead/internal/ping"
	"github.com/fairlead-lb/fairlead/internal/plan"
	"github.com/fairlead-lb/fairlead/internal/routing"
)

// locked returns what f reads under the lock.
func locked[T any](mu *sync.Mutex, f func() T) T {
	mu.Lock()
	defer mu.Unlock()
	return f()
}

// fakeNetwork is the LAN of all nodes in memory: the gossip between them, and which nodes answer
// for which address. Messages arrive immediately. Two nodes that are separated consider each other
// dead.
type fakeNetwork struct {
	mu      sync.Mutex
	members map[string]*fakeGossip
	cut     map[string]bool // nodes that reach no other
	mute    map[string]bool // nodes whose gossip reaches no other, while the LAN works
	deaf    map[string]bool // nodes that receive nothing, while others receive what they send
	answers map[netip.Addr]map[string]bool
	history map[netip.Addr][]answer
	layers  []*fakeLayer2
	joins   int // endpoints that members tried to join
}

// answer is which nodes answer for an address from a moment on, sorted.
type answer struct {
	at    time.Time
	nodes []string
}

func newFakeNetwork() *fakeNetwork {
	return &fakeNetwork{
		members: map[string]*fakeGossip{}, cut: map[string]bool{}, mute: map[string]bool{}, deaf: map[string]bool{},
		answers: map[netip.Addr]map[string]bool{}, history: map[netip.Addr][]answer{},
	}
}

// owners returns which nodes answer for the address now, sorted.
func (n *fakeNetwork) owners(a netip.Addr) []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Sorted(maps.Keys(n.answers[a]))
}

// since returns who answered for the address from a moment on, beginning with who did then.
func (n *fakeNetwork) since(a netip.Addr, from time.Time) (out []answer) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, x := range n.history[a] {
		if !x.at.After(from) {
			out = nil
		}
		out = append(out, x)
	}
	return out
}

// setCut separates a node from all others, or connects it again.
func (n *fakeNetwork) setCut(node string, cut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut[node] = cut
	n.pokeAll()
}

// setMute has the gossip of a node reach no other, as a firewall does, or reach them again.
func (n *fakeNetwork) setMute(node string, mute bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.mute[node] = mute
	n.pokeAll()
}

// setDeaf has a node receive nothing, or everything again.
func (n *fakeNetwork) setDeaf(node string, deaf bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.deaf[node] = deaf
	n.pokeAll()
}

// The lock is held in those below.

func (n *fakeNetwork) pokeAll() {
	for _, m := range n.members {
		m.changed.Poke()
	}
}

func (n *fakeNetwork) reaches(from, to *fakeGossip) bool {
	return from == to || !n.mute[from.node] && !n.mute[to.node] && !n.deaf[from.node] && !n.deaf[to.node] && n.onLAN(from, to)
}

// onLAN reports whether frames of from reach to.
func (n *fakeNetwork) onLAN(from, to *fakeGossip) bool {
	return !n.cut[from.node] && !n.cut[to.node] && !n.deaf[to.node] && from.running && to.running
}

// fakeGossip is one member. It knows what it received, and what it read by Join.
type fakeGossip struct {
	net      *fakeNetwork
	node     string
	endpoint netip.AddrPort
	changed  notify.Signal
	lapsed   notify.Signal

	// The network's lock guards these.
	running   bool
	stalled   bool
	facts     map[string]members.Facts
	version   uint64
	records   map[netip.Addr]election.Record
	moved     []netip.Addr
	known     map[string]bool // members that it has joined
	keys      [][]byte
	rekeyed   int
	term      uint64
	revived   int
	unheard   []string
	suspects  []string
	failed    []string // whose failure was confirmed
	lossy     bool
	duplicate netip.AddrPort // of the machine that was there first; none if this one was
}

func (n *fakeNetwork) gossip(node string, endpoint netip.AddrPort) *fakeGossip {
	n.mu.Lock()
	defer n.mu.Unlock()
	g := &fakeGossip{
		net: n, node: node, endpoint: endpoint, changed: notify.New(), lapsed: notify.New(),
		facts: map[string]members.Facts{}, records: map[netip.Addr]election.Record{}, known: map[string]bool{node: true},
	}
	n.members[node] = g
	return g
}

func (g *fakeGossip) Start() error {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	g.running = true
	return nil
}

func (g *fakeGossip) Stop(context.Context) error {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	g.running = false
	g.net.pokeAll()
	return nil
}

func (g *fakeGossip) SetKeys(keys [][]byte) error {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	g.keys = keys
	g.rekeyed++
	return nil
}

func (g *fakeGossip) SetTerm(term uint64) {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	g.term = term
}

func (g *fakeGossip) Drops() map[string]uint64 { return nil }

// Join exchanges everything with the members at these endpoints that can be reached.
func (g *fakeGossip) Join(_ context.Context, endpoints []netip.AddrPort) bool {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	g.net.joins += len(endpoints)
	found := false
	for _, o := range g.net.members {
		if o == g || !slices.Contains(endpoints, o.endpoint) || !g.net.reaches(g, o) || g.stalled || o.stalled {
			continue
		}
		found = true
		g.known[o.node], o.known[g.node] = true, true
		g.learn(o.facts, o.records)
		o.learn(g.facts, g.records)
	}
	return found
}

// learn merges the facts and records of another member.
func (g *fakeGossip) learn(facts map[string]members.Facts, records map[netip.Addr]election.Record) {
	for node, f := range facts {
		if node != g.node {
			g.facts[node] = f
		}
	}
	for a, c := range records {
		if c.Compare(g.records[a]) > 0 {
			g.records[a] = c
			g.moved = append(g.moved, a)
		}
	}
	g.version++
	g.changed.Poke()
}

func (g *fakeGossip) Alive() []string {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	return g.alive()
}

func (g *fakeGossip) alive() (out []string) {
	for node := range g.known {
		if o := g.net.members[node]; g.net.reaches(g, o) && (o == g || !o.stalled) {
			out = append(out, node)
		}
	}
	slices.Sort(out)
	return out
}

func (g *fakeGossip) Revive(func(string) bool) {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	g.revived++
}

func (g *fakeGossip) Forget(func(string) bool) {}

func (g *fakeGossip) Duplicate() (netip.AddrPort, bool) {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	return g.duplicate, g.duplicate.IsValid()
}

func (g *fakeGossip) ConfirmFailures(nodes []string) {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	g.failed = append(g.failed, nodes...)
	g.suspects = nil
}

// suspect has the failure detector suspect nodes.
func (g *fakeGossip) suspect(nodes ...string) {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	g.suspects, g.failed = nodes, nil
	g.changed.Poke()
}

func (g *fakeGossip) LastSign(string) time.Time { return time.Time{} }

func (g *fakeGossip) View() members.View {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	moved := g.moved
	g.moved = nil
	return members.View{
		Alive: g.alive(), Facts: maps.Clone(g.facts), FactsVersion: g.version, Records: maps.Clone(g.records), Moved: moved,
		Unheard: g.unheard, Suspects: g.suspects, Lossy: g.lossy, Duplicate: g.duplicate.IsValid(), Deaf: len(g.alive()) == 1,
	}
}

func (g *fakeGossip) SetFacts(f members.Facts) {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	g.facts[g.node] = f
	g.version++
	g.publish()
}

func (g *fakeGossip) PublishRecords(records map[netip.Addr]election.Record) {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	for a, c := range records {
		if c.Compare(g.records[a]) > 0 { // a higher one may have arrived since the View
			g.records[a] = c
			g.moved = append(g.moved, a)
		}
	}
	g.publish()
}

func (g *fakeGossip) SendRecords(string, []netip.Addr) {}

// publish sends everything that this member knows to all others.
func (g *fakeGossip) publish() {
	for _, o := range g.net.members {
		if o != g && g.known[o.node] && g.net.reaches(g, o) && !o.stalled && !g.stalled {
			o.learn(map[string]members.Facts{g.node: g.facts[g.node]}, g.records)
		}
	}
}

func (g *fakeGossip) Contested() []netip.Addr  { return nil }
func (g *fakeGossip) Changed() <-chan struct{} { return g.changed }
func (g *fakeGossip) Lapsed() <-chan struct{}  { return g.lapsed }

func (g *fakeGossip) Beating() bool {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	return !g.stalled
}

// stall has the process stop, from the view of the others and of layer 2, until resume.
func (g *fakeGossip) stall() {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	g.stalled = true
	g.net.pokeAll()
}

func (g *fakeGossip) resume() {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	g.stalled = false
	g.lapsed.Poke()
	g.net.pokeAll()
}

func (g *fakeGossip) setDuplicate(first netip.AddrPort) {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	g.duplicate = first
	g.changed.Poke()
}

func (g *fakeGossip) setLossy(lossy bool) {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	g.lossy = lossy
	g.changed.Poke()
}

func (g *fakeGossip) usedKeys() [][]byte {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	return g.keys
}

// fakeLayer2 answers on the fake network.
type fakeLayer2 struct {
	net     *fakeNetwork
	gossip  *fakeGossip
	changed notify.Signal

	mu        sync.Mutex
	conflicts []layer2.Conflict
	broken    string // an interface that is up and receives nothing
	elicited  int    // how often the neighbours were asked for a reply
	claims    map[netip.Addr]layer2.NodeClaim
	fails     map[string][]lb.Family
	macs      map[string]bool
	closed    bool
}

func (l *fakeLayer2) Apply(rows []lb.L2Announcement, _ map[lb.Family][]string, interfaces []netif.Interface) ([]lb.L2Announcement, error) {
	l.mu.Lock()
	fails := l.fails
	l.mu.Unlock()
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	var inEffect []lb.L2Announcement
	now := map[netip.Addr]bool{}
	for _, r := range rows {
		up := slices.ContainsFunc(interfaces, func(i netif.Interface) bool {
			return i.Up && slices.Contains(r.Interfaces, i.Name) && fails[i.Name] == nil
		})
		if up && !l.gossip.stalled {
			now[r.Addr] = true
			inEffect = append(inEffect, r)
		}
	}
	l.set(now)
	return inEffect, nil
}

// set makes these the addresses that the node answers for. The network's lock is held.
func (l *fakeLayer2) set(now map[netip.Addr]bool) {
	for a := range now {
		if l.net.answers[a] == nil {
			l.net.answers[a] = map[string]bool{}
		}
	}
	for a, nodes := range l.net.answers {
		if nodes[l.gossip.node] == now[a] {
			continue
		}
		if nodes[l.gossip.node] = true; !now[a] {
			delete(nodes, l.gossip.node)
		}
		if now[a] {
			l.announce(a)
		}
		l.net.history[a] = append(l.net.history[a], answer{time.Now(), slices.Sorted(maps.Keys(nodes))})
	}
}

// announce shows the others that this node has the address. The network's lock is held.
func (l *fakeLayer2) announce(a netip.Addr) {
	for _, o := range l.net.layers {
		if o != l && l.net.onLAN(l.gossip, o.gossip) {
			o.receive(a, l.gossip.node)
		}
	}
}

// receive has this node receive a claim of another node a moment later.
func (l *fakeLayer2) receive(a netip.Addr, node string) {
	time.AfterFunc(time.Millisecond, func() {
		l.change(func(l *fakeLayer2) { l.claims[a] = layer2.NodeClaim{MAC: macOf(node), Seen: time.Now()} })
	})
}

func (l *fakeLayer2) Close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	l.set(nil)
}

func (l *fakeLayer2) Reannounce([]netip.Addr)  {}
func (l *fakeLayer2) RetryInterfaces()         {}
func (l *fakeLayer2) Follow([]netip.Addr, int) {}

func (l *fakeLayer2) SetClusterMACs(macs map[string]bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.macs = macs
}

func (l *fakeLayer2) Changed() <-chan struct{} { return l.changed }

func (l *fakeLayer2) Conflicts() []layer2.Conflict {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.conflicts
}

// Ask has the nodes that answer for the addresses, and that are reached, answer. A node's kernel
// answers for its own address while its speaker is stalled.
func (l *fakeLayer2) Ask(questions []layer2.Question) {
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	for _, q := range questions {
		for _, o := range l.net.members {
			if o != l.gossip && o.endpoint.Addr() == q.Addr && l.net.onLAN(l.gossip, o) && l.net.onLAN(o, l.gossip) {
				l.receive(q.Addr, o.node)
			}
		}
		for node := range l.net.answers[q.Addr] {
			o := l.net.members[node]
			if o == l.gossip || o.stalled || !l.net.onLAN(l.gossip, o) || !l.net.onLAN(o, l.gossip) {
				continue
			}
			if !slices.ContainsFunc(q.MACs, func(mac net.HardwareAddr) bool { return mac.String() == macOf(node) }) {
				continue
			}
			l.receive(q.Addr, node)
		}
	}
}

// KnownHosts returns that there is a host which should answer.
func (l *fakeLayer2) KnownHosts([]string) []layer2.Question {
	return []layer2.Question{{Addr: netip.MustParseAddr("192.0.2.254")}}
}

func (l *fakeLayer2) ElicitReplies([]layer2.Question) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.elicited++
}

// LastFrame is now unless the node, or the interface, receives nothing: there are other hosts.
func (l *fakeLayer2) LastFrame(interfaces []string) time.Time {
	if locked(&l.mu, func() bool { return slices.Contains(interfaces, l.broken) }) {
		return time.Time{}
	}
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	if l.net.deaf[l.gossip.node] {
		return time.Time{}
	}
	return time.Now()
}

func (l *fakeLayer2) HasUnread() bool { return false }

func (l *fakeLayer2) LastReply(interfaces []string) time.Time { return l.LastFrame(interfaces) }

func (l *fakeLayer2) NodeClaims() map[netip.Addr]layer2.NodeClaim {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.claims, func(_ netip.Addr, c layer2.NodeClaim) bool { return time.Since(c.Seen) > 2500*time.Millisecond })
	return maps.Clone(l.claims)
}

func (l *fakeLayer2) FailedInterfaces() (map[string][]lb.Family, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.fails) > 0 {
		return l.fails, errors.New("open eth0: no permission")
	}
	return nil, nil
}

func (l *fakeLayer2) Counts() map[lb.Family]layer2.Counts {
	return map[lb.Family]layer2.Counts{lb.IPv4: {Answered: 1}, lb.IPv6: {Answered: 2}}
}

// change changes what the network shows this node.
func (l *fakeLayer2) change(f func(*fakeLayer2)) {
	l.mu.Lock()
	f(l)
	l.mu.Unlock()
	l.changed.Poke()
}

// fakeHost is a node's interfaces, kernel and kube-proxy, and its DHCP and BGP.
type fakeHost struct {
	links, paths, dhcp, sessions, proxy notify.Signal

	mu          sync.Mutex
	list        []netif.Interface
	has         map[netip.Addr]bool // further addresses
	err         error               // of reading anything
	reads       int                 // full checks of the kernel
	health      string
	leases      []lb.Lease
	addresses   ping.Addresses
	routes      plan.Routes
	only        bool
	left        string        // how routes were left at the end
	retry       time.Duration // until routes must be applied again
	applied     int
	readdressed int
	changed     func()
}

func newFakeHost(own netip.Addr) *fakeHost {
	return &fakeHost{
		links: notify.New(), paths: notify.New(), dhcp: notify.New(), sessions: notify.New(), proxy: notify.New(), has: map[netip.Addr]bool{},
		list: []netif.Interface{{Name: "eth0", Index: 2, MAC: macOf(fmt.Sprint("n", own.As4()[3])), Up: true, Prefixes: []netip.Prefix{netip.PrefixFrom(own, 24)}}},
	}
}

// change changes the node, and has its kernel say so.
func (h *fakeHost) change(f func(*fakeHost)) {
	h.mu.Lock()
	f(h)
	changed := h.changed
	h.mu.Unlock()
	if changed != nil {
		changed()
	}
	h.proxy.Poke()
}

// macOf returns the MAC of node "n1", "n2", ….
func macOf(node string) string {
	number, _ := strconv.Atoi(node[1:])
	return fmt.Sprintf("02:00:00:00:00:%02x", number)
}

type fakeInterfaces struct{ *fakeHost }

func (h fakeInterfaces) List() ([]netif.Interface, []netif.Address, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.list), nil, h.err
}

func (h fakeInterfaces) Routes() (netif.Routes, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return netif.Routes{}, h.err
}

func (h fakeInterfaces) Watch(ctx context.Context, changed func()) error {
	h.mu.Lock()
	h.changed = changed
	h.mu.Unlock()
	<-ctx.Done()
	return nil
}

func (h fakeInterfaces) Has(a netip.Addr) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.has[a] || slices.ContainsFunc(h.list, func(i netif.Interface) bool { return i.Holds(a) })
}

type fakeKernel struct{ *fakeHost }

func (h fakeKernel) Read([]string) (nodecheck.Facts, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.reads++
	return nodecheck.Facts{Forwarding: map[lb.Family]bool{lb.IPv4: true, lb.IPv6: true}}, h.err
}

func (fakeKernel) ReadSettings(*nodecheck.Facts, []string) {}

type fakeProxy struct{ *fakeHost }

func (fakeProxy) Run(ctx context.Context)    { <-ctx.Done() }
func (h fakeProxy) Changed() <-chan struct{} { return h.proxy }

func (h fakeProxy) Health() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.health
}

func (h fakeProxy) Failing() bool { return h.Health() == v1alpha1.ReasonUnhealthy }

type fakeDHCP struct{ *fakeHost }

func (h fakeDHCP) Changed() <-chan struct{} { return h.dhcp }
func (fakeDHCP) Close()                     {}

func (h fakeDHCP) Follow([]netif.Interface, dhcpwatch.Pools) ([]lb.Lease, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.leases, nil
}

// fakePing keeps the addresses of the last Apply in the host.
type fakePing struct{ *fakeHost }

func (fakePing) Counts() (answered, limited uint64) { return 0, 0 }

func (h fakePing) Apply(addrs ping.Addresses, _ []netif.Interface) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.addresses = addrs
	return nil
}

func (h fakePing) Close() { _ = h.Apply(ping.Addresses{}, nil) }

type fakeRoutes struct{ *fakeHost }

func (fakeRoutes) Run(ctx context.Context)         { <-ctx.Done() }
func (h fakeRoutes) Changed() <-chan struct{}      { return h.sessions }
func (h fakeRoutes) PathsChanged() <-chan struct{} { return h.paths }
func (fakeRoutes) Sessions() []routing.Session     { return nil }
func (fakeRoutes) Measure() []metrics.Session      { return nil }

func (h fakeRoutes) Apply(_ routing.Wanted, routes plan.Routes, _ uint64, _ []netif.Interface) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.routes = routes
	h.applied++
	return h.retry
}

func (h fakeRoutes) Readdress() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.readdressed++
}

func (h fakeRoutes) OnlyAdvertiser() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.only
}

func (h fakeRoutes) Leave(_ context.Context, forGood bool, why string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.left = "for a moment"
	if forGood {
		h.left = "for good: " + why
	}
}

// forget has the member forget those that it cannot reach, as it does some time after they died.
func (g *fakeGossip) forget() {
	g.net.mu.Lock()
	defer g.net.mu.Unlock()
	for node := range g.known {
		if !g.net.reaches(g, g.net.members[node]) {
			delete(g.known, node)
		}
	}
}
