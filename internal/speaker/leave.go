package speaker

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/plan"
	"github.com/fairlead-lb/fairlead/internal/speakerstatus"
)

const (
	// handOverTimeout limits the wait for successors on shutdown. Kubernetes gives a pod 30 s to
	// end.
	handOverTimeout = 3 * time.Second
	// stopTimeout limits the sending of the last messages to the other speakers and the API server.
	stopTimeout = time.Second
)

// leave hands over the addresses of this node, by layer 2 and by BGP at the same time.
func (s *Speaker) leave(ctx context.Context) {
	forGood, why := s.leavesForGood()
	var sessions sync.WaitGroup
	sessions.Go(func() { s.Routes.Leave(ctx, forGood, why) })
	s.handOver(ctx)
	sessions.Wait() // before BFD ends, which routers would take for a failure
}

// leavesForGood reports whether routers should remove this node's routes when the speaker ends, and
// why, for their logs. They should not if the speaker will start again on this node, or if no other
// node advertises the routes.
func (s *Speaker) leavesForGood() (bool, string) {
	switch {
	case s.cluster.NodeLeaving():
		return true, s.cfg.Node + " is leaving the cluster"
	case (s.health.drained || s.cluster.NodeDeprioritized()) && !s.Routes.OnlyAdvertiser():
		return true, s.cfg.Node + " is drained"
	default:
		return false, ""
	}
}

// handOver hands over the addresses of this node, make before break: the others elect a successor
// for each address, and this node stops answering when it receives the successor's record. It
// announces an address without a successor until the end.
func (s *Speaker) handOver(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, handOverTimeout)
	defer cancel()
	s.membership.leaving = true
	s.publishFacts()
	for s.hasSuccessor(s.turn()) && ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-s.Gossip.Changed():
		}
	}
}

// hasSuccessor reports whether another node can take over an address that this one still announces.
func (s *Speaker) hasSuccessor(p plan.Plan) bool {
	for o := range p.Outcomes {
		avoided := slices.ContainsFunc(o.Deprioritized, func(r plan.Rejection) bool { return r.Node == s.cfg.Node })
		if o.Reason == lb.ReasonAnnounced && avoided { // it is deprioritized only while there is a better node
			return true
		}
	}
	return false
}

// stop stops answering, and informs the other speakers and the API server at the same time. If all
// speakers stop, none is left to confirm it.
func (s *Speaker) stop(ctx context.Context) {
	s.Layer2.Close()
	s.Ping.Close()
	if s.Dataplane != nil {
		s.Dataplane.Close()
	}
	s.DHCP.Close()
	s.Extras.Close()
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	var informed sync.WaitGroup
	defer informed.Wait()
	informed.Go(func() {
		if err := s.Gossip.Stop(ctx); err != nil {
			s.log.Error(err, "cannot leave the gossip")
		}
	})
	if s.membership.duplicate {
		return
	}
	last := speakerstatus.Report{Interfaces: s.host.interfaces, HostAddresses: s.host.others, Reason: v1alpha1.ReasonStopping, Message: "the speaker has stopped"}
	if err := s.status.Write(ctx, last); err != nil {
		s.log.Error(err, "cannot write the Speaker's last status")
	}
}
