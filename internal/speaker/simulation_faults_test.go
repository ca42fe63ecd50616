package speaker

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// scenario is what a seed stands for.
type scenario struct {
	seed      uint64
	chance    *rand.Rand
	names     []string // of the nodes
	addresses int
	cost      time.Duration   // of processor time for a packet
	backlog   int             // connections that may wait to be accepted
	kinds     map[string]bool // of faults
	events    []event         // by time
	busy      []string        // nodes that are overloaded at some time
	concerned map[string]bool // nodes that a fault concerns: only their addresses may move
}

type event struct {
	at     time.Duration
	what   string
	happen func(*simulation)
}

const (
	startWithin = 500 * time.Millisecond // all speakers start
	firstFault  = 6 * time.Second
	quietFor    = 5 * time.Second // after the last fault
)

// newScenario returns a scenario without faults: the speakers start, and Services get addresses.
func newScenario(seed uint64, nodes int) *scenario {
	p := &scenario{seed: seed, chance: rand.New(rand.NewPCG(seed, uint64(nodes))), kinds: map[string]bool{}, concerned: map[string]bool{}}
	if p.addresses = 1 + p.chance.IntN(2*nodes); p.chance.IntN(8) == 0 {
		p.addresses = 90
	}
	p.cost = time.Duration(p.chance.Int64N(int64(300 * time.Microsecond)))
	p.backlog = 1 + p.chance.IntN(128)
	for i := range nodes {
		name := fmt.Sprint("n", i+1)
		p.names = append(p.names, name)
		p.add(p.span(startWithin), 0, "start of "+name, func(s *simulation) func() { s.start(name); return nil })
	}
	assigned := time.Duration(p.chance.IntN(2)) * 3 * time.Second // before or after the speakers have joined
	for i := range p.addresses {
		p.add(assigned, 0, fmt.Sprint("Service with ", simAddress(i)), func(s *simulation) func() { s.setAssigned(simAddress(i), true); return nil })
	}
	return p
}

// String describes the scenario.
func (p *scenario) String() string {
	return fmt.Sprintf("%d nodes, %d addresses, %v of processor time for a packet, %d connections may wait; faults concern %v",
		len(p.names), p.addresses, p.cost, p.backlog, slices.Sorted(maps.Keys(p.concerned)))
}

// simAddress returns the address with this number.
func simAddress(i int) netip.Addr {
	a := vip.As4()
	a[3] += byte(i)
	return netip.AddrFrom4(a)
}

func (p *scenario) span(most time.Duration) time.Duration {
	return time.Duration(p.chance.Int64N(int64(most)))
}

// add adds what begins, and ends after some time unless that is 0.
func (p *scenario) add(at, lasts time.Duration, what string, begin func(*simulation) (end func())) {
	var end func()
	p.events = append(p.events, event{at, what, func(s *simulation) { end = begin(s) }})
	if lasts > 0 {
		p.events = append(p.events, event{at + lasts, "end of " + what, func(*simulation) { end() }})
	}
}

// lose adds an obstacle.
func (p *scenario) lose(at, lasts time.Duration, o obstacle) {
	p.add(at, lasts, "lost packets", func(s *simulation) func() { return s.segment.add(o) })
}

// addFaults adds random faults.
func (p *scenario) addFaults() {
	for range 1 + p.chance.IntN(3) {
		p.addFault(firstFault + p.span(3*time.Second))
	}
	if lan := []string{"mute", "deaf", "cut", "partition", "one way", "cable"}; p.kinds["gossip"] && slices.ContainsFunc(lan, func(kind string) bool { return p.kinds[kind] }) {
		p.concernAll() // where two nodes announce an address, and no gossip passes, the one with the lower name keeps it
	}
	for _, name := range p.busy {
		if p.looksFailed(name) {
			p.concerned[name] = true
		}
	}
}

// looksFailed reports whether a node is overloaded while the gossip is blocked: docs/layer2.md, "Known limitations".
func (p *scenario) looksFailed(name string) bool {
	return p.kinds["gossip"] && slices.Contains(p.busy, name)
}

func (p *scenario) concernAll() {
	for _, name := range p.names {
		p.concerned[name] = true
	}
}

// addFault adds a fault of a random kind. It lasts for 20 ms to 6 s, or for up to 90 s, and is sometimes
// repeated soon.
func (p *scenario) addFault(at time.Duration) {
	kinds := slices.Sorted(maps.Keys(faults))
	if *simFault != "" {
		kinds = strings.Split(*simFault, ",")
	}
	kind := kinds[p.chance.IntN(len(kinds))]
	p.kinds[kind] = true
	what, begin := faults[kind](p)
	times, shortest := 1, 20*time.Millisecond
	switch p.chance.IntN(8) {
	case 0:
		times = 3
	case 1:
		shortest *= 15
	}
	for range times {
		lasts := time.Duration(math.Exp(p.chance.Float64()*math.Log(300)) * float64(shortest))
		if (kind == "partition" || kind == "cut") && lasts < time.Second {
			p.concernAll() // docs/layer2.md, "Known limitations"
		}
		p.add(at, lasts, kind+" "+what, begin)
		at += lasts + p.span(time.Second)
	}
}

// node returns a node that a fault concerns.
func (p *scenario) node() string {
	name := p.names[p.chance.IntN(len(p.names))]
	p.concerned[name] = true
	return name
}

// fault returns what it concerns, and what happens when it begins, which returns what happens when it
// ends.
type fault func(*scenario) (what string, begin func(*simulation) (end func()))

// faults are the kinds of faults. No kind is exempt from an invariant.
var faults = map[string]fault{
	"crash": func(p *scenario) (string, func(*simulation) func()) { // of a machine
		name := p.node()
		return name, func(s *simulation) func() {
			on := s.segment.add(touches(name))
			if r := s.nodes[name].run; r != nil {
				r.kill()
			}
			return func() { on(); s.start(name) }
		}
	},
	"kill": func(p *scenario) (string, func(*simulation) func()) { // of a speaker
		name := p.node()
		return name, func(s *simulation) func() {
			if r := s.nodes[name].run; r != nil {
				r.kill()
			}
			return func() { s.start(name) }
		}
	},
	"stop": func(p *scenario) (string, func(*simulation) func()) {
		name := p.node()
		return name, func(s *simulation) func() { s.stop(name); return func() { s.start(name) } }
	},
	"busy": func(p *scenario) (string, func(*simulation) func()) { // nothing moves
		name, cost := p.names[p.chance.IntN(len(p.names))], p.span(2*time.Millisecond)
		p.busy = append(p.busy, name)
		return fmt.Sprint(name, ": ", cost, " for a packet"), func(s *simulation) func() {
			s.setCost(name, cost)
			return func() { s.setCost(name, p.cost) }
		}
	},
	"stall": func(p *scenario) (string, func(*simulation) func()) {
		name, lasts := p.node(), 50*time.Millisecond+p.span(2*time.Second)
		return fmt.Sprint(name, " for ", lasts), func(s *simulation) func() { s.stall(name, lasts); return func() {} }
	},
	"cable": func(p *scenario) (string, func(*simulation) func()) {
		name := p.node()
		return name, func(s *simulation) func() {
			plug := s.segment.add(touches(name))
			s.nodes[name].host.change(func(h *fakeHost) { h.list[0].Up = false })
			return func() { plug(); s.nodes[name].host.change(func(h *fakeHost) { h.list[0].Up = true }) }
		}
	},
	"cut":  network(func(p *scenario) (string, obstacle) { name := p.node(); return name, touches(name) }),
	"deaf": network(func(p *scenario) (string, obstacle) { name := p.node(); return name, towards(name) }),
	"mute": network(func(p *scenario) (string, obstacle) { name := p.node(); return name, from(name) }),
	"partition": network(func(p *scenario) (string, obstacle) {
		apart := map[netip.Addr]bool{}
		for range 1 + p.chance.IntN(len(p.names)/2) {
			apart[addressOf(p.node())] = true
		}
		return fmt.Sprint(slices.SortedFunc(maps.Keys(apart), netip.Addr.Compare)), lose(1, func(w way) bool { return apart[w.from] != apart[w.to] })
	}),
	"one way": network(func(p *scenario) (string, obstacle) {
		x, y := addressOf(p.node()), addressOf(p.node())
		o := lose(1, func(w way) bool { return w.from == x && w.to == y })
		if len(p.names) == 2 {
			o.settles = time.Hour // docs/layer2.md, "Known limitations"; of more nodes, another one tells them
		}
		return fmt.Sprint(x, " to ", y), o
	}),
	"loss": network(func(p *scenario) (string, obstacle) {
		share := 0.1 * p.chance.Float64()
		return fmt.Sprintf("%.3f", share), lose(share, func(way) bool { return true })
	}),
	"bad link": network(func(p *scenario) (string, obstacle) {
		name, share := p.node(), 0.3*p.chance.Float64()
		a := addressOf(name)
		return fmt.Sprintf("%s %.2f", name, share), lose(share, func(w way) bool { return w.from == a || w.to == a })
	}),
	"gossip": network(func(p *scenario) (string, obstacle) { // a firewall, on one node or on all
		name, of := "all", func(way) bool { return true }
		if p.chance.IntN(3) > 0 {
			name = p.names[p.chance.IntN(len(p.names))]
			hinders := []obstacle{touches(name), towards(name), from(name)}[p.chance.IntN(3)]
			of = func(w way) bool { return hinders.loss(w) > 0 }
		}
		o := lose(1, func(w way) bool { return w.protocol != protocolARP && of(w) })
		o.settles = 2 * time.Second // an owner is asked each second whether it answers
		return name, o
	}),
	"TCP": network(func(*scenario) (string, obstacle) {
		return "", noConnections()
	}),
	"Service": func(p *scenario) (string, func(*simulation) func()) {
		a := simAddress(p.chance.IntN(p.addresses + 1))
		return a.String(), func(s *simulation) func() {
			was := s.assigned[a]
			s.setAssigned(a, !was)
			return func() { s.setAssigned(a, was) }
		}
	},
}

// network is a fault that loses packets.
func network(choose func(*scenario) (string, obstacle)) fault {
	return func(p *scenario) (string, func(*simulation) func()) {
		what, o := choose(p)
		return what, func(s *simulation) func() { return s.segment.add(o) }
	}
}

func lose(share float64, of func(way) bool) obstacle {
	return obstacle{loss: func(w way) float64 {
		if of(w) {
			return share
		}
		return 0
	}}
}

func from(node string) obstacle {
	a := addressOf(node)
	return lose(1, func(w way) bool { return w.from == a })
}

// towards has a node receive nothing. The others receive its heartbeats: that clients do not reach it
// is known only after some unanswered questions (docs/layer2.md, "An interface that is up and receives
// nothing").
func towards(node string) obstacle {
	a := addressOf(node)
	o := lose(1, func(w way) bool { return w.to == a })
	o.settles = 5 * time.Second
	return o
}

func touches(node string) obstacle {
	a := addressOf(node)
	return lose(1, func(w way) bool { return w.from == a || w.to == a })
}

// noConnections has a firewall block TCP. Speakers send by UDP what they cannot synchronize by TCP, after
// a second.
func noConnections() obstacle {
	o := lose(1, func(w way) bool { return w.protocol == protocolTCP })
	o.settles = 2 * time.Second
	return o
}

// setCost sets how long a packet keeps a node's processor busy.
func (s *simulation) setCost(name string, cost time.Duration) {
	if r := s.nodes[name].run; r != nil {
		r.process.mu.Lock()
		defer r.process.mu.Unlock()
		r.process.cost = cost
	}
}

// stall has a node's speaker stand still from its next heartbeat on.
func (s *simulation) stall(name string, lasts time.Duration) {
	if r := s.nodes[name].run; r != nil {
		r.process.mu.Lock()
		defer r.process.mu.Unlock()
		r.process.stall = lasts
	}
}
