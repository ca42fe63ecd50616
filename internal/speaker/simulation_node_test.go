package speaker

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr/funcr"

	"github.com/fairlead-lb/fairlead/internal/extras"
	"github.com/fairlead-lb/fairlead/internal/layer2"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/members"
	"github.com/fairlead-lb/fairlead/internal/netif"
)

// node is a machine, on which one speaker runs at a time.
type node struct {
	name string
	host *fakeHost
	run  *instance // nil before the first
}

// instance is one run of a node's speaker.
type instance struct {
	*Speaker
	*process
	gossip   *members.Members
	cancel   context.CancelFunc
	began    time.Time
	stopping bool
	ended    chan struct{}

	mu      sync.Mutex // guards the field below
	answers map[netip.Addr]bool
}

// start starts a node's speaker, unless one runs.
func (s *simulation) start(name string) {
	n := s.nodes[name]
	if n.run != nil && !n.run.stopping && !n.run.isKilled() {
		return
	}
	cfg := s.config(name)
	cfg.Term = 0
	cfg.Log = funcr.New(func(_, line string) { s.logf("%s: %s", name, line) }, funcr.Options{})
	p := &process{addr: cfg.Bind, cost: s.scenario.cost, backlog: s.scenario.backlog, killed: make(chan struct{})}
	cfg.API = s.apiOf(p)
	r := &instance{process: p, began: time.Now(), ended: make(chan struct{})}
	r.gossip = members.New(members.Config{
		Node: name, Bind: cfg.Bind, Port: cfg.Port, Keys: cfg.Keys, Term: cfg.Term, Generation: uint64(time.Now().UnixNano()),
		Network: gossipNetwork{s.segment, p}, Log: cfg.Log,
	})
	mayAnswer := func() bool { return !p.stalls() && !p.isKilled() && r.gossip.Beating() }
	r.Speaker = New(cfg, Deps{
		Gossip: &simGossip{Members: r.gossip, process: p, logf: s.logf}, Layer2: &simLayer2{layer2.NewOn(arpNetwork{s.segment, p}, mayAnswer, cfg.Log), r},
		Routes: fakeRoutes{n.host}, Ping: fakePing{n.host}, DHCP: fakeDHCP{n.host}, Proxy: fakeProxy{n.host}, Extras: extras.New(), Interfaces: fakeInterfaces{n.host}, Kernel: fakeKernel{n.host},
	})
	ctx, cancel := context.WithCancel(context.Background())
	r.cancel = cancel
	former := n.run
	n.run = r
	go func() {
		defer close(r.ended)
		if former != nil && !former.isKilled() { // it is stopping, and a container starts after the last one has ended
			<-former.ended
		}
		if err := r.Start(ctx); err != nil && ctx.Err() == nil {
			s.t.Errorf("the speaker of %s ended: %v", name, err)
		}
	}()
}

// stop ends a node's speaker as SIGTERM does.
func (s *simulation) stop(name string) {
	if r := s.nodes[name].run; r != nil {
		r.stopping = true
		r.cancel()
	}
}

// kill ends it as SIGKILL does. What is left of it neither sends nor receives.
func (r *instance) kill() {
	r.process.kill()
	r.cancel()
}

// simGossip has the speaker's loop stand still while its process stalls, and logs what it knows of the
// others.
type simGossip struct {
	*members.Members
	process *process
	logf    func(string, ...any)
	logged  string
}

func (g *simGossip) View() members.View {
	g.process.work()
	v, state := g.Members.View(), ""
	for _, n := range slices.Sorted(maps.Keys(v.Facts)) {
		_, alive := slices.BinarySearch(v.Alive, n)
		if f := v.Facts[n]; !f.Joined || f.Leaving || f.Lossy || !alive || v.Late[n] {
			state += fmt.Sprintf(" %s (alive %v, joined %v, late %v, leaving %v, lossy %v)", n, alive, f.Joined, v.Late[n], f.Leaving, f.Lossy)
		}
	}
	if state != g.logged {
		g.logged = state
		g.logf("for %s these are not well:%s", g.process.addr, state)
	}
	return v
}

// simLayer2 records for which addresses the speaker answers.
type simLayer2 struct {
	*layer2.Announcer
	run *instance
}

func (l *simLayer2) Apply(rows []lb.L2Announcement, standby map[lb.Family][]string, interfaces []netif.Interface) ([]lb.L2Announcement, error) {
	inEffect, err := l.Announcer.Apply(rows, standby, interfaces)
	l.run.set(inEffect)
	return inEffect, err
}

func (l *simLayer2) Close() {
	l.Announcer.Close()
	l.run.set(nil)
}

func (r *instance) set(rows []lb.L2Announcement) {
	answers := make(map[netip.Addr]bool, len(rows))
	for _, row := range rows {
		answers[row.Addr] = true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answers = answers
}

// process has a processor of its own, which each packet takes for a while.
type process struct {
	addr    netip.Addr
	cost    time.Duration // of a packet
	backlog int           // connections that may wait to be accepted
	killed  chan struct{}

	mu      sync.Mutex    // guards the fields below
	busy    time.Time     // until when the processor has work
	stall   time.Duration // begins with the next heartbeat
	stalled time.Time     // until when the process does not run
	exits   []func()
}

// work waits until the processor has handled a packet. Less than a millisecond does not matter.
func (p *process) work() {
	p.mu.Lock()
	now := time.Now()
	if p.busy.Before(now) {
		p.busy = now
	}
	p.busy = p.busy.Add(p.cost)
	wait := p.busy.Sub(now)
	p.mu.Unlock()
	if wait < time.Millisecond {
		return
	}
	select {
	case <-time.After(wait):
	case <-p.killed:
	}
}

// heartbeat is called before the process sends one. A stall begins here: the last heartbeat is as old
// for the process as for the others.
func (p *process) heartbeat() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stall > 0 {
		p.stalled = time.Now().Add(p.stall)
		p.busy, p.stall = p.stalled, 0
	}
}

func (p *process) stalls() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Now().Before(p.stalled)
}

func (p *process) isKilled() bool {
	select {
	case <-p.killed:
		return true
	default:
		return false
	}
}

// atExit calls f, which closes a socket, when the process is killed.
func (p *process) atExit(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.exits = append(p.exits, f)
}

func (p *process) kill() {
	if p.isKilled() {
		return
	}
	close(p.killed)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, f := range p.exits {
		f()
	}
	p.exits = nil
}
