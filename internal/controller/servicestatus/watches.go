package servicestatus

import (
	"context"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/view"
)

// index is an index of the cache: objects of a type by a value.
type index struct {
	Of     client.Object
	Field  string
	Values client.IndexerFunc
}

const (
	byAddress = "address" // Services by the addresses in their status: some share one
	byService = "service" // EndpointSlices by the name of their Service
)

// indexes are the indexes of the cache. Without them, a look-up would read all objects.
var indexes = []index{
	{&corev1.Service{}, byAddress, func(o client.Object) (out []string) {
		for _, a := range kube.IngressAddresses(o.(*corev1.Service)) {
			out = append(out, a.String())
		}
		return out
	}},
	{&discoveryv1.EndpointSlice{}, byService, func(o client.Object) []string {
		return []string{o.GetLabels()[discoveryv1.LabelServiceName]}
	}},
}

type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]

// concerns reports whether the object has, or had, an address. Others are not queued.
func (c *Controller) concerns(o client.Object) bool {
	svc, ok := o.(*corev1.Service)
	return ok && c.class.Handles(svc) &&
		(len(svc.Status.LoadBalancer.Ingress) > 0 || meta.FindStatusCondition(svc.Status.Conditions, v1alpha1.ConditionAnnounced) != nil)
}

// serviceChanged is concerns, and also records changes that matter to Services with the same
// address.
func (c *Controller) serviceChanged() predicate.Funcs {
	f := predicate.NewPredicateFuncs(func(o client.Object) bool {
		c.cluster.servicesChanged()
		return c.concerns(o)
	})
	f.UpdateFunc = func(e event.UpdateEvent) bool {
		before, after := e.ObjectOld.(*corev1.Service), e.ObjectNew.(*corev1.Service)
		if c.class.Handles(before) != c.class.Handles(after) || !maps.Equal(before.Labels, after.Labels) || kube.AlwaysAnnounced(before) != kube.AlwaysAnnounced(after) ||
			kube.TrafficPolicy(before) != kube.TrafficPolicy(after) || !slices.Equal(kube.IngressAddresses(before), kube.IngressAddresses(after)) {
			c.cluster.servicesChanged()
		}
		return c.concerns(after)
	}
	return f
}

// poolChanged ignores changes of a pool's usage.
var poolChanged = predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
	before, after := e.ObjectOld.(*v1alpha1.IPAddressPool), e.ObjectNew.(*v1alpha1.IPAddressPool)
	return kube.PoolVersion(before) != kube.PoolVersion(after) || !maps.Equal(before.Labels, after.Labels)
}}

func (c *Controller) serviceOf(_ context.Context, o client.Object) []reconcile.Request {
	c.cluster.servicesChanged()
	name := types.NamespacedName{Namespace: o.GetNamespace(), Name: o.GetLabels()[discoveryv1.LabelServiceName]}
	return []reconcile.Request{{NamespacedName: name}}
}

func (c *Controller) allServices(context.Context, client.Object) (out []reconcile.Request) {
	for _, svc := range c.cluster.reconfigure() {
		out = append(out, reconcile.Request{NamespacedName: svc})
	}
	return out
}

// onChange calls changed with each object that is created, updated or deleted; after is nil for the
// last.
func onChange(changed func(ctx context.Context, q queue, name string, after client.Object)) handler.Funcs {
	return handler.Funcs{
		CreateFunc: func(ctx context.Context, e event.CreateEvent, q queue) { changed(ctx, q, e.Object.GetName(), e.Object) },
		UpdateFunc: func(ctx context.Context, e event.UpdateEvent, q queue) {
			changed(ctx, q, e.ObjectNew.GetName(), e.ObjectNew)
		},
		DeleteFunc: func(ctx context.Context, e event.DeleteEvent, q queue) { changed(ctx, q, e.Object.GetName(), nil) },
	}
}

func (c *Controller) nodeChanged(ctx context.Context, q queue, name string, after client.Object) {
	n, _ := after.(*corev1.Node)
	c.enqueueAffected(ctx, q, name, func(v *view.Live) view.Change { return v.SetNode(name, n) })
}

func (c *Controller) speakerChanged(ctx context.Context, q queue, name string, after client.Object) {
	s, _ := after.(*v1alpha1.Speaker)
	c.enqueueAffected(ctx, q, name, func(v *view.Live) view.Change { return v.SetSpeaker(name, s) })
}

// enqueueAffected queues the Services that a change of a node's objects affects.
func (c *Controller) enqueueAffected(ctx context.Context, q queue, node string, set func(*view.Live) view.Change) {
	services, addresses := c.cluster.setNode(node, set)
	for _, svc := range services {
		q.Add(reconcile.Request{NamespacedName: svc})
	}
	for _, a := range addresses {
		c.enqueueUsers(ctx, q, a)
	}
}

// enqueueUsers queues the Services that have the address: a Speaker object lists only the
// first few.
func (c *Controller) enqueueUsers(ctx context.Context, q queue, address string) {
	var list corev1.ServiceList
	if err := c.client.List(ctx, &list, client.MatchingFields{byAddress: address}, client.UnsafeDisableDeepCopy); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot list the Services of an address", "address", address)
		return
	}
	for i := range list.Items {
		q.Add(reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&list.Items[i])})
	}
}
