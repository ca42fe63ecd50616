package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/members"
	"github.com/fairlead-lb/fairlead/test/lab"
)

const settle = 30 * time.Second // what a program does after its start is over then

// clusterSizes are numbers of nodes. A cluster has 50 Services for each.
var clusterSizes = []int{100, 300, 1000}

// BenchmarkScale runs one speaker in clusters of several sizes, with Services that have addresses
// and endpoints, and reports its memory and the processor time that it needs for its start, and
// without work. Then it starts a controller, and reports how long a new Service waits for its
// address, and the memory at most until then. The other Services have no conditions yet, as after a
// migration, so the controller has to write the status of all.
//
// At most 99 other speakers participate in the gossip, in one process. They announce nothing. All of
// them are relaxed, as this machine could not run them in time otherwise. Of other nodes there are
// only the objects.
func BenchmarkScale(b *testing.B) {
	l, c := installed(b, lab.Options{Nodes: 1})
	if err := l.Process("kube-proxy-n1").Kill(); err != nil { // it would write rules for all Services
		b.Fatal(err)
	}
	key := bytes.Repeat([]byte{7}, 32)
	giveKey(b, c, key)
	cluster, err := kube.ClusterID(b.Context(), c)
	if err != nil {
		b.Fatal(err)
	}
	prepareCrowd(b, l)
	for _, nodes := range clusterSizes {
		b.Run(fmt.Sprintf("nodes=%d", nodes), func(b *testing.B) {
			populate(b, l, nodes)
			others := startCrowd(b, l, members.BindKey(key, cluster), nodes)
			var all []metrics
			for b.Loop() {
				m := runSpeaker(b, l, c)
				began := time.Now()
				p, err := l.StartController(b.Context())
				if err != nil {
					b.Fatal(err)
				}
				m["controller-start-s"] = (&flood{b: b, lab: l, c: c}).assignOne("new").Sub(began).Seconds()
				m["controller-max-MB"] = memory(b, p.PID, "VmHWM")
				if err := p.Stop(b.Context()); err != nil {
					b.Fatal(err)
				}
				all = append(all, m)
			}
			reportMedians(b, all)
			if err := others.Kill(); err != nil {
				b.Fatal(err)
			}
		})
	}
}

// runSpeaker runs the speaker of n1, and measures it.
func runSpeaker(b *testing.B, l *lab.Lab, c client.Client) metrics {
	b.Helper()
	p, err := l.StartSpeaker(b.Context(), "n1", "--failover", "relaxed")
	if err != nil {
		b.Fatal(err)
	}
	lab.Eventually(b, time.Minute, func() error { return p.Ready(b.Context()) })
	lab.Eventually(b, time.Minute, func() error { return owns(b, c, servicesPerNode) })
	m := metrics{"start-cpu-s": cpuTime(b, p.PID).Seconds()}
	time.Sleep(settle)
	before := cpuTime(b, p.PID)
	m["MB"], m["max-MB"] = memory(b, p.PID, "VmRSS"), memory(b, p.PID, "VmHWM")
	time.Sleep(idle)
	m["idle-%cpu"] = 100 * float64(cpuTime(b, p.PID)-before) / float64(idle)
	if err := p.Stop(b.Context()); err != nil {
		b.Fatal(err)
	}
	return m
}

// populate writes what a cluster of this size has in the API server. It writes to etcd: by the API
// server, 50,000 Services would take ten minutes.
func populate(b *testing.B, l *lab.Lab, nodes int) {
	b.Helper()
	const batch = 100 // etcd accepts 128 writes at once
	etcd := http.Client{Transport: &http.Transport{DialContext: l.ControlPlane.Dial, MaxIdleConnsPerHost: creators}}
	each(nodes, func(node int) {
		objects := nodeObjects(node, nodes)
		for part := range slices.Chunk(slices.Sorted(maps.Keys(objects)), batch) {
			var puts []any
			for _, key := range part {
				value, err := json.Marshal(objects[key])
				if err != nil {
					b.Error(err)
				}
				puts = append(puts, map[string]any{"requestPut": map[string][]byte{"key": []byte("/registry/" + key), "value": value}})
			}
			body, err := json.Marshal(map[string]any{"success": puts})
			if err != nil {
				b.Error(err)
			}
			res, err := etcd.Post("http://127.0.0.1:2379/v3/kv/txn", "application/json", bytes.NewReader(body))
			if err != nil {
				b.Error(err)
				return
			}
			if res.StatusCode != http.StatusOK {
				b.Errorf("etcd: %s", res.Status)
			}
			_ = res.Body.Close()
		}
	})
	if b.Failed() {
		b.FailNow()
	}
}

// nodeObjects returns a node's Node and Speaker, its share of the Services and their EndpointSlices,
// by their keys in etcd.
func nodeObjects(node, nodes int) map[string]client.Object {
	meta := func(namespace, name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: namespace, Name: name, UID: types.UID("uid-" + name), CreationTimestamp: metav1.Now()}
	}
	name := crowdName(node)
	n := &corev1.Node{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Node"}, ObjectMeta: meta("", name)}
	n.Labels = map[string]string{corev1.LabelHostname: name}
	sp := &v1alpha1.Speaker{TypeMeta: metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "Speaker"}, ObjectMeta: meta("", name)}
	if node < crowdSize {
		sp.Status.GossipEndpoint = fmt.Sprintf("%s:%d", crowdAddr(node), crowdPort)
	}
	out := map[string]client.Object{"minions/" + name: n, "fairlead.dev/speakers/" + name: sp}
	for i := node * servicesPerNode; i < (node+1)*servicesPerNode; i++ {
		svc := service(fmt.Sprint("scale-", i))
		svc.TypeMeta, svc.ObjectMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "Service"}, meta(svc.Namespace, svc.Name)
		svc.Labels = map[string]string{"app.kubernetes.io/name": svc.Name}
		svc.Spec.ClusterIP, svc.Spec.AllocateLoadBalancerNodePorts = corev1.ClusterIPNone, ptr.To(false) // the API server checks others
		assign(svc, vipOf(i))
		slice := endpointsOf(svc, i, nodes)
		slice.TypeMeta = metav1.TypeMeta{APIVersion: "discovery.k8s.io/v1", Kind: "EndpointSlice"}
		out["services/specs/default/"+svc.Name], out["endpointslices/default/"+slice.Name] = svc, slice
		sp.Status.Layer2 = append(sp.Status.Layer2, v1alpha1.SpeakerAddress{
			Address: vipOf(i).String(), Interfaces: []string{"eth0"}, Since: metav1.Now(), Epoch: 2, Services: []string{"default/" + svc.Name}, ServiceCount: 1,
		})
	}
	return out
}

// giveKey writes the gossip key, where there is no controller to make one.
func giveKey(b *testing.B, c client.Client, key []byte) {
	b.Helper()
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: lab.Namespace, Name: kube.GossipSecret}, Data: map[string][]byte{kube.GossipSecretKey: key},
	}
	if err := c.Create(b.Context(), secret); err != nil {
		b.Fatal(err)
	}
}

// createWith creates a Service and gives it an address, as the controller would.
func createWith(ctx context.Context, c client.Client, svc *corev1.Service, addr netip.Addr) error {
	err := c.Create(ctx, svc)
	before := svc.DeepCopy()
	assign(svc, addr)
	return errors.Join(err, c.Status().Patch(ctx, svc, client.MergeFrom(before)))
}

func assign(svc *corev1.Service, addr netip.Addr) {
	svc.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: addr.String(), IPMode: ptr.To(corev1.LoadBalancerIPModeVIP)}}
}

// endpointsOf are two pods, as Kubernetes writes it.
func endpointsOf(svc *corev1.Service, i, nodes int) *discoveryv1.EndpointSlice {
	s := &discoveryv1.EndpointSlice{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: svc.Namespace, Name: svc.Name + "-xq7pl",
			Labels: map[string]string{discoveryv1.LabelServiceName: svc.Name, discoveryv1.LabelManagedBy: "endpointslice-controller.k8s.io"},
			OwnerReferences: []metav1.OwnerReference{{
				APIVersion: "v1", Kind: "Service", Name: svc.Name, UID: svc.UID, Controller: ptr.To(true), BlockOwnerDeletion: ptr.To(true),
			}},
		},
		AddressType: discoveryv1.AddressTypeIPv4,
		Ports:       []discoveryv1.EndpointPort{{Name: ptr.To("udp"), Port: ptr.To[int32](8080), Protocol: ptr.To(corev1.ProtocolUDP)}},
	}
	for n := range 2 {
		s.Endpoints = append(s.Endpoints, discoveryv1.Endpoint{
			Addresses:  []string{fmt.Sprintf("10.244.%d.%d", i%200, 10+n)},
			Conditions: discoveryv1.EndpointConditions{Ready: ptr.To(true), Serving: ptr.To(true), Terminating: ptr.To(false)},
			NodeName:   ptr.To(crowdName((i + n*31) % nodes)),
			TargetRef:  &corev1.ObjectReference{Kind: "Pod", Namespace: svc.Namespace, Name: fmt.Sprintf("%s-7d4b9c6f5d-abc%d", svc.Name, n), UID: svc.UID},
		})
	}
	return s
}

// prepareCrowd lets n1 reach the crowd, which is on the observer.
func prepareCrowd(b *testing.B, l *lab.Lab) {
	b.Helper()
	for i := range crowdSize {
		if _, err := l.Observer.Exec(b.Context(), "ip", "addr", "add", crowdAddr(i).String()+"/24", "dev", "eth0"); err != nil {
			b.Fatal(err)
		}
	}
	if _, err := l.Node("n1").Exec(b.Context(), "ip", "route", "add", "10.77.0.0/24", "dev", "eth0"); err != nil {
		b.Fatal(err)
	}
}

// startCrowd starts the other members in a cluster of this size.
func startCrowd(b *testing.B, l *lab.Lab, key []byte, nodes int) *lab.Process {
	b.Helper()
	exe, err := os.Executable()
	if err != nil {
		b.Fatal(err)
	}
	p, err := l.Observer.Start("crowd", "env", fmt.Sprintf("%s=%x %d", crowdEnv, key, nodes), exe)
	if err != nil {
		b.Fatal(err)
	}
	lab.Eventually(b, 5*time.Minute, func() error {
		if tail := p.Tail(1); !strings.Contains(tail, fmt.Sprintf("all are there: %d", nodes)) {
			return fmt.Errorf("the crowd says %q", tail)
		}
		return nil
	})
	return p
}

// owns says whether n1's speaker says that it announces so many addresses. On a
// machine that is too busy for the crowd it takes some from members that are not
// run for too long: what follows would be measured wrongly.
func owns(b *testing.B, c client.Client, want int) error {
	b.Helper()
	if got := owned(b, c); got != want {
		return fmt.Errorf("n1 announces %d addresses, not %d", got, want)
	}
	return nil
}

func owned(b *testing.B, c client.Client) int {
	b.Helper()
	var sp v1alpha1.Speaker
	if err := c.Get(b.Context(), client.ObjectKey{Name: "n1"}, &sp); client.IgnoreNotFound(err) != nil {
		b.Fatal(err)
	}
	return int(sp.Status.OwnedAddresses)
}
