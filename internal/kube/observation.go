package kube

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/config"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

// ObservedConditions are the conditions of a Service that follow from observations of speakers.
var ObservedConditions = []string{v1alpha1.ConditionLeased, v1alpha1.ConditionReachable, v1alpha1.ConditionNamePublished}

// announcementConditions are those that a Service has only while it has an address.
var announcementConditions = append([]string{v1alpha1.ConditionAnnounced}, ObservedConditions...)

// RemoveAnnouncement removes the conditions that a Service has only while it has an address.
func RemoveAnnouncement(svc *corev1.Service) {
	for _, typ := range announcementConditions {
		meta.RemoveStatusCondition(&svc.Status.Conditions, typ)
	}
}

// Observed returns those of ObservedConditions that the Service has.
func Observed(svc *corev1.Service) (out []metav1.Condition) {
	for _, typ := range ObservedConditions {
		if c := meta.FindStatusCondition(svc.Status.Conditions, typ); c != nil {
			out = append(out, *c)
		}
	}
	return out
}

// mdnsName returns the name in the Service's annotation, or "".
func mdnsName(svc *corev1.Service) (string, error) {
	key, text := annotation(svc, v1alpha1.AnnotationMDNSName)
	if key == "" {
		return "", nil
	}
	name, err := config.MDNSName(text)
	if err != nil {
		return "", fmt.Errorf("annotation %s: %w", key, err)
	}
	return name, nil
}

// OwnExtras returns the Extras that depend on the Service alone. PoolSet.Extras completes them.
func OwnExtras(svc *corev1.Service) (out lb.Extras) {
	out.Name, _ = mdnsName(svc) // the condition AddressAssigned has the error
	i := slices.IndexFunc(svc.Spec.Ports, func(p corev1.ServicePort) bool { return p.Protocol == corev1.ProtocolTCP })
	if i >= 0 && len(svc.Spec.LoadBalancerSourceRanges) == 0 {
		out.Port = uint16(svc.Spec.Ports[i].Port)
	}
	return out
}

// Extras returns the Extras of a Service, from its own and the pools of its addresses.
func (s PoolSet) Extras(as *lb.Assignment, own lb.Extras) lb.Extras {
	out, refused := lb.Extras{Name: own.Name}, false
	for i := range s.pools {
		p := &s.pools[i]
		if !slices.ContainsFunc(as.Grants, func(g lb.Grant) bool { return g.Pool == p.Name }) {
			continue
		}
		if p.ProbePeriod > 0 {
			out.Port, out.ProbePeriod = own.Port, p.ProbePeriod
		}
		if p.MDNS == lb.MDNSAll {
			out.Name = cmp.Or(out.Name, as.Service.Name)
		}
		refused = refused || p.MDNS == lb.MDNSNone
	}
	if refused && out.Name != "" {
		out.Name, out.NameRefused = "", true
	}
	return out
}

// maxObservation limits the message of an observation, in bytes.
const maxObservation = 200

// Observation parses an entry of a Speaker's status.
func Observation(o *v1alpha1.SpeakerObservation) lb.Observation {
	return lb.Observation{
		Subject: lb.Subject{Addr: OptionalAddress(o.Address), Port: uint16(o.Port), Name: o.Name, ClientID: o.ClientID},
		Result:  lb.Result{Reason: cmp.Or(lb.ReasonFrom(o.Reason), lb.ReasonNotObserved), Message: lb.Clip(o.Message, maxObservation), Leased: OptionalAddress(o.Leased)},
		Since:   o.Since.Time,
	}
}

// SpeakerObservation is the reverse of Observation.
func SpeakerObservation(o *lb.Observation) v1alpha1.SpeakerObservation {
	text := func(a netip.Addr) string { return string(a.AppendTo(nil)) } // "" if it is not valid
	return v1alpha1.SpeakerObservation{
		Address: text(o.Addr), Port: int32(o.Port), Name: o.Name, ClientID: o.ClientID,
		Reason: o.Reason.String(), Message: lb.Clip(o.Message, maxObservation), Leased: text(o.Leased), Since: metav1.NewMicroTime(o.Since),
	}
}
