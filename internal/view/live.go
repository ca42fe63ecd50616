package view

import (
	"cmp"
	"maps"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/netif"
	"github.com/fairlead-lb/fairlead/internal/plan"
)

// Live is a View that is kept up to date one object at a time: a change costs what it affects.
// Announcement computes what many addresses have in common once. A Live is not safe for
// concurrent use.
type Live struct {
	View
	members  map[string]member  // by node
	claims   map[string][]Owner // address -> the speakers that report it, the latest owner first
	observed map[lb.Subject][]Observation
	peers    kube.Peers
	kinds    kinds
}

// member has the objects of a node; they are nil where there are none.
type member struct {
	node    *corev1.Node
	speaker *v1alpha1.Speaker
}

// Change is what differs after an object changed.
type Change struct {
	Node      bool     // something that influences which addresses the node can announce
	Addresses []string // those whose owner, observations or conflicts with foreign hosts changed
}

// NewLive returns the Live of these objects, which must not be modified afterwards.
func NewLive(o Objects) *Live {
	l := &Live{
		View:    View{Owners: map[string]Owner{}, Conflicts: map[string][]Conflict{}, Up: map[string][]string{}},
		members: map[string]member{}, claims: map[string][]Owner{}, observed: map[lb.Subject][]Observation{},
	}
	l.Nodes, l.Speakers, l.Peers = map[string]lb.Node{}, map[string]plan.Speaker{}, map[string][]string{}
	l.Configure(o)
	for i := range o.Nodes {
		l.SetNode(o.Nodes[i].Name, &o.Nodes[i])
	}
	for i := range o.Speakers {
		l.SetSpeaker(o.Speakers[i].Name, &o.Speakers[i])
	}
	return l
}

// Configure replaces the pools, advertisements and peers by those of the objects. Invalid ones are
// left out: their own conditions report them. Communities are left out too, as they do not
// influence who announces.
func (l *Live) Configure(o Objects) {
	l.Advertisements, l.BGPAdvertisements = nil, kube.BGPAdvertisements(o.BGPAdvertisements, o.Pools, nil)
	for i := range o.L2Advertisements {
		if a, err := kube.L2Advertisement(&o.L2Advertisements[i], o.Pools); err == nil {
			l.Advertisements = append(l.Advertisements, a)
		}
	}
	l.peers, _ = kube.NewPeers(o.BGPPeers)
	l.PeerFamily = l.peers.Only()
	for name, n := range l.Nodes {
		l.Peers[name] = l.peers.Names(n.Labels)
	}
	l.kinds.reset()
}

// SetNode replaces the Node of this name; n is nil if it was deleted. It must not be modified
// afterwards.
func (l *Live) SetNode(name string, n *corev1.Node) Change {
	return l.set(name, member{node: n, speaker: l.members[name].speaker})
}

// SetSpeaker replaces the Speaker of this name; s is nil if it was deleted. It must not be
// modified afterwards.
func (l *Live) SetSpeaker(name string, s *v1alpha1.Speaker) Change {
	return l.set(name, member{node: l.members[name].node, speaker: s})
}

func (l *Live) set(name string, m member) Change {
	before, was := l.factsOf(name), l.reportOf(name)
	if l.members[name] = m; m == (member{}) {
		delete(l.members, name)
	}
	if delete(l.Nodes, name); m.node != nil {
		l.Nodes[name] = kube.Node(m.node)
	}
	if delete(l.Peers, name); m.node != nil {
		l.Peers[name] = l.peers.Names(l.Nodes[name].Labels)
	}
	delete(l.Speakers, name)
	delete(l.Up, name)
	// The speaker of a node that is down cannot update its status.
	if m.speaker != nil && SpeakerAlive(m.speaker) && (m.node == nil || !kube.NodeDown(m.node)) {
		l.Speakers[name] = plan.Speaker{Joined: true, Avoid: kube.SpeakerAvoid(m.speaker), Interfaces: interfaces(m.speaker)}
		l.Up[name] = SessionsUp(m.speaker)
	}
	is := l.reportOf(name)
	c := Change{Node: !reflect.DeepEqual(before, l.factsOf(name))}
	c.Addresses = append(l.replaceClaims(name, was.Layer2, is.Layer2), l.replaceConflicts(name, was.Conflicts, is.Conflicts)...)
	c.Addresses = append(c.Addresses, l.replaceObservations(name, was.Observations, is.Observations)...)
	if c.Node {
		l.kinds.reset()
	}
	return c
}

// facts is what influences which addresses a node can announce.
type facts struct {
	node      lb.Node
	speaker   plan.Speaker
	alive     bool
	peers, up []string
}

func (l *Live) factsOf(name string) facts {
	speaker, alive := l.Speakers[name]
	return facts{node: l.Nodes[name], speaker: speaker, alive: alive, peers: l.Peers[name], up: l.Up[name]}
}

// Speaker returns the Speaker of the node if it is alive, or nil: what a speaker reported before it
// failed is out of date.
func (l *Live) Speaker(name string) *v1alpha1.Speaker {
	if l.Alive(name) {
		return l.members[name].speaker
	}
	return nil
}

// APIServers returns the addresses of the API server that Fairlead announces, each with the sorted names of
// the nodes that have it: one by layer 2, several by BGP.
func (l *Live) APIServers() map[string][]string {
	out := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(l.members)) {
		for _, a := range l.reportOf(name).HostAddresses {
			if a.Interface == netif.APIServer {
				out[a.Address] = append(out[a.Address], name)
			}
		}
	}
	return out
}

// reportOf returns the status of the node's speaker if that is alive.
func (l *Live) reportOf(name string) v1alpha1.SpeakerStatus {
	if s := l.Speaker(name); s != nil {
		return s.Status
	}
	return v1alpha1.SpeakerStatus{}
}

// replaceClaims records that the node reports to announce the addresses in is, and no longer
// those that are only in was. It returns the addresses that changed.
func (l *Live) replaceClaims(node string, was, is []v1alpha1.SpeakerAddress) (changed []string) {
	before := make(map[string]*v1alpha1.SpeakerAddress, len(was))
	for i := range was {
		before[was[i].Address] = &was[i]
	}
	for _, a := range is {
		last := before[a.Address]
		delete(before, a.Address)
		if last == nil || !last.Since.Equal(&a.Since) || !slices.Equal(last.Interfaces, a.Interfaces) {
			changed = append(changed, a.Address)
		}
		l.claim(node, a.Address, &a)
	}
	for address := range before {
		l.claim(node, address, nil)
		changed = append(changed, address)
	}
	return changed
}

// claim records that the node reports to announce the address; a is nil if it does not. Of two
// that report it the one that took it over later is the owner: the other has failed, or has not
// updated its status yet.
func (l *Live) claim(node, address string, a *v1alpha1.SpeakerAddress) {
	all := slices.DeleteFunc(l.claims[address], func(o Owner) bool { return o.Node == node })
	if a != nil {
		all = append(all, Owner{Node: node, SpeakerAddress: *a})
		slices.SortFunc(all, func(x, y Owner) int { return cmp.Or(y.compare(x), cmp.Compare(x.Node, y.Node)) })
	}
	if len(all) == 0 {
		delete(l.claims, address)
		delete(l.Owners, address)
		return
	}
	l.claims[address], l.Owners[address] = all, all[0]
}

// replaceConflicts records which conflicts the node reports instead of the former ones. It
// returns the addresses of both if they differ.
func (l *Live) replaceConflicts(node string, was, is []v1alpha1.SpeakerConflict) (changed []string) {
	if reflect.DeepEqual(was, is) {
		return nil
	}
	for _, c := range was {
		changed = append(changed, c.Address)
		left := slices.DeleteFunc(l.Conflicts[c.Address], func(c Conflict) bool { return c.Node == node })
		if l.Conflicts[c.Address] = left; len(left) == 0 {
			delete(l.Conflicts, c.Address)
		}
	}
	for _, c := range is {
		changed = append(changed, c.Address)
		l.Conflicts[c.Address] = append(l.Conflicts[c.Address], Conflict{node, c})
		slices.SortStableFunc(l.Conflicts[c.Address], func(x, y Conflict) int { return cmp.Compare(x.Node, y.Node) })
	}
	return changed
}
