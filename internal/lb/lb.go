package lb

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"
)

// ServiceKey names a Kubernetes Service.
type ServiceKey struct {
	Namespace string
	Name      string
}

// String returns "namespace/name".
func (k ServiceKey) String() string { return k.Namespace + "/" + k.Name }

// Compare orders keys by namespace, then name.
func (k ServiceKey) Compare(o ServiceKey) int {
	return cmp.Or(cmp.Compare(k.Namespace, o.Namespace), cmp.Compare(k.Name, o.Name))
}

// HolderKind is a kind of Holder. The zero HolderKind is invalid.
type HolderKind uint8

// The kinds of holder.
const (
	KindService HolderKind = iota + 1
	KindClaim
)

// String returns the kind as Kubernetes writes it.
func (k HolderKind) String() string { return [...]string{"", "Service", "IPAddressClaim"}[k] }

// Holder is an object that can have addresses: a Service, or an IPAddressClaim, which reserves them
// for one.
type Holder struct {
	Kind            HolderKind
	Namespace, Name string
}

// Holder returns the Holder for the Service.
func (k ServiceKey) Holder() Holder { return Holder{KindService, k.Namespace, k.Name} }

// Claim returns the Holder for an IPAddressClaim.
func Claim(namespace, name string) Holder { return Holder{KindClaim, namespace, name} }

// String returns "namespace/name" of a Service and "IPAddressClaim
// namespace/name" of a claim.
func (h Holder) String() string {
	name := h.Namespace + "/" + h.Name
	if h.Kind == KindClaim {
		return "IPAddressClaim " + name
	}
	return name
}

// Compare orders holders by namespace, then name, then kind.
func (h Holder) Compare(o Holder) int {
	return cmp.Or(cmp.Compare(h.Namespace, o.Namespace), cmp.Compare(h.Name, o.Name), cmp.Compare(h.Kind, o.Kind))
}

// Family is an IP address family. The zero Family is invalid.
type Family uint8

// The two address families.
const (
	IPv4 Family = iota + 1
	IPv6
)

// FamilyOf returns the family of a, which must be valid and unmapped.
func FamilyOf(a netip.Addr) Family {
	if a.Is4() {
		return IPv4
	}
	return IPv6
}

// String returns "IPv4" or "IPv6", the names Kubernetes uses.
func (f Family) String() string {
	switch f {
	case IPv4:
		return "IPv4"
	case IPv6:
		return "IPv6"
	default:
		return fmt.Sprintf("Family(%d)", uint8(f))
	}
}

// Range is the addresses From to To, both included and of one family.
type Range struct {
	From, To netip.Addr
}

// Contains reports whether a is in the range.
func (r Range) Contains(a netip.Addr) bool {
	return a.BitLen() == r.From.BitLen() && r.From.Compare(a) <= 0 && a.Compare(r.To) <= 0
}

// Overlaps reports whether the ranges have an address in common.
func (r Range) Overlaps(o Range) bool {
	return r.From.BitLen() == o.From.BitLen() && r.From.Compare(o.To) <= 0 && o.From.Compare(r.To) <= 0
}

// String returns "first-last", or the address if there is only one.
func (r Range) String() string {
	if r.From == r.To {
		return r.From.String()
	}
	return r.From.String() + "-" + r.To.String()
}

// TrafficPolicy is a Service's externalTrafficPolicy. The zero value is none.
type TrafficPolicy uint8

// The two traffic policies.
const (
	TrafficCluster TrafficPolicy = iota + 1 // any node forwards to any endpoint
	TrafficLocal                            // a node serves its own endpoints only
)

// String returns "Cluster" or "Local".
func (p TrafficPolicy) String() string {
	switch p {
	case TrafficCluster:
		return "Cluster"
	case TrafficLocal:
		return "Local"
	default:
		return fmt.Sprintf("TrafficPolicy(%d)", uint8(p))
	}
}

// Assignment is a Service with the addresses that speakers announce for it.
type Assignment struct {
	Service ServiceKey
	Created time.Time // of Services with one address, the older ones come first
	Labels  Labels
	Grants  []Grant
	Policy  TrafficPolicy
	Ready   ReadyNodes
	Always  bool // announced also without ready endpoints
	Extras  Extras
}

// Equal reports whether the assignments are the same.
func (a *Assignment) Equal(o *Assignment) bool {
	return a.Service == o.Service && a.Created.Equal(o.Created) && a.Policy == o.Policy && a.Always == o.Always && a.Extras == o.Extras &&
		slices.Equal(a.Labels, o.Labels) && slices.Equal(a.Grants, o.Grants) && a.Ready.Equal(o.Ready)
}

// Weight returns a node's share of the Service's flows of a family: the number of its endpoints that may
// get traffic. With TrafficCluster it is 1, as each node forwards to all endpoints.
func (a *Assignment) Weight(node string, f Family) int {
	if a.Policy != TrafficLocal {
		return 1
	}
	if !a.Ready.Has(node, f) {
		return 0
	}
	return 1 + a.Ready.More[NodeFamily{node, f}]
}

// ReadyNodes has, for each address family, the nodes with an endpoint that may get traffic, sorted.
// The families are separate, as kube-proxy forwards IPv6 traffic to IPv6 endpoints only. With
// TrafficCluster it only matters whether there is such a node: AnyNode may stand for them.
type ReadyNodes struct {
	IPv4, IPv6 []string
	// More has how many such endpoints a node has besides the first; nil if no node has several.
	More map[NodeFamily]int
}

// NodeFamily stands for the endpoints of one family on a node.
type NodeFamily struct {
	Node   string
	Family Family
}

// Of returns the nodes of one family.
func (r ReadyNodes) Of(f Family) []string {
	switch f {
	case IPv4:
		return r.IPv4
	case IPv6:
		return r.IPv6
	default:
		return nil
	}
}

// Has reports whether a node is among those of one family.
func (r ReadyNodes) Has(node string, f Family) bool {
	_, found := slices.BinarySearch(r.Of(f), node)
	return found
}

// Set replaces the nodes of one family. An invalid family is ignored.
func (r *ReadyNodes) Set(f Family, nodes []string) {
	switch f {
	case IPv4:
		r.IPv4 = nodes
	case IPv6:
		r.IPv6 = nodes
	}
}

// Equal reports whether the nodes of both families, and their numbers of endpoints, are the same.
func (r ReadyNodes) Equal(o ReadyNodes) bool {
	return slices.Equal(r.IPv4, o.IPv4) && slices.Equal(r.IPv6, o.IPv6) && maps.Equal(r.More, o.More)
}

// AnyNode stands for any nodes.
const AnyNode = "*"

// Node is a Kubernetes node that may announce addresses.
type Node struct {
	Name   string
	Labels Labels
	// Avoid has the reasons to prefer other nodes. If all candidates have such a reason, they
	// announce nevertheless.
	Avoid []Reason
}

// L2Advertisement says which addresses are announced at layer 2, and where.
type L2Advertisement struct {
	Name string
	Scope
	Preferred  []Preference
	Interfaces []string // names or patterns; empty: those in the address's subnet
	Excluded   []string // names or patterns of interfaces that are not used

	PreferEndpoints bool       // nodes with a ready endpoint are elected first
	Rebalance       *Rebalance // nil if addresses do not move by themselves
}

// Preference gives the nodes that it selects a weight, 1 to 100.
type Preference struct {
	Weight   int
	Selector Selector
}

// L2Announcement is an address for which a node answers by ARP or NDP.
type L2Announcement struct {
	Addr       netip.Addr
	Interfaces []string // sorted names of the node's interfaces that answer
	// Probe says that the address is new to the network: the speaker probes whether another host
	// uses it before it answers.
	Probe bool
	// Services are the Services with the address, sorted.
	Services []ServiceKey
}

// Equal reports whether the announcements are the same.
func (a L2Announcement) Equal(o L2Announcement) bool {
	return a.Addr == o.Addr && a.Probe == o.Probe && slices.Equal(a.Interfaces, o.Interfaces) && slices.Equal(a.Services, o.Services)
}
