package speaker

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-lb/fairlead/internal/layer2"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/plan"
	"github.com/fairlead-lb/fairlead/internal/speakerstatus"
	"github.com/fairlead-lb/fairlead/internal/treemap"
)

// While only the gossip is cut, the owner keeps its address, whichever side it is on, and as
// soon as it stops answering another node takes over.
func TestGossipIsCut(t *testing.T) {
	inSite(t, []string{"n1", "n2", "n3"}, func(t *testing.T, c *site) {
		_, owner, others := c.startAll("n1", "n2", "n3")
		for _, node := range []string{owner.node, others[0].node} {
			c.net.setMute(node, true)
			c.always("the owner keeps the address", 20*time.Second, c.ownedBy(owner.node))
		}
		c.net.setCut(owner.node, true)
		c.until("another node announces it", func() bool { return len(c.net.owners(vip)) > 1 })
	})
}

// Where two nodes would take over because the gossip does not reach from one to the other, the
// second one hears that the first did, and one of them has the address.
func TestTwoSuccessors(t *testing.T) {
	inSite(t, []string{"n1", "n2", "n3"}, func(t *testing.T, c *site) {
		_, owner, others := c.startAll("n1", "n2", "n3")
		c.net.setMute(others[0].node, true)
		c.always("the owner keeps the address", 3*time.Second, c.ownedBy(owner.node))
		began := time.Now()
		owner.gossip.stall()
		c.until("one of the others announces it", func() bool { return c.ownedBy(others[0].node)() || c.ownedBy(others[1].node)() })
		c.always("it stays one", 10*time.Second, func() bool { return len(c.net.owners(vip)) == 1 })
		for _, x := range c.net.since(vip, began) {
			if slices.Contains(x.nodes, others[0].node) && slices.Contains(x.nodes, others[1].node) {
				t.Errorf("after %v %v announced it", x.at.Sub(began), x.nodes)
			}
		}
		owner.gossip.resume()
		c.net.setMute(others[0].node, false)
		c.until("all have joined again", func() bool { return len(others[0].gossip.Alive()) == 3 && owner.Joined() })
		c.until("one of them has the address", func() bool { return len(c.net.owners(vip)) == 1 })
	})
}

// A node that receives nothing takes nothing over, and tries again when it receives something.
func TestReceivesNothing(t *testing.T) {
	inSite(t, []string{"n1", "n2"}, func(t *testing.T, c *site) {
		_, owner, others := c.startAll("n1", "n2")
		deaf := others[0]
		c.net.setDeaf(deaf.node, true)
		c.always("the owner alone has the address", 20*time.Second, c.ownedBy(owner.node))
		if n := locked(&deaf.layer2.mu, func() int { return deaf.layer2.elicited }); n < 60 || n > 85 {
			t.Errorf("it asked its neighbours %d times in 20 s, want every %v", n, isolatedInterval)
		}
		if err := owner.stop(); err != nil {
			t.Fatal(err)
		}
		c.always("it takes nothing over", 5*time.Second, c.ownedBy())
		c.net.setDeaf(deaf.node, false)
		c.until("it takes over", c.ownedBy(deaf.node))
	})
}

// The verdict about one owner, over time.
func TestWitness(t *testing.T) {
	const owner, mac = "n2", "02:00:00:00:00:02"
	nodeOf := map[string]string{mac: owner, "02:00:00:00:00:03": "n3"}
	start := time.Now()
	questions := func(n int) (out []plan.Question) {
		a := vip
		for range n {
			out = append(out, plan.Question{Addr: a, Owner: owner, Interfaces: []string{"eth0"}})
			a = a.Next()
		}
		return out
	}
	for _, test := range []struct {
		name         string
		ask          int // addresses
		noHeartbeats bool
		received     time.Duration
		claims       map[netip.Addr]layer2.NodeClaim
		at           time.Duration
		silent       int
		isolated     bool
	}{
		{"it has time to answer", 1, false, 0, nil, askTimeout - 1, 0, false},
		{"it does not answer", 1, false, 0, nil, askTimeout, 1, false},
		{"it answers", 1, false, 0, map[netip.Addr]layer2.NodeClaim{vip: {MAC: mac, Seen: start.Add(time.Millisecond)}}, time.Second, 0, false},
		{"it answered before it was asked", 1, false, 0, map[netip.Addr]layer2.NodeClaim{vip: {MAC: mac, Seen: start.Add(-time.Millisecond)}}, time.Second, 1, false},
		{"another node has taken over", 1, false, 0, map[netip.Addr]layer2.NodeClaim{vip: {MAC: "02:00:00:00:00:03", Seen: start.Add(time.Millisecond)}}, time.Second, 0, false},
		{"a host that is no node answers", 1, false, 0, map[netip.Addr]layer2.NodeClaim{vip: {MAC: "02:00:00:00:00:99", Seen: start.Add(time.Millisecond)}}, time.Second, 1, false},
		{"it answers for one of many", 100, false, 0, map[netip.Addr]layer2.NodeClaim{vip: {MAC: mac, Seen: start.Add(time.Millisecond)}}, time.Second, 0, false},
		{"nothing is received", 1, true, 0, nil, time.Second, 0, true},
		{"a frame is received", 1, true, time.Millisecond, nil, time.Second, 1, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			w := newWitness("n1")
			w.setQuestions(start, questions(test.ask))
			if asked := len(w.due(start)); asked != min(test.ask, askedFirst) {
				t.Errorf("asked for %d addresses", asked)
			}
			w.elicit(start, test.noHeartbeats, func() bool { return true })
			w.recordClaims(test.claims, nodeOf)
			got := w.silent(start.Add(test.at), test.noHeartbeats, func([]string) time.Time { return start.Add(test.received) })
			if len(got) != test.silent || w.isolated != test.isolated {
				t.Errorf("silent for %d addresses, isolated %v; want %d, %v", len(got), w.isolated, test.silent, test.isolated)
			}
		})
	}
}

// All nodes may ask one owner at the same time, so it gets many questions at once only if it does not answer.
func TestQuestionsAreSpread(t *testing.T) {
	var questions []plan.Question
	for i := range askedOfOne {
		questions = append(questions, plan.Question{Addr: simAddress(i), Owner: "n2"})
	}
	for _, answers := range []bool{true, false} {
		w, start := newWitness("n1"), time.Now()
		w.setQuestions(start, questions)
		w.due(start)
		if answers {
			claim := layer2.NodeClaim{MAC: macOf("n2"), Seen: start.Add(time.Millisecond)}
			w.recordClaims(map[netip.Addr]layer2.NodeClaim{vip: claim}, map[string]string{claim.MAC: "n2"})
		}
		if asked := len(w.due(start.Add(askAgain))); (asked < askedOfOne/2) != answers {
			t.Errorf("the owner answers: %t, and is asked for %d more addresses at once", answers, asked)
		}
		w.due(start.Add(askInterval))
		for a, q := range w.inquiries {
			if q.sent == 0 {
				t.Errorf("%s was not asked for within %v", a, askInterval)
			}
		}
	}
}

// A node to which the gossip does not reach anyway, and that stops receiving anything, takes nothing
// over although the owner does not answer any more.
func TestReceivesNothingLater(t *testing.T) {
	w, now := newWitness("n1"), time.Now()
	nodeOf := map[string]string{macOf("n2"): "n2"}
	question := []plan.Question{{Addr: vip, Owner: "n2", Interfaces: []string{"eth0"}}}
	last := now // frame
	turn := func(answers bool) map[netip.Addr]bool {
		claims := map[netip.Addr]layer2.NodeClaim{}
		if answers {
			last = now
			claims[vip] = layer2.NodeClaim{MAC: macOf("n2"), Seen: now}
		}
		w.recordClaims(claims, nodeOf)
		silent := w.silent(now, true, func([]string) time.Time { return last })
		w.setQuestions(now, question)
		w.due(now)
		w.elicit(now, true, func() bool { return true })
		now = now.Add(max(w.wait(now), 2*time.Millisecond))
		return silent
	}
	for range 10 {
		if silent := turn(true); len(silent) > 0 {
			t.Fatal("the owner answers")
		}
	}
	for range 100 {
		if silent := turn(false); len(silent) > 0 {
			t.Fatal("nothing is received, and the owner counts as silent")
		}
	}
	if !w.isolated {
		t.Error("the node is not reported as isolated")
	}
	for range 100 {
		last = now // a frame of another host
		if silent := turn(false); silent[vip] {
			return
		}
	}
	t.Error("frames are received, and the owner that does not answer is not silent")
}

// A claim that another interface of this node sent is no answer.
func TestOwnClaimIsNoAnswer(t *testing.T) {
	w, now := newWitness("n1"), time.Now()
	w.setQuestions(now, []plan.Question{{Addr: vip, Owner: "n2", Interfaces: []string{"eth0"}}})
	w.due(now)
	w.recordClaims(map[netip.Addr]layer2.NodeClaim{vip: {MAC: macOf("n1"), Seen: now.Add(time.Millisecond)}}, map[string]string{macOf("n1"): "n1"})
	if silent := w.silent(now.Add(askTimeout), false, nil); !silent[vip] {
		t.Error("the owner counts as answering")
	}
}

// The answer may be among the frames that a busy node has not read. A flood of frames only delays a takeover,
// unless the node receives no heartbeats either.
func TestUnreadFrames(t *testing.T) {
	for _, tt := range []struct {
		unread, noHeartbeats bool
		after                time.Duration
		silent               bool
	}{
		{after: askTimeout, silent: true},
		{unread: true, after: maxReadDelay - time.Millisecond},
		{unread: true, after: maxReadDelay, silent: true},
		{unread: true, noHeartbeats: true, after: time.Minute},
	} {
		w, now := newWitness("n1"), time.Now()
		w.setQuestions(now, []plan.Question{{Addr: vip, Owner: "n2"}})
		w.due(now)
		now = now.Add(tt.after)
		w.backlog.set(now, tt.unread, tt.noHeartbeats)
		if got, asks := w.silent(now, false, nil)[vip], len(w.due(now)) > 0; got != tt.silent || asks != tt.silent {
			t.Errorf("%+v: the owner is silent: %t, and is asked again: %t", tt, got, asks)
		}
	}
}

// Answers may have been dropped during a backlog, so the owner is asked as often as one that has answered before.
func TestQuestionsAfterBacklog(t *testing.T) {
	w, now := newWitness("n1"), time.Now()
	w.setQuestions(now, []plan.Question{{Addr: vip, Owner: "n2"}})
	asked := len(w.due(now))
	w.backlog.set(now, true, false)
	now = now.Add(time.Second)
	w.backlog.set(now, true, false)
	w.backlog.set(now, false, false)
	for ; !w.silent(now, false, nil)[vip]; now = now.Add(w.wait(now)) {
		asked += len(w.due(now))
	}
	if asked != maxUnanswered {
		t.Errorf("the owner was asked %d times, want %d", asked, maxUnanswered)
	}
}

// A node that has left an address to another one does not announce it again in between: not when layer2 has forgotten
// the claim, and not when a third node claims it.
func TestYieldingLasts(t *testing.T) {
	nodeOf := map[string]string{macOf("n1"): "n1", macOf("n2"): "n2", macOf("n4"): "n4"}
	type step struct {
		after             time.Duration
		claimant, reached string
		announces         bool
	}
	for name, steps := range map[string][]step{
		"no claim":          {{after: rivalTimeout / 2}, {after: rivalTimeout / 2, announces: true}},
		"another lower one": {{after: time.Second, claimant: "n2"}, {after: time.Second, claimant: "n1"}},
		"a higher one":      {{after: rivalTimeout / 2, claimant: "n4"}, {after: rivalTimeout / 2, claimant: "n4", announces: true}},
		"gossip returns":    {{after: time.Millisecond, reached: "n1", announces: true}},
	} {
		w, now := newWitness("n3"), time.Now()
		owned := self{}.ownerships.With(vip, speakerstatus.Ownership{Since: now})
		for i, s := range append([]step{{claimant: "n1"}}, steps...) {
			now = now.Add(s.after)
			claims := map[netip.Addr]layer2.NodeClaim{}
			if s.claimant != "" {
				claims[vip] = layer2.NodeClaim{MAC: macOf(s.claimant), Seen: now}
			}
			rows := w.withoutYielded(now, []lb.L2Announcement{{Addr: vip}}, claims, self{nodeOf: nodeOf, reached: strings.Fields(s.reached), ownerships: owned})
			if got := len(rows) > 0; got != s.announces {
				t.Errorf("%s, step %d: it announces the address: %t", name, i, got)
			}
		}
	}
}

// What the owner sent before it failed does not keep this node from announcing its address.
func TestClaimsOfFailedOwner(t *testing.T) {
	w, now := newWitness("n2"), time.Now()
	nodeOf := map[string]string{macOf("n1"): "n1"}
	claims := map[netip.Addr]layer2.NodeClaim{vip: {MAC: macOf("n1"), Seen: now.Add(time.Millisecond)}}
	questions := []plan.Question{{Addr: vip, Owner: "n1"}}
	w.setQuestions(now, questions)
	now = now.Add(2 * time.Millisecond)
	for w.recordClaims(claims, nodeOf); !w.silent(now, false, nil)[vip]; w.recordClaims(claims, nodeOf) {
		w.due(now)
		now = now.Add(max(w.wait(now), time.Millisecond))
	}
	w.setQuestions(now, nil) // the plan takes the address over
	rows, self := []lb.L2Announcement{{Addr: vip}}, self{nodeOf: nodeOf}
	if got := w.withoutYielded(now, rows, claims, self); len(got) != 1 {
		t.Error("this node leaves the address to the owner that has failed")
	}
	claims[vip] = layer2.NodeClaim{MAC: macOf("n1"), Seen: now} // the owner is back
	if got := w.withoutYielded(now, rows, claims, self); len(got) != 0 {
		t.Error("this node announces the address too, although the former owner is back")
	}
}

// An owner that answers for other addresses, and not for one, loses that one after a few questions.
func TestOwnerReleasedOneAddress(t *testing.T) {
	w, now := newWitness("n1"), time.Now()
	both := []plan.Question{{Addr: vip, Owner: "n2"}, {Addr: vip.Next(), Owner: "n2"}}
	claims := map[netip.Addr]layer2.NodeClaim{}
	silentAfter := 0
	for range 100 {
		w.recordClaims(claims, map[string]string{macOf("n2"): "n2"})
		if silent := w.silent(now, false, nil); silent[vip.Next()] {
			break
		} else if silent[vip] {
			t.Fatal("the owner answers for the first address")
		}
		w.setQuestions(now, both)
		for _, q := range w.due(now) {
			if q.Addr == vip {
				claims[vip] = layer2.NodeClaim{MAC: macOf("n2"), Seen: now.Add(time.Millisecond)}
			} else {
				silentAfter++
			}
		}
		now = now.Add(max(w.wait(now), 2*time.Millisecond))
	}
	if silentAfter != maxUnanswered {
		t.Errorf("asked %d times for the address that the owner released, want %d", silentAfter, maxUnanswered)
	}
}

// Who yields to a node that announces the same address.
func TestYield(t *testing.T) {
	rows := []lb.L2Announcement{{Addr: vip}, {Addr: vip.Next()}}
	nodeOf := map[string]string{macOf("n1"): "n1", macOf("n2"): "n2", macOf("n3"): "n3"}
	seen := func(node string) map[netip.Addr]layer2.NodeClaim {
		return map[netip.Addr]layer2.NodeClaim{vip: {MAC: macOf(node)}}
	}
	type step struct {
		severed bool
		claims  map[netip.Addr]layer2.NodeClaim
		reached []string
		after   time.Duration
		rows    int
	}
	long := treemap.Map[netip.Addr, speakerstatus.Ownership]{}.With(vip, speakerstatus.Ownership{Since: time.Now().Add(-time.Hour)})
	for name, steps := range map[string][]step{
		"both have just taken over":      {{false, seen("n1"), nil, 0, 1}, {false, seen("n1"), nil, time.Second, 1}},
		"the higher name just took over": {{false, seen("n3"), nil, 0, 2}, {false, seen("n3"), nil, time.Minute, 2}},
		"the gossip reaches it":          {{false, seen("n1"), []string{"n1"}, 0, 2}, {false, seen("n1"), []string{"n1"}, time.Minute, 2}},
		"lower name, out of reach":       {{false, seen("n1"), nil, 0, 2}, {false, seen("n1"), nil, yieldAfter, 1}, {false, nil, nil, rivalTimeout, 2}},
		"higher name, out of reach":      {{false, seen("n3"), nil, 0, 2}, {false, seen("n3"), nil, time.Minute, 2}},
		"the gossip reaches it again":    {{false, seen("n1"), nil, 0, 2}, {false, seen("n1"), nil, yieldAfter, 1}, {false, seen("n1"), []string{"n1"}, time.Second, 2}},
		"severed":                        {{true, nil, nil, 0, 2}, {true, seen("n3"), nil, 0, 1}, {true, nil, nil, time.Minute, 1}, {false, nil, nil, 0, 2}, {true, nil, nil, 0, 2}},
		"this node's own frame":          {{false, seen("n2"), nil, 0, 2}, {false, seen("n2"), nil, time.Minute, 2}},
		"not a node of the cluster":      {{false, seen("n9"), nil, 0, 2}, {false, seen("n9"), nil, time.Minute, 2}},
		"another one begins after that":  {{false, seen("n3"), nil, 0, 2}, {false, seen("n1"), nil, yieldAfter, 2}, {false, seen("n1"), nil, yieldAfter, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			w, now, ownerships := newWitness("n2"), time.Now(), long
			if strings.Contains(name, "just") {
				ownerships = treemap.Map[netip.Addr, speakerstatus.Ownership]{}
			}
			for i, s := range steps {
				now = now.Add(s.after)
				for addr, c := range s.claims {
					s.claims[addr] = layer2.NodeClaim{MAC: c.MAC, Seen: now}
				}
				got := w.withoutYielded(now, rows, s.claims, self{severed: s.severed, nodeOf: nodeOf, reached: s.reached, ownerships: ownerships})
				if len(got) != s.rows {
					t.Errorf("step %d: %v, want %d rows", i, got, s.rows)
				}
			}
			if len(rows) != 2 || rows[0].Addr != vip {
				t.Error("the rows were changed")
			}
		})
	}
}

// A node does not yield to one that has stopped announcing, although its last claim still counts.
func TestNoYieldToAnOldClaim(t *testing.T) {
	w, now := newWitness("n2"), time.Now()
	rows, claims := []lb.L2Announcement{{Addr: vip}}, map[netip.Addr]layer2.NodeClaim{vip: {MAC: macOf("n1"), Seen: now}}
	state := self{nodeOf: map[string]string{macOf("n1"): "n1"}}
	state.ownerships = state.ownerships.With(vip, speakerstatus.Ownership{Since: now.Add(-time.Hour)})
	for _, after := range []time.Duration{0, yieldAfter} {
		if got := w.withoutYielded(now.Add(after), rows, claims, state); len(got) != 1 {
			t.Errorf("after %v this node yields", after)
		}
	}
}

// A node that the gossip reaches, and that announces an address of this one, is sent the record, at most
// once a second.
func TestUninformed(t *testing.T) {
	w, now := newWitness("n1"), time.Now()
	rows, claims := []lb.L2Announcement{{Addr: vip}}, map[netip.Addr]layer2.NodeClaim{vip: {MAC: macOf("n2"), Seen: now}}
	state, sent := self{nodeOf: map[string]string{macOf("n2"): "n2"}, reached: []string{"n2"}}, 0
	for range 20 {
		w.withoutYielded(now, rows, claims, state)
		if len(w.uninformed(now)["n2"]) > 0 {
			sent++
		}
		now = now.Add(100 * time.Millisecond)
	}
	if sent != 2 {
		t.Errorf("the record was sent %d times in two seconds, want 2", sent)
	}
}
