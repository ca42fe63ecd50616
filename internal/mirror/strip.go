package mirror

import (
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
)

// strip removes what Cluster does not read from the kinds with many objects, which are all in
// memory when they are listed.
func strip(obj any) (any, error) {
	switch o := obj.(type) {
	case *corev1.Service:
		return stripService(o), nil
	case *discoveryv1.EndpointSlice:
		return stripEndpoints(o), nil
	case *corev1.Node:
		return stripNode(o), nil
	case *v1alpha1.Speaker:
		return stripSpeaker(o), nil
	default:
		return obj, nil
	}
}

// stripMeta keeps the labels, the times, and what a reflector needs.
func stripMeta(m metav1.ObjectMeta) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: m.Namespace, Name: m.Name, UID: m.UID, ResourceVersion: m.ResourceVersion, Labels: m.Labels,
		CreationTimestamp: m.CreationTimestamp, DeletionTimestamp: m.DeletionTimestamp,
	}
}

func stripService(s *corev1.Service) *corev1.Service {
	out := &corev1.Service{ObjectMeta: stripMeta(s.ObjectMeta)}
	out.Spec.Type, out.Spec.LoadBalancerClass, out.Spec.ExternalTrafficPolicy = s.Spec.Type, s.Spec.LoadBalancerClass, s.Spec.ExternalTrafficPolicy
	if s.Spec.Type != corev1.ServiceTypeLoadBalancer {
		out.Labels = nil
	}
	if record, ok := s.Annotations[v1alpha1.AnnotationAssignment]; ok && kube.AssignedCondition(s) != nil {
		out.Annotations = map[string]string{v1alpha1.AnnotationAssignment: record}
		out.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionAddressAssigned}}
	}
	if kube.AlwaysAnnounced(s) {
		metav1.SetMetaDataAnnotation(&out.ObjectMeta, v1alpha1.AnnotationAnnounceWithoutEndpoints, "true")
	}
	extras := kube.OwnExtras(s)
	if extras.Name != "" {
		metav1.SetMetaDataAnnotation(&out.ObjectMeta, v1alpha1.AnnotationMDNSName, extras.Name)
	}
	if extras.Port != 0 && s.Spec.Type == corev1.ServiceTypeLoadBalancer {
		out.Spec.Ports = []corev1.ServicePort{{Protocol: corev1.ProtocolTCP, Port: int32(extras.Port)}}
	}
	for _, i := range s.Status.LoadBalancer.Ingress {
		out.Status.LoadBalancer.Ingress = append(out.Status.LoadBalancer.Ingress, corev1.LoadBalancerIngress{IP: i.IP})
	}
	return out
}

// stripEndpoints keeps the node and the conditions of each endpoint that may get traffic.
func stripEndpoints(s *discoveryv1.EndpointSlice) *discoveryv1.EndpointSlice {
	out := &discoveryv1.EndpointSlice{ObjectMeta: stripMeta(s.ObjectMeta), AddressType: s.AddressType}
	out.Labels = map[string]string{discoveryv1.LabelServiceName: s.Labels[discoveryv1.LabelServiceName]}
	nodes := kube.Endpoints(s)
	yes, no := true, false
	out.Endpoints = make([]discoveryv1.Endpoint, 0, len(nodes.Ready)+len(nodes.Serving))
	for i := range nodes.Ready {
		out.Endpoints = append(out.Endpoints, discoveryv1.Endpoint{NodeName: &nodes.Ready[i]})
	}
	for i := range nodes.Serving {
		out.Endpoints = append(out.Endpoints, discoveryv1.Endpoint{
			NodeName: &nodes.Serving[i], Conditions: discoveryv1.EndpointConditions{Ready: &no, Serving: &yes, Terminating: &yes},
		})
	}
	return out
}

// stripNode removes the largest parts, such as the images, and those that each heartbeat of the
// kubelet changes.
func stripNode(n *corev1.Node) *corev1.Node {
	out := &corev1.Node{ObjectMeta: stripMeta(n.ObjectMeta)}
	out.Status.Addresses = n.Status.Addresses
	out.Spec.Unschedulable, out.Spec.Taints = n.Spec.Unschedulable, n.Spec.Taints
	for _, c := range n.Status.Conditions {
		out.Status.Conditions = append(out.Status.Conditions, corev1.NodeCondition{Type: c.Type, Status: c.Status})
	}
	return out
}

// stripSpeaker keeps the orders, the endpoint, and what identifies the node on the network.
func stripSpeaker(s *v1alpha1.Speaker) *v1alpha1.Speaker {
	out := &v1alpha1.Speaker{ObjectMeta: stripMeta(s.ObjectMeta)}
	out.Annotations = s.Annotations
	out.Status.GossipEndpoint = s.Status.GossipEndpoint
	for _, i := range s.Status.Interfaces {
		out.Status.Interfaces = append(out.Status.Interfaces, v1alpha1.SpeakerInterface{MAC: i.MAC})
	}
	for _, c := range s.Status.Conflicts {
		out.Status.Conflicts = append(out.Status.Conflicts, v1alpha1.SpeakerConflict{Address: c.Address, Announced: c.Announced})
	}
	if c := meta.FindStatusCondition(s.Status.Conditions, v1alpha1.ConditionReady); c != nil {
		out.Status.Conditions = []metav1.Condition{{Type: c.Type, Reason: c.Reason}}
	}
	return out
}
