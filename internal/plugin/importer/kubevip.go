package importer

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
)

// The ConfigMap of kube-vip's cloud provider, and its keys. A key that ends in a namespace is for
// the Services of that namespace; one that ends in "global" is for all namespaces without a key of
// their own.
const (
	kubevipName      = "kubevip"
	kubevipNamespace = "kube-system"
	kubevipGlobal    = "global"

	kubevipCIDR      = "cidr-"
	kubevipRange     = "range-"
	kubevipInterface = "interface-"
	kubevipShare     = "allow-share-"
	kubevipSkipEnds  = "skip-end-ips-in-cidr"
	kubevipOrder     = "search-order"

	// kubevipDHCP stands for an address that kube-vip gets by DHCP.
	kubevipDHCP = "0.0.0.0/32"
)

// kubevipWork is the translation of kube-vip's ConfigMap and of annotations on Services.
type kubevipWork struct {
	translation
	from      *unstructured.Unstructured
	data      map[string]string
	written   []kubevipPool           // the pools of the ConfigMap
	users     map[netip.Addr]int      // how many Services request an address
	requested map[string][]netip.Addr // interface, or "" -> requested addresses that are in no pool
}

// kubevip translates the ConfigMap of kube-vip's cloud provider, and the annotations of Services.
func kubevip(objects []unstructured.Unstructured, _ string) translation {
	w := &kubevipWork{users: map[netip.Addr]int{}, requested: map[string][]netip.Addr{}}
	w.remarks = []remark{{text: "Neither the ConfigMap nor the Services say whether kube-vip announces by ARP or by BGP. " +
		"This is for ARP; for BGP, write BGPPeers and a BGPAdvertisement instead of the L2Advertisements."}}
	for o := range ofKind(objects, "", "ConfigMap") {
		if o.GetName() != kubevipName {
			continue
		}
		w.from = o
		w.data, _, _ = unstructured.NestedStringMap(o.Object, "data")
		w.pools()
		w.settings()
	}
	w.services(objects)
	w.sort()
	return w.translation
}

// pools writes a pool and an advertisement for each key with addresses. kube-vip uses a network
// first, by the key of the namespace and then the global one, and only then ranges.
func (w *kubevipWork) pools() {
	_, everywhere := w.data[kubevipCIDR+kubevipGlobal]
	for _, key := range slices.Sorted(maps.Keys(w.data)) {
		namespace, cidr := strings.CutPrefix(key, kubevipCIDR)
		if !cidr {
			var ranged bool
			if namespace, ranged = strings.CutPrefix(key, kubevipRange); !ranged {
				continue
			}
		}
		i := w.add(w.from)
		_, own := w.data[kubevipCIDR+namespace]
		switch {
		case w.data[key] == kubevipDHCP:
			i.refuse(entry(key), "leases cannot be imported; write an IPAddressPool with spec.dhcp, from which Services get new addresses")
		case !cidr && own:
			i.omit(entry(key), "kube-vip ignores it, as there is %s too; add it to that pool if it should be used", kubevipCIDR+namespace)
		case !cidr && everywhere:
			i.omit(entry(key), "kube-vip ignores it, as there is %s, which it uses before any range; add it if it should be used", kubevipCIDR+kubevipGlobal)
		default:
			w.pool(i, key, namespace)
		}
	}
}

func entry(key string) string { return "data." + key }

func (w *kubevipWork) pool(i *item, key, namespace string) {
	name := kubevipName + "-" + namespace
	pool := &v1alpha1.IPAddressPool{}
	pool.TypeMeta, pool.ObjectMeta = named("IPAddressPool", name)
	pool.Spec.Addresses = addressRanges(strings.Split(w.data[key], ","), entry(key), i)
	if len(pool.Spec.Addresses) == 0 {
		i.refuse(entry(key), "it has no address that can be assigned; write an IPAddressPool with one")
	}
	if w.data[kubevipSkipEnds] == "true" {
		for _, r := range pool.Spec.Addresses {
			if v4, _ := families([]v1alpha1.AddressRange{r}); v4 && strings.Contains(string(r), "/") {
				pool.Spec.Excludes = append(pool.Spec.Excludes, ends(r)...)
			}
		}
	}
	if namespace != kubevipGlobal {
		pool.Spec.ServiceAllocation = &v1alpha1.ServiceAllocation{Namespaces: []v1alpha1.NamespaceName{v1alpha1.NamespaceName(namespace)}}
	} else if own := w.ownPools(); len(own) > 0 {
		pool.Spec.ServiceAllocation = &v1alpha1.ServiceAllocation{NamespaceSelectors: []v1alpha1.LabelSelector{{
			MatchExpressions: []v1alpha1.LabelSelectorRequirement{{
				Key: namespaceName, Operator: v1alpha1.LabelSelectorOpNotIn, Values: texts[v1alpha1.LabelValue](own),
			}},
		}}}
	}
	if namespace == kubevipGlobal && w.data[kubevipShare+kubevipGlobal] == "true" {
		pool.Spec.Sharing = v1alpha1.SharingCluster
	}
	i.setObject(pool)
	if i.object != nil {
		on := w.interfaceOf(namespace)
		w.written = append(w.written, kubevipPool{name: name, namespace: namespace, on: on, ranges: rangesOf(pool.Spec.Addresses)})
		w.advertise(name, on, i.from)
	}
}

// ownPools returns the namespaces whose Services do not use the global pool.
func (w *kubevipWork) ownPools() (out []string) {
	for _, key := range slices.Sorted(maps.Keys(w.data)) {
		namespace, cidr := strings.CutPrefix(key, kubevipCIDR)
		if !cidr {
			var ranged bool
			namespace, ranged = strings.CutPrefix(key, kubevipRange)
			if _, everywhere := w.data[kubevipCIDR+kubevipGlobal]; !ranged || everywhere {
				continue // a network for all namespaces comes before the ranges of one
			}
		}
		if namespace != kubevipGlobal && !slices.Contains(out, namespace) {
			out = append(out, namespace)
		}
	}
	return out
}

// interfaceOf returns the interface on which kube-vip announces the addresses of a namespace, or "".
func (w *kubevipWork) interfaceOf(namespace string) string {
	return cmp.Or(w.data[kubevipInterface+namespace], w.data[kubevipInterface+kubevipGlobal])
}

// advertise writes an advertisement for a pool, on an interface if one is named.
func (w *kubevipWork) advertise(pool, on, from string) {
	l2 := &v1alpha1.L2Advertisement{Spec: v1alpha1.L2AdvertisementSpec{IPAddressPools: []v1alpha1.ObjectName{v1alpha1.ObjectName(pool)}}}
	l2.TypeMeta, l2.ObjectMeta = named("L2Advertisement", pool)
	if on != "" {
		l2.Spec.Interfaces = []v1alpha1.InterfacePattern{v1alpha1.InterfacePattern(on)}
	}
	w.items = append(w.items, &item{from: from, object: l2})
}

// settings adds remarks about keys without addresses.
func (w *kubevipWork) settings() {
	for _, key := range slices.Sorted(maps.Keys(w.data)) {
		value := w.data[key]
		i := &item{from: title(w.from)}
		namespace, ofInterface := strings.CutPrefix(key, kubevipInterface)
		switch {
		case key == kubevipOrder:
			if value == "desc" {
				i.remarkOn(entry(key), "left out, Fairlead assigns the lowest free address; nothing to do, Services keep what they have")
			}
		case strings.HasPrefix(key, kubevipShare):
			if value == "true" {
				i.recordDifference(entry(key), "in Fairlead Services share an address only if they request it; those that share one now are annotated, annotate new ones with %s", v1alpha1.AnnotationAllowSharedIP)
			}
		case ofInterface:
			if !w.hasPool(namespace) && namespace != kubevipGlobal {
				i.recordDifference(entry(key), "left out, as the namespace has no addresses of its own; write an L2Advertisement with interfaces and serviceSelectors")
			}
		case key == kubevipSkipEnds, strings.HasPrefix(key, kubevipCIDR), strings.HasPrefix(key, kubevipRange):
		default:
			i.recordDifference(entry(key), "not known to this importer; see kube-vip's documentation for what it does")
		}
		if len(i.remarks) > 0 {
			w.items = append(w.items, i)
		}
	}
}

func (w *kubevipWork) hasPool(namespace string) bool {
	return w.data[kubevipCIDR+namespace] != "" || w.data[kubevipRange+namespace] != ""
}
