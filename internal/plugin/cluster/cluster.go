package cluster

import (
	"net/netip"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/controller/ledger"
	"github.com/fairlead-lb/fairlead/internal/election"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/plan"
	"github.com/fairlead-lb/fairlead/internal/view"
)

// Cluster has the objects of a cluster, and what the controller and the speakers compute from them.
type Cluster struct {
	Objects
	Install
	// View is the snapshot that speakers decide on. Its owners are the nodes that report to
	// announce an address by layer 2.
	View    view.View
	PoolSet kube.PoolSet
	Users   map[netip.Addr][]lb.Assignment // the Services to which Fairlead assigned an address
	// APIServers are the addresses of the API server that Fairlead announces, as view.Live.APIServers.
	APIServers map[string][]string

	services  map[lb.ServiceKey]*corev1.Service
	endpoints map[lb.ServiceKey][]discoveryv1.EndpointSlice

	mu    sync.Mutex
	book  *ledger.Ledger                   // guarded by mu: restored from the objects; nil before its first use
	found map[netip.Addr]view.Announcement // guarded by mu: a cache, as several reports need the same
}

// New returns the Cluster of these objects.
func New(o Objects, in Install) *Cluster {
	o.Speakers = slices.Clone(o.Speakers)
	for i := range o.Speakers {
		o.Speakers[i] = *kube.UpgradeSpeaker(&o.Speakers[i])
	}
	if o.Lacks(KindNodes) { // reports name them; what depends on their labels is skipped
		for i := range o.Speakers {
			o.Nodes = append(o.Nodes, corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: o.Speakers[i].Name}})
		}
	}
	c := &Cluster{
		Objects: o, Install: in, PoolSet: kube.NewPoolSet(o.Pools), Users: map[netip.Addr][]lb.Assignment{},
		services: map[lb.ServiceKey]*corev1.Service{}, endpoints: map[lb.ServiceKey][]discoveryv1.EndpointSlice{}, found: map[netip.Addr]view.Announcement{},
	}
	live := view.NewLive(view.Objects{
		Pools: o.Pools, L2Advertisements: o.L2Advertisements, BGPAdvertisements: o.BGPAdvertisements, BGPPeers: o.BGPPeers,
		Nodes: o.Nodes, Speakers: o.Speakers,
	})
	c.View, c.APIServers = live.View, live.APIServers()
	for i := range o.Endpoints {
		key := lb.ServiceKey{Namespace: o.Endpoints[i].Namespace, Name: o.Endpoints[i].Labels[discoveryv1.LabelServiceName]}
		c.endpoints[key] = append(c.endpoints[key], o.Endpoints[i])
	}
	for i := range o.Services {
		svc := &o.Services[i]
		c.services[kube.Key(svc)] = svc
		if !in.Class.Handles(svc) {
			continue
		}
		if as := kube.Assignment(svc, c.endpoints[kube.Key(svc)], c.PoolSet); len(as.Grants) > 0 {
			c.View.Assignments = c.View.Assignments.With(as.Service, &as)
		}
	}
	for as := range c.View.Assignments.Values() {
		for _, g := range as.Grants {
			c.Users[g.Addr] = append(c.Users[g.Addr], *as)
		}
	}
	c.View.Joined, c.View.Known, c.View.Records = true, len(c.View.Speakers), c.records()
	return c
}

// records returns ownership records according to the Speakers. An owner that can no longer announce
// its address counts too, as after a failure of its node.
func (c *Cluster) records() map[netip.Addr]election.Record {
	out := map[netip.Addr]election.Record{}
	for a := range c.Users {
		if o, ok := c.View.Owners[a.String()]; ok {
			out[a] = election.Record{Owner: o.Node, Epoch: 1}
		}
	}
	return out
}

// Selects reports whether findings are about the Service: Fairlead handles it, and the user did not
// select another namespace. Others matter too, as they have addresses.
func (c *Cluster) Selects(svc *corev1.Service) bool {
	return c.Class.Handles(svc) && (c.Only == "" || svc.Namespace == c.Only)
}

// Service returns the Service, or nil.
func (c *Cluster) Service(key lb.ServiceKey) *corev1.Service { return c.services[key] }

// EndpointsOf returns the EndpointSlices of a Service.
func (c *Cluster) EndpointsOf(key lb.ServiceKey) []discoveryv1.EndpointSlice { return c.endpoints[key] }

// Age returns how long before the reading of the cluster that was, formatted as by kubectl: "5m". A
// time in the future, from a node whose clock is ahead, counts as the present.
func (c *Cluster) Age(t metav1.Time) string {
	if t.IsZero() {
		return "an unknown time"
	}
	return duration.HumanDuration(max(0, c.Read.Sub(t.Time)))
}

// Speaker returns the Speaker of a node, or nil.
func (c *Cluster) Speaker(node string) *v1alpha1.Speaker {
	i := slices.IndexFunc(c.Speakers, func(s v1alpha1.Speaker) bool { return s.Name == node })
	if i < 0 {
		return nil
	}
	return &c.Speakers[i]
}

// Pool returns the IPAddressPool, or nil.
func (c *Cluster) Pool(name string) *v1alpha1.IPAddressPool {
	i := slices.IndexFunc(c.Pools, func(p v1alpha1.IPAddressPool) bool { return p.Name == name })
	if i < 0 {
		return nil
	}
	return &c.Pools[i]
}

// Addresses returns the addresses that Fairlead assigned to Services, sorted.
func (c *Cluster) Addresses() []netip.Addr {
	out := make([]netip.Addr, 0, len(c.Users))
	for a := range c.Users {
		out = append(out, a)
	}
	slices.SortFunc(out, netip.Addr.Compare)
	return out
}

// Grant returns an address as it is assigned to its first Service.
func (c *Cluster) Grant(a netip.Addr) (lb.Grant, bool) {
	for _, as := range c.Users[a] {
		for _, g := range as.Grants {
			if g.Addr == a {
				return g, true
			}
		}
	}
	return lb.Grant{}, false
}

// PoolHas reports whether the spec of the pool has the address.
func (c *Cluster) PoolHas(pool string, a netip.Addr) bool {
	if p := c.Pool(pool); p != nil {
		if parsed, err := kube.Pool(p); err == nil {
			return parsed.Contains(a) || slices.ContainsFunc(parsed.Prefixes.Preferred, func(in netip.Prefix) bool { return in.Contains(a) })
		}
	}
	return false
}

// ClaimOf returns the claim that keeps the address, or nil.
func (c *Cluster) ClaimOf(a netip.Addr) *v1alpha1.IPAddressClaim {
	for i := range c.Claims {
		if addrs, _ := kube.ClaimAddresses(&c.Claims[i]); slices.Contains(addrs, a) {
			return &c.Claims[i]
		}
	}
	return nil
}

// Announcement returns which nodes announce an address of Services, and why others do not. Callers
// must not modify the result, which is cached.
func (c *Cluster) Announcement(g lb.Grant) view.Announcement {
	c.mu.Lock()
	defer c.mu.Unlock()
	a, known := c.found[g.Addr]
	if !known {
		a = c.View.Announcement(c.Users[g.Addr], g)
		c.found[g.Addr] = a
	}
	return a
}

// Plan returns the current plan of a node's speaker.
func (c *Cluster) Plan(node string) plan.Plan {
	s := c.View.Snapshot
	s.Node = node
	return plan.Make(s)
}
