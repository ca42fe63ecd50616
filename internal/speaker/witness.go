package speaker

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/fairlead-lb/fairlead/internal/layer2"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/plan"
	"github.com/fairlead-lb/fairlead/internal/speakerstatus"
	"github.com/fairlead-lb/fairlead/internal/treemap"
)

const (
	// askTimeout is how long an owner that the gossip does not reach has to answer before this
	// node takes over an address, and askAgain when it is asked a second time.
	askTimeout = 40 * time.Millisecond
	askAgain   = 15 * time.Millisecond
	// askInterval is the time between questions while the owner answers. If it stops, it is asked
	// maxUnanswered times, each askTimeout after the last, as frames may be lost.
	askInterval   = time.Second
	maxUnanswered = 6
	// maxReadDelay is how long after a question unread frames delay a takeover, if the gossip works. Without a
	// limit, a flood of frames would prevent it.
	maxReadDelay = 500 * time.Millisecond
	// askedFirst is how many addresses an owner is asked for at first, and askedOfOne for how many at a time
	// after that. If it answers for one of them, it has not failed, and the other questions are spread over
	// askInterval: while the gossip is blocked, all nodes ask it at the same time.
	askedFirst, askedOfOne = 2, 64
	// isolatedInterval is how often a node that receives nothing asks again.
	isolatedInterval = 250 * time.Millisecond
	// elicitedNodes is how many other nodes a node that receives no heartbeats asks for a reply.
	elicitedNodes = 16
	// yieldAfter is how long a node that the gossip does not reach must announce an address of this
	// one before one of them yields. Usually the gossip reaches it within that time. If this node
	// has announced the address for less than that, no connections would be lost: it yields at
	// once.
	yieldAfter = time.Second
	// rivalTimeout is how long such a node counts without a claim. It is asked three times meanwhile.
	rivalTimeout = 3 * askInterval / 2
	// informAfter is how long a node that the gossip reaches must announce an address of this one
	// before it is sent the record. Usually it receives that when it has taken the address over.
	informAfter = 250 * time.Millisecond
	// silencedFor is longer than layer2 remembers the claims of other nodes.
	silencedFor = 10 * time.Second
)

// witness has what the network shows about nodes whose speakers the gossip does not reach: whether
// they still answer for addresses that this node would take over, and for addresses of this one.
type witness struct {
	node      string // this node
	inquiries map[netip.Addr]*inquiry
	answered  map[string]time.Time // owner -> when it last answered for one of inquiries
	rivals    map[netip.Addr]*rivalry
	silenced  map[netip.Addr]time.Time // address whose owner stopped answering -> when it was first asked without an answer
	isolated  bool                     // this node receives nothing, so missing answers mean nothing
	backlog   backlog
	elicited  time.Time // when neighbours were last asked for a reply; zero if there was no need
	expects   bool      // one of them is known to exist
}

// backlog is what is known of frames that this node has received and not read. Missing answers may be among them,
// or were dropped behind them.
type backlog struct {
	since time.Time // when frames were first found unread, and in each turn since; zero if there are none
	long  time.Time // when that had last been so for askAgain
	// noHeartbeats says that this node has no other evidence of a failure.
	noHeartbeats bool
}

func (b *backlog) set(now time.Time, unread, noHeartbeats bool) {
	b.noHeartbeats = noHeartbeats
	switch {
	case !unread:
		b.since = time.Time{}
	case b.since.IsZero():
		b.since = now
	case now.Sub(b.since) >= askAgain:
		b.long = now
	}
}

// delays reports whether an inquiry waits until the frames are read. It asks no more meanwhile, as the answers would
// add to them.
func (b *backlog) delays(q *inquiry, now time.Time) bool {
	return !b.since.IsZero() && (b.noHeartbeats || now.Sub(q.waiting) < maxReadDelay)
}

// inquiry is the question whether another node answers for an address: its owner, or one that has
// taken it over.
type inquiry struct {
	plan.Question
	since      time.Time // when the first question was sent
	last       time.Time // when the last question was sent
	sent       int
	deferred   bool          // others of its owner are asked first
	offset     time.Duration // from since to the first question, if the owner answers these
	answered   time.Time     // when the last answer was received
	by         string        // the node that answered
	unanswered int           // questions since the last answer
	waiting    time.Time     // when the first of these was sent
	receiving  bool          // this node received a reply shortly before that
}

// rivalry is another node that announces an address of this one.
type rivalry struct {
	node    string
	since   time.Time
	seen    time.Time // its last claim
	asked   time.Time // or when it was sent this node's record
	reached bool      // by the gossip, in both directions: the records decide
	// yielded says that the other node keeps the address: its name is lower. Records decide as
	// soon as the gossip reaches it.
	yielded bool
}

func newWitness(node string) witness {
	return witness{node: node, inquiries: map[netip.Addr]*inquiry{}, answered: map[string]time.Time{}, rivals: map[netip.Addr]*rivalry{}, silenced: map[netip.Addr]time.Time{}}
}

// recordClaims records the claims of other nodes. nodeOf has the nodes by MAC.
func (w *witness) recordClaims(claims map[netip.Addr]layer2.NodeClaim, nodeOf map[string]string) {
	for addr, q := range w.inquiries {
		c := claims[addr]
		if node := nodeOf[c.MAC]; node != "" && node != w.node && c.Seen.After(q.since) && c.Seen.After(q.answered) {
			q.answered, q.by, q.unanswered, q.receiving = c.Seen, node, 0, false
			w.answered[node] = c.Seen
		}
	}
}

// silent returns the addresses for which no other node answers. A node that receives no heartbeats
// must have received a reply since it asked, if there is a neighbour to receive one from: otherwise its
// questions may be lost. lastReply returns when that was. When that changes, it asks again.
func (w *witness) silent(now time.Time, noHeartbeats bool, lastReply func(interfaces []string) time.Time) map[netip.Addr]bool {
	out, isolated := map[netip.Addr]bool{}, false
	for addr, q := range w.inquiries {
		switch {
		case w.answers(q, now):
		case noHeartbeats && w.expects && !q.receiving && !lastReply(q.Interfaces).After(q.waiting):
			isolated = true
		case w.isolated && !q.receiving:
			*q = inquiry{Question: q.Question, since: now, waiting: now, receiving: true}
		default:
			out[addr] = true
		}
	}
	w.isolated = isolated
	return out
}

// answers reports whether another node has the address, according to the answers so far.
func (w *witness) answers(q *inquiry, now time.Time) bool {
	if w.backlog.delays(q, now) {
		return true
	}
	if q.answered.IsZero() && !w.answered[q.Owner].After(q.since) && !w.backlog.long.After(q.since) {
		return now.Sub(q.since) < askTimeout
	}
	return q.unanswered < maxUnanswered || now.Sub(q.last) < askTimeout
}

// next returns when the next question is due.
func (w *witness) next(q *inquiry) time.Time {
	switch {
	case q.sent == 0 && !q.deferred:
		return q.since
	case q.sent == 0 && w.answered[q.Owner].After(q.since):
		return q.since.Add(q.offset)
	case q.sent == 0:
		return q.since.Add(askAgain)
	case q.sent == 1 && q.answered.IsZero():
		return q.last.Add(askAgain)
	case w.isolated:
		return q.last.Add(isolatedInterval)
	case q.unanswered > 0:
		return q.last.Add(askTimeout)
	default:
		return q.last.Add(askInterval)
	}
}

// setQuestions replaces the open questions.
func (w *witness) setQuestions(now time.Time, questions []plan.Question) {
	open, added := make(map[netip.Addr]*inquiry, len(questions)), map[string]int{}
	for _, asked := range questions {
		q := w.inquiries[asked.Addr]
		if q == nil || q.Owner != asked.Owner {
			added[asked.Owner]++
			q = &inquiry{since: now, waiting: now, deferred: added[asked.Owner] > askedFirst, offset: rand.N(askInterval)}
			w.elicited = time.Time{} // replies from before the question do not count
		}
		q.Question = asked
		open[asked.Addr] = q
	}
	maps.DeleteFunc(w.silenced, func(_ netip.Addr, asked time.Time) bool { return now.Sub(asked) > silencedFor })
	for addr, q := range w.inquiries {
		if open[addr] == nil && !w.answers(q, now) {
			w.silenced[addr] = q.waiting
		}
	}
	w.inquiries = open
	if len(open) == 0 {
		w.elicited, w.expects, w.isolated = time.Time{}, false, false
		clear(w.answered)
	}
}

// due returns the questions to send now: first those that were sent the longest time ago.
func (w *witness) due(now time.Time) (out []plan.Question) {
	waiting := slices.SortedFunc(maps.Values(w.inquiries), func(x, y *inquiry) int {
		return cmp.Or(x.last.Compare(y.last), x.Addr.Compare(y.Addr))
	})
	of := map[string]int{}
	for _, q := range waiting {
		if now.Before(w.next(q)) || of[q.Owner] == askedOfOne || q.unanswered > 0 && w.backlog.delays(q, now) {
			continue
		}
		of[q.Owner]++
		if q.unanswered == 0 {
			q.waiting = now
		}
		q.last = now
		q.sent++
		q.unanswered++
		out = append(out, q.Question)
		if q.by != "" && q.by != q.Owner {
			out = append(out, plan.Question{Addr: q.Addr, Owner: q.by, Interfaces: q.Interfaces})
		}
	}
	for addr, r := range w.rivals {
		if !r.reached && now.Sub(r.asked) >= askInterval/2 {
			r.asked = now
			out = append(out, plan.Question{Addr: addr, Owner: r.node})
		}
	}
	return out
}

// elicit asks the neighbours for a reply when that is due, so that this node knows whether it
// receives anything. ask reports whether one of them is known to exist.
func (w *witness) elicit(now time.Time, noHeartbeats bool, ask func() bool) {
	if noHeartbeats && len(w.inquiries) > 0 {
		w.elicitNow(now, ask)
	}
}

// elicitNow asks the neighbours for a reply, unless that was just done, and reports whether one of them
// is known to exist.
func (w *witness) elicitNow(now time.Time, ask func() bool) bool {
	if now.Sub(w.elicited) >= isolatedInterval {
		w.elicited, w.expects = now, ask()
	}
	return w.expects
}

// wait returns the time until the next question or verdict; 0 if there is none.
func (w *witness) wait(now time.Time) (wait time.Duration) {
	sooner := func(at time.Time) {
		if d := max(at.Sub(now), time.Millisecond); wait == 0 || d < wait {
			wait = d
		}
	}
	for _, q := range w.inquiries {
		if q.unanswered > 0 && w.backlog.delays(q, now) {
			sooner(now.Add(askAgain))
			continue
		}
		sooner(w.next(q))
		if q.answered.IsZero() && now.Before(q.since.Add(askTimeout)) {
			sooner(q.since.Add(askTimeout))
		}
	}
	if len(w.rivals) > 0 {
		sooner(now.Add(askInterval / 2))
	}
	return wait
}

// withoutYielded returns the rows without the addresses that another node announces and keeps. The
// gossip does not reach that node. If the interface of the gossip is down, this node yields, as the
// others have taken over; otherwise the node with the lower name keeps the address, so that both
// decide the same.
func (w *witness) withoutYielded(now time.Time, rows []lb.L2Announcement, claims map[netip.Addr]layer2.NodeClaim, self self) []lb.L2Announcement {
	w.updateRivals(now, rows, claims, self)
	if !slices.ContainsFunc(slices.Collect(maps.Values(w.rivals)), func(r *rivalry) bool { return r.yielded }) {
		return rows
	}
	return slices.DeleteFunc(slices.Clone(rows), func(row lb.L2Announcement) bool {
		r := w.rivals[row.Addr]
		return r != nil && r.yielded
	})
}

// self has this node's own state, and what it knows of the others.
type self struct {
	severed    bool                                             // the interface of the gossip is down
	nodeOf     map[string]string                                // by MAC
	reached    []string                                         // the nodes that the gossip reaches in both directions, sorted
	ownerships treemap.Map[netip.Addr, speakerstatus.Ownership] // of the addresses that this node announces
}

func (s self) reaches(node string) bool {
	_, found := slices.BinarySearch(s.reached, node)
	return found
}

func (w *witness) updateRivals(now time.Time, rows []lb.L2Announcement, claims map[netip.Addr]layer2.NodeClaim, self self) {
	if len(claims) == 0 && len(w.rivals) == 0 {
		return
	}
	rivals := map[netip.Addr]*rivalry{}
	for _, row := range rows {
		c, claimed := claims[row.Addr]
		r := w.rivals[row.Addr]
		node := self.nodeOf[c.MAC]
		reached := self.reaches(node)
		outranked := r != nil && r.node < w.node && !r.reached && !self.reaches(r.node) && now.Sub(r.seen) < rivalTimeout
		asked, silent := w.silenced[row.Addr]
		switch {
		case self.severed && r != nil && r.yielded, // until the gossip decides
			outranked && r.yielded && !claimed,     // layer2 forgets the claims of an address that it stops
			outranked && !reached && node > w.node: // this third node yields to the rival, too
			rivals[row.Addr] = r
			continue
		case !claimed || node == "" || node == w.node:
			continue
		case silent && !c.Seen.After(asked): // the owner has failed since
			continue
		case r == nil || r.reached != reached || r.node != node && (reached || max(r.node, node) > w.node):
			r = &rivalry{since: now, reached: reached}
		}
		r.node, r.seen = node, c.Seen // of several nodes with lower names, any one is reason to yield
		own, announced := self.ownerships.Get(row.Addr)
		established := announced && now.Sub(own.Since) >= yieldAfter
		still := now.Sub(r.since) >= yieldAfter && c.Seen.After(r.since) // it has answered since
		r.yielded = !reached && (r.yielded || self.severed || node < w.node && (!established || still))
		rivals[row.Addr] = r
	}
	w.rivals = rivals
}

// uninformed returns the addresses of this node that others announce although the gossip reaches them,
// by node. They do not know this node's records, or this one does not know theirs.
func (w *witness) uninformed(now time.Time) map[string][]netip.Addr {
	out := map[string][]netip.Addr{}
	for addr, r := range w.rivals {
		if r.reached && now.Sub(r.since) >= informAfter && now.Sub(r.asked) >= askInterval {
			r.asked = now
			out[r.node] = append(out[r.node], addr)
		}
	}
	return out
}

// unreached returns the nodes that answer on the network and that the gossip does not reach,
// sorted, and for how many addresses they answer that this node owns or would take over.
func (w *witness) unreached(now time.Time) (nodes []string, addresses int) {
	found := map[string]bool{}
	for _, q := range w.inquiries {
		if w.answers(q, now) && !q.answered.IsZero() {
			found[q.by] = true
			addresses++
		}
	}
	for _, r := range w.rivals {
		if !r.reached {
			found[r.node] = true
			addresses++
		}
	}
	return slices.Sorted(maps.Keys(found)), addresses
}
