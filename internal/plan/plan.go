// Package plan decides what one node announces.
//
// Make is pure: every node computes the same owner for every address from the same snapshot. Other
// packages carry the plan out (gossip, ARP, status).
package plan

import (
	"cmp"
	"iter"
	"maps"
	"net/netip"
	"slices"

	"github.com/fairlead-lb/fairlead/internal/election"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/netif"
	"github.com/fairlead-lb/fairlead/internal/treemap"
)

// Snapshot has everything that a plan depends on.
type Snapshot struct {
	// Version changes whenever Advertisements, Nodes, Speakers, BGPAdvertisements, Peers or
	// PeerFamily change; 0 means that changes are not tracked.
	Version uint64
	// Moved has at least all addresses whose record differs from the last snapshot, if Version
	// is not 0.
	Moved          []netip.Addr
	Node           string // this node
	Joined         bool   // this speaker has joined the others, or there are none
	Saved          bool   // the objects below and the records are from a file, so they may be outdated
	Assignments    Assignments
	Advertisements []lb.L2Advertisement
	Nodes          map[string]lb.Node // by name
	Speakers       map[string]Speaker // by node, those alive in the gossip
	Records        map[netip.Addr]election.Record
	Fresh          map[netip.Addr]bool     // addresses with a record so recent that its owner may be alive although Speakers lacks it
	Known          int                     // number of speakers known to this one, alive or not
	CutOff         bool                    // this speaker misses most of those that it watches, so it may be isolated itself
	Severed        bool                    // the interface of the gossip is down: the others are unreachable, not dead
	Announced      map[netip.Addr]bool     // addresses that this node announces already, with a record that is not minor
	Recent         map[netip.Addr]bool     // addresses that this node took over a moment ago
	AnnouncedOn    map[netip.Addr][]string // the interfaces on which it announces them
	Disputed       map[netip.Addr]bool     // addresses that their owner does not announce because another host uses them
	Take           netip.Addr              // to be taken over by this node at a user's request; not valid if there is none
	// Silent are the addresses whose recorded owner was asked on the network and does not answer
	// for them. With Ask, an address is taken over from an owner that the gossip does not reach
	// only after that.
	Silent map[netip.Addr]bool
	Ask    bool

	BGPAdvertisements []lb.BGPAdvertisement // oldest first
	Peers             map[string][]string   // node -> the sorted names of the peers to which it advertises
	PeerFamily        map[string]lb.Family  // peer -> the only family of its routes; not those that get both
}

// versioned returns the part of the snapshot that Version covers.
func (s *Snapshot) versioned() *Snapshot {
	return &Snapshot{Version: s.Version, Node: s.Node, Advertisements: s.Advertisements, Nodes: s.Nodes, Speakers: s.Speakers, BGPAdvertisements: s.BGPAdvertisements, Peers: s.Peers, PeerFamily: s.PeerFamily}
}

// Assignments are the Services with addresses, by name.
type Assignments = treemap.Map[lb.ServiceKey, *lb.Assignment]

// AssignmentsOf returns the Assignments of these Services.
func AssignmentsOf(list ...lb.Assignment) (all Assignments) {
	for _, as := range list {
		all = all.With(as.Service, &as)
	}
	return all
}

// Speaker has the facts that a live speaker published.
type Speaker struct {
	Interfaces []netif.Interface
	Joined     bool // it may own addresses
	Late       bool // it has not joined for so long that others take over its addresses
	Leaving    bool
	Avoid      []lb.Reason // reasons, published by the speaker, to prefer other nodes
}

// Equal reports whether the speakers published the same facts.
func (s Speaker) Equal(o Speaker) bool {
	return s.Joined == o.Joined && s.Late == o.Late && s.Leaving == o.Leaving && slices.Equal(s.Avoid, o.Avoid) && slices.EqualFunc(s.Interfaces, o.Interfaces, netif.Interface.Equal)
}

// Plan has the actions of this node. Successive plans share what did not change, so that
// treemap.Map.Changed finds what did.
type Plan struct {
	Announcements Announcements
	Standby       map[lb.Family][]string         // interfaces on which this node could announce an address of the family, sorted
	Questions     []Question                     // takeovers that wait until the owner is found not to answer
	Records       map[netip.Addr]election.Record // to be published before announcing
	Outcomes      iter.Seq[Outcome]              // one per assigned address, in any order; valid until the next plan

	// Routes are what this node advertises by BGP. Those with Drain are withdrawn once routers had
	// time to prefer other nodes.
	Routes Routes

	// Addresses are those that this node announces, by layer 2 or BGP.
	Addresses Addresses
}

// Addresses are addresses, and whether this node answers ping for them.
type Addresses = treemap.Map[netip.Addr, bool]

// Announcements are the addresses that a node announces by layer 2.
type Announcements = treemap.Map[netip.Addr, lb.L2Announcement]

// Routes are the routes that a node advertises by BGP. Those of one prefix are for different peers.
type Routes = treemap.Map[netip.Prefix, []lb.BGPRoute]

// Question is what must be asked on the network before this node takes over an address.
type Question struct {
	Addr       netip.Addr
	Owner      string   // according to its record
	Interfaces []string // to ask on: those where this node would announce the address
}

// Outcome is the decision about one assigned address. There may be tens of thousands.
type Outcome struct {
	Addr          netip.Addr
	Reason        lb.Reason   // ReasonAnnounced if this node announces it
	Owner         string      // the node that announces it, "" if none can
	Deprioritized []Rejection // the deprioritized nodes that could announce it, sorted by node
	Best          []string    // the preferred candidates, sorted
}

// Rejection says why a node does not announce an address.
type Rejection struct {
	Node   string
	Reason lb.Reason
}

// LacksInterface reports whether the node has no interface to announce the address on.
func (r Rejection) LacksInterface() bool { return r.Reason == lb.ReasonNoInterface }

// Make decides what this node announces. The node with the highest record announces the
// address as long as it can: an owner that is only deprioritized continues until it receives
// its successor's record.
func Make(s Snapshot) Plan { return new(Planner).Make(s) }

// firstEpoch is the epoch of the first owner of an address that no node of the cluster has
// announced before.
const firstEpoch = 1

// elect returns the node that should own an unsettled address. If that is this node, and it is not
// the owner yet, elect adds the takeover to the plan, or the question that must be answered before.
// It returns the record with which the address is taken over. choose has the nodes that may become the
// owner.
func (s *Snapshot) elect(t *target, choose []string, load election.Load, p *Plan) (elected string, record election.Record) {
	record = t.record
	if s.mustMark(t) {
		record = record.Next(s.Node, true)
		p.Records[t.Addr] = record
		return s.Node, record
	}
	elected = election.Owner(t.Addr, t.mayStay(), choose, record, load)
	mustTake := s.mustTake(t)
	if mustTake {
		elected = s.Node
	}
	if elected != s.Node || record.Owner == s.Node || !mustTake && (s.awaited(t.Addr) || s.isolated()) {
		return elected, record
	}
	if !mustTake && s.mustAsk(t.Addr, record) {
		p.Questions = append(p.Questions, Question{Addr: t.Addr, Owner: record.Owner, Interfaces: t.group.Able[s.Node]})
		return elected, record
	}
	record = record.Next(s.Node, s.recordsMinor(record))
	p.Records[t.Addr] = record
	if s.Disputed[t.Addr] {
		t.introduced = record.Epoch
	}
	return elected, record
}

// joinedSpeakers returns the number of speakers that can own addresses.
func (s *Snapshot) joinedSpeakers() (n int) {
	for _, sp := range s.Speakers {
		if sp.Joined {
			n++
		}
	}
	return n
}

// outcome returns which node announces an address with this record and elected owner, and, if this
// node does not, why.
func (s *Snapshot) outcome(c *Candidates, record election.Record, elected string) (lb.Reason, string) {
	_, able := c.Able[record.Owner]
	switch {
	case c.Reason != 0:
		return c.Reason, ""
	case !s.Joined:
		return lb.ReasonNotJoined, record.Owner
	case !able:
		return lb.ReasonNotOwner, elected // its record will arrive
	case record.Owner == s.Node:
		return lb.ReasonAnnounced, s.Node
	default:
		return lb.ReasonNotOwner, record.Owner
	}
}

// announcement returns how this node announces an address with this record.
func (s *Snapshot) announcement(t *target, record election.Record) lb.L2Announcement {
	row := lb.L2Announcement{
		Addr: t.Addr, Interfaces: s.onePerSubnet(t.group.Able[s.Node], t.group.Pinned, t.Addr), Probe: record.Epoch <= t.introduced,
	}
	for _, as := range t.users {
		row.Services = append(row.Services, as.Service)
	}
	return row
}

// minority reports whether this speaker sees less than half of the known speakers: it may be on
// the smaller side of a partition.
func (s *Snapshot) minority() bool { return 2*len(s.Speakers) < s.Known }

// recordsMinor reports whether a record by which this node replaces another one is minor. A record
// that replaces a minor one is not, unless this node is in the minority: otherwise two nodes
// would replace each other's records forever. The first record of a speaker that has reached none of the
// others is minor: one of them may announce the address.
func (s *Snapshot) recordsMinor(replaced election.Record) bool {
	uninformed := replaced.Owner == "" && len(s.Speakers) == 1 && s.Known > 1
	return s.minority() || uninformed || s.CutOff && !replaced.Minor
}

// mustTake reports whether this node takes the address over regardless of its owner: at a user's
// request, or because it announces the address and an isolated node, which took the others for
// dead, has taken it. So the address stays on the majority's side. Of two nodes that were isolated
// neither takes it from the other: a third one may own it.
func (s *Snapshot) mustTake(t *target) bool {
	wanted := s.Take == t.Addr || t.record.Minor && s.Announced[t.Addr] && !s.minority()
	return wanted && t.record.Owner != s.Node && slices.Contains(t.group.Good, s.Node)
}

// mustMark reports whether this node must replace its record by a minor one: it took the address over
// when a partition had just begun, and finds only now that it is on the smaller side.
func (s *Snapshot) mustMark(t *target) bool {
	return s.Recent[t.Addr] && t.record.Owner == s.Node && !t.record.Minor && s.minority()
}

// isolated reports whether other speakers own, or will take over, addresses without this speaker
// receiving their records.
func (s *Snapshot) isolated() bool { return s.Severed && s.Known > 1 }

// awaited reports whether the record is so recent that another one will follow. After a partition,
// speakers receive records before the heartbeats of their owners, and a minor record before that of the
// node which takes the address back.
func (s *Snapshot) awaited(a netip.Addr) bool {
	_, alive := s.Speakers[s.Records[a].Owner]
	return s.Fresh[a] && (!alive || s.Records[a].Minor)
}

// mustAsk reports whether the owner must be asked on the network first: the gossip does not reach
// it, which is so when its node has failed, and when only the gossip has.
func (s *Snapshot) mustAsk(a netip.Addr, record election.Record) bool {
	_, reached := s.Speakers[record.Owner]
	return s.Ask && record.Owner != "" && !reached && !s.Silent[a]
}

// Candidates are the nodes that can announce an address.
type Candidates struct {
	Able          map[string][]string // node -> the interfaces to announce on, sorted
	Good          []string            // those of Able to which no other node is preferred, sorted; an owner among them stays
	Preferred     []string            // those of Good with the highest preference of the advertisements, sorted
	Best          []string            // those of Preferred that have joined, for election
	Rejected      []Rejection         // the nodes that cannot announce it, sorted
	Deprioritized []Rejection         // those of Able to which others are preferred, sorted
	LastResort    []Rejection         // those of Good that are so only because no better node can announce, sorted
	Reason        lb.Reason           // why there is no candidate, or 0

	Pinned map[string]bool // interfaces of this node that are used even if they share a subnet
}

// Candidates returns the nodes that can announce the address for the Services that have it.
func (s *Snapshot) Candidates(services []lb.Assignment, g lb.Grant) Candidates {
	users := pointers(services)
	var adverts []*lb.L2Advertisement
	for i := range s.Advertisements {
		if a := &s.Advertisements[i]; selects(&a.Scope, users, g) {
			adverts = append(adverts, a)
		}
	}
	return s.candidates(slices.Sorted(maps.Keys(s.Nodes)), together(users, lb.FamilyOf(g.Addr)), g.Addr, adverts, s.subnetsWith(g.Addr))
}

func pointers(list []lb.Assignment) []*lb.Assignment {
	out := make([]*lb.Assignment, len(list))
	for i := range list {
		out[i] = &list[i]
	}
	return out
}

// selects reports whether an advertisement selects one of the Services that have the address.
func selects(a *lb.Scope, users []*lb.Assignment, g lb.Grant) bool {
	return slices.ContainsFunc(users, func(as *lb.Assignment) bool { return a.Selects(g, as.Labels) })
}

// candidates returns which of these nodes, which are sorted, can announce the address. subnets
// are the live nodes' subnets that contain it.
func (s *Snapshot) candidates(among []string, as lb.Assignment, addr netip.Addr, adverts []*lb.L2Advertisement, subnets []netip.Prefix) Candidates {
	switch {
	case len(adverts) == 0:
		return Candidates{Reason: lb.ReasonNoAdvertisement}
	case len(as.Ready.Of(lb.FamilyOf(addr))) == 0:
		return Candidates{Reason: lb.ReasonNoEndpoints}
	}
	c := Candidates{Able: map[string][]string{}}
	for _, name := range among {
		node, known := s.Nodes[name]
		if !known {
			continue // an endpoint outside the cluster
		}
		interfaces, reason := s.able(node, as, addr, adverts, subnets)
		if reason != 0 {
			c.Rejected = append(c.Rejected, Rejection{name, reason})
			continue
		}
		c.Able[name] = interfaces
	}
	if len(c.Able[s.Node]) > 1 {
		c.Pinned = pinned(adverts, s.Nodes[s.Node])
	}
	s.choose(&c, adverts)
	if len(c.Able) == 0 {
		c.Reason = lb.ReasonNoCandidate
		if len(subnets) == 0 && bySubnet(adverts) && slices.ContainsFunc(c.Rejected, Rejection.LacksInterface) {
			c.Reason = lb.ReasonNoSubnet
		}
	}
	return c
}

// able returns the interfaces on which the node can announce the address, or why it cannot.
func (s *Snapshot) able(node lb.Node, as lb.Assignment, addr netip.Addr, adverts []*lb.L2Advertisement, subnets []netip.Prefix) ([]string, lb.Reason) {
	sp, alive := s.Speakers[node.Name]
	if !alive {
		return nil, lb.ReasonNodeNotMember
	}
	if as.Policy == lb.TrafficLocal && !as.Ready.Has(node.Name, lb.FamilyOf(addr)) {
		return nil, lb.ReasonNoReadyEndpoint
	}
	selected, fails, down := false, false, false
	var names []string
	for _, a := range adverts {
		if !a.SelectsNode(node.Labels) {
			continue
		}
		selected = true
		for _, i := range sp.Interfaces {
			switch {
			case !chosen(i, a, sp.Interfaces, addr, subnets):
			case !i.Up:
				down = true
			case slices.Contains(i.Fails, lb.FamilyOf(addr)):
				fails = true
			default:
				names = append(names, i.Name)
			}
		}
	}
	switch {
	case !selected:
		return nil, lb.ReasonNodeNotSelected
	case len(names) == 0 && fails:
		return nil, lb.ReasonInterfaceFails
	case len(names) == 0 && down:
		return nil, lb.ReasonInterfaceDown
	case len(names) == 0:
		return nil, lb.ReasonNoInterface
	}
	slices.Sort(names)
	return slices.Compact(names), 0
}

// avoid returns how strongly other nodes are preferred, and why: 0 not at all, 1 because of the
// Node's or the Speaker's state, 2 because the speaker is leaving, 3 because it has not joined.
func (s *Snapshot) avoid(node string) (int, lb.Reason) {
	switch sp := s.Speakers[node]; {
	case sp.Late:
		return 3, lb.ReasonNotJoined
	case sp.Leaving:
		return 2, lb.ReasonNodeLeaving
	case len(s.Nodes[node].Avoid) > 0:
		return 1, s.Nodes[node].Avoid[0]
	case len(sp.Avoid) > 0:
		return 1, sp.Avoid[0]
	default:
		return 0, 0
	}
}

// avoidOn is as avoid, for announcing on these interfaces.
func (s *Snapshot) avoidOn(node string, interfaces []string) (int, lb.Reason) {
	rank, reason := s.avoid(node)
	if rank == 0 && s.Speakers[node].isSilentOn(interfaces) {
		return 1, lb.ReasonInterfaceSilent
	}
	return rank, reason
}

// choose sets Good, Preferred, Best, Deprioritized and LastResort from Able. A node that has not
// joined would not act, so it is not elected.
func (s *Snapshot) choose(c *Candidates, adverts []*lb.L2Advertisement) {
	names := slices.Sorted(maps.Keys(c.Able))
	least := 4
	for _, name := range names {
		rank, _ := s.avoidOn(name, c.Able[name])
		least = min(least, rank)
	}
	heaviest := -1
	for _, name := range names {
		rank, reason := s.avoidOn(name, c.Able[name])
		if rank > least {
			c.Deprioritized = append(c.Deprioritized, Rejection{name, reason})
			continue
		}
		c.Good = append(c.Good, name)
		if rank > 0 {
			c.LastResort = append(c.LastResort, Rejection{name, reason})
		}
		if !s.Speakers[name].Joined {
			continue
		}
		switch w := weight(s.Nodes[name], adverts); cmp.Compare(w, heaviest) {
		case 1:
			heaviest, c.Best = w, []string{name}
		case 0:
			c.Best = append(c.Best, name)
		}
	}
	c.Preferred = slices.DeleteFunc(slices.Clone(c.Good), func(name string) bool { return weight(s.Nodes[name], adverts) < heaviest })
}

// weight returns the sum of the preferences for the node.
func weight(n lb.Node, adverts []*lb.L2Advertisement) int {
	w := 0
	for _, a := range adverts {
		for _, p := range a.Preferred {
			if p.Selector.Matches(n.Labels) {
				w += p.Weight
			}
		}
	}
	return w
}
