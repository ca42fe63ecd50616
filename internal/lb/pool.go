package lb

import (
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// Sharing says which Services can share an address of a pool. The zero Sharing is SharingNamespace,
// the default of the API.
type Sharing uint8

// The values of Sharing. Services that share an address need the same key and different ports.
const (
	SharingNamespace Sharing = iota // Services of one namespace
	SharingCluster                  // any Services
	SharingNever                    // no Services
)

// String returns the name in the API.
func (s Sharing) String() string {
	switch s {
	case SharingNamespace:
		return "Namespace"
	case SharingCluster:
		return "Cluster"
	case SharingNever:
		return "Never"
	default:
		return fmt.Sprintf("Sharing(%d)", uint8(s))
	}
}

// Pool is an IPAddressPool, parsed.
type Pool struct {
	Name    string
	Created time.Time // the older one of two overlapping pools stays active

	// Ranges are the pool's addresses without the excluded ones, sorted and disjoint.
	Ranges []Range
	// Prefixes and DHCP describe those of Ranges that the network provides.
	Prefixes Prefixes
	DHCP     DHCP

	MDNS        MDNS
	ProbePeriod time.Duration // 0 if the addresses are not probed

	AutoAssign      bool // serve Services that do not request the pool
	AvoidBuggyIPs   bool // assign no IPv4 address that ends in .0 or .255
	Disabled        bool // assign no new addresses
	Deleting        bool // like Disabled, until the last address is released
	MaxPerNamespace int  // addresses that one namespace can have; 0 is no limit
	Sharing         Sharing
	AddressCount    int // addresses of each family for a Service that requests no number; 0 is one

	// Priority is 1 for the pools that are preferred most; those with 0 are used last.
	Priority int
	// Namespaces and the selectors limit which Services get an address; empty lists do not. A
	// namespace needs to match only one of Namespaces and NamespaceSelectors.
	Namespaces         []string
	NamespaceSelectors []Selector
	ServiceSelectors   []Selector
}

// Contains reports whether a is in the pool's ranges.
func (p *Pool) Contains(a netip.Addr) bool {
	i, found := slices.BinarySearchFunc(p.Ranges, a, func(r Range, a netip.Addr) int { return r.From.Compare(a) })
	return found || i > 0 && p.Ranges[i-1].Contains(a)
}

// Buggy reports whether a ends in .0 or .255. Some old clients treat these as network and broadcast
// addresses of a class C network.
func Buggy(a netip.Addr) bool {
	if !a.Is4() {
		return false
	}
	last := a.As4()[3]
	return last == 0 || last == 255
}
