package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"odradek/internal/admin/operator/planner"
)

// keysAnnotation lists the keys of the annotations that came from the spec. The operator uses it to remove those
// annotations later without touching any others.
const keysAnnotation = "odradek/annotations"

// syncServices creates an external Service for each pod. It deletes a Service only when no pod advertises its address
// any longer.
func (p *clusterPass) syncServices(ctx context.Context) {
	var list core.ServiceList
	if err := p.api.List(ctx, &list, client.MatchingLabels(p.set.Spec.Selector.MatchLabels)); err != nil {
		p.problems = append(p.problems, fmt.Errorf("cannot list the Services: %w", err))
		return
	}
	existing := map[int32]core.Service{}
	for _, service := range list.Items {
		pod, external := strings.CutSuffix(service.Name, "-external")
		if id, ok := ordinal(pod, p.cluster); ok && external {
			existing[id] = service
		}
	}
	wanted := max(p.state.Desired, p.state.Replicas, p.state.Progress.Registered)
	updating := p.state.Hold.Reason != "" ||
		slices.ContainsFunc(p.state.Pods, func(pod planner.Pod) bool { return pod.Outdated })
	if p.spec.PodService == nil {
		wanted = 0
	}
	for id := range wanted {
		if err := p.saveService(ctx, id, existing[id]); err != nil {
			p.problems = append(p.problems, fmt.Errorf("cannot apply spec.podService to pod %d: %w", id, err))
		}
	}
	for id, service := range existing {
		owned := slices.ContainsFunc(service.OwnerReferences, func(o meta.OwnerReference) bool {
			return o.UID == p.owner.UID
		}) || service.Annotations["helm.sh/resource-policy"] == "keep" // Helm has handed this Service over
		if id < wanted || updating || !owned || service.DeletionTimestamp != nil {
			continue
		}
		if err := p.api.Delete(ctx, &service, client.Preconditions{UID: &service.UID}); err != nil {
			p.problems = append(p.problems, fmt.Errorf("cannot delete the Service %s: %w", service.Name, err))
		} else {
			p.recordEvent(ctx, "Service", "deleted the Service "+service.Name)
		}
	}
}

func (p *clusterPass) saveService(ctx context.Context, id int32, current core.Service) error {
	pod, next := fmt.Sprintf("%s-%d", p.cluster, id), current.DeepCopy()
	if sum := checksum(p.spec.PodService); next.Annotations[checksumAnnotation] != sum {
		template := p.spec.PodService.DeepCopy()
		for key := range strings.SplitSeq(next.Annotations[keysAnnotation], ",") {
			delete(next.Annotations, key)
		}
		for key, value := range template.Annotations {
			template.Annotations[key] = strings.ReplaceAll(value, "$(POD)", pod)
		}
		keys := strings.Join(slices.Sorted(maps.Keys(template.Annotations)), ",")
		next.Annotations = merged(next.Annotations, template.Annotations,
			map[string]string{checksumAnnotation: sum, keysAnnotation: keys})
		selector := p.set.Spec.Selector.MatchLabels
		next.Name, next.Labels = pod+"-external", merged(next.Labels, template.Labels, selector)
		next.Spec = template.Spec // the API server keeps the addresses and ports that it has allocated
		next.Spec.Selector = merged(selector, map[string]string{apps.StatefulSetPodNameLabel: pod})
		if next.Spec.Type == core.ServiceTypeLoadBalancer { // a webhook may have set the class, which is immutable
			next.Spec.LoadBalancerClass = cmp.Or(next.Spec.LoadBalancerClass, current.Spec.LoadBalancerClass)
		}
		for i := range next.Spec.Ports {
			if port := &next.Spec.Ports[i]; port.NodePort != 0 {
				port.NodePort += id
			}
		}
	}
	written, err := p.save(ctx, &current, next)
	if written {
		p.recordEvent(ctx, "Service", "applied the Service "+next.Name)
	}
	return err
}
