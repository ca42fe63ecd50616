// Package view builds the planner's snapshot from API objects, and adds what the speakers report.
//
// Controllers and the plugin find out here which node announces an address, and why others do
// not.
package view

import (
	"cmp"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/netif"
	"github.com/fairlead-lb/fairlead/internal/plan"
)

// Objects are what a View is made of.
type Objects struct {
	Pools             []v1alpha1.IPAddressPool
	L2Advertisements  []v1alpha1.L2Advertisement
	BGPAdvertisements []v1alpha1.BGPAdvertisement
	BGPPeers          []v1alpha1.BGPPeer
	Nodes             []corev1.Node
	Speakers          []v1alpha1.Speaker
}

// View is the snapshot that speakers would decide on, without assignments and
// claims, and what the speakers report.
type View struct {
	plan.Snapshot
	Owners    map[string]Owner      // by address
	Conflicts map[string][]Conflict // by address
	Up        map[string][]string   // node -> the routers with which its sessions are up, sorted
}

// Conflict is a foreign host that a node detected.
type Conflict struct {
	Node string
	v1alpha1.SpeakerConflict
}

// Owner is the node that announces an address by layer 2, as its Speaker reports.
type Owner struct {
	Node string
	v1alpha1.SpeakerAddress
}

// compare orders the nodes that report one address: the last is its owner. Speakers of version 0.1
// report no epochs, only when they took it over.
func (o Owner) compare(p Owner) int {
	return cmp.Or(cmp.Compare(o.Term, p.Term), cmp.Compare(o.Epoch, p.Epoch), o.Since.Compare(p.Since.Time))
}

// Alive reports whether the node has a speaker that participates: the node is not down, and
// SpeakerAlive.
func (v *View) Alive(node string) bool {
	_, alive := v.Speakers[node]
	return alive
}

// Advertised reports whether an advertisement selects the pool. Otherwise its addresses are assigned,
// but not announced.
func (v *View) Advertised(pool string) bool {
	return slices.ContainsFunc(v.Advertisements, func(a lb.L2Advertisement) bool { return a.SelectsPool(pool) }) ||
		slices.ContainsFunc(v.BGPAdvertisements, func(a lb.BGPAdvertisement) bool { return a.SelectsPool(pool) })
}

// interfaces returns the interfaces that the speaker reports.
func interfaces(s *v1alpha1.Speaker) (out []netif.Interface) {
	for _, i := range s.Status.Interfaces {
		out = append(out, netif.Interface{
			Name: i.Name, MAC: i.MAC, Up: i.Up, Internal: i.Internal,
			Prefixes: prefixes(i.Addresses), OnLink: prefixes(i.OnLink), Deprecated: prefixes(i.Deprecated),
			Fails: families(i.Fails), Silent: i.Silent, Uplink: families(i.UplinkFor),
		})
	}
	return out
}

func prefixes(texts []string) (out []netip.Prefix) {
	for _, text := range texts {
		if p, err := netip.ParsePrefix(text); err == nil {
			out = append(out, p)
		}
	}
	return out
}

func families(named []v1alpha1.IPFamily) (out []lb.Family) {
	for _, f := range []lb.Family{lb.IPv4, lb.IPv6} {
		if slices.Contains(named, v1alpha1.IPFamily(f.String())) {
			out = append(out, f)
		}
	}
	return out
}

// fewSubnets is how many subnets a message lists.
const fewSubnets = 5

// NoSubnet says that no node has a subnet with the address (lb.ReasonNoSubnet), and which
// subnets there are.
func (v *View) NoSubnet(a netip.Addr) string {
	f := lb.FamilyOf(a)
	have := "the nodes have no " + f.String() + " subnets"
	if list := v.Subnets(f); len(list) > 0 {
		have = "the nodes have " + kube.Some(list, fewSubnets)
	}
	return lb.ReasonNoSubnet.Words() + " (" + have + "): no host asks for it by " + protocolOf(f)
}

func protocolOf(f lb.Family) string {
	if f == lb.IPv6 {
		return "NDP"
	}
	return "ARP"
}
