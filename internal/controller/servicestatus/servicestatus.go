// Package servicestatus writes on each Service which nodes announce its addresses, or why none
// does.
package servicestatus

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/controller/ledger"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/kube/apiconn"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/metrics"
)

// Controller writes the Announced condition of Services.
type Controller struct {
	client client.Client
	class  kube.Class
	events events.EventRecorder
	ledger *ledger.Ledger
	now    func() time.Time

	cluster *cluster
	history *history
}

// New returns a Controller that does nothing until it is registered.
func New(c client.Client, l *ledger.Ledger, class kube.Class, r events.EventRecorder, now func() time.Time) *Controller {
	return &Controller{client: c, ledger: l, class: class, events: r, now: now, cluster: newCluster(c, class), history: newHistory()}
}

// Name names the controller in logs and metrics.
func (c *Controller) Name() string { return "servicestatus" }

// +kubebuilder:rbac:groups="",resources=services;nodes,verbs=list;watch
// +kubebuilder:rbac:groups="",resources=services/status,verbs=patch
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch
// +kubebuilder:rbac:groups=discovery.k8s.io,resources=endpointslices,verbs=list;watch
// +kubebuilder:rbac:groups=fairlead.dev,resources=ipaddresspools;l2advertisements;bgpadvertisements;bgppeers;speakers,verbs=list;watch

// Register adds the controller to the manager.
func (c *Controller) Register(mgr ctrl.Manager) error {
	for _, i := range indexes {
		if err := mgr.GetFieldIndexer().IndexField(context.Background(), i.Of, i.Field, i.Values); err != nil {
			return fmt.Errorf("index %T by %s: %w", i.Of, i.Field, err)
		}
	}
	all := handler.EnqueueRequestsFromMapFunc(c.allServices)
	spec := builder.WithPredicates(predicate.Or[client.Object](predicate.GenerationChangedPredicate{}, predicate.LabelChangedPredicate{}))
	return ctrl.NewControllerManagedBy(mgr).
		Named(c.Name()).
		For(&corev1.Service{}, builder.WithPredicates(c.serviceChanged())).
		Watches(&discoveryv1.EndpointSlice{}, handler.EnqueueRequestsFromMapFunc(c.serviceOf)).
		// The controller starts to reconcile when all Nodes and Speakers have passed these.
		Watches(&corev1.Node{}, onChange(c.nodeChanged)).
		Watches(&v1alpha1.Speaker{}, onChange(c.speakerChanged)).
		Watches(&v1alpha1.L2Advertisement{}, all, spec).
		Watches(&v1alpha1.BGPAdvertisement{}, all, spec).
		Watches(&v1alpha1.BGPPeer{}, all, spec).
		Watches(&v1alpha1.IPAddressPool{}, all, builder.WithPredicates(poolChanged)).
		WithOptions(controller.Options{RateLimiter: apiconn.RateLimiter()}).
		Complete(c)
}

// Reconcile writes one Service's Announced condition.
func (c *Controller) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	c.ledger.WaitForBurst(ctx)
	var svc corev1.Service
	switch err := c.client.Get(ctx, req.NamespacedName, &svc); {
	case client.IgnoreNotFound(err) != nil:
		return reconcile.Result{}, fmt.Errorf("get Service %s: %w", req, err)
	case err == nil && kube.Overwritten(&svc):
		return reconcile.Result{}, nil // speakers keep announcing; the assign controller reports it
	case err != nil || !c.concerns(&svc):
		c.history.forget(req.NamespacedName)
		c.cluster.forget(req.NamespacedName)
		return reconcile.Result{}, nil
	}
	found, seen, err := c.cluster.announcements(ctx, &svc)
	if err != nil {
		return reconcile.Result{}, err
	}
	if len(found) > 0 {
		return c.report(ctx, &svc, conditionFor(found, c.ledger.Blocked(kube.Key(&svc).Holder())), seen)
	}
	if len(kube.IngressAddresses(&svc)) > 0 {
		return reconcile.Result{}, nil // Fairlead assigned none of its addresses
	}
	c.history.forget(req.NamespacedName)
	after := svc.DeepCopy()
	kube.RemoveAnnouncement(after)
	return reconcile.Result{}, c.write(ctx, &svc, after)
}

// report writes the condition, unless it may be outdated in a moment, and an event if its reason has
// changed or a conflict is new: kubectl describe shows events, and not the conditions of a Service.
func (c *Controller) report(ctx context.Context, svc *corev1.Service, cond condition, seen observed) (reconcile.Result, error) {
	key := client.ObjectKeyFromObject(svc)
	if wait := c.history.missing(key, cond.pending, c.now()); wait > 0 {
		return reconcile.Result{RequeueAfter: wait}, nil
	}
	isNew := c.history.record(key, &cond)
	isNew = isNew || cond.reason == lb.ReasonConflict && conditionReason(svc) != cond.reason.String()
	retry := c.settleConflicts(svc, &cond)
	after := svc.DeepCopy()
	kube.SetCondition(&after.Status.Conditions, v1alpha1.ConditionAnnounced, cond.announced, cond.reason.String(), cond.message, svc.Generation)
	seen.setConditions(after)
	if err := c.write(ctx, svc, after); err != nil {
		return reconcile.Result{}, err
	}
	c.recordFailures(svc, after)
	if note := c.history.moved(key, cond.owners, c.now()); note != "" {
		c.events.Eventf(svc, nil, corev1.EventTypeNormal, v1alpha1.EventOwnerChanged, "Announce", "%s", note)
	}
	if isNew {
		c.history.eventSent(key, cond.reason)
		c.events.Eventf(svc, nil, corev1.EventTypeWarning, v1alpha1.EventConflict, "Announce", "%s", cond.message)
		return reconcile.Result{RequeueAfter: retry}, nil
	}
	due, wait := c.history.eventDue(key, cond.reason, lb.ReasonFrom(conditionReason(svc)), c.now())
	switch {
	case due && cond.announced:
		c.events.Eventf(svc, nil, corev1.EventTypeNormal, v1alpha1.EventAnnounced, "Announce", "%s", cond.message)
	case due:
		c.events.Eventf(svc, nil, corev1.EventTypeWarning, v1alpha1.EventNotAnnounced, "Announce", "%s", cond.withFix())
	case retry == 0:
		retry = wait
	}
	return reconcile.Result{RequeueAfter: retry}, nil
}

// write patches the status if it changed. The watch queues a Service again that was changed since
// it was read.
func (c *Controller) write(ctx context.Context, before, after *corev1.Service) error {
	patch := kube.StatusPatch(before, after)
	if patch == nil {
		return nil
	}
	if err := c.client.Status().Patch(ctx, after, patch); err != nil && !apierrors.IsConflict(err) && !apierrors.IsNotFound(err) {
		return fmt.Errorf("write status of Service %s: %w", kube.Key(before), err)
	}
	return nil
}

// settleConflicts has the ledger record which of the Service's addresses other hosts used first,
// and which none uses. If a host answers for every address, the Service keeps its addresses, and
// the condition and an event say so. It returns when to check again.
func (c *Controller) settleConflicts(svc *corev1.Service, cond *condition) (retry time.Duration) {
	for _, a := range cond.free {
		c.ledger.ConflictEnded(a)
	}
	for _, t := range cond.taken {
		conflict := c.ledger.Conflict(t.addr, t.mac)
		if !conflict.AnswersAll {
			continue
		}
		text := fmt.Sprintf("the host %s answers for every address that was tried, so the Service keeps %s, and another is tried only every %s",
			t.mac, t.addr, ledger.HostRetry)
		cond.message += "; " + text
		retry = conflict.Retry
		if conflict.First {
			c.events.Eventf(svc, nil, corev1.EventTypeWarning, v1alpha1.EventConflict, "Announce", "%s", text)
		}
	}
	return retry
}

// conditionReason returns the reason of the Service's Announced condition, or "".
func conditionReason(svc *corev1.Service) string {
	if c := meta.FindStatusCondition(svc.Status.Conditions, v1alpha1.ConditionAnnounced); c != nil {
		return c.Reason
	}
	return ""
}

// Unannounced returns how many Services are not announced, by reason.
func (c *Controller) Unannounced() map[lb.Reason]int { return c.history.reasons() }

// Degraded returns how many announced Services have less than they ask for, by reason.
func (c *Controller) Degraded() map[metrics.Degradation]int { return c.history.degraded() }
