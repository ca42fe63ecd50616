package importer

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/config"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

const (
	kubevipClass  = "kube-vip.io/kube-vip-class"
	kubevipPrefix = "kube-vip.io/"

	kubevipIPs              = "loadbalancerIPs"
	kubevipServiceInterface = "serviceInterface"
	kubevipServiceVLAN      = "serviceVLAN" // wins over serviceInterface
	kubevipIgnore           = "ignore"
)

// kubevipRecords are annotations that kube-vip writes itself, and others without a meaning for
// Fairlead.
var kubevipRecords = []string{
	"hwaddr", "requestedIP", "vipHost", "active-endpoint", "active-endpoint-ipv6", "egress-nftables-table",
	"leaseName", "forcePerServiceElection", "ignore-service-security", "rp_filter", "flush-conntrack",
	"allow-reconcile-without-endpoints",
}

// kubevipFeatures are annotations for what Fairlead does not have, by their prefixes. Only those
// that switch the feature on have a text.
var kubevipFeatures = []struct{ prefix, text string }{
	{"egress-", ""},
	{"egress", "Fairlead does not change the source address of outgoing connections; keep kube-vip for this Service, or use an egress gateway of the CNI"},
	{"upnp-", ""},
	{"forwardUPNP", "Fairlead does not configure port forwarding by UPnP; add a rule on the router"},
	{"ddns", "Fairlead registers no names by DHCP; use external-dns, or the annotation fairlead.dev/mdns-name"},
	{"loadbalancerHostname", "Fairlead registers no names by DHCP; use external-dns, or the annotation fairlead.dev/mdns-name"},
	{"macvlanName", ""},
	{"dhcp-broadcast", ""},
}

// isKubevipService reports whether a Service has settings for kube-vip.
func isKubevipService(o *unstructured.Unstructured) bool {
	if !isLoadBalancer(o) {
		return false
	}
	for key := range o.GetAnnotations() {
		if strings.HasPrefix(key, kubevipPrefix) {
			return true
		}
	}
	return specText(o, "loadBalancerClass") == kubevipClass
}

// services converts the annotations of Services.
func (w *kubevipWork) services(objects []unstructured.Unstructured) {
	for n := range objects {
		if o := &objects[n]; isKubevipService(o) {
			for _, a := range requestedAddresses(o, &item{}) {
				w.users[a]++
			}
		}
	}
	for n := range objects {
		if o := &objects[n]; isKubevipService(o) {
			i := w.add(o)
			w.service(o, i)
			if i.object == nil && len(i.remarks) == 0 {
				w.items = w.items[:len(w.items)-1]
			}
		}
	}
	w.requestedPools()
}

func (w *kubevipWork) service(o *unstructured.Unstructured, i *item) {
	annotations := o.GetAnnotations()
	if annotations[kubevipPrefix+kubevipIgnore] == "true" {
		i.recordDifference(kubevipField(kubevipIgnore), "kube-vip ignores this Service, and Fairlead handles every Service without a class; "+
			"recreate it with the loadBalancerClass of the load balancer that is to handle it")
		return
	}
	i.otherClass(o, kubevipClass)
	on := annotations[kubevipPrefix+kubevipServiceVLAN]
	field := kubevipField(kubevipServiceVLAN)
	if on == "" {
		on, field = annotations[kubevipPrefix+kubevipServiceInterface], kubevipField(kubevipServiceInterface)
	}
	w.request(o, on, field, i)
	for _, key := range slices.Sorted(maps.Keys(annotations)) {
		if name, ours := strings.CutPrefix(key, kubevipPrefix); ours && annotations[key] != "false" {
			otherAnnotation(name, i)
		}
	}
}

func kubevipField(name string) string { return "annotation " + kubevipPrefix + name }

// otherAnnotation adds a remark about an annotation that is not about the address.
func otherAnnotation(name string, i *item) {
	if slices.Contains(kubevipRecords, name) || slices.Contains([]string{kubevipIPs, kubevipServiceInterface, kubevipServiceVLAN, kubevipIgnore}, name) {
		return
	}
	for _, f := range kubevipFeatures {
		if strings.HasPrefix(name, f.prefix) {
			if f.text != "" {
				i.recordDifference(kubevipField(name), "%s", f.text)
			}
			return
		}
	}
	i.recordDifference(kubevipField(name), "not known to this importer; see kube-vip's documentation for what it does")
}

// requestedAddresses returns the addresses that a Service requests.
func requestedAddresses(o *unstructured.Unstructured, i *item) (out []netip.Addr) {
	for s := range strings.SplitSeq(o.GetAnnotations()[kubevipPrefix+kubevipIPs], ",") {
		if s = strings.TrimSpace(s); s == "" {
			continue
		}
		a, err := netip.ParseAddr(s)
		switch {
		case err != nil:
			i.recordDifference(kubevipField(kubevipIPs), "%q is left out, it is not an IP address; request an address of a pool", s)
		case a.IsUnspecified():
			i.recordDifference(kubevipField(kubevipIPs), "%s stands for an address by DHCP; request a pool with spec.dhcp instead", s)
		default:
			out = append(out, a.Unmap().WithZone(""))
		}
	}
	return out
}

// request has a Service request the addresses that it requests from kube-vip. The cloud provider
// writes its own choice into the same annotation, and into spec.loadBalancerIP, which Fairlead
// understands.
func (w *kubevipWork) request(o *unstructured.Unstructured, on, onField string, i *item) {
	found := requestedAddresses(o, i)
	var texts []string
	for _, a := range found {
		texts = append(texts, a.String())
		w.place(a, o.GetNamespace(), on, onField, i)
	}
	if len(found) == 0 {
		if on != "" {
			i.recordDifference(onField, "%s is left out, as the Service requests no address; write an L2Advertisement with interfaces and serviceSelectors", on)
		}
		return
	}
	if specText(o, "loadBalancerIP") == "" {
		i.annotate(o, v1alpha1.AnnotationLoadBalancerIPs, strings.Join(texts, ","))
	}
	if shared := slices.IndexFunc(found, func(a netip.Addr) bool { return w.users[a] > 1 }); shared >= 0 {
		i.annotate(o, v1alpha1.AnnotationAllowSharedIP, texts[shared]) // kube-vip needs no key
	}
}

// place finds the pool of a requested address, or has requestedPools write one: kube-vip announces
// any address, and Fairlead only those of pools.
func (w *kubevipWork) place(a netip.Addr, namespace, on, onField string, i *item) {
	for _, p := range w.written {
		switch {
		case !slices.ContainsFunc(p.ranges, func(r lb.Range) bool { return r.Contains(a) }):
			continue
		case !p.serves(namespace, w.ownPools()):
			i.recordDifference(kubevipField(kubevipIPs), "%s is in IPAddressPool %s, which is not for namespace %s; add the namespace to its serviceAllocation", a, p.name, namespace)
		case on != "" && on != p.on:
			i.recordDifference(onField, "%s is left out, as the addresses of IPAddressPool %s are announced on %s; move %s to a pool of its own, with an L2Advertisement for that interface",
				on, p.name, orDefault(p.on), a)
		}
		return
	}
	for other, addresses := range w.requested {
		if slices.Contains(addresses, a) {
			if other != on {
				i.recordDifference(onField, "%s is left out, as another Service has %s on %s; use one interface for both", orDefault(on), a, orDefault(other))
			}
			return
		}
	}
	w.requested[on] = append(w.requested[on], a)
}

func orDefault(on string) string {
	if on == "" {
		return "the interfaces of the address's subnet"
	}
	return on
}

// kubevipPool is a pool that is written.
type kubevipPool struct {
	name      string
	namespace string // or "global"
	on        string // the interface, or ""
	ranges    []lb.Range
}

// serves reports whether Services of a namespace may use the pool. The global one is for those
// without a pool of their own.
func (p *kubevipPool) serves(namespace string, own []string) bool {
	if p.namespace == kubevipGlobal {
		return !slices.Contains(own, namespace)
	}
	return p.namespace == namespace
}

// requestedPools writes a pool for the requested addresses that are in no other, for each interface,
// from which no address is assigned unless it is requested.
func (w *kubevipWork) requestedPools() {
	for _, on := range slices.Sorted(maps.Keys(w.requested)) {
		name := kubevipName + "-requested"
		if on != "" {
			name += "-" + aliasName(on)
		}
		i := &item{from: "the addresses that Services request"}
		w.items = append(w.items, i)
		pool := &v1alpha1.IPAddressPool{Spec: v1alpha1.IPAddressPoolSpec{
			Addresses: addressRanges(merged(w.requested[on]), fmt.Sprintf("annotation %s%s", kubevipPrefix, kubevipIPs), i), AutoAssign: ptr.To(false),
		}}
		if slices.ContainsFunc(w.requested[on], func(a netip.Addr) bool { return w.users[a] > 1 }) {
			pool.Spec.Sharing = v1alpha1.SharingCluster
		}
		pool.TypeMeta, pool.ObjectMeta = named("IPAddressPool", name)
		i.setObject(pool)
		w.advertise(name, on, i.from)
	}
}

// merged returns addresses as ranges, with adjacent ones in one.
func merged(all []netip.Addr) (out []string) {
	all = slices.SortedFunc(slices.Values(all), netip.Addr.Compare)
	for n := 0; n < len(all); {
		last := n
		for last+1 < len(all) && all[last].Next() == all[last+1] {
			last++
		}
		out = append(out, lb.Range{From: all[n], To: all[last]}.String())
		n = last + 1
	}
	return out
}

// rangesOf returns the ranges of a pool.
func rangesOf(addresses []v1alpha1.AddressRange) (out []lb.Range) {
	for _, s := range addresses {
		if r, err := config.Range(string(s)); err == nil {
			out = append(out, r)
		}
	}
	return out
}
