package kube

import (
	"cmp"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/utils/ptr"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/allocator"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

// PoolSet finds the pool of an address.
type PoolSet struct {
	pools    []lb.Pool // active ones before those that overlap with one
	retiring map[netip.Addr]string
	clients  []lb.DHCPClient // also of invalid pools, whose leases must not be released
}

// NewPoolSet returns the set of these pools, with the addresses that are retiring according to
// their status. An invalid pool has only retiring addresses.
func NewPoolSet(pools []v1alpha1.IPAddressPool) PoolSet {
	s := PoolSet{retiring: map[netip.Addr]string{}}
	for i := range pools {
		for _, a := range Retiring(&pools[i]) {
			s.retiring[a] = pools[i].Name
		}
		dhcp, _, _ := poolLeases(&pools[i])
		s.clients = append(s.clients, dhcp.Clients...)
		if p, err := Pool(&pools[i]); err == nil {
			s.pools = append(s.pools, p)
		}
	}
	overlaps := allocator.Overlaps(s.pools)
	slices.SortStableFunc(s.pools, func(x, y lb.Pool) int {
		return cmp.Or(cmp.Compare(overlaps[x.Name], overlaps[y.Name]), cmp.Compare(x.Name, y.Name))
	})
	return s
}

// Of returns the name of the pool of an address: the active pool whose spec has it, else another
// one whose spec has it, else the pool from which it is retiring.
func (s PoolSet) Of(a netip.Addr) (string, bool) {
	if name, ok := s.Holder(a); ok {
		return name, true
	}
	name, ok := s.retiring[a]
	return name, ok
}

// OfService returns the name of the pool of an address in the Service's status: the result of Of,
// else the pool that is recorded on the Service.
func (s PoolSet) OfService(svc *corev1.Service, a netip.Addr) (string, bool) {
	if name, ok := s.Of(a); ok {
		return name, true
	}
	name, ok := RecordedPools(svc)[a]
	return name, ok
}

// Holder returns the name of the pool whose spec has the address; an active pool comes first.
func (s PoolSet) Holder(a netip.Addr) (string, bool) {
	for i := range s.pools {
		if s.pools[i].Contains(a) {
			return s.pools[i].Name, true
		}
	}
	return "", false
}

// Assignment returns what speakers announce for the Service: the addresses in its status that a
// pool has, or had when they were assigned.
func Assignment(svc *corev1.Service, endpoints []discoveryv1.EndpointSlice, pools PoolSet) lb.Assignment {
	out := lb.Assignment{
		Service: Key(svc),
		Created: svc.CreationTimestamp.Time,
		Labels:  lb.LabelsOf(svc.Labels),
		Policy:  TrafficPolicy(svc),
		Ready:   ReadyNodes(endpoints),
		Always:  AlwaysAnnounced(svc),
	}
	for _, a := range IngressAddresses(svc) {
		if name, ok := pools.OfService(svc, a); ok {
			out.Grants = append(out.Grants, lb.Grant{Addr: a, Pool: name})
		}
	}
	out.Extras = pools.Extras(&out, OwnExtras(svc))
	return out
}

// ReadyNodes returns, for each address family, the sorted names of the nodes with an endpoint that
// may get traffic: a ready one or, if none of the family is ready on any node, one that still
// serves while it terminates (KEP-1669). An endpoint outside the cluster has no node and counts
// under the name "".
func ReadyNodes(endpoints []discoveryv1.EndpointSlice) lb.ReadyNodes {
	each := make([]EndpointNodes, len(endpoints))
	for i := range endpoints {
		each[i] = Endpoints(&endpoints[i])
	}
	return MayGetTraffic(each)
}

// EndpointNodes has the fields that are needed of an EndpointSlice: its address family, and the
// node, sorted, of each endpoint that is ready, or that still serves while it terminates. Family
// is 0 for a slice without IP addresses (addressType FQDN), which kube-proxy ignores.
type EndpointNodes struct {
	Family         lb.Family
	Ready, Serving []string
}

// Endpoints returns the EndpointNodes of the EndpointSlice.
func Endpoints(s *discoveryv1.EndpointSlice) EndpointNodes {
	var out EndpointNodes
	switch s.AddressType {
	case discoveryv1.AddressTypeIPv4:
		out.Family = lb.IPv4
	case discoveryv1.AddressTypeIPv6:
		out.Family = lb.IPv6
	default:
		return out
	}
	for i := range s.Endpoints {
		e := &s.Endpoints[i]
		node := ptr.Deref(e.NodeName, "")
		switch {
		case ptr.Deref(e.Conditions.Ready, true):
			out.Ready = append(out.Ready, node)
		case ptr.Deref(e.Conditions.Serving, false) && ptr.Deref(e.Conditions.Terminating, false):
			out.Serving = append(out.Serving, node)
		}
	}
	slices.Sort(out.Ready)
	slices.Sort(out.Serving)
	return out
}

// MayGetTraffic is ReadyNodes for the EndpointSlices of one Service.
func MayGetTraffic(endpoints []EndpointNodes) (out lb.ReadyNodes) {
	for _, f := range []lb.Family{lb.IPv4, lb.IPv6} {
		var ready, serving []string
		for _, e := range endpoints {
			if e.Family == f {
				ready, serving = append(ready, e.Ready...), append(serving, e.Serving...)
			}
		}
		if len(ready) == 0 {
			ready = serving
		}
		slices.Sort(ready)
		for i := 1; i < len(ready); i++ {
			if ready[i] != ready[i-1] {
				continue
			}
			if out.More == nil {
				out.More = map[lb.NodeFamily]int{}
			}
			out.More[lb.NodeFamily{Node: ready[i], Family: f}]++
		}
		out.Set(f, slices.Compact(ready))
	}
	return out
}
