package main

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"odradek/clientlib/internal/operator/planner"
)

// ordinal returns N for the name PREFIX-N.
func ordinal(name, prefix string) (int32, bool) {
	suffix, found := strings.CutPrefix(name, prefix+"-")
	n, err := strconv.ParseUint(suffix, 10, 16)
	return int32(n), found && err == nil
}

func (p *clusterPass) listPods(ctx context.Context, set *apps.StatefulSetSpec) error {
	var list core.PodList
	err := p.api.List(ctx, &list, client.MatchingLabels(set.Selector.MatchLabels))
	p.pods = map[int32]*core.Pod{}
	for i := range list.Items {
		if id, ok := ordinal(list.Items[i].Name, p.cluster); ok {
			p.pods[id] = &list.Items[i]
		}
	}
	return err
}

func (p *clusterPass) observePods(ctx context.Context) error {
	p.observedAt = time.Now()
	err := p.listPods(ctx, &p.set.Spec)
	for _, id := range slices.Sorted(maps.Keys(p.pods)) {
		pod := p.pods[id]
		p.state.Pods = append(p.state.Pods, planner.Pod{ID: id, Running: mayBeRunning(pod), Ready: isReady(pod),
			Terminating: pod.DeletionTimestamp != nil,
			Outdated:    pod.Labels[apps.ControllerRevisionHashLabelKey] != p.set.Status.UpdateRevision})
	}
	return err
}

func isReady(pod *core.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c core.PodCondition) bool {
		return c.Type == core.PodReady && c.Status == core.ConditionTrue
	})
}

// mayBeRunning returns false only if the kubelet has not started the node's container, or reports that it has stopped.
// The pod phase alone is not enough, because a pod stays Pending while a sidecar has not started.
func mayBeRunning(pod *core.Pod) bool {
	for _, c := range pod.Status.ContainerStatuses {
		if c.Name == "odradek" {
			return c.State.Running != nil
		}
	}
	return pod.Status.Phase != core.PodPending
}

// deletePod deletes a pod. The UID precondition prevents it from deleting a newer pod with the same name.
func (p *clusterPass) deletePod(ctx context.Context, id int32) error {
	pod := p.pods[id]
	return p.api.Delete(ctx, pod, client.Preconditions{UID: &pod.UID})
}
