package bench

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/test/lab"
)

// feature is an optional feature: what differs from a plain pool, advertisement and Service.
type feature struct {
	name      string
	condition string                     // of a Service that has it; default Announced
	pool      v1alpha1.IPAddressPoolSpec // with fixed addresses unless it has DHCP
	layer2    v1alpha1.L2AdvertisementSpec
	bgp       *v1alpha1.BGPAdvertisementSpec // with a peer and BFD, in place of layer 2
	service   func(i int, svc *corev1.Service)
	flags     []string // of the speakers
}

func featureAddress(i int) string { return fmt.Sprint("172.30.0.", 50+i) }

func policyLocal(_ int, svc *corev1.Service) {
	svc.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal
}

var features = []feature{
	{name: "none"},
	{name: "noPing", layer2: v1alpha1.L2AdvertisementSpec{PingPolicy: v1alpha1.PingIgnore}},
	{name: "dataplane", flags: []string{"--dataplane"}},
	{name: "addressCount", pool: v1alpha1.IPAddressPoolSpec{AddressCount: 3}},
	{name: "sharedLocal", service: func(i int, svc *corev1.Service) {
		policyLocal(i, svc)
		svc.Spec.Ports[0].Port += int32(i) //nolint:gosec // a small number
		svc.Annotations = map[string]string{v1alpha1.AnnotationAllowSharedIP: "key", v1alpha1.AnnotationLoadBalancerIPs: featureAddress(i % 12)}
	}},
	{name: "placement", layer2: v1alpha1.L2AdvertisementSpec{PreferNodesWithEndpoints: true, Rebalance: &v1alpha1.Rebalance{Schedule: "* * * * *", Max: 5}}},
	{name: "prefixFrom", pool: v1alpha1.IPAddressPoolSpec{PrefixFrom: &v1alpha1.PrefixFrom{Range: "::100-::1ff"}}},
	{name: "dhcp", condition: v1alpha1.ConditionLeased, pool: v1alpha1.IPAddressPoolSpec{DHCP: &v1alpha1.DHCP{Subnets: []string{lab.LAN4.String()}, MaxLeases: featureServices}}},
	{name: "mdns", condition: v1alpha1.ConditionNamePublished, pool: v1alpha1.IPAddressPoolSpec{MDNS: v1alpha1.MDNSAll}},
	{name: "externalIPs", service: func(i int, svc *corev1.Service) { svc.Spec.ExternalIPs = []string{featureAddress(i)} }},
	{name: "bgp", bgp: &v1alpha1.BGPAdvertisementSpec{}, service: policyLocal},
	{name: "bgpWeighted", bgp: &v1alpha1.BGPAdvertisementSpec{WeightByEndpoints: true}, service: policyLocal},
	{name: "probe", condition: v1alpha1.ConditionReachable, pool: v1alpha1.IPAddressPoolSpec{Probe: &v1alpha1.Probe{}}},
	{
		name: "smallOptions", layer2: v1alpha1.L2AdvertisementSpec{ExcludeInterfaces: []v1alpha1.InterfacePattern{"wlan*"}},
		flags: []string{"--promiscuous=eth*", "--metrics-secure", "--pprof-bind-address=127.0.0.1:6060"},
		service: func(_ int, svc *corev1.Service) {
			svc.Annotations = map[string]string{v1alpha1.AnnotationAnnounceWithoutEndpoints: "true"}
		},
	},
	{name: "none"},
}

const featureServices = 50

// BenchmarkFeatures measures what optional features cost on three nodes: for each new Service, and at rest. Each
// feature is turned on in the same cluster, one at a time and with new speakers; "none" runs first and last.
func BenchmarkFeatures(b *testing.B) {
	l, c := up(b, 3)
	f := &flood{b: b, lab: l, c: c}
	_, err := l.Router.Start("dnsmasq", "dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--port=0", "--interface=eth0", "--bind-interfaces", "--leasefile-ro",
		"--no-ping", "--dhcp-range=172.30.0.100,172.30.0.199,2m", "--dhcp-option=option:T1,30")
	must(b, err)
	for i, n := range l.Nodes {
		_, err := n.Exec(b.Context(), "ip", "addr", "add", fmt.Sprintf("2001:db8::%d/64", i+1), "dev", "eth0")
		must(b, err)
	}
	// Gossip, which does not change, would hide the other packets.
	for _, n := range l.Nodes {
		_, err := n.Exec(b.Context(), "nft", `table netdev bench { chain c { type filter hook egress device eth0 priority 0; `+
			`meta l4proto { tcp, udp } th dport { 6443, 7946 } accept; meta l4proto { tcp, udp } th sport 7946 accept; counter; }; }`)
		must(b, err)
	}
	ports := []discoveryv1.EndpointPort{{Name: ptr.To("http"), Protocol: ptr.To(corev1.ProtocolTCP), Port: ptr.To[int32](80)}}
	for i := range featureServices {
		_, err := l.AddBackend(b.Context(), lab.BackendSpec{Service: f.name(i), Name: f.name(i), Node: l.Nodes[i%3].Name, Ports: ports})
		must(b, err)
	}
	router, err := l.AddRouter(b.Context(), lab.RouterSpec{Kind: lab.BIRD})
	must(b, err)
	must(b, c.Create(b.Context(), &v1alpha1.BFDProfile{ObjectMeta: metav1.ObjectMeta{Name: "bench"}}))
	for _, on := range features {
		b.Run(on.name, func(b *testing.B) {
			f.b = b
			f.configure(on)
			if on.bgp != nil {
				(&routed{Lab: l, c: c}).peer(b, watching(300*time.Millisecond), router)
			}
			defer f.deleteAll()
			perService := f.createWith(on)
			var all []metrics
			for b.Loop() {
				all = append(all, f.atRest())
			}
			reportMedians(b, all)
			b.ReportMetric(perService, "speaker-ms/Service")
		})
	}
}

// configure replaces the pool, the advertisement and the speakers by those with the feature.
func (f *flood) configure(on feature) {
	ctx, name := f.b.Context(), metav1.ObjectMeta{Name: "bench"}
	_, err := f.lab.Kubectl(ctx, "delete", "pool,l2advertisement,bgpadvertisement", "--all")
	must(f.b, err)
	if on.pool.DHCP == nil {
		on.pool.Addresses = []v1alpha1.AddressRange{"172.30.0.50-172.30.0.199"}
	}
	must(f.b, f.c.Create(ctx, &v1alpha1.IPAddressPool{ObjectMeta: name, Spec: on.pool}))
	if on.bgp != nil {
		must(f.b, f.c.Create(ctx, &v1alpha1.BGPAdvertisement{ObjectMeta: name, Spec: *on.bgp}))
	} else {
		must(f.b, f.c.Create(ctx, &v1alpha1.L2Advertisement{ObjectMeta: name, Spec: on.layer2}))
	}
	for _, n := range f.lab.Nodes {
		must(f.b, f.lab.Process("speaker-"+n.Name).Stop(ctx))
		p, err := f.lab.StartSpeaker(ctx, n.Name, on.flags...)
		must(f.b, err)
		must(f.b, p.Ready(ctx))
	}
}

// createWith creates Services with the feature, and returns the milliseconds of processor time that each
// costs a speaker. That includes the five seconds in which new addresses are announced several times.
func (f *flood) createWith(on feature) float64 {
	speakers := f.programs()[1:]
	before := f.usage(speakers)
	for i := range featureServices {
		svc := service(f.name(i))
		svc.Spec.Ports, svc.Spec.IPFamilyPolicy = []corev1.ServicePort{{Name: "http", Port: 80}}, ptr.To(corev1.IPFamilyPolicyPreferDualStack)
		if on.service != nil {
			on.service(i, svc)
		}
		must(f.b, f.c.Create(f.b.Context(), svc))
	}
	_, err := f.lab.Kubectl(f.b.Context(), "wait", "services", "--field-selector=spec.type=LoadBalancer", "--timeout=2m",
		"--for=condition="+cmp.Or(on.condition, v1alpha1.ConditionAnnounced))
	must(f.b, err)
	time.Sleep(5 * time.Second)
	used, sum := f.usage(speakers).since(before), time.Duration(0)
	for _, name := range speakers {
		sum += used[name]
	}
	return 1000 * sum.Seconds() / float64(len(speakers)*featureServices)
}

// atRest returns the processor time, memory and packets of the controller and of a speaker while nothing changes.
func (f *flood) atRest() metrics {
	before, sent := f.usage(f.programs()), f.packets()
	time.Sleep(idle)
	used, nodes := f.usage(f.programs()).since(before), float64(len(f.lab.Nodes))
	m := metrics{"packets/s/node": (f.packets() - sent) / idle.Seconds() / nodes}
	for _, name := range f.programs() {
		kind, _, _ := strings.Cut(name, "-")
		m[kind+"-%cpu"] += 100 * float64(used[name]) / float64(idle)
		m[kind+"-MB"] = max(m[kind+"-MB"], memory(f.b, f.lab.Process(name).PID, "VmRSS"))
	}
	m["speaker-%cpu"] /= nodes
	return m
}

// packets returns the sum of the counters on the nodes.
func (f *flood) packets() (sum float64) {
	for _, n := range f.lab.Nodes {
		out, err := n.Exec(f.b.Context(), "nft", "list", "table", "netdev", "bench")
		must(f.b, err)
		_, counter, _ := strings.Cut(string(out), "packets ")
		var sent float64
		_, err = fmt.Sscan(counter, &sent)
		must(f.b, err)
		sum += sent
	}
	return sum
}
