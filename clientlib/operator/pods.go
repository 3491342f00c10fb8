package main

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"odradek/internal/admin/operator/planner"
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
	p.observedAt, p.state.Pods = time.Now(), nil
	err := p.listPods(ctx, &p.set.Spec)
	for _, id := range slices.Sorted(maps.Keys(p.pods)) {
		pod := p.pods[id]
		p.state.Pods = append(p.state.Pods, planner.Pod{ID: id, Running: mayBeRunning(pod), Ready: isReady(pod),
			Restarting: isRestarting(pod), Unstable: isUnstable(pod, p.observedAt), Detail: whyNotRunning(pod),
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
	if c := nodeContainer(pod); c.Name != "" {
		return c.State.Running != nil
	}
	return pod.Status.Phase != core.PodPending
}

// nodeContainer returns the status of the node's container, or the zero value.
func nodeContainer(pod *core.Pod) core.ContainerStatus {
	for _, c := range pod.Status.ContainerStatuses {
		if c.Name == "odradek" {
			return c
		}
	}
	return core.ContainerStatus{}
}

// stableAfter is how long a restarted container must run until its earlier exit no longer counts. The kubelet resets
// its restart delay after the same time.
const stableAfter = 10 * time.Minute

// isRestarting reports whether the node's container has exited, and nothing indicates that it cannot start again.
func isRestarting(pod *core.Pod) bool {
	c := nodeContainer(pod)
	exit := cmp.Or(c.State.Terminated, c.LastTerminationState.Terminated)
	if exit == nil || c.State.Running != nil {
		return false
	}
	transient := []string{"ContainerCreating", "PodInitializing", "CrashLoopBackOff"}
	initFails := slices.ContainsFunc(pod.Status.InitContainerStatuses, func(init core.ContainerStatus) bool {
		return !init.Ready && init.LastTerminationState.Terminated != nil
	})
	if initFails || c.State.Waiting != nil && !slices.Contains(transient, c.State.Waiting.Reason) {
		return false
	}
	started := exit.StartedAt.Unix() > 0 // the runtime reports the epoch for a command that it cannot execute
	return c.RestartCount == 0 || started && exit.FinishedAt.Sub(exit.StartedAt.Time) >= stableAfter
}

// isUnstable reports whether the node's container has restarted, and has not run for long since.
func isUnstable(pod *core.Pod, now time.Time) bool {
	c := nodeContainer(pod)
	return c.RestartCount > 0 && (c.State.Running == nil || now.Sub(c.State.Running.StartedAt.Time) < stableAfter)
}

// whyNotRunning returns a reason of Kubernetes, such as ImagePullBackOff or Unschedulable, or "".
func whyNotRunning(pod *core.Pod) string {
	if pod.DeletionTimestamp != nil {
		return "Terminating"
	}
	for _, c := range pod.Status.InitContainerStatuses { // the node's container reports only PodInitializing
		if c.State.Waiting != nil {
			return "init container " + c.Name + ": " + c.State.Waiting.Reason
		} else if !c.Ready {
			return "waiting for the init container " + c.Name
		}
	}
	switch state := nodeContainer(pod).State; {
	case state.Waiting != nil:
		return state.Waiting.Reason
	case state.Terminated != nil:
		return state.Terminated.Reason
	}
	for _, c := range pod.Status.Conditions {
		if c.Type == core.PodScheduled && c.Status == core.ConditionFalse {
			return c.Reason
		}
	}
	return ""
}

// deletePod deletes a pod. The UID precondition prevents it from deleting a newer pod with the same name.
func (p *clusterPass) deletePod(ctx context.Context, id int32) error {
	pod := p.pods[id]
	return p.api.Delete(ctx, pod, client.Preconditions{UID: &pod.UID})
}
