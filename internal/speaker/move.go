package speaker

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"strings"
	"time"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/metrics"
	"github.com/fairlead-lb/fairlead/internal/plan"
	"github.com/fairlead-lb/fairlead/internal/speakerstatus"
)

// moveEvery is the least time between two planned moves to this node, in which neighbours and the
// other speakers learn of the former one.
const moveEvery = time.Second

// mover carries out a user's orders to take addresses over: each once, and one address after the
// other. The loop of Start owns it.
type mover struct {
	now     func() time.Time
	forward func(netip.Addr) (found bool, err error) // Config.ForwardTake
	done    map[string]string                        // the annotations whose orders are carried out
	busy    bool                                     // there are orders that are not carried out yet
	last    time.Time                                // when the last move began
	taken   []plan.Move                              // by these orders
	result  speakerstatus.Moved
}

// next returns the address to take over now, if there is one, given a plan and its snapshot. It
// also returns when to call it again; 0 means after the next change.
func (m *mover) next(orders kube.SpeakerOrders, s *plan.Snapshot, p plan.Plan) (netip.Addr, time.Duration) {
	if len(orders.Once) == 0 {
		m.busy, m.done, m.result.Completed = false, nil, nil
		return netip.Addr{}, 0
	}
	if maps.Equal(orders.Once, m.done) {
		return netip.Addr{}, 0
	}
	if !m.busy {
		m.busy, m.taken = true, nil
	}
	if wait := m.last.Add(moveEvery).Sub(m.now()); wait > 0 {
		return netip.Addr{}, wait
	}
	move, refused := plan.Orders{Take: orders.Take, Rebalance: orders.Rebalance}.Next(s, p)
	if move.From != "" {
		m.last = m.now()
		m.taken = append(m.taken, move)
		m.result = speakerstatus.Moved{Reason: v1alpha1.ReasonMoving, Message: "taking over " + describeMoves(m.taken), Addresses: addressesOf(m.taken)}
		return move.Addr, moveEvery
	}
	m.busy, m.done = false, orders.Once
	m.result = m.complete(refused, orders.Invalid)
	m.result.Completed = orders.Once
	return netip.Addr{}, 0
}

// startMove starts the next move that a user ordered, or scheduled.
func (s *Speaker) startMove(orders kube.SpeakerOrders, snapshot *plan.Snapshot, p plan.Plan) {
	if s.cfg.Static != nil && s.take.IsValid() { // by Take, which has no condition for the result
		if _, refused := (plan.Orders{Take: []netip.Addr{s.take}}).Next(snapshot, p); len(refused) > 0 {
			s.log.Info("cannot take over the address", "address", s.take.String(), "reason", refused[0].Reason.Words())
		}
	}
	take, again := s.mover.next(orders, snapshot, p)
	s.setTake(take, byOrder)
	s.wakeAfter(again)
	if !s.mover.busy {
		s.setTake(s.rebalancer.next(time.Now(), snapshot, s.planner.Rebalance), bySchedule)
	}
}

// moveCause is why an address is taken over from an owner that works.
type moveCause struct {
	words  string // for the log
	metric string // reason of the takeover
}

var (
	byOrder    = moveCause{"at a user's request", metrics.TakenByRequest}
	bySchedule = moveCause{"by spec.rebalance of an L2Advertisement", metrics.TakenBySchedule}
)

// setTake has the next turn take over the address, if it is valid.
func (s *Speaker) setTake(a netip.Addr, why moveCause) {
	if s.take, s.takeCause = a, why; a.IsValid() {
		s.log.Info("taking over an address "+why.words, "address", a.String())
		s.timer.Poke()
	}
}

// maxTakes is how many orders of Take can wait for the loop.
const maxTakes = 8

// Take orders a speaker without an API server to take over an address, which it does if it is among the
// best candidates. It is safe for concurrent use.
func (s *Speaker) Take(a netip.Addr) error {
	if !s.Joined() {
		return errors.New("the speaker has not joined the other speakers yet")
	}
	select {
	case s.takes <- a:
		return nil
	default:
		return errors.New("the speaker is busy with earlier orders")
	}
}

// complete forwards the orders for addresses of the API server, and describes the result of all orders.
func (m *mover) complete(refused []plan.Refusal, invalid error) speakerstatus.Moved {
	out := speakerstatus.Moved{Reason: v1alpha1.ReasonMoved, Message: "there was nothing to take over", Addresses: addressesOf(m.taken)}
	var parts []string
	if len(m.taken) > 0 {
		parts = append(parts, "took over "+describeMoves(m.taken))
	}
	for _, r := range refused {
		if err := m.forwardOrRefuse(r); err != nil {
			out.Reason = v1alpha1.ReasonRefused
			parts = append(parts, fmt.Sprintf("cannot take %s: %v", r.Addr, err))
		} else {
			parts = append(parts, fmt.Sprintf("forwarded the order for %s, the address of the API server", r.Addr))
		}
	}
	if invalid != nil {
		out.Reason = v1alpha1.ReasonRefused
		parts = append(parts, invalid.Error())
	}
	if len(parts) > 0 {
		out.Message = strings.Join(parts, "; ")
	}
	return out
}

// forwardOrRefuse returns why this node does not take over an address that the plan refuses; nil if the
// speaker for the address of the API server does.
func (m *mover) forwardOrRefuse(r plan.Refusal) error {
	if r.Reason == lb.ReasonNotAssigned && m.forward != nil {
		if found, err := m.forward(r.Addr); found {
			return err
		}
	}
	return errors.New(r.Reason.WordsFor(lb.FamilyOf(r.Addr)))
}

func describeMoves(moves []plan.Move) string {
	var words []string
	for _, m := range moves {
		words = append(words, fmt.Sprintf("%s from %s", m.Addr, m.From))
	}
	return strings.Join(words, ", ")
}

// addressesOf returns the addresses of the last v1alpha1.MaxMoved moves.
func addressesOf(moves []plan.Move) (out []netip.Addr) {
	for _, m := range moves[max(0, len(moves)-v1alpha1.MaxMoved):] {
		out = append(out, m.Addr)
	}
	return out
}
