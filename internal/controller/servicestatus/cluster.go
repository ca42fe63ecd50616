package servicestatus

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/view"
)

// cluster is what conditions depend on. Services and EndpointSlices are read from the cache. The
// watches keep the rest up to date, and get the Services that a change affects.
type cluster struct {
	client client.Client
	class  kube.Class

	mu         sync.Mutex // guards the fields below
	configured bool       // live and pools have the pools, advertisements and peers of the cache
	pools      kube.PoolSet
	live       *view.Live
	dependents dependents
	shared     map[lb.Grant]announced // of addresses with several Services: only the first pays for all
}

func newCluster(c client.Client, class kube.Class) *cluster {
	return &cluster{client: c, class: class, live: view.NewLive(view.Objects{}), dependents: newDependents(), shared: map[lb.Grant]announced{}}
}

// setNode records a change of a Node or a Speaker. It returns the Services whose conditions depend
// on what changed of the node, and the addresses whose owner or conflicts changed.
func (k *cluster) setNode(node string, set func(*view.Live) view.Change) (services []types.NamespacedName, addresses []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	change := set(k.live)
	if len(k.dependents.nodes) == 0 { // the controller starts: all Services are queued
		return nil, nil
	}
	if change.Node || len(change.Addresses) > 0 {
		clear(k.shared)
	}
	if change.Node {
		services = k.dependents.of(node)
	}
	return services, change.Addresses
}

// reconfigure records a change of a pool, an advertisement or a peer, and returns all Services.
func (k *cluster) reconfigure() []types.NamespacedName {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.configured = false
	return k.dependents.all()
}

// servicesChanged records a change of a Service or its endpoints.
func (k *cluster) servicesChanged() {
	k.mu.Lock()
	defer k.mu.Unlock()
	clear(k.shared)
}

// forget drops a Service that has no condition.
func (k *cluster) forget(svc types.NamespacedName) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.dependents.remove(svc)
}

// announcements returns which nodes announce each of the Service's addresses that are from our
// pools, and what speakers have observed about them.
func (k *cluster) announcements(ctx context.Context, svc *corev1.Service) ([]announced, observed, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	key := client.ObjectKeyFromObject(svc)
	k.dependents.add(key)
	if err := k.configure(ctx); err != nil {
		return nil, nil, err
	}
	as, err := k.assignment(ctx, svc)
	if err != nil {
		return nil, nil, err
	}
	out := make([]announced, len(as.Grants))
	var nodes []string
	for i, g := range as.Grants {
		if out[i], err = k.announcement(ctx, as, g); err != nil {
			return nil, nil, err
		}
		out[i].elsewhere = out[i].announcement.WithoutEndpoints(&as)
		nodes = append(nodes, out[i].dependsOn...)
	}
	slices.Sort(nodes)
	k.dependents.set(key, slices.Compact(nodes))
	return out, observedFor(k.live, k.pools, &as, out), nil
}

// configure updates the pools, advertisements and peers if some have changed.
func (k *cluster) configure(ctx context.Context) error {
	if k.configured {
		return nil
	}
	var pools v1alpha1.IPAddressPoolList
	var adverts v1alpha1.L2AdvertisementList
	var routes v1alpha1.BGPAdvertisementList
	var peers v1alpha1.BGPPeerList
	for _, list := range []client.ObjectList{&pools, &adverts, &routes, &peers} {
		if err := k.client.List(ctx, list, client.UnsafeDisableDeepCopy); err != nil {
			return fmt.Errorf("list %T: %w", list, err)
		}
	}
	k.pools = kube.NewPoolSet(pools.Items)
	k.live.Configure(view.Objects{Pools: pools.Items, L2Advertisements: adverts.Items, BGPAdvertisements: routes.Items, BGPPeers: peers.Items})
	clear(k.shared)
	k.configured = true
	return nil
}

func (k *cluster) announcement(ctx context.Context, as lb.Assignment, g lb.Grant) (announced, error) {
	if known, ok := k.shared[g]; ok {
		return known, nil
	}
	users, err := k.users(ctx, as, g.Addr)
	if err != nil {
		return announced{}, err
	}
	found := announcementOf(k.live, users, g)
	if len(users) > 1 {
		k.shared[g] = found
	}
	return found, nil
}

// users returns the Services that have the address; as is one of them.
func (k *cluster) users(ctx context.Context, as lb.Assignment, a netip.Addr) ([]lb.Assignment, error) {
	var list corev1.ServiceList
	if err := k.client.List(ctx, &list, client.MatchingFields{byAddress: a.String()}, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list Services of %s: %w", a, err)
	}
	out := []lb.Assignment{as}
	for i := range list.Items {
		if svc := &list.Items[i]; kube.Key(svc) != as.Service && k.class.Handles(svc) {
			other, err := k.assignment(ctx, svc)
			if err != nil {
				return nil, err
			}
			out = append(out, other)
		}
	}
	return out, nil
}

// assignment returns the Service as speakers see it.
func (k *cluster) assignment(ctx context.Context, svc *corev1.Service) (lb.Assignment, error) {
	var endpoints discoveryv1.EndpointSliceList
	mine := client.MatchingFields{byService: svc.Name}
	if err := k.client.List(ctx, &endpoints, client.InNamespace(svc.Namespace), mine, client.UnsafeDisableDeepCopy); err != nil {
		return lb.Assignment{}, fmt.Errorf("list EndpointSlices of %s: %w", kube.Key(svc), err)
	}
	return kube.Assignment(svc, endpoints.Items, k.pools), nil
}
