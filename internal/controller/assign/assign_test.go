package assign

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr/funcr"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/controller/controllertest"
	"github.com/fairlead-lb/fairlead/internal/controller/ledger"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/metrics"
)

// office has the controller and an API server.
type office struct {
	*Controller
	api *controllertest.API
	t   *testing.T
}

func open(t *testing.T, objects ...client.Object) *office {
	t.Helper()
	api := controllertest.NewAPI(t, append(objects, controllertest.Namespace())...)
	class := kube.Class{Name: v1alpha1.LoadBalancerClass, Classless: true}
	book := ledger.New(api, class, time.Now)
	return &office{New(api, api, book, class, api, metrics.NewController(prometheus.NewRegistry())), api, t}
}

// reconcile reconciles a Service, and returns its addresses and the reason of its condition.
func (o *office) reconcile(svc *corev1.Service) string {
	o.t.Helper()
	if _, err := o.Reconcile(o.t.Context(), reconcile.Request{NamespacedName: client.ObjectKeyFromObject(svc)}); err != nil {
		o.t.Fatal(err)
	}
	if o.api.Gone(svc) {
		return "gone"
	}
	o.api.Read(svc)
	var out []string
	for _, in := range svc.Status.LoadBalancer.Ingress {
		out = append(out, in.IP)
	}
	if c := meta.FindStatusCondition(svc.Status.Conditions, v1alpha1.ConditionAddressAssigned); c != nil {
		out = append(out, c.Reason)
	}
	return strings.Join(out, " ")
}

func (o *office) expect(svc *corev1.Service, why, want string) {
	o.t.Helper()
	if got := o.reconcile(svc); got != want {
		o.t.Errorf("%s: got %q, want %q", why, got, want)
	}
}

func (o *office) expectEvents(why string, want ...string) {
	o.t.Helper()
	got := o.api.Recorded()
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		o.t.Errorf("%s: events %q, want %q", why, got, want)
	}
}

func TestAssign(t *testing.T) {
	svc := controllertest.Service("web")
	o := open(t, controllertest.Pool("lan", "192.0.2.0/31"), svc)
	o.expect(svc, "new", "192.0.2.0 Assigned")
	o.expectEvents("new", "Normal Assigned Assigned 192.0.2.0 from pool")
	if e, ok := kube.RecordOf(svc).Of(kube.IngressAddresses(svc)[0]); !ok || e.Pool != "lan" {
		t.Errorf("recorded is %+v", kube.RecordOf(svc))
	}
	writes := o.api.Writes
	o.expect(svc, "again", "192.0.2.0 Assigned")
	o.expectEvents("again")
	if o.api.Writes != writes {
		t.Errorf("nothing has changed, and %d writes were made", o.api.Writes-writes)
	}

	o.api.Change(svc, func() { svc.Annotations[v1alpha1.AnnotationLoadBalancerIPs] = "192.0.2.1" })
	o.expect(svc, "another address", "192.0.2.1 Assigned")
	o.expectEvents("another address", "Normal Assigned Assigned 192.0.2.1", "Normal Released Released 192.0.2.0")

	o.api.Change(svc, func() { svc.Annotations[v1alpha1.AnnotationLoadBalancerIPs] = "nonsense" })
	o.expect(svc, "a request that cannot be parsed", "192.0.2.1 InvalidRequest")
	o.expectEvents("a request that cannot be parsed", "Warning AssignmentFailed annotation fairlead.dev/loadBalancerIPs")
	o.expect(svc, "the same again", "192.0.2.1 InvalidRequest")
	o.expectEvents("the same again")

	o.api.Change(svc, func() { svc.Annotations[v1alpha1.AnnotationLoadBalancerIPs] = "198.51.100.1" })
	o.expect(svc, "an address of no pool", "192.0.2.1 AddressNotInPool")
	o.expectEvents("an address of no pool", "Warning AssignmentFailed")

	o.api.Change(svc, func() { svc.Spec.LoadBalancerClass = ptr.To("example.com/other") })
	o.expect(svc, "another class", "")
	o.expectEvents("another class", "Normal Released")
	if text, there := svc.Annotations[v1alpha1.AnnotationAssignment]; there {
		t.Errorf("the record stays: %s", text)
	}

	if err := o.api.Delete(t.Context(), svc); err != nil {
		t.Fatal(err)
	}
	o.expect(svc, "deleted", "gone")
}

// What a tenant writes into a Service, up to 256 KiB, is repeated in no condition, event, error or log,
// and the Service has a condition.
func TestHugeRequestsAreNotRepeated(t *testing.T) {
	huge := strings.Repeat("x", 168<<10)
	annotated := func(pairs ...string) func(*corev1.Service) {
		return func(svc *corev1.Service) {
			for i := 0; i < len(pairs); i += 2 {
				svc.Annotations[pairs[i]] = pairs[i+1]
			}
		}
	}
	for _, tt := range []struct {
		name   string
		change func(*corev1.Service)
		want   string
	}{
		{"an address", annotated(v1alpha1.AnnotationLoadBalancerIPs, huge), "InvalidRequest"},
		{"an address, by MetalLB's annotation", annotated(v1alpha1.AnnotationMetalLBLoadBalancerIPs, huge), "InvalidRequest"},
		{"an address with a zone", annotated(v1alpha1.AnnotationLoadBalancerIPs, "fe80::1%"+huge), "InvalidRequest"},
		{"thousands of addresses", annotated(v1alpha1.AnnotationLoadBalancerIPs, strings.Repeat("192.0.2.1,192.0.2.2,192.0.2.3,192.0.2.4,192.0.2.5,192.0.2.6,192.0.2.7,192.0.2.8,192.0.2.9,", 2<<10)), "InvalidRequest"},
		{"spec.loadBalancerIP", func(svc *corev1.Service) { svc.Spec.LoadBalancerIP = huge }, "InvalidRequest"},
		{"a pool", annotated(v1alpha1.AnnotationAddressPool, huge), "UnknownPool"},
		{"a claim", annotated(v1alpha1.AnnotationClaim, huge), "ClaimNotFound"},
		{"a claim and a pool", annotated(v1alpha1.AnnotationClaim, huge, v1alpha1.AnnotationAddressPool, "lan"), "InvalidRequest"},
		{"a sharing key", annotated(v1alpha1.AnnotationAllowSharedIP, huge, v1alpha1.AnnotationLoadBalancerIPs, "192.0.2.9"), "SharingKeyDiffers"},
		{"a forged record", annotated(v1alpha1.AnnotationAssignment, `[{"address": "`+huge+`"}]`), "192.0.2.0 Assigned"},
		{"no room for the record", annotated("example.com/notes", huge, "example.com/more", huge[:(256-168)<<10-200]), "InvalidRequest"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			other, svc := controllertest.Service("other", "192.0.2.9"), controllertest.Service("web")
			other.Annotations[v1alpha1.AnnotationAllowSharedIP] = "k"
			tt.change(svc)
			o := open(t, controllertest.Pool("lan", "192.0.2.0/24"), other, svc)
			var said []string
			log := funcr.New(func(prefix, args string) { said = append(said, prefix+args) }, funcr.Options{Verbosity: 9})
			for range 2 {
				if _, err := o.Reconcile(ctrl.LoggerInto(t.Context(), log), reconcile.Request{NamespacedName: client.ObjectKeyFromObject(svc)}); err != nil {
					t.Fatalf("%.300v", err)
				}
			}
			o.expect(svc, "the third time", tt.want)
			for _, c := range svc.Status.Conditions {
				said = append(said, c.Message)
			}
			for _, text := range append(said, o.api.Recorded()...) {
				if len(text) > 1000 {
					t.Errorf("%d bytes: %.300s", len(text), text)
				}
			}
		})
	}
}

// The address of a deleted Service goes to the one that waits.
func TestDeletedServiceFreesItsAddress(t *testing.T) {
	first, second := controllertest.Service("first", "192.0.2.1"), controllertest.Service("second")
	o := open(t, controllertest.Pool("lan", "192.0.2.1/32"), first, second)
	o.expect(first, "the first", "192.0.2.1 Assigned")
	o.expect(second, "the second", "Exhausted")
	o.api.Recorded()
	o.expect(second, "the same again", "Exhausted")
	o.expectEvents("the same again")
	if err := o.api.Delete(t.Context(), first); err != nil {
		t.Fatal(err)
	}
	o.expect(first, "the first, deleted", "gone")
	o.expect(second, "the second", "192.0.2.1 Assigned")
	o.expectEvents("the second", "Normal Assigned")
}

// Of two Services with one address the younger is given another, and an event says why.
func TestConflict(t *testing.T) {
	older, younger := controllertest.Service("older", "192.0.2.1"), controllertest.Service("younger", "192.0.2.1")
	older.CreationTimestamp = metav1.NewTime(controllertest.Now.Add(-time.Hour))
	o := open(t, controllertest.Pool("lan", "192.0.2.0/24"), older, younger)
	o.expect(younger, "the younger", "192.0.2.0 Assigned")
	o.expectEvents("the younger", "Normal Assigned", "Normal Released", "Warning Conflict Cannot keep 192.0.2.1")
	o.expect(older, "the older", "192.0.2.1 Assigned")
}

// A Service whose address Fairlead did not assign is not changed; if it requests Fairlead, its
// condition says why.
func TestForeignAddress(t *testing.T) {
	foreign := controllertest.Service("foreign", "198.51.100.1")
	asking := controllertest.Service("asking", "198.51.100.2")
	asking.Annotations[v1alpha1.AnnotationAddressPool] = "lan"
	classed := controllertest.Service("classed", "198.51.100.3")
	classed.Spec.LoadBalancerClass = ptr.To(v1alpha1.LoadBalancerClass)
	o := open(t, controllertest.Pool("lan", "192.0.2.0/24"), foreign, asking, classed)
	o.expect(foreign, "it does not ask for Fairlead", "198.51.100.1")
	if o.api.Writes != 0 {
		t.Errorf("it was written %d times", o.api.Writes)
	}
	o.expectEvents("it does not ask for Fairlead")
	o.expect(asking, "by an annotation", "198.51.100.2 ForeignAddress")
	o.expectEvents("by an annotation", "Warning AssignmentFailed status.loadBalancer has 198.51.100.2, which no IPAddressPool has")
	o.expect(asking, "the same again", "198.51.100.2 ForeignAddress")
	o.expectEvents("the same again")
	o.expect(classed, "by its class", "198.51.100.3 ForeignAddress")
	o.expectEvents("by its class", "Warning AssignmentFailed status.loadBalancer has 198.51.100.3")
	o.api.Change(classed, func() { classed.Spec.LoadBalancerClass = ptr.To("example.com/other") })
	o.expect(classed, "it no longer asks", "198.51.100.3")
	o.expectEvents("it no longer asks")

	waiting := controllertest.Service("waiting")
	waiting.Annotations[v1alpha1.AnnotationAddressPool] = "missing"
	if err := o.api.Create(t.Context(), waiting); err != nil {
		t.Fatal(err)
	}
	o.expect(waiting, "it waits", "UnknownPool")
	o.api.Recorded()
	o.api.Read(waiting)
	waiting.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: "198.51.100.4"}}
	if err := o.api.Status().Update(t.Context(), waiting); err != nil {
		t.Fatal(err)
	}
	o.expect(waiting, "another controller assigned an address meanwhile", "198.51.100.4 ForeignAddress")
	o.expectEvents("another controller assigned an address meanwhile", "Warning AssignmentFailed status.loadBalancer has 198.51.100.4")
}

// What another load balancer left in the entry of an address is replaced, also later: with ipMode Proxy
// kube-proxy does not serve the address.
func TestLeftoversInTheStatus(t *testing.T) {
	for name, leave := range map[string]func(*corev1.LoadBalancerIngress){
		"ipMode Proxy": func(in *corev1.LoadBalancerIngress) { in.IPMode = ptr.To(corev1.LoadBalancerIPModeProxy) },
		"a host name":  func(in *corev1.LoadBalancerIngress) { in.Hostname = "lb.example.com" },
		"ports": func(in *corev1.LoadBalancerIngress) {
			in.Ports = []corev1.PortStatus{{Port: 80, Protocol: corev1.ProtocolTCP}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			svc := controllertest.Service("web", "192.0.2.1")
			leave(&svc.Status.LoadBalancer.Ingress[0])
			o := open(t, controllertest.Pool("lan", "192.0.2.0/24"), svc)
			for _, when := range []string{"adopted", "left again"} {
				o.expect(svc, when, "192.0.2.1 Assigned")
				if !kube.IngressIs(svc, kube.IngressAddresses(svc)) {
					t.Errorf("%s: the entry is %+v", when, svc.Status.LoadBalancer.Ingress)
				}
				leave(&svc.Status.LoadBalancer.Ingress[0])
				if err := o.api.Status().Update(t.Context(), svc); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// A status that another controller overwrites is restored three times at once, then with
// delays, and one event names the conflict; whether the Service's request is valid or not.
func TestOverwrittenStatus(t *testing.T) {
	for _, tt := range []struct{ name, address, before string }{
		{"a valid request", "192.0.2.0", "192.0.2.0 Assigned"},
		{"an invalid request", "nonsense", "192.0.2.0 InvalidRequest"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			svc := controllertest.Service("web")
			o := open(t, controllertest.Pool("lan", "192.0.2.0/24"), svc)
			o.expect(svc, "new", "192.0.2.0 Assigned")
			o.api.Change(svc, func() { svc.Annotations[v1alpha1.AnnotationLoadBalancerIPs] = tt.address })
			o.expect(svc, "with an annotation", tt.before)
			o.api.Recorded()
			for i := range quickRewrites {
				o.overwrite(svc)
				want := tt.before
				if i == quickRewrites-1 {
					want = "192.0.2.0 StatusOverwritten"
				}
				o.expect(svc, "overwritten", want)
			}
			o.expectEvents("overwritten", "Warning Conflict another controller overwrites status.loadBalancer")
			o.overwrite(svc)
			writes := o.api.Writes
			result, err := o.Reconcile(t.Context(), reconcile.Request{NamespacedName: client.ObjectKeyFromObject(svc)})
			if err != nil || result.RequeueAfter <= 0 || result.RequeueAfter > minRewriteDelay || o.api.Writes != writes {
				t.Errorf("once more: %+v, %v, %d writes; want it to be restored within %v", result, err, o.api.Writes-writes, minRewriteDelay)
			}

			// What the event suggests.
			o.api.Change(svc, func() { svc.Spec.LoadBalancerClass = ptr.To("example.com/other") })
			o.expect(svc, "it is left to the other controller", "198.51.100.1")
			o.expectEvents("it is left to the other controller", "Normal Released")
		})
	}
}

// overwrite has another controller replace the Service's address.
func (o *office) overwrite(svc *corev1.Service) {
	o.t.Helper()
	o.api.Read(svc)
	svc.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: "198.51.100.1"}}
	if err := o.api.Status().Update(o.t.Context(), svc); err != nil {
		o.t.Fatal(err)
	}
}

func TestWatches(t *testing.T) {
	lan := controllertest.Pool("lan", "192.0.2.0/24")
	svc, plain := controllertest.Service("web"), controllertest.Service("plain")
	plain.Spec.Type = corev1.ServiceTypeClusterIP
	o := open(t, lan, svc, plain)
	q := &controllertest.Queue{}
	o.observe(svc, q)
	o.observe(plain, q)
	o.observe(lan, q)
	if queued := q.Take(); queued != "web" {
		t.Errorf("queued are %q", queued)
	}
	requests := o.servicesIn(t.Context(), controllertest.Namespace())
	if len(requests) != 1 || requests[0].Name != "web" {
		t.Errorf("of a namespace whose labels changed: %v", requests)
	}
}

// A controller that starts serves the Services without an address first.
func TestWaitingServicesComeFirst(t *testing.T) {
	watch := open(t).onService()
	synctest.Test(t, func(t *testing.T) {
		q := priorityqueue.New[reconcile.Request]("")
		defer q.ShutDown()
		for _, svc := range []*corev1.Service{
			controllertest.Service("a", "10.0.0.1"), controllertest.Service("waiting"), controllertest.Service("z", "10.0.0.2"),
		} {
			watch.Create(t.Context(), event.CreateEvent{Object: svc, IsInInitialList: true}, q)
		}
		synctest.Wait()
		if first, _ := q.Get(); first.Name != "waiting" {
			t.Errorf("%s is reconciled first", first.Name)
		}
	})
}
