// Package poolstatus updates the ledger when IPAddressPools change, and writes their status: the
// condition Ready, the addresses in use, those that are retiring, and the prefixes and leases.
package poolstatus

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/allocator"
	"github.com/fairlead-lb/fairlead/internal/controller/ledger"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/kube/apiconn"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

// writeEvery is the least time between two writes of one pool's status
// (invariant A6): a burst of assignments makes one write a second.
const writeEvery = time.Second

// Controller writes the status of IPAddressPools.
type Controller struct {
	client   client.Client
	ledger   *ledger.Ledger
	recorder events.EventRecorder
	now      func() time.Time
	writes   *kube.WriteLimit // by pool

	mu   sync.Mutex        // guards the field below
	seen map[string]string // pool -> the version that the ledger has
}

// New returns a Controller that does nothing until it is registered.
func New(c client.Client, l *ledger.Ledger, r events.EventRecorder, now func() time.Time) *Controller {
	return &Controller{client: c, ledger: l, recorder: r, now: now, seen: map[string]string{}, writes: kube.NewWriteLimit(writeEvery)}
}

// Name names the controller in logs and metrics.
func (c *Controller) Name() string { return "poolstatus" }

// +kubebuilder:rbac:groups=fairlead.dev,resources=ipaddresspools,verbs=list;watch;patch
// +kubebuilder:rbac:groups=fairlead.dev,resources=ipaddresspools/status,verbs=patch
// +kubebuilder:rbac:groups="",resources=services;nodes,verbs=list;watch
// +kubebuilder:rbac:groups=fairlead.dev,resources=speakers,verbs=list;watch
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch

// Register adds the controller to the manager.
func (c *Controller) Register(mgr ctrl.Manager) error {
	return ctrl.NewControllerManagedBy(mgr).
		Named(c.Name()).
		For(&v1alpha1.IPAddressPool{}).
		Watches(&v1alpha1.Speaker{}, handler.EnqueueRequestsFromMapFunc(c.dynamicPools)).
		WatchesRawSource(source.Func(c.watchUsage)).
		WithOptions(controller.Options{RateLimiter: apiconn.RateLimiter()}).
		Complete(c)
}

// watchUsage queues the pools whose usage changed.
func (c *Controller) watchUsage(_ context.Context, q workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
	c.ledger.OnUse(func(pool string) {
		q.Add(reconcile.Request{NamespacedName: types.NamespacedName{Name: pool}})
	})
	return nil
}

// Reconcile passes a changed spec on to the ledger and writes one pool's status.
func (c *Controller) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	if err := c.ledger.Restore(ctx); err != nil {
		return reconcile.Result{}, err
	}
	var pool v1alpha1.IPAddressPool
	err := c.client.Get(ctx, req.NamespacedName, &pool)
	if client.IgnoreNotFound(err) != nil {
		return reconcile.Result{}, fmt.Errorf("get IPAddressPool %s: %w", req.Name, err)
	}
	gone := err != nil
	if err := c.refresh(ctx, req.Name, &pool, gone); err != nil || gone {
		return reconcile.Result{}, err
	}
	usage, invalid, inEffect := c.ledger.Usage(pool.Name)
	if err := c.updateFinalizer(ctx, &pool, inUse(usage) || invalid == nil && len(pool.Status.Leases) > 0); err != nil {
		return reconcile.Result{}, ignoreOutdated(err)
	}
	if wait := c.writes.Wait(pool.Name, c.now()); wait > 0 {
		return reconcile.Result{RequeueAfter: wait}, nil
	}
	after := pool.DeepCopy()
	var result reconcile.Result
	var fault *lb.Fault
	if isDynamic(&pool) && invalid == nil {
		if fault, err = c.follow(ctx, after); err != nil {
			return reconcile.Result{}, err
		}
		c.writes.Written(pool.Name, c.now()) // also if nothing changes: every Speaker queues the pool
		result.RequeueAfter = recheckEvery
	}
	after.Status.Ranges = kube.Some(rangesOf(after), fewRanges)
	if inEffect {
		setUsage(&after.Status, usage)
	}
	ready, reason, message := c.readyCondition(&pool, usage, invalid, inEffect)
	if ready && fault != nil {
		ready, reason, message = false, fault.Reason, fault.Message
	}
	kube.SetCondition(&after.Status.Conditions, v1alpha1.ConditionReady, ready, reason, message, pool.Generation)
	if err := c.write(ctx, &pool, after); err != nil {
		return reconcile.Result{}, ignoreOutdated(err)
	}
	return result, nil
}

// ignoreOutdated drops the error of a write to a pool that was changed or deleted since it was
// read: the watch queues the pool again.
func ignoreOutdated(err error) error {
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return nil
	}
	return err
}

// refresh updates all pools of the ledger if the spec of this one changed.
func (c *Controller) refresh(ctx context.Context, name string, pool *v1alpha1.IPAddressPool, gone bool) error {
	version := ""
	if !gone {
		version = kube.PoolVersion(pool)
	}
	c.mu.Lock()
	known := !gone && c.seen[name] == version
	c.mu.Unlock()
	if known {
		return nil
	}
	var all v1alpha1.IPAddressPoolList
	if err := c.client.List(ctx, &all); err != nil {
		return fmt.Errorf("list IPAddressPools: %w", err)
	}
	c.ledger.SetPools(all.Items)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seen[name] = version
	if gone {
		delete(c.seen, name)
		c.writes.Forget(name)
	}
	return nil
}

// write patches the status if it changed, and records an event on Services whose addresses began to
// retire.
func (c *Controller) write(ctx context.Context, pool, after *v1alpha1.IPAddressPool) error {
	if equality.Semantic.DeepEqual(pool.Status, after.Status) {
		return nil
	}
	// Prefixes and leases follow from the last status, so that must be current.
	if err := c.client.Status().Patch(ctx, after, client.MergeFromWithOptions(pool, client.MergeFromWithOptimisticLock{})); err != nil {
		return fmt.Errorf("write status of IPAddressPool %s: %w", pool.Name, err)
	}
	c.writes.Written(pool.Name, c.now())
	retiring := map[string][]string{} // Service -> addresses
	for _, r := range after.Status.Retiring {
		if !slices.Contains(pool.Status.Retiring, r) {
			retiring[r.Service] = append(retiring[r.Service], r.Address)
		}
	}
	for service, addresses := range retiring {
		c.recordRetiring(ctx, service, addresses, pool)
	}
	return nil
}

// recordRetiring records an event on a Service whose addresses are retiring. The event refers to
// the pool: otherwise the recorder would merge the events of two pools.
func (c *Controller) recordRetiring(ctx context.Context, service string, addresses []string, pool *v1alpha1.IPAddressPool) {
	namespace, name, ok := strings.Cut(service, "/")
	var svc corev1.Service
	if !ok || c.client.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, &svc) != nil {
		return // a claim, or deleted meanwhile
	}
	c.recorder.Eventf(&svc, pool, corev1.EventTypeNormal, v1alpha1.EventRetiring, "Edit",
		"No longer in pool %q: %s; the Service keeps it until the Service is deleted or requests another", pool.Name, strings.Join(addresses, ", "))
}

// fewRanges is how many of its addresses a pool has in the line that kubectl get prints: it prints a
// list as JSON.
const fewRanges = 3

// inUse reports whether an address of the pool is assigned.
func inUse(u allocator.Usage) bool { return u.Assigned[lb.IPv4]+u.Assigned[lb.IPv6] > 0 }

// updateFinalizer adds the finalizer to a pool that is in use, and removes it otherwise.
func (c *Controller) updateFinalizer(ctx context.Context, pool *v1alpha1.IPAddressPool, inUse bool) error {
	change := controllerutil.RemoveFinalizer
	if inUse {
		if pool.DeletionTimestamp != nil {
			return nil // too late to add one
		}
		change = controllerutil.AddFinalizer
	}
	return kube.ChangeFinalizer(ctx, c.client, pool, change, v1alpha1.FinalizerPoolInUse)
}

// setUsage writes the counts and the retiring addresses into the status.
func setUsage(s *v1alpha1.IPAddressPoolStatus, u allocator.Usage) {
	s.AssignedIPv4, s.AssignedIPv6 = int64(u.Assigned[lb.IPv4]), int64(u.Assigned[lb.IPv6])
	s.AvailableIPv4, s.AvailableIPv6 = saturate(u.Available[lb.IPv4]), saturate(u.Available[lb.IPv6])
	s.Retiring = nil
	for _, r := range u.Retiring[:min(len(u.Retiring), v1alpha1.MaxRetiring)] {
		s.Retiring = append(s.Retiring, v1alpha1.RetiringAddress{Address: r.Addr.String(), Service: r.Holder.String()})
	}
}

func saturate(n uint64) int64 { return int64(min(n, math.MaxInt64)) }

// readyCondition returns the pool's Ready condition. inEffect says that the ledger has the pool,
// possibly with its last valid spec.
func (c *Controller) readyCondition(pool *v1alpha1.IPAddressPool, u allocator.Usage, invalid error, inEffect bool) (ready bool, reason, message string) {
	answerAll := c.ledger.HostsThatAnswerAll(pool.Name)
	switch {
	case pool.DeletionTimestamp != nil && !inUse(u):
		return false, v1alpha1.ReasonInUse, "being deleted; waits for " + strings.Join(pool.Finalizers, ", ")
	case pool.DeletionTimestamp != nil:
		return false, v1alpha1.ReasonInUse, "being deleted; waits for " + kube.Some(c.ledger.Users(pool.Name), 5)
	case invalid != nil && !inEffect:
		return false, v1alpha1.ReasonInvalid, invalid.Error()
	case invalid != nil:
		return false, v1alpha1.ReasonInvalid, invalid.Error() + "; the last valid spec stays in effect"
	case u.Overlaps != "":
		return false, v1alpha1.ReasonOverlap, fmt.Sprintf(
			"the older pool %q has some of the same addresses; this pool assigns none until spec.addresses of one of them is changed", u.Overlaps)
	case pool.Spec.Disabled:
		return false, v1alpha1.ReasonDisabled, "spec.disabled is true: the pool assigns nothing new; Services keep their addresses"
	case len(answerAll) > 0:
		return false, v1alpha1.ReasonHostAnswersAll, fmt.Sprintf(
			"another host, %s, answers for every address that was probed; Fairlead announces no address that it answers for, and probes another one only every %s",
			kube.Some(answerAll, 3), ledger.HostRetry)
	case len(u.Retiring) > 0:
		message = fmt.Sprintf("%d addresses in use are no longer in spec.addresses; see status.retiring", len(u.Retiring))
	default:
		message = "active"
	}
	return true, v1alpha1.ReasonAccepted, message + withheld(c.ledger.Withheld(pool.Name))
}

// fewWithheld is how many addresses that are not assigned a condition names.
const fewWithheld = 3

// withheld lists the addresses of the pool that are not assigned, because they are in use
// elsewhere.
func withheld(list []lb.Blocked) string {
	if len(list) == 0 {
		return ""
	}
	var words []string
	for _, b := range list {
		words = append(words, fmt.Sprintf("%s (%s)", b.Addr, b.Block))
	}
	return "; not assigned: " + kube.Some(words, fewWithheld)
}
