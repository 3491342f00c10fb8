package main

import (
	"errors"
	"fmt"
	"slices"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/runtime"

	"odradek/clientlib/moves"
)

// clusterSpec is the spec of an OdradekCluster.
type clusterSpec struct {
	Replicas    int32                `json:"replicas"`
	StatefulSet apps.StatefulSetSpec `json:"statefulSet"`
	PodService  *core.Service        `json:"podService"`
	Throttle    string               `json:"throttle"`
	Paused      bool                 `json:"paused"`
}

func parseSpec(r *resource) (spec clusterSpec, err error) {
	fields, _ := r.Object["spec"].(map[string]any)
	if err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(fields, &spec, true); err != nil {
		return spec, fmt.Errorf("spec: %w; correct the Helm value that sets this field", err)
	}
	if _, err := moves.ReadThrottle(spec.Throttle); err != nil {
		return spec, fmt.Errorf("spec.throttle: %w", err)
	}
	switch set := &spec.StatefulSet; {
	case set.Selector == nil || len(set.Selector.MatchLabels) == 0:
		return spec, errors.New("spec.statefulSet.selector.matchLabels is empty; list the labels of the pods")
	case set.PodManagementPolicy != apps.ParallelPodManagement:
		return spec, errors.New("spec.statefulSet.podManagementPolicy: the nodes must start together; use Parallel")
	case set.Ordinals != nil:
		return spec, errors.New("spec.statefulSet.ordinals: node IDs must start at 0; remove the field")
	case set.PersistentVolumeClaimRetentionPolicy != nil:
		return spec, errors.New("spec.statefulSet.persistentVolumeClaimRetentionPolicy: the operator keeps all " +
			"volumes; remove the field")
	}
	return spec, nil
}

// checkImmutable rejects the changes that Kubernetes does not allow in a StatefulSet, except for the size of a volume.
func checkImmutable(installed, next *apps.StatefulSetSpec) error {
	if !equality.Semantic.DeepEqual(installed.Selector, next.Selector) || installed.ServiceName != next.ServiceName {
		return errors.New("spec.statefulSet: selector and serviceName cannot change; restore those of the StatefulSet")
	}
	if !slices.EqualFunc(installed.VolumeClaimTemplates, next.VolumeClaimTemplates,
		func(a, b core.PersistentVolumeClaim) bool {
			return a.Name == b.Name && equality.Semantic.DeepEqual(a.Spec.StorageClassName, b.Spec.StorageClassName)
		}) {
		return errors.New("spec.statefulSet.volumeClaimTemplates: only the size of a volume can change; restore the " +
			"values storage.className and storage.additionalVolumes")
	}
	return nil
}
