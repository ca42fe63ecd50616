package speaker

import (
	"bytes"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

// The simulator runs all speakers of a cluster in the virtual time of testing/synctest: this package,
// with the real members (memberlist included), plan and layer2. In memory are the network below them
// (simulation_network_test.go, simulation_sockets_test.go), the API server (simulation_api_test.go) and
// the nodes (simulation_node_test.go). Random faults happen (simulation_faults_test.go), while invariants
// are checked (simulation_checks_test.go).
//
// A seed repeats the cluster, the faults and their times, and the fate of the n-th packet from one host
// to another. It does not repeat in which order goroutines run that are ready at the same time, nor the
// random numbers of the product, such as which members memberlist gossips with. So a failure that is a
// matter of microseconds may need several runs to occur again:
//
//	go test ./internal/speaker -run 'TestSimulation$' -sim.seed=3 -count=20
//
// A second of a cluster of three nodes takes some 10 ms. Every order of events in a small cluster is for
// the model in test/model, more than a hundred nodes are for the benchmarks.
var (
	simSeed  = flag.Uint64("sim.seed", 0, "simulate only this seed")
	simFor   = flag.Duration("sim.for", 10*time.Second, "simulate random seeds for so long, and large clusters from a minute on; with -short one seed")
	simFault = flag.String("sim.fault", "", "simulate only these kinds of faults, separated by commas")
)

// firstSeed returns the seed of the flag, or a new one.
func firstSeed() uint64 {
	if *simSeed > 0 {
		return *simSeed
	}
	return 1 + rand.Uint64N(1e9)
}

func TestSimulation(t *testing.T) {
	began := time.Now()
	for seed := firstSeed(); ; seed++ {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) { simulateSeed(t, seed) })
		if *simSeed > 0 || testing.Short() || time.Since(began) > *simFor {
			return
		}
	}
}

func simulateSeed(t *testing.T, seed uint64) {
	p := newScenario(seed, 2+int(19*math.Pow(rand.New(rand.NewPCG(seed, 0)).Float64(), 3)))
	p.addFaults()
	p.run(t)
}

// A busy node reads the answers of owners late while the gossip is blocked, and takes nothing over.
func TestSimulationOfBusyWitness(t *testing.T) { simulateSeed(t, 658437681) }

// Of two nodes, one starts while the gossip is blocked. It works again when that one has just decided to announce the
// addresses of the other.
func TestSimulationOfUninformedStart(t *testing.T) {
	for blocked := 2900 * time.Millisecond; blocked < 3300*time.Millisecond; blocked += 100 * time.Millisecond {
		p := newScenario(1, 2)
		p.lose(firstFault, 3*time.Second+blocked, lose(1, func(w way) bool { return w.protocol != protocolARP }))
		p.add(firstFault+time.Second, 2*time.Second, "restart of n1", func(s *simulation) func() {
			s.stop("n1")
			return func() { s.start("n1") }
		})
		p.concerned["n1"] = true
		t.Run(blocked.String(), p.run)
	}
}

// TestSimulationOfKnownFaults has faults after which two nodes announced an address, or neighbours sent to
// the one that did not any more.
func TestSimulationOfKnownFaults(t *testing.T) {
	for name, add := range map[string]func(*scenario){
		"a partition": func(p *scenario) {
			p.lose(firstFault, 4*time.Second, touches("n1"))
		},
		"connections are blocked after a partition": func(p *scenario) {
			p.lose(firstFault, 4*time.Second, touches("n1"))
			p.lose(firstFault+time.Second, 20*time.Second, noConnections())
		},
		"a speaker starts while connections are blocked": func(p *scenario) {
			p.lose(firstFault, 30*time.Second, noConnections())
			p.add(firstFault+time.Second, 100*time.Millisecond, "restart of n1", func(s *simulation) func() {
				s.nodes["n1"].run.kill()
				return func() { s.start("n1") }
			})
		},
		"a speaker starts while the gossip is blocked": func(p *scenario) {
			p.lose(firstFault, 30*time.Second, lose(1, func(w way) bool { return w.protocol != protocolARP }))
			p.add(firstFault+5*time.Second, 100*time.Millisecond, "restart of n1", func(s *simulation) func() {
				s.nodes["n1"].run.kill()
				return func() { s.start("n1") }
			})
		},
		"a node receives nothing": func(p *scenario) {
			p.lose(firstFault, 70*time.Second, towards("n1"))
		},
		"the owner changes while another node is isolated": func(p *scenario) {
			p.lose(firstFault, 400*time.Millisecond, touches("n1"))
			p.lose(firstFault+300*time.Millisecond, 40*time.Second, touches("n2"))
		},
	} {
		for nodes := 2; nodes <= 3; nodes++ {
			if testing.Short() && nodes == 2 {
				continue
			}
			p := newScenario(1, nodes)
			add(p)
			p.concerned["n1"], p.concerned["n2"] = true, true
			t.Run(fmt.Sprintf("%s/%d-nodes", name, nodes), p.run)
		}
	}
}

// simulation is one run.
type simulation struct {
	*site
	scenario *scenario
	segment  *segment
	nodes    map[string]*node
	assigned map[netip.Addr]bool
	changed  map[netip.Addr]time.Time // when that was assigned or released
	began    time.Time
	check    checker

	logged sync.Mutex // guards the field below
	log    bytes.Buffer
}

// router is the host on the segment that is no node: the router, or any client.
var router = netip.MustParseAddr("192.0.2.254")

// run lets the scenario happen.
func (p *scenario) run(t *testing.T) {
	slices.SortStableFunc(p.events, func(x, y event) int { return int(x.at - y.at) })
	inSite(t, p.names, func(t *testing.T, c *site) {
		s := &simulation{site: c, scenario: p, segment: newSegment(p.seed), nodes: map[string]*node{}, assigned: map[netip.Addr]bool{vip: true}, changed: map[netip.Addr]time.Time{}, began: time.Now()}
		s.check = checker{owners: map[netip.Addr]owner{}, several: map[netip.Addr]time.Time{}, had: map[string]map[netip.Addr]bool{}, failed: map[string]bool{}}
		s.run()
	})
}

func (s *simulation) run() {
	s.segment.addHost(router, "02:00:00:00:00:fe")
	for _, name := range s.scenario.names {
		s.segment.addHost(addressOf(name), macOf(name))
		n := &node{name: name, host: newFakeHost(addressOf(name))}
		n.host.list[0].Gateways, n.host.list[0].Uplink = []netip.Addr{router}, []lb.Family{lb.IPv4}
		s.nodes[name] = n
	}
	defer s.end()
	for _, e := range s.scenario.events {
		s.checkUntil(s.began.Add(e.at))
		s.logf("*** %s", e.what)
		e.happen(s)
	}
	s.checkUntil(time.Now().Add(quietFor))
	s.checkEnd()
}

// end ends all speakers, and shows what happened if a check has failed.
func (s *simulation) end() {
	for _, n := range s.nodes {
		if n.run != nil {
			n.run.kill()
		}
	}
	for _, n := range s.nodes {
		if n.run != nil {
			<-n.run.ended
		}
	}
	time.Sleep(time.Second) // memberlist waits for the result of its last probe
	s.t.Logf("one owner after %v", s.check.slowest)
	if s.t.Failed() {
		s.t.Logf("%v\n%s", s.scenario, s.log.String())
	}
}

func (s *simulation) logf(format string, args ...any) {
	s.logged.Lock()
	defer s.logged.Unlock()
	fmt.Fprintf(&s.log, "%9.3fs "+format+"\n", append([]any{time.Since(s.began).Seconds()}, args...)...)
}

// setAssigned gives a Service an address, or deletes it.
func (s *simulation) setAssigned(a netip.Addr, assigned bool) {
	if s.assigned[a] == assigned {
		return
	}
	name := "web"
	if a != vip {
		name += fmt.Sprint("-", a.As4()[3])
	}
	act := func(o client.Object) error { return s.api.Create(s.t.Context(), o) }
	if !assigned {
		act = func(o client.Object) error { return s.api.Delete(s.t.Context(), o) }
	}
	for _, o := range service(name, a, s.scenario.names) {
		if err := act(o); err != nil {
			s.t.Error(err)
		}
	}
	s.assigned[a], s.changed[a] = assigned, time.Now()
}
