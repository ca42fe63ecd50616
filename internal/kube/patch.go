package kube

import (
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
)

// StatusPatch returns a patch with the changes of a Service's ingress, of Fairlead's conditions,
// and of the record of its assignment; nil if there are none. It is for the subresource status,
// which accepts annotations too, so that the record and the addresses are written atomically. The
// API server refuses the patch if the Service changed since before was read.
// (client.StrategicMergeFrom encodes both Services in full, which took a tenth of the controller's
// CPU time.)
func StatusPatch(before, after *corev1.Service) client.Patch {
	status := map[string]any{}
	if !equality.Semantic.DeepEqual(before.Status.LoadBalancer, after.Status.LoadBalancer) {
		status["loadBalancer"] = map[string]any{"ingress": after.Status.LoadBalancer.Ingress}
	}
	var conditions []any
	for _, typ := range append([]string{v1alpha1.ConditionAddressAssigned}, announcementConditions...) {
		was, is := meta.FindStatusCondition(before.Status.Conditions, typ), meta.FindStatusCondition(after.Status.Conditions, typ)
		switch {
		case equality.Semantic.DeepEqual(was, is):
		case is == nil:
			conditions = append(conditions, map[string]string{"$patch": "delete", "type": typ})
		default:
			conditions = append(conditions, is)
		}
	}
	if conditions != nil {
		status["conditions"] = conditions
	}
	metadata := map[string]any{"resourceVersion": before.ResourceVersion, "uid": before.UID}
	was, had := before.Annotations[v1alpha1.AnnotationAssignment]
	is, has := after.Annotations[v1alpha1.AnnotationAssignment]
	switch {
	case has && (!had || was != is):
		metadata["annotations"] = map[string]any{v1alpha1.AnnotationAssignment: is}
	case had && !has:
		metadata["annotations"] = map[string]any{v1alpha1.AnnotationAssignment: nil}
	case len(status) == 0:
		return nil
	}
	body, err := json.Marshal(map[string]any{"metadata": metadata, "status": status})
	if err != nil {
		panic(fmt.Sprintf("a status that cannot be JSON: %v", err))
	}
	return client.RawPatch(types.StrategicMergePatchType, body)
}
