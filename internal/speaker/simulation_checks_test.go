package speaker

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"
)

const (
	// sample is how often the checks run.
	sample = 10 * time.Millisecond
	// settleTime is after which time without a change each address has one owner, unless a fault needs
	// more.
	settleTime = time.Second
)

// checker has what the checks remember.
type checker struct {
	state   string        // of all nodes and the network
	since   time.Time     // when it last changed
	slowest time.Duration // the longest time after a change in which an address did not have one owner
	groups  [][]string
	settles time.Duration // after which time without a change each address has one owner
	owners  map[netip.Addr]owner
	several map[netip.Addr]time.Time       // address -> since when it has more than one owner
	had     map[string]map[netip.Addr]bool // isolated node -> addresses that it had when that began
	before  map[netip.Addr]string          // address -> owner before the first fault
	failed  map[string]bool
}

// owner is the one node that answers for an address, as seen from the router.
type owner struct {
	name  string
	since time.Time
}

// checkUntil runs the checks until a time.
func (s *simulation) checkUntil(end time.Time) {
	for time.Now().Before(end) {
		time.Sleep(min(sample, time.Until(end)))
		s.checkNow()
		if s.check.before == nil && time.Since(s.began) >= firstFault {
			s.check.before = map[netip.Addr]string{}
			for a := range s.assigned {
				s.check.before[a] = strings.Join(s.owners(a, s.scenario.names), " ")
			}
		}
	}
}

// fail reports a broken invariant once.
func (s *simulation) fail(invariant, about, format string, args ...any) {
	if key := invariant + about; !s.check.failed[key] {
		s.check.failed[key] = true
		text := fmt.Sprintf("%s: %s: %s", invariant, about, fmt.Sprintf(format, args...))
		s.logf("!!! %s", text)
		s.t.Errorf("after %v: %s", time.Since(s.began).Round(time.Millisecond), text)
	}
}

// owners returns which of these nodes answer for an address.
func (s *simulation) owners(a netip.Addr, names []string) (out []string) {
	for _, name := range names {
		if s.works(name) && s.nodes[name].run.answersFor(a) {
			out = append(out, name)
		}
	}
	return out
}

func (r *instance) answersFor(a netip.Addr) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.answers[a] && r.gossip.Beating()
}

// works reports whether a node's speaker runs and its interface is up.
func (s *simulation) works(name string) bool {
	n := s.nodes[name]
	if n == nil || n.run == nil || n.run.isKilled() || n.run.stalls() {
		return false
	}
	return locked(&n.host.mu, func() bool { return n.host.list[0].Up })
}

// isCandidate reports whether a node may announce any address.
func (s *simulation) isCandidate(name string) bool {
	return s.works(name) && !s.nodes[name].run.stopping && s.nodes[name].run.Joined()
}

// update finds out whether anything has changed that may move addresses, and which nodes reach each other then.
func (s *simulation) update() {
	state := fmt.Sprint(locked(&s.segment.mu, func() time.Time { return s.segment.change }))
	for _, name := range s.scenario.names {
		state += fmt.Sprint(" ", s.works(name), s.isCandidate(name))
	}
	if state == s.check.state {
		return
	}
	s.check.state, s.check.since, s.check.groups, s.check.settles = state, time.Now(), s.findGroups(), settleTime
	s.segment.mu.Lock()
	defer s.segment.mu.Unlock()
	for o := range s.segment.faults {
		s.check.settles = max(s.check.settles, o.settles)
	}
}

// findGroups returns the sets of hosts that reach each other by ARP, in both directions. A node that no
// other host reaches is a group of one.
func (s *simulation) findGroups() (groups [][]string) {
	s.segment.mu.Lock()
	defer s.segment.mu.Unlock()
	linked := func(x, y string) bool { return s.segment.linked(s.addressOf(x), s.addressOf(y)) }
	for _, name := range append([]string{"router"}, s.scenario.names...) {
		if name != "router" && !s.works(name) {
			continue
		}
		joined := []string{name}
		groups = slices.DeleteFunc(groups, func(g []string) bool {
			reaches := slices.ContainsFunc(g, func(other string) bool { return linked(name, other) })
			if reaches {
				joined = append(joined, g...)
			}
			return reaches
		})
		groups = append(groups, joined)
	}
	return groups
}

// receives reports whether ARP packets of any other host reach a node.
func (s *simulation) receives(name string) bool {
	s.segment.mu.Lock()
	defer s.segment.mu.Unlock()
	for from := range s.segment.hosts {
		if from != addressOf(name) && s.segment.loss(way{from, addressOf(name), protocolARP}) < 0.5 {
			return true
		}
	}
	return false
}

func (s *simulation) addressOf(name string) netip.Addr {
	if name == "router" {
		return router
	}
	return addressOf(name)
}

// checkNow checks the invariants of docs/layer2.md that hold at all times.
func (s *simulation) checkNow() {
	s.update()
	for _, group := range s.check.groups {
		hasRouter := slices.Contains(group, "router")
		if len(group) == 1 {
			s.checkIsolated(group[0])
			continue
		}
		if !slices.ContainsFunc(group, s.isCandidate) {
			continue
		}
		for a, assigned := range s.assigned {
			changed, faults := s.changed[a], s.began.Add(firstFault)
			if changed.After(faults) && !hasRouter { // the API server is behind the router
				continue
			}
			if changed.After(faults) && assigned {
				changed = changed.Add(time.Second) // docs/layer2.md, "Known limitations": it is probed again
			}
			s.checkOwner(a, assigned, group, min(time.Since(s.check.since), time.Since(changed)))
		}
	}
}

// checkOwner checks that an assigned address has one owner in a group, another one has none, and that
// clients reach the owner. unsettled is the time since the last change.
func (s *simulation) checkOwner(a netip.Addr, assigned bool, group []string, unsettled time.Duration) {
	owners, want := s.owners(a, group), 0
	if assigned {
		want = 1
	}
	if len(owners) <= want {
		delete(s.check.several, a)
	} else if since, several := s.check.several[a]; !several {
		s.check.several[a] = time.Now()
		return
	} else { // planned moves begin at any time, and the next owner announces the address before the last one stops
		unsettled = min(unsettled, time.Since(since))
	}
	if len(owners) != want {
		s.check.slowest = max(s.check.slowest, unsettled)
		if unsettled > s.check.settles {
			s.fail("one owner", a.String(), "%v of %v answer, %v after the last change", owners, group, unsettled)
		}
		return
	}
	if !assigned || !slices.Contains(group, "router") {
		return
	}
	if last := s.check.owners[a]; last.name != owners[0] {
		s.check.owners[a] = owner{owners[0], time.Now()}
	} else if min(unsettled, time.Since(last.since)) > s.check.settles {
		s.checkClients(a, owners[0])
	}
}

// checkClients checks that the router sends to the owner. A speaker that has announced an address, and is
// killed before it knows that another node has it, cannot tell that one: the next announcement follows
// within a minute.
func (s *simulation) checkClients(a netip.Addr, owner string) {
	to := locked(&s.segment.mu, func() neighbour { return s.segment.hosts[router].cache[a] })
	for _, name := range s.scenario.names {
		if r := s.nodes[name].run; macOf(name) == to.mac && (r.isKilled() || r.began.After(to.seen)) {
			return
		}
	}
	blocked := locked(&s.segment.mu, func() bool { return len(s.segment.faults) > 0 })
	if to.mac != macOf(owner) && (!blocked || !s.scenario.looksFailed(owner)) {
		s.fail("clients", a.String(), "%s owns it, and the router sends to %s", owner, to.mac)
	}
}

// checkIsolated checks that a node which receives nothing takes nothing over. What a node does that
// receives packets, and whose own are all lost, concerns no other.
func (s *simulation) checkIsolated(name string) {
	if name == "router" || s.receives(name) {
		return
	}
	r := s.nodes[name].run
	has := locked(&r.mu, func() map[netip.Addr]bool { return maps.Clone(r.answers) })
	if time.Since(s.check.since) < 300*time.Millisecond { // what it decided before, and probes
		s.check.had[name] = has
		return
	}
	for a := range has {
		if !s.check.had[name][a] {
			s.fail("isolated", name, "it takes %s over", a)
		}
	}
}

// checkEnd checks what holds after the faults.
func (s *simulation) checkEnd() {
	for _, name := range s.scenario.names {
		if s.works(name) && !s.isCandidate(name) && !s.nodes[name].run.stopping {
			s.fail("joined", name, "it has not joined, %v after the last fault", quietFor)
		}
	}
	for a, assigned := range s.assigned {
		owners := s.owners(a, s.scenario.names)
		if !assigned || len(owners) != 1 {
			continue // reported already, or no node works
		}
		before := s.check.before[a]
		if before != owners[0] && before != "" && !s.scenario.concerned[before] && s.changed[a].Before(s.began.Add(firstFault)) {
			s.fail("no move without cause", a.String(), "it is with %s, and its owner %s was well", owners[0], before)
		}
	}
}
