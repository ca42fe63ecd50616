// Package speaker runs the speaker of one node: it collects the state of the cluster, the network
// and the other speakers, has package plan decide, and carries the plan out.
package speaker

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sync/errgroup"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/layer2"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/members"
	"github.com/fairlead-lb/fairlead/internal/metrics"
	"github.com/fairlead-lb/fairlead/internal/mirror"
	"github.com/fairlead-lb/fairlead/internal/netif"
	"github.com/fairlead-lb/fairlead/internal/nodecheck"
	"github.com/fairlead-lb/fairlead/internal/notify"
	"github.com/fairlead-lb/fairlead/internal/plan"
	"github.com/fairlead-lb/fairlead/internal/retry"
	"github.com/fairlead-lb/fairlead/internal/routing"
	"github.com/fairlead-lb/fairlead/internal/speakerstatus"
)

const (
	// tickInterval is how often the loop retries what failed, such as opening an interface, and
	// reads the kernel's settings.
	tickInterval = 1500 * time.Millisecond
	// minTurnInterval is the least time between two turns of the loop: after the failure of a node,
	// a hundred others take over its addresses, each at a different moment.
	minTurnInterval = 10 * time.Millisecond
)

// Speaker runs one node's speaker.
type Speaker struct {
	Deps
	cfg     Config
	log     logr.Logger
	cluster *mirror.Cluster
	status  *speakerstatus.Writer
	links   notify.Signal   // interfaces changed
	timer   notify.Signal   // wakes the loop at a time, not after a change
	takes   chan netip.Addr // orders of Take

	restored atomic.Bool // RunsFromSavedState

	// The loop owns these, except where membership says otherwise.
	membership membership
	host       host
	ownership  ownership
	health     health
	mover      mover
	rebalancer rebalancer
	peers      peers
	inputs     inputs
	planner    plan.Planner
	rows       rows
	standby    []string // interfaces on which this node could announce an IPv4 address
	witness    witness
	asking     *time.Timer // has the loop take a turn for witness
	paths      paths
	suspects   suspects
	tasks      tasks
	macs       nodeMACs
	take       netip.Addr // to be taken over in this turn by a planned move; not valid if there is none
	takeCause  moveCause
}

// New returns a Speaker, which Start starts.
func New(cfg Config, deps Deps) *Speaker {
	s := &Speaker{
		Deps:       deps,
		cfg:        cfg,
		log:        cfg.Log,
		cluster:    newCluster(cfg),
		status:     newStatusWriter(cfg),
		links:      notify.New(),
		timer:      notify.New(),
		membership: newMembership(cfg),
		host:       host{system: deps.Interfaces, kernel: deps.Kernel, bind: cfg.Bind, unchecked: fullCheckTicks},
		ownership:  newOwnership(cfg.Log),
		mover:      mover{now: time.Now, forward: cfg.ForwardTake},
		takes:      make(chan netip.Addr, maxTakes),
		witness:    newWitness(cfg.Node),
	}
	if cfg.Restored != nil {
		s.cluster = cfg.Restored.cluster
		s.restored.Store(true)
	}
	return s
}

// Joined reports whether the speaker participates. Before that it owns nothing. It is safe for
// concurrent use.
func (s *Speaker) Joined() bool { return s.membership.joined.Load() }

// +kubebuilder:rbac:groups="",resources=nodes,verbs=get
// +kubebuilder:rbac:groups=fairlead.dev,resources=speakers,verbs=get;list

// Start runs the speaker until ctx ends:
//
//  1. It publishes to the other speakers that it exists and has not joined yet.
//  2. It finds them (join), and may own addresses then.
//  3. It announces its addresses (loop).
//  4. It hands them over (leave).
//  5. It stops answering, and reports that (stop).
func (s *Speaker) Start(ctx context.Context) error {
	s.cfg.Metrics.Sessions(s.Routes.Measure)
	s.cfg.Metrics.Layer2(s.queries)
	s.cfg.Metrics.Gossip(s.Gossip.Drops)
	s.cfg.Metrics.Ping(s.Ping.Counts)
	s.readRoutes(true)
	s.readInterfaces(ctx)
	if err := s.Gossip.Start(); err != nil {
		return err
	}
	defer s.stop(context.WithoutCancel(ctx))
	s.asking = time.AfterFunc(time.Hour, s.timer.Poke)
	defer s.asking.Stop()
	// What the handover needs must outlive ctx.
	background, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	g, background := errgroup.WithContext(background)
	for _, task := range []func(context.Context) error{
		func(ctx context.Context) error { return s.Interfaces.Watch(ctx, s.links.Poke) },
		func(ctx context.Context) error { s.followCluster(ctx); return nil },
		func(ctx context.Context) error { s.status.Run(ctx); return nil },
		func(ctx context.Context) error { s.Proxy.Run(ctx); return nil },
		func(ctx context.Context) error { s.Routes.Run(ctx); return nil },
		func(ctx context.Context) error { s.searchLost(ctx); return nil },
		s.checkCluster,
	} {
		g.Go(func() error { return task(background) })
	}
	err := s.join(ctx)
	if err == nil {
		g.Go(func() error { s.save(background); return nil })
		err = s.loop(ctx, background)
		s.leave(context.WithoutCancel(background))
	}
	cancel()
	s.membership.searches.Wait()
	return errors.Join(err, g.Wait())
}

// loop takes a turn whenever something has changed, until ctx ends.
func (s *Speaker) loop(ctx, background context.Context) error {
	tick := time.NewTicker(tickInterval)
	defer tick.Stop()
	for {
		began := time.Now()
		s.yieldNodeName(background)
		s.endSilence(background)
		s.assess(background)
		if err := s.checkAddress(s.cluster.GossipAddress()); err != nil {
			return err
		}
		s.joinAlone(s.turn().Standby)
		select {
		case <-ctx.Done():
			return nil
		case <-background.Done():
			return context.Cause(background)
		case <-s.cluster.Changed():
		case <-s.timer:
		case a := <-s.takes:
			s.setTake(a, byOrder)
		case <-s.Gossip.Changed():
		case <-s.Layer2.Changed():
		case <-s.DHCP.Changed():
		case <-s.Extras.Changed():
		case <-s.Proxy.Changed():
		case <-s.Routes.Changed():
		case <-s.Routes.PathsChanged():
		case <-s.cfg.Clock.Changed():
		case <-s.links:
			s.readRoutes(true)
			s.readInterfaces(background)
			s.Layer2.RetryInterfaces()
			s.Routes.Readdress()
			s.host.checkSoon()
		case <-s.Gossip.Lapsed():
			s.cfg.Metrics.Lapses.Inc()
			s.rejoin(background)
		case <-s.membership.searched:
			if s.membership.searching.Load() == 0 {
				s.hasJoined()
			}
		case <-tick.C:
			s.readRoutes(false)
			s.readInterfaces(background)
			s.checkKernel()
			s.Gossip.Forget(s.gone())
		}
		if retry.Sleep(ctx, minTurnInterval-time.Since(began)) != nil {
			return nil
		}
	}
}

// turn updates once what this node announces, and returns the plan.
func (s *Speaker) turn() plan.Plan {
	// 1. Gossip with the current keys and about the current state of this node.
	s.updateKeys()
	orders := s.cluster.Orders()
	s.updateHealth(orders.Drain)
	view := s.Gossip.View()
	s.setAlive(view)
	s.membership.unheard.set(view.Unheard)
	s.setRival(view)
	s.setLossy(view)
	s.updateMACs(view)

	// 2. Decide.
	now := time.Now()
	s.witness.backlog.set(now, s.Layer2.HasUnread(), view.Deaf)
	claims := s.Layer2.NodeClaims()
	s.witness.recordClaims(claims, s.macs.nodeOf)
	snapshot := s.snapshot(view)
	snapshot.Ask, snapshot.Silent = true, s.witness.silent(now, view.Deaf, s.Layer2.LastReply)
	if len(view.Alive) > 1 && len(reachedNodes(view)) == 1 {
		snapshot.Silent = nil // nothing that this node sends is received, and its questions may be lost, too
	}
	p := s.planner.Make(snapshot)
	s.witness.setQuestions(now, p.Questions)
	s.standby = p.Standby[lb.IPv4]
	if len(p.Records) > 0 {
		s.Gossip.PublishRecords(p.Records)
	}

	// 3. Announce by layer 2.
	s.Layer2.Follow(view.Moved, len(view.Records))
	rows := s.witness.withoutYielded(now, s.rows.of(p.Announcements), claims, s.self(view))
	inEffect, err := s.Layer2.Apply(s.withoutDeadPath(rows), p.Standby, s.host.interfaces)
	if why := s.updateFailures(); err == nil {
		err = why
	}
	for node, addrs := range s.witness.uninformed(now) {
		s.Gossip.SendRecords(node, addrs)
	}
	s.countTakeovers(&snapshot, p)
	s.Layer2.Reannounce(append(s.Gossip.Contested(), s.ownership.reclaimed(p.Records)...))
	s.ask(now, view.Deaf)
	s.checkSuspects(now, view, claims, p.Standby)
	s.checkPaths(now, view, p.Standby)
	s.setIsolation(now)
	s.followDHCP()

	// 4. Advertise by BGP. That does not need the gossip: a speaker that does not participate in
	// the gossip still serves its routers. While the others are searched for, it is unknown what
	// they announce, so the routes stay as they are.
	if (snapshot.Joined || s.membership.standing.Out || !s.membership.alone.IsZero()) && !s.membership.leaving {
		s.startMove(orders, &snapshot, p)
		s.wakeAfter(s.Routes.Apply(routing.Wanted(s.cluster.Routers()), p.Routes, snapshot.Version, s.host.interfaces))
	}

	// 5. Handle packets for what was announced that kube-proxy does not forward.
	s.handleUnserved(p.Addresses)

	// 6. Probe, publish names, and hold leases.
	s.updateTasks(&snapshot)

	// 7. Report.
	s.ownership.set(inEffect, p.Records, view.Records)
	s.report(inEffect, p.Announcements, view.Alive, err)
	s.saveRecords(view)
	s.followAPIServer()
	return p
}

// handleUnserved answers ping for the addresses, and rejects packets for closed ports.
func (s *Speaker) handleUnserved(addrs plan.Addresses) {
	s.health.ping.set(s.log, s.Ping.Apply(addrs, s.host.interfaces), "cannot answer ping on every interface; retrying")
	if s.Dataplane == nil {
		return
	}
	before, err := s.health.dataplane.text, s.Dataplane.Apply(addrs)
	s.health.dataplane.set(s.log, err, "cannot reject packets for closed ports; retrying")
	s.cfg.Metrics.Dataplane.Set(float64(addrs.Len()) * metrics.BoolValue(err == nil))
	if s.health.dataplane.text != before {
		s.updateFindings()
	}
}

// wakeAfter has the loop take a turn after d; 0 means never.
func (s *Speaker) wakeAfter(d time.Duration) {
	if d > 0 {
		time.AfterFunc(d, s.timer.Poke)
	}
}

// snapshot returns the input of the plan.
func (s *Speaker) snapshot(view members.View) plan.Snapshot {
	speakers, version := s.peers.of(view)
	out := plan.Snapshot{
		Node: s.cfg.Node, Joined: s.Joined(), Saved: s.RunsFromSavedState(), Records: view.Records, Moved: view.Moved, Fresh: view.Fresh, Speakers: speakers,
		Known: s.cluster.SpeakerCount(), CutOff: view.CutOff, Severed: s.host.severed, Disputed: s.disputed(view),
		Recent: s.ownership.takenOver(), AnnouncedOn: s.ownership.on, Take: s.take,
	}
	if s.Gossip.Beating() { // otherwise others may have taken the address over, and it must not be taken back
		out.Announced = s.ownership.announced
	}
	out.Version = s.inputs.at(s.cluster.Fill(&out), version)
	return out
}

// disputed returns the addresses that speakers leave to other hosts, according to their Speaker
// objects, and to the gossip while the API server is unavailable.
func (s *Speaker) disputed(v members.View) map[netip.Addr]bool {
	out := s.cluster.DisputedAddresses()
	for _, f := range v.Facts {
		for _, addr := range f.Disputed {
			out[addr] = true
		}
	}
	return out
}

// readInterfaces reads the interfaces, and publishes a change.
func (s *Speaker) readInterfaces(ctx context.Context) {
	changed, restored, err := s.host.readInterfaces(s.cluster.NamedInterfaces())
	switch {
	case err != nil:
		s.log.Error(err, "cannot read the interfaces; keeping those read before")
	case restored:
		s.rejoin(ctx)
	case changed:
		s.publishFacts()
	}
}

func (s *Speaker) readRoutes(changed bool) {
	if err := s.host.readRoutes(changed); err != nil {
		s.log.Error(err, "cannot read the routing table; keeping the one read before")
	}
}

// checkKernel reads the kernel's settings that may interfere with announcing.
func (s *Speaker) checkKernel() {
	if err := s.host.check(s.standby); err != nil {
		s.log.Error(err, "cannot read what may interfere with announcing; keeping what was found before")
		return
	}
	s.updateFindings()
}

// followDHCP reads which addresses of pools DHCP servers lease, on the interfaces where this node
// could announce them.
func (s *Speaker) followDHCP() {
	candidates := slices.DeleteFunc(slices.Clone(s.host.interfaces), func(i netif.Interface) bool { return !i.Up || !slices.Contains(s.standby, i.Name) })
	leases, err := s.DHCP.Follow(candidates, s.cluster.PoolSet())
	s.health.dhcp.set(s.log, err, "cannot receive DHCP on every interface; retrying")
	if !slices.Equal(leases, s.health.leases) {
		s.health.leases = leases
		s.updateFindings()
	}
}

// setRival records another machine with this node's name, if this one has used it for longer.
func (s *Speaker) setRival(view members.View) {
	if rival := rivalOf(view, s.cfg); rival != s.membership.rival {
		s.membership.rival = rival
		s.updateFindings()
	}
}

// setIsolation records which nodes and interfaces this node does not reach.
func (s *Speaker) setIsolation(now time.Time) {
	nodes, addresses := s.witness.unreached(now)
	found := nodecheck.Isolation{ReceivesNothing: s.witness.isolated, Unreached: strings.Join(nodes, ", "), Addresses: addresses, Silent: strings.Join(s.paths.silent(), ", ")}
	if found != s.health.isolation {
		s.health.isolation = found
		s.updateFindings()
	}
}

// updateFindings computes what interferes with announcing, from the last check of the kernel and
// what was received.
func (s *Speaker) updateFindings() {
	facts := s.host.facts
	facts.Isolation, facts.Lossy, facts.Dataplane = s.health.isolation, s.health.lossy, s.health.dataplane.text
	facts.Leases, facts.Rival, facts.Own = s.health.leases, s.membership.rival, slices.Concat(s.cluster.NodeAddresses(), []netip.Addr{s.cfg.Bind})
	s.health.findings = nodecheck.Check(facts, &s.planner, s.standby)
}

// updateHealth publishes whether other nodes are preferred to this one.
func (s *Speaker) updateHealth(drained bool) {
	if failing := s.Proxy.Failing(); drained != s.health.drained || failing != s.health.unproxied {
		s.health.drained, s.health.unproxied = drained, failing
		s.publishFacts()
	}
}

// setLossy publishes whether other nodes are preferred to this one because it loses packets.
func (s *Speaker) setLossy(view members.View) {
	if lossy := deprioritizedForLoss(s.cfg.Node, view); lossy != s.health.lossy {
		s.health.lossy = lossy
		s.publishFacts()
		s.updateFindings()
	}
}

// updateFailures publishes which interfaces cannot be opened, so that other nodes take over the
// addresses there. It returns the error.
func (s *Speaker) updateFailures() error {
	fails, why := s.Layer2.FailedInterfaces()
	if !maps.EqualFunc(fails, s.health.fails, slices.Equal) {
		s.health.fails = fails
		s.publishFacts()
	}
	return why
}

// publishFacts publishes the state of this node to the other speakers.
func (s *Speaker) publishFacts() {
	s.Gossip.SetFacts(members.Facts{
		Interfaces: s.usableInterfaces(), Joined: s.Joined(), Leaving: s.membership.leaving,
		Drained: s.health.drained, Unproxied: s.health.unproxied, Lossy: s.health.lossy, Disputed: s.ownership.left,
	})
}

// usableInterfaces returns the interfaces with the families for which they cannot be used, and
// whether they are silent.
func (s *Speaker) usableInterfaces() []netif.Interface {
	out := slices.Clone(s.host.interfaces)
	for i := range out {
		out[i].Fails, out[i].Silent = s.health.fails[out[i].Name], s.paths.isSilent(out[i].Name)
	}
	return out
}

// updateMACs passes the nodes' hardware addresses to layer 2, and which of the nodes the gossip
// reaches, when that has changed.
func (s *Speaker) updateMACs(v members.View) {
	versions, reached := [...]uint64{v.FactsVersion, s.cluster.MACsVersion()}, reachedNodes(v)
	if versions != s.macs.versions {
		s.macs = newNodeMACs(versions, s.listMACs(v))
	} else if slices.Equal(reached, s.macs.reached) {
		return
	}
	s.macs.reached = reached
	macs := make(map[string]bool, len(s.macs.nodeOf))
	for mac, node := range s.macs.nodeOf {
		_, macs[mac] = slices.BinarySearch(reached, node)
	}
	s.Layer2.SetClusterMACs(macs)
}

// listMACs returns the nodes' hardware addresses: those in Speaker objects, and those in the gossip
// of nodes that have not left the cluster, alive or not.
func (s *Speaker) listMACs(v members.View) map[string][]string {
	all, others := s.cluster.NodeMACs(), s.cluster.Others()
	for node, f := range v.Facts {
		if _, there := others[node]; !there && node != s.cfg.Node {
			continue
		}
		for _, i := range f.Interfaces {
			all[node] = append(all[node], i.MAC)
		}
	}
	return all
}

// reachedNodes returns the sorted names of the nodes that the gossip reaches in both directions.
func reachedNodes(v members.View) []string {
	if len(v.Silent) == 0 {
		return v.Alive
	}
	return without(v.Alive, v.Silent)
}

// self returns the state of this node that the witness needs.
func (s *Speaker) self(v members.View) self {
	return self{severed: s.host.severed, nodeOf: s.macs.nodeOf, reached: reachedNodes(v), ownerships: s.ownership.ownerships}
}

// ask asks the owners that the gossip does not reach whether they answer for their addresses, and
// has the loop take a turn when the result is due. If this node receives no heartbeats, it asks its
// neighbours too, to find out whether it receives anything.
func (s *Speaker) ask(now time.Time, noHeartbeats bool) {
	var questions []layer2.Question
	for _, q := range s.witness.due(now) {
		questions = append(questions, layer2.Question{Addr: q.Addr, Interfaces: q.Interfaces, MACs: s.macs.of[q.Owner]})
	}
	s.Layer2.Ask(questions)
	s.witness.elicit(now, noHeartbeats, s.elicitReplies)
	if wait := s.witness.wait(now); wait > 0 {
		s.asking.Reset(wait)
	}
}

// elicitReplies asks the neighbours for a reply, and reports whether one of them is known to exist.
func (s *Speaker) elicitReplies() bool {
	hosts := s.Layer2.KnownHosts(nil)
	for _, i := range s.host.interfaces {
		for _, gateway := range i.Gateways {
			if !slices.ContainsFunc(hosts, func(h layer2.Question) bool { return h.Addr == gateway }) {
				hosts = append(hosts, layer2.Question{Addr: gateway, Interfaces: []string{i.Name}})
			}
		}
	}
	known := len(hosts)
	for node, endpoint := range s.cluster.Others() {
		if macs := s.macs.of[node]; len(macs) > 0 && len(hosts) < known+elicitedNodes {
			hosts = append(hosts, layer2.Question{Addr: endpoint.Addr(), MACs: macs})
		}
	}
	s.Layer2.ElicitReplies(hosts)
	return known > 0
}

// report records what this node announces, and updates the Speaker object and the metrics.
func (s *Speaker) report(inEffect []lb.L2Announcement, planned plan.Announcements, alive []string, failed error) {
	if s.membership.duplicate {
		return // the Speaker object is that of the first machine
	}
	conflicts := s.Layer2.Conflicts()
	begun, leftChanged := s.ownership.setConflicts(conflicts)
	if leftChanged {
		s.publishFacts()
	}
	s.health.saving.set(s.log, s.cfg.State.Err(), "cannot save what a start without the API server needs; retrying")
	s.count(len(alive), begun)
	r := speakerstatus.Report{
		Interfaces: s.usableInterfaces(), HostAddresses: s.host.others, Keys: s.membership.keyring.used,
		Owned: inEffect, Planned: planned, Ownerships: s.ownership.ownerships, Conflicts: conflicts,
		Endpoint: s.endpointFault(),
		Moved:    s.mover.result, KubeProxy: s.Proxy.Health(), Sessions: sessionRows(s.Routes.Sessions()),
		Checked: s.host.checked, Findings: s.health.findings, Clock: s.cfg.Clock.Verdict(),
		SaveFault: s.health.saving.text, Observations: s.Extras.Observations(),
	}
	var announcing error // why a speaker that participates cannot announce
	switch {
	case s.membership.leaving:
		r.Reason, r.Message = v1alpha1.ReasonStopping, "handing over"
	case s.membership.standing.Out:
		r.Reason, r.Message = r.Endpoint.Reason, r.Endpoint.Message
	case !s.Joined():
		r.Reason, r.Message = v1alpha1.ReasonJoining, joining
	case failed != nil:
		announcing, r.Gossip = failed, s.gossipStatus(alive)
		r.Reason, r.Message = v1alpha1.ReasonCannotAnnounce, failed.Error()
	default:
		r.Gossip = s.gossipStatus(alive)
		r.Ready, r.Reason, r.Message = true, v1alpha1.ReasonAnnouncing, kube.GossipMessage(r.Gossip)
		if s.RunsFromSavedState() {
			r.Reason, r.Message = v1alpha1.ReasonRunningFromSavedState, kube.ReasonMeaning(v1alpha1.ReasonRunningFromSavedState)
		}
	}
	s.health.announcing.set(s.log, announcing, "cannot announce on every interface; retrying")
	s.status.Put(r, s.cluster.SpeakerMissing())
}
