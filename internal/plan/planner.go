package plan

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/fairlead-lb/fairlead/internal/election"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

// Planner makes successive plans. Each depends on its snapshot alone, as with Make, and on which
// addresses are new since the last one. Its cost is that of the addresses whose Services or record
// have changed. Only if the snapshot has another version, all addresses are decided again.
type Planner struct {
	// The inputs of the results that are reused.
	begun    bool // there are results
	version  uint64
	node     string
	joined   bool
	saved    bool
	lastTake netip.Addr // Take of the last snapshot

	targets   targets
	kinds     *kinds
	bgpKinds  *bgpKinds
	load      election.Load // as recorded
	unsettled []*target     // those whose outcome depends on other addresses, and some that are settled by now

	revision      uint64
	announcements Announcements
	routes        routes
	addresses     Addresses
	unpingable    []*lb.Scope // the advertisements whose addresses do not answer ping
}

// Make decides what this node announces.
func (p *Planner) Make(s Snapshot) Plan {
	if p.kinds == nil || p.node != s.Node {
		*p = Planner{node: s.Node, load: election.NewLoad(0, 0), kinds: newKinds(s.Node), targets: newTargets(), routes: newRoutes()}
	}
	for _, t := range p.update(&s) {
		p.kinds.regroup(t, t.changed)
		p.routes.set(t, p.bgpKinds.share(t.users, t.Grant))
		if t.changed || s.Version == 0 {
			p.setRecord(t, s.Records[t.Addr])
		}
		p.settle(&s, t)
		t.changed = false
	}
	for _, a := range slices.Concat(s.Moved, []netip.Addr{p.lastTake, s.Take}) {
		if t := p.targets.byAddr[a]; t != nil {
			p.setRecord(t, s.Records[t.Addr])
			p.settle(&s, t)
		}
	}
	p.lastTake = s.Take
	p.revision += uint64(len(s.Moved))
	plan := Plan{Records: map[netip.Addr]election.Record{}, Outcomes: p.targets.outcomes}
	p.elect(&s, &plan)
	plan.Announcements, plan.Standby, plan.Routes = p.announcements, p.kinds.standby.interfaces(), p.routes.update(p.bgpKinds)
	plan.Addresses = p.addresses
	return plan
}

// update stores the assignments and, if the version changed, the rest of the snapshot. It returns
// the targets to decide about: those of Services that have changed, or all.
func (p *Planner) update(s *Snapshot) []*target {
	changed, removed := p.targets.assign(s.Assignments)
	for _, t := range removed {
		p.remove(t)
	}
	if p.begun && s.Version != 0 && s.Version == p.version && s.Joined == p.joined && s.Saved == p.saved {
		return changed
	}
	if !p.begun { // the addresses may have been announced for a long time
		for _, t := range changed {
			t.introduced = firstEpoch
			if r := s.Records[t.Addr]; s.Saved && r.Owner == s.Node { // another node may have taken it over since
				t.introduced = r.Epoch
			}
		}
	}
	p.begun, p.version, p.joined, p.saved = true, s.Version, s.Joined, s.Saved
	p.revision++
	p.kinds.update(s.versioned())
	p.bgpKinds = newBGPKinds(s.versioned())
	p.unpingable = s.unpingable()
	return slices.Collect(maps.Values(p.targets.byAddr))
}

// Has reports whether the last snapshot assigned the address.
func (p *Planner) Has(a netip.Addr) bool { return p.targets.byAddr[a] != nil }

// HasFamily reports whether the last snapshot assigned an address of the family.
func (p *Planner) HasFamily(f lb.Family) bool { return p.targets.ofFamily[f] > 0 }

func (p *Planner) setRecord(t *target, record election.Record) {
	p.load.Move(t.record.Owner, record.Owner)
	t.record = record
}

// settle decides about a target, or adds it to the unsettled ones.
func (p *Planner) settle(s *Snapshot, t *target) {
	t.introduce(s.Records)
	if t.unsettled = !t.ownerStays() && !p.defers(s, t) || s.mustTake(t) || s.mustMark(t); t.unsettled {
		p.unsettled = append(p.unsettled, t)
		return
	}
	p.decide(s, t, t.record, t.record.Owner)
}

// defers reports whether this speaker leaves an address to its owner although it finds that node
// ineligible: only saved objects say so, and those of a live owner are at least as recent. Otherwise
// the two would take the address from each other.
func (p *Planner) defers(s *Snapshot, t *target) bool {
	owner, alive := s.Speakers[t.record.Owner]
	if !s.Saved || !alive || owner.Leaving || owner.Late {
		return false
	}
	node, known := s.Nodes[t.record.Owner]
	_, reason := s.able(node, t.group.services, t.Addr, t.group.kind.adverts.list, p.kinds.subnetsWith(t.Addr))
	return !known || reason == lb.ReasonNodeNotSelected || reason == lb.ReasonNoReadyEndpoint
}

// elect decides about the unsettled targets.
func (p *Planner) elect(s *Snapshot, plan *Plan) {
	p.unsettled = slices.DeleteFunc(p.unsettled, func(t *target) bool { return !t.unsettled })
	if len(p.unsettled) == 0 {
		return
	}
	slices.SortFunc(p.unsettled, (*target).compare)
	p.unsettled = slices.Compact(p.unsettled)
	load := election.NewLoad(len(p.targets.byAddr), s.joinedSpeakers())
	load.Of = maps.Clone(p.load.Of)
	for _, t := range p.unsettled {
		t.owner = ""           // see apart
		t.introduce(s.Records) // other addresses of its Service may have new owners
	}
	for _, t := range p.unsettled {
		elected, record := "", t.record
		if s.Joined {
			elected, record = s.elect(t, p.targets.apart(t), load, plan)
			load.Move(t.record.Owner, elected) // every speaker counts the takeovers of all
		}
		p.decide(s, t, record, elected)
	}
}

// decide sets the outcome for a target with this record and elected owner.
func (p *Planner) decide(s *Snapshot, t *target, record election.Record, elected string) {
	p.revision++
	announced := t.reason == lb.ReasonAnnounced
	t.reason, t.owner = s.outcome(&t.group.Candidates, record, elected)
	p.updateAddresses(t)
	if t.reason != lb.ReasonAnnounced {
		if announced {
			p.announcements = p.announcements.Without(t.Addr)
		}
		return
	}
	row := s.announcement(t, record)
	if last, had := p.announcements.Get(t.Addr); !had || !last.Equal(row) {
		p.announcements = p.announcements.With(t.Addr, row)
	}
}

// remove removes the results for a target that no Service has any more.
func (p *Planner) remove(t *target) {
	p.revision++
	p.kinds.move(t, nil)
	p.routes.set(t, nil)
	p.setRecord(t, election.Record{})
	t.unsettled = false
	p.announcements, p.addresses = p.announcements.Without(t.Addr), p.addresses.Without(t.Addr)
}
