// Package mirror keeps a copy of the API server's objects, as a plan needs them.
package mirror

import (
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/notify"
	"github.com/fairlead-lb/fairlead/internal/plan"
	"github.com/fairlead-lb/fairlead/internal/savedstate"
)

// Cluster is the latest state that the API server sent. It stays as it is while the API server is
// unavailable.
type Cluster struct {
	class   kube.Class
	node    string // this node
	changed notify.Signal
	listed  chan struct{} // closed when all kinds of objects were listed once
	mirrors mirrors
	saved   *savedstate.Writer // nil if nothing is saved

	mu        sync.Mutex // guards the fields below
	services  map[lb.ServiceKey]service
	endpoints map[lb.ServiceKey][]endpointSlice      // few of each Service
	serviceOf map[types.NamespacedName]lb.ServiceKey // by EndpointSlice
	slices    sliceFilter
	pools     map[string]v1alpha1.IPAddressPool
	adverts   map[string]v1alpha1.L2Advertisement
	nodes     map[string]lb.Node
	speakers  map[string]netip.AddrPort // node -> gossip endpoint
	gossip    gossipPlaces
	macs      macs
	disputed  map[string][]netip.Addr // node -> the addresses that its speaker does not announce, as another host uses them
	wanted    kube.SpeakerOrders      // orders of a user for this speaker
	names     map[string]string       // of nodes, so that each is stored once
	routers   routerObjects

	gossipTerm string // annotation of the gossip Secret; the last one if the Secret was deleted

	// The results of the last Fill, and what has changed since. Fill has returned them, so they are
	// not modified.
	assignments plan.Assignments
	version     uint64 // of the others below; incremented on every change
	parsed      []lb.L2Advertisement
	known       map[string]lb.Node
	set         kube.PoolSet
	facts       routerFacts
	changes     changes

	nearEndpoints bool // one of parsed prefers nodes with endpoints, so these matter with every policy
}

// changes is what changed since the last Fill.
type changes struct {
	services map[lb.ServiceKey]bool
	pools    bool
	adverts  bool
	nodes    bool
	routers  bool // objects that BGP depends on
}

// service has the fields that are needed of a Service with an address that Fairlead assigned.
type service struct {
	created time.Time
	labels  lb.Labels
	policy  lb.TrafficPolicy
	always  bool      // as in lb.Assignment
	extras  lb.Extras // kube.OwnExtras
	addrs   []netip.Addr
	pools   []string // of addrs, as recorded when they were assigned; "" if unknown
}

// endpointSlice has the fields that are needed of an EndpointSlice.
type endpointSlice struct {
	name string
	kube.EndpointNodes
}

// New returns the Cluster for the speaker of this node, whose gossip prefers this family.
func New(class kube.Class, node string, family lb.Family) *Cluster {
	w := &Cluster{
		class:     class,
		node:      node,
		changed:   notify.New(),
		listed:    make(chan struct{}),
		services:  map[lb.ServiceKey]service{},
		endpoints: map[lb.ServiceKey][]endpointSlice{},
		serviceOf: map[types.NamespacedName]lb.ServiceKey{},
		slices:    newSliceFilter(),
		pools:     map[string]v1alpha1.IPAddressPool{},
		adverts:   map[string]v1alpha1.L2Advertisement{},
		nodes:     map[string]lb.Node{},
		speakers:  map[string]netip.AddrPort{},
		gossip:    newGossipPlaces(family),
		macs:      macs{of: map[string][]string{}},
		disputed:  map[string][]netip.Addr{},
		names:     map[string]string{},
		routers:   newRouterObjects(),
		version:   1, // 0 means that changes are not counted
		set:       kube.NewPoolSet(nil),
		changes:   changes{services: map[lb.ServiceKey]bool{}},
	}
	w.mirrors = newMirrors(w)
	return w
}

// Changed receives after a change that can alter what is announced.
func (w *Cluster) Changed() <-chan struct{} { return w.changed }

// Listed is closed when all kinds of objects were listed once.
func (w *Cluster) Listed() <-chan struct{} { return w.listed }

// The set methods store an object; if gone is true, it was deleted and only its name is known. They
// report whether that can change what is announced: most changes in a cluster cannot.

func (w *Cluster) setService(svc *corev1.Service, gone bool) bool {
	key := kube.Key(svc)
	before, had := w.services[key]
	var record kube.Record
	var addrs []netip.Addr
	if !gone && w.class.Handles(svc) {
		record = kube.RecordOf(svc)
		addrs = assignedAddresses(svc, record, before.addrs)
	}
	if len(addrs) == 0 {
		delete(w.services, key)
		return had && w.changes.service(key)
	}
	after := service{
		created: svc.CreationTimestamp.Time, labels: lb.LabelsOf(svc.Labels), policy: kube.TrafficPolicy(svc),
		always: kube.AlwaysAnnounced(svc), extras: kube.OwnExtras(svc), addrs: addrs, pools: make([]string, len(addrs)),
	}
	for i, a := range addrs {
		e, _ := record.Of(a)
		after.pools[i] = e.Pool
	}
	w.services[key] = after
	w.slices.need(key.Name)
	return (!had || !reflect.DeepEqual(before, after)) && w.changes.service(key)
}

// assignedAddresses returns the addresses of a Service: those in its status, and those of before
// that are still in its record. Another controller has overwritten the status of the latter; when
// Fairlead's controller releases an address, it removes both at once (ADR 0050).
func assignedAddresses(svc *corev1.Service, record kube.Record, before []netip.Addr) []netip.Addr {
	addrs := kube.IngressAddresses(svc)
	for _, a := range record.Addresses() {
		if slices.Contains(before, a) && !slices.Contains(addrs, a) {
			addrs = append(addrs, a)
		}
	}
	return addrs
}

func (w *Cluster) setEndpoints(s *discoveryv1.EndpointSlice, gone bool) (matters bool) {
	name := nameOf(s)
	key := lb.ServiceKey{Namespace: s.Namespace, Name: s.Labels[discoveryv1.LabelServiceName]}
	if before, had := w.serviceOf[name]; had && (gone || before != key) {
		delete(w.serviceOf, name)
		matters = w.dropSlice(before, s.Name)
	}
	if !gone {
		w.serviceOf[name] = key
		matters = w.putSlice(key, s) || matters
	}
	return matters
}

func (w *Cluster) dropSlice(of lb.ServiceKey, name string) bool {
	if left := slices.DeleteFunc(w.endpoints[of], func(e endpointSlice) bool { return e.name == name }); len(left) > 0 {
		w.endpoints[of] = left
	} else {
		delete(w.endpoints, of)
	}
	return w.endpointsChanged(of)
}

func (w *Cluster) putSlice(of lb.ServiceKey, s *discoveryv1.EndpointSlice) bool {
	all := w.endpoints[of]
	after := endpointSlice{name: s.Name, EndpointNodes: kube.Endpoints(s)}
	w.intern(after.Ready)
	w.intern(after.Serving)
	switch before := slices.IndexFunc(all, func(e endpointSlice) bool { return e.name == s.Name }); {
	case before < 0:
		w.endpoints[of] = append(slices.Clip(all), after)
	case reflect.DeepEqual(all[before], after):
		return false
	default:
		all[before] = after
	}
	return w.endpointsChanged(of)
}

// endpointsChanged records that the endpoints of a Service changed, and reports whether that
// matters. With externalTrafficPolicy Cluster, most changes of pods do not change what is
// announced.
func (w *Cluster) endpointsChanged(of lb.ServiceKey) bool {
	svc, ours := w.services[of]
	if !ours {
		return false
	}
	as, given := w.assignments.Get(of)
	if given && !w.changes.services[of] && as.Ready.Equal(w.readyNodes(of, svc.policy)) {
		return false
	}
	return w.changes.service(of)
}

// anywhere is the list of ready nodes of a Service for which it does not matter which these are.
var anywhere = []string{lb.AnyNode}

// readyNodes returns Assignment.Ready of a Service.
func (w *Cluster) readyNodes(of lb.ServiceKey, policy lb.TrafficPolicy) lb.ReadyNodes {
	nodes := make([]kube.EndpointNodes, len(w.endpoints[of]))
	for i, e := range w.endpoints[of] {
		nodes[i] = e.EndpointNodes
	}
	ready := kube.MayGetTraffic(nodes)
	if policy == lb.TrafficCluster {
		ready.More = nil
		for _, f := range []lb.Family{lb.IPv4, lb.IPv6} {
			if len(ready.Of(f)) > 0 && !w.nearEndpoints {
				ready.Set(f, anywhere)
			}
		}
	}
	return ready
}

// intern replaces the names by those that are stored already: there are many endpoints, and few
// nodes.
func (w *Cluster) intern(names []string) {
	for i, n := range names {
		if _, ok := w.names[n]; !ok {
			w.names[n] = n
		}
		names[i] = w.names[n]
	}
}

func (w *Cluster) setNode(n *corev1.Node, gone bool) bool {
	matters := record(w.nodes, n.Name, kube.Node(n), gone, func(x, y lb.Node) bool { return reflect.DeepEqual(x, y) })
	if n.Name == w.node {
		w.setOwnNode(n, gone)
	}
	w.changes.nodes = w.changes.nodes || matters
	return w.gossip.setNode(n, gone) || matters
}

func (w *Cluster) setPool(p *v1alpha1.IPAddressPool, gone bool) bool {
	matters := record(w.pools, p.Name, *p, gone, func(x, y v1alpha1.IPAddressPool) bool {
		return kube.PoolVersion(&x) == kube.PoolVersion(&y) && maps.Equal(x.Labels, y.Labels) && slices.Equal(x.Status.Retiring, y.Status.Retiring)
	})
	w.changes.pools = w.changes.pools || matters
	return matters
}

func (w *Cluster) setAdvertisement(a *v1alpha1.L2Advertisement, gone bool) bool {
	matters := recordSpec(w.adverts, a, gone)
	w.changes.adverts = w.changes.adverts || matters
	return matters
}

// record stores an object in a map, or deletes it, and reports whether that is a change.
func record[T any](m map[string]T, name string, after T, gone bool, same func(before, after T) bool) bool {
	before, had := m[name]
	if gone {
		delete(m, name)
		return had
	}
	m[name] = after
	return !had || !same(before, after)
}

// recordSpec is record for an object of which only the spec matters.
func recordSpec[T any, P interface {
	*T
	client.Object
}](m map[string]T, o P, gone bool) bool {
	return record(m, o.GetName(), *o, gone, func(x, y T) bool { return sameSpec(P(&x), P(&y)) })
}

// sameSpec reports whether both are the same object, and its spec has not changed.
func sameSpec(x, y client.Object) bool {
	return x.GetUID() == y.GetUID() && x.GetGeneration() == y.GetGeneration()
}

// service records that the Service changed. It returns true, as that matters.
func (c *changes) service(key lb.ServiceKey) bool {
	c.services[key] = true
	return true
}

// GossipSecret returns the data of the gossip Secret, nil if it does not exist, and its term.
func (w *Cluster) GossipSecret() (data map[string][]byte, term string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.routers.secrets.Data[kube.GossipSecret], w.gossipTerm
}

// Fill adds the cluster's state to the snapshot, and returns the version of everything but the
// assignments. It recomputes what has changed since the last call.
func (w *Cluster) Fill(s *plan.Snapshot) uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := &w.changes
	if c.pools || c.adverts {
		w.parse()
	}
	w.assign()
	if c.nodes {
		w.known = maps.Clone(w.nodes)
	}
	if c.pools || c.nodes || c.routers {
		w.facts = w.routers.facts(w.node, w.known, w.pools)
	}
	if c.pools || c.adverts || c.nodes || c.routers {
		w.version++
		c.pools, c.adverts, c.nodes, c.routers = false, false, false, false
	}
	s.Assignments, s.Advertisements, s.Nodes = w.assignments, w.parsed, w.known
	s.BGPAdvertisements, s.Peers, s.PeerFamily = w.facts.adverts, w.facts.peersOf, w.facts.only
	return w.version
}

// PoolSet returns the pools of the last Fill.
func (w *Cluster) PoolSet() kube.PoolSet {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.set
}

// NamedInterfaces returns the names and patterns of interfaces in the L2Advertisements.
func (w *Cluster) NamedInterfaces() (out []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := range w.parsed {
		out = append(out, w.parsed[i].Interfaces...)
	}
	return out
}

// parse converts the pools and the advertisements.
func (w *Cluster) parse() {
	pools := slices.Collect(maps.Values(w.pools))
	w.set = kube.NewPoolSet(pools)
	w.parsed = nil
	for _, name := range slices.Sorted(maps.Keys(w.adverts)) {
		advert := w.adverts[name]
		// An invalid one has no effect, and a condition that says so.
		if a, err := kube.L2Advertisement(&advert, pools); err == nil {
			w.parsed = append(w.parsed, a)
		}
	}
}

// assign updates the assignments: those of the Services that changed, or all if the pools did, or
// whether the nodes of all endpoints matter.
func (w *Cluster) assign() {
	near := slices.ContainsFunc(w.parsed, func(a lb.L2Advertisement) bool { return a.PreferEndpoints })
	if w.changes.pools || near != w.nearEndpoints {
		w.nearEndpoints = near
		for key := range w.services {
			w.changes.services[key] = true
		}
	}
	if len(w.changes.services) == 0 {
		return
	}
	for key := range w.changes.services {
		svc, there := w.services[key]
		if !there {
			w.assignments = w.assignments.Without(key)
			continue
		}
		after := w.assignment(key, svc)
		if before, had := w.assignments.Get(key); !had || !before.Equal(after) {
			w.assignments = w.assignments.With(key, after)
		}
	}
	w.changes.services = map[lb.ServiceKey]bool{} // clear would take as long as after the largest change
}

// assignment returns what speakers announce for the Service.
func (w *Cluster) assignment(key lb.ServiceKey, svc service) *lb.Assignment {
	as := &lb.Assignment{Service: key, Created: svc.created, Labels: svc.labels, Policy: svc.policy, Always: svc.always}
	for i, a := range svc.addrs {
		pool, ok := w.set.Of(a)
		if !ok {
			pool = svc.pools[i]
		}
		if pool != "" {
			as.Grants = append(as.Grants, lb.Grant{Addr: a, Pool: pool})
		}
	}
	as.Ready, as.Extras = w.readyNodes(key, svc.policy), w.set.Extras(as, svc.extras)
	return as
}
