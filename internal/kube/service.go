package kube

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/validation"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/config"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

// Class says which Services Fairlead handles.
type Class struct {
	Name      string // the spec.loadBalancerClass to handle
	Classless bool   // whether to handle Services without a class
}

// Handles reports whether Fairlead handles the Service: it is of type LoadBalancer, has the class,
// and is not being deleted.
func (c Class) Handles(svc *corev1.Service) bool {
	if svc.Spec.Type != corev1.ServiceTypeLoadBalancer || svc.DeletionTimestamp != nil {
		return false
	}
	if svc.Spec.LoadBalancerClass == nil {
		return c.Classless
	}
	return *svc.Spec.LoadBalancerClass == c.Name
}

// Key returns the Service's key.
func Key(svc *corev1.Service) lb.ServiceKey {
	return lb.ServiceKey{Namespace: svc.Namespace, Name: svc.Name}
}

// Fairlead's annotations and their equivalents of MetalLB. The first one that is set is used.
var (
	annotationsIPs = []string{
		v1alpha1.AnnotationLoadBalancerIPs,
		v1alpha1.AnnotationMetalLBLoadBalancerIPs,
		v1alpha1.AnnotationMetalLBUniverseLoadBalancerIPs,
	}
	annotationsPool = []string{
		v1alpha1.AnnotationAddressPool,
		v1alpha1.AnnotationMetalLBAddressPool,
		v1alpha1.AnnotationMetalLBUniverseAddressPool,
	}
	annotationsShare = []string{
		v1alpha1.AnnotationAllowSharedIP,
		v1alpha1.AnnotationMetalLBAllowSharedIP,
		v1alpha1.AnnotationMetalLBUniverseAllowSharedIP,
	}
)

// annotation returns the first of the annotations that is not empty. Templates may write empty
// annotations, which count as absent.
func annotation(svc *corev1.Service, names ...string) (name, value string) {
	for _, n := range names {
		if v := strings.TrimSpace(svc.Annotations[n]); strings.Trim(v, ", \t\r\n") != "" {
			return n, v
		}
	}
	return "", ""
}

// Request returns the request of the Service. The error names the invalid annotation or field.
func Request(svc *corev1.Service, namespaceLabels map[string]string) (lb.Request, error) {
	r := lb.Request{
		Holder:          Key(svc).Holder(),
		Created:         svc.CreationTimestamp.Time,
		Labels:          lb.LabelsOf(svc.Labels),
		NamespaceLabels: lb.LabelsOf(namespaceLabels),
		RequireAll:      ptr.Deref(svc.Spec.IPFamilyPolicy, corev1.IPFamilyPolicySingleStack) != corev1.IPFamilyPolicyPreferDualStack,
	}
	r.Families = Families(svc)
	_, r.Claim = annotation(svc, v1alpha1.AnnotationClaim)
	_, r.Pool = annotation(svc, annotationsPool...)
	if _, r.ShareKey = annotation(svc, annotationsShare...); r.ShareKey != "" {
		r.Ports, r.Backends = ports(svc), backends(svc)
	}
	what, addrs, err := exactAddresses(svc)
	if err != nil {
		return r, fmt.Errorf("%s: %w", what, err)
	}
	r.Addresses, r.Preferred = addrs, preferredAddresses(svc)
	if r.Count, err = addressCount(svc, what); err != nil {
		return r, err
	}
	if err := claimAlone(svc, &r, what); err != nil {
		return r, err
	}
	if name, value := annotation(svc, v1alpha1.AnnotationAnnounceWithoutEndpoints); name != "" && value != "true" && value != "false" {
		return r, fmt.Errorf(`annotation %s: %s is not valid; write "true" or "false"`, name, lb.Quote(value))
	}
	if _, err := mdnsName(svc); err != nil {
		return r, err
	}
	return r, checkRecordFits(svc)
}

// recordSize is the largest size of the record of an assignment (SetRecord), with its key.
const recordSize = 12 << 10

// checkRecordFits returns an error if the API server would refuse the record of an assignment because
// of the size of all annotations. Without this check the Service would have no condition, and the
// write would be repeated for ever.
func checkRecordFits(svc *corev1.Service) error {
	size := 0
	for name, value := range svc.Annotations {
		if name != v1alpha1.AnnotationAssignment {
			size += len(name) + len(value)
		}
	}
	if size+recordSize <= validation.TotalAnnotationSizeLimitB {
		return nil
	}
	return fmt.Errorf("metadata.annotations: %d bytes are in use, and Fairlead needs %d of the maximum of %d; remove annotations",
		size, recordSize, validation.TotalAnnotationSizeLimitB)
}

// exactAddresses returns the addresses that the Service requests, and the annotation or field with
// them.
func exactAddresses(svc *corev1.Service) (where string, addrs []netip.Addr, err error) {
	if name, ips := annotation(svc, annotationsIPs...); name != "" {
		addrs, err = config.Addresses(ips, v1alpha1.MaxAddressCount)
		return "annotation " + name, addrs, err
	}
	if ip := strings.TrimSpace(svc.Spec.LoadBalancerIP); ip != "" {
		addr, err := config.Address(ip)
		return "spec.loadBalancerIP", []netip.Addr{addr}, err
	}
	return "", nil, nil
}

// CiliumIPs are Cilium's annotations with the addresses of a Service. The first one that is set is used.
var CiliumIPs = []string{"lbipam.cilium.io/ips", "io.cilium/lb-ipam-ips"}

// preferredAddresses returns the addresses in the places to which implementations of the Gateway API copy
// Gateway.spec.addresses. These have other uses too, so nothing in them is an error (ADR 0097).
func preferredAddresses(svc *corev1.Service) (out []netip.Addr) {
	if _, text := annotation(svc, CiliumIPs...); text != "" {
		out, _ = config.Addresses(text, v1alpha1.MaxAddressCount)
	}
	for _, text := range svc.Spec.ExternalIPs[:min(len(svc.Spec.ExternalIPs), 2*v1alpha1.MaxAddressCount)] {
		if a, err := config.Address(text); err == nil {
			out = append(out, a)
		}
	}
	return out
}

// addressCount returns how many addresses of each family the Service requests, or 0. where is the
// annotation or field that names addresses, or "".
func addressCount(svc *corev1.Service, where string) (int, error) {
	name, text := annotation(svc, v1alpha1.AnnotationAddressCount)
	if name == "" {
		return 0, nil
	}
	if where != "" {
		return 0, fmt.Errorf("annotation %s: the Service names its addresses in %s, so their number has no effect; remove one of them", name, where)
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > v1alpha1.MaxAddressCount {
		return 0, fmt.Errorf("annotation %s: %s is no number from 1 to %d", name, lb.Quote(text), v1alpha1.MaxAddressCount)
	}
	return n, nil
}

// claimAlone returns an error if the Service names a claim and also addresses, their number, a pool or
// a sharing key: the claim has all of these. where is the annotation or field with addresses, or "".
func claimAlone(svc *corev1.Service, r *lb.Request, where string) error {
	if r.Claim == "" {
		return nil
	}
	if where == "" && r.Pool != "" {
		name, _ := annotation(svc, annotationsPool...)
		where = "annotation " + name
	}
	if where == "" && r.Count > 0 {
		where = "annotation " + v1alpha1.AnnotationAddressCount
	}
	if where == "" && r.ShareKey != "" {
		name, _ := annotation(svc, annotationsShare...)
		where = "annotation " + name
	}
	if where == "" {
		return nil
	}
	return fmt.Errorf("annotation %s: the Service uses the addresses of IPAddressClaim %s, so %s has no effect; remove one of them",
		v1alpha1.AnnotationClaim, lb.Quote(r.Claim), where)
}

// ports returns the ports by which clients reach the Service, sorted.
func ports(svc *corev1.Service) (out []lb.Port) {
	for _, p := range svc.Spec.Ports {
		out = append(out, lb.Port{Protocol: string(p.Protocol), Number: uint16(p.Port)}) //nolint:gosec // validated by the API server
	}
	slices.SortFunc(out, lb.Port.Compare)
	return out
}

// backends identifies the pods of the Service for sharing (see lb.Request.Backends). Services
// without a selector never have the same.
func backends(svc *corev1.Service) string {
	switch {
	case TrafficPolicy(svc) != lb.TrafficLocal:
		return ""
	case len(svc.Spec.Selector) == 0:
		return "those of " + Key(svc).String()
	default:
		return svc.Namespace + "/" + labels.FormatLabels(svc.Spec.Selector)
	}
}

// Families returns the address families of the Service, the first one first.
func Families(svc *corev1.Service) (out []lb.Family) {
	for _, f := range svc.Spec.IPFamilies {
		out = append(out, family(string(f)))
	}
	return out
}

func family(name string) lb.Family {
	if name == string(corev1.IPv6Protocol) {
		return lb.IPv6
	}
	return lb.IPv4
}

// IngressAddresses returns the addresses in the Service's status, in order.
func IngressAddresses(svc *corev1.Service) []netip.Addr {
	var out []netip.Addr
	for _, in := range svc.Status.LoadBalancer.Ingress {
		if a, err := config.Address(in.IP); err == nil {
			out = append(out, a)
		}
	}
	return out
}

// SetIngress replaces the ingress of the Service's status by addrs, and reports whether it changed.
// The entries are written whole: kube-proxy ignores an address whose ipMode another load balancer
// left at Proxy. With no address to write, entries without addresses, such as another load
// balancer's host name, are left alone.
func SetIngress(svc *corev1.Service, addrs []netip.Addr) bool {
	if IngressIs(svc, addrs) || len(addrs) == 0 && len(IngressAddresses(svc)) == 0 {
		return false
	}
	svc.Status.LoadBalancer.Ingress = nil
	for _, a := range addrs {
		svc.Status.LoadBalancer.Ingress = append(svc.Status.LoadBalancer.Ingress, corev1.LoadBalancerIngress{
			IP: a.String(), IPMode: ptr.To(corev1.LoadBalancerIPModeVIP),
		})
	}
	return true
}

// IngressIs reports whether the ingress of the Service's status is exactly what SetIngress writes
// for these addresses.
func IngressIs(svc *corev1.Service, addrs []netip.Addr) bool {
	return slices.EqualFunc(svc.Status.LoadBalancer.Ingress, addrs, func(in corev1.LoadBalancerIngress, a netip.Addr) bool {
		written, err := netip.ParseAddr(in.IP)
		return err == nil && written.Unmap() == a && in.Hostname == "" && len(in.Ports) == 0 &&
			ptr.Deref(in.IPMode, corev1.LoadBalancerIPModeVIP) == corev1.LoadBalancerIPModeVIP
	})
}

// RemoveIngress removes the entries whose addresses Fairlead assigned, by isOurs.
func RemoveIngress(svc *corev1.Service, isOurs func(netip.Addr) bool) {
	svc.Status.LoadBalancer.Ingress = slices.DeleteFunc(svc.Status.LoadBalancer.Ingress, func(in corev1.LoadBalancerIngress) bool {
		a, err := config.Address(in.IP)
		return err == nil && isOurs(a)
	})
}

// AssignedCondition returns the AddressAssigned condition of a Service that Fairlead handles; nil
// if there is none, or if its reason is ForeignAddress.
func AssignedCondition(svc *corev1.Service) *metav1.Condition {
	c := meta.FindStatusCondition(svc.Status.Conditions, v1alpha1.ConditionAddressAssigned)
	if c != nil && c.Reason == lb.ReasonForeignAddress.String() {
		return nil
	}
	return c
}

// AsksForFairlead reports whether the Service requests Fairlead explicitly, by its class or by one
// of Fairlead's annotations.
func (c Class) AsksForFairlead(svc *corev1.Service) bool {
	name, _ := annotation(svc, v1alpha1.AnnotationLoadBalancerIPs, v1alpha1.AnnotationAddressPool, v1alpha1.AnnotationAllowSharedIP, v1alpha1.AnnotationAddressCount, v1alpha1.AnnotationClaim)
	return name != "" || svc.Spec.LoadBalancerClass != nil && c.Handles(svc)
}

// TrafficPolicy returns the Service's externalTrafficPolicy.
func TrafficPolicy(svc *corev1.Service) lb.TrafficPolicy {
	if svc.Spec.ExternalTrafficPolicy == corev1.ServiceExternalTrafficPolicyLocal {
		return lb.TrafficLocal
	}
	return lb.TrafficCluster
}

// AlwaysAnnounced reports whether the Service's addresses are announced also without ready endpoints.
func AlwaysAnnounced(svc *corev1.Service) bool {
	_, value := annotation(svc, v1alpha1.AnnotationAnnounceWithoutEndpoints)
	return value == "true"
}
