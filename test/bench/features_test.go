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

// BenchmarkFeatures measures what optional features cost at rest, for 50 Services on three nodes. Each feature is
// turned on in the same cluster, one at a time, and "none" runs first and last.
func BenchmarkFeatures(b *testing.B) {
	const services = 50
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
	for i := range services {
		_, err := l.AddBackend(b.Context(), lab.BackendSpec{Service: f.name(i), Name: f.name(i), Node: l.Nodes[i%3].Name, Ports: ports})
		must(b, err)
	}
	fixed := []v1alpha1.AddressRange{"172.30.0.50-172.30.0.199"}
	for _, feature := range []struct {
		name, condition string
		spec            v1alpha1.IPAddressPoolSpec
	}{
		{"none", "", v1alpha1.IPAddressPoolSpec{Addresses: fixed}},
		{"probe", v1alpha1.ConditionReachable, v1alpha1.IPAddressPoolSpec{Addresses: fixed, Probe: &v1alpha1.Probe{}}},
		{"mdns", v1alpha1.ConditionNamePublished, v1alpha1.IPAddressPoolSpec{Addresses: fixed, MDNS: v1alpha1.MDNSAll}},
		{"dhcp", v1alpha1.ConditionLeased, v1alpha1.IPAddressPoolSpec{DHCP: &v1alpha1.DHCP{Subnets: []string{lab.LAN4.String()}, MaxLeases: services}}},
		{"prefixFrom", "", v1alpha1.IPAddressPoolSpec{Addresses: fixed, PrefixFrom: &v1alpha1.PrefixFrom{Range: "::100-::1ff"}}},
		{"addressCount", "", v1alpha1.IPAddressPoolSpec{Addresses: fixed, AddressCount: 3}},
		{"none", "", v1alpha1.IPAddressPoolSpec{Addresses: fixed}},
	} {
		b.Run(feature.name, func(b *testing.B) {
			f.b = b
			_, err := l.Kubectl(b.Context(), "delete", "pool", "bench")
			must(b, err)
			must(b, c.Create(b.Context(), &v1alpha1.IPAddressPool{ObjectMeta: metav1.ObjectMeta{Name: "bench"}, Spec: feature.spec}))
			defer f.deleteAll()
			for i := range services {
				svc := service(f.name(i))
				svc.Spec.Ports, svc.Spec.IPFamilyPolicy = []corev1.ServicePort{{Name: "http", Port: 80}}, ptr.To(corev1.IPFamilyPolicyPreferDualStack)
				must(b, c.Create(b.Context(), svc))
			}
			_, err = l.Kubectl(b.Context(), "wait", "services", "--field-selector=spec.type=LoadBalancer", "--timeout=2m",
				"--for=condition="+cmp.Or(feature.condition, v1alpha1.ConditionAnnounced))
			must(b, err)
			time.Sleep(5 * time.Second) // new addresses are announced several times
			var all []metrics
			for b.Loop() {
				all = append(all, f.atRest())
			}
			reportMedians(b, all)
		})
	}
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
