package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	"k8s.io/client-go/util/retry"

	"odradek/internal/admin/operator/planner"
)

const (
	progressAnnotation = "odradek/progress"
	replicasAnnotation = "odradek/replicas" // the chart's admission policy allows a scale-down only if this matches
	restartAnnotation  = "kubectl.kubernetes.io/restartedAt"
	// generationAnnotation is the generation of the StatefulSet at which the operator last applied the pod template.
	generationAnnotation = "odradek/generation"
)

func (p *clusterPass) onDelete() bool {
	return p.set.Spec.UpdateStrategy.Type == apps.OnDeleteStatefulSetStrategyType
}

// managed reports whether the operator has created or adopted the StatefulSet.
func (p *clusterPass) managed() bool {
	return p.onDelete() && p.set.Annotations[checksumAnnotation] != ""
}

// progressOf reads the scaling progress from the StatefulSet's annotation. If the annotation is missing or invalid, it
// assumes that no scaling is in progress.
func progressOf(set *apps.StatefulSet) (progress planner.Progress) {
	err := json.Unmarshal([]byte(set.Annotations[progressAnnotation]), &progress)
	if err != nil || progress.Settled < 1 || progress.Settled > progress.Registered {
		return planner.Progress{Settled: *set.Spec.Replicas, Registered: *set.Spec.Replicas}
	}
	return progress
}

func setProgress(set *apps.StatefulSet, replicas int32, progress planner.Progress) {
	text, _ := json.Marshal(progress) // numbers always encode
	set.Spec.Replicas = &replicas
	set.Annotations = merged(set.Annotations,
		map[string]string{progressAnnotation: string(text), replicasAnnotation: fmt.Sprint(replicas)})
}

// syncStatefulSet creates or adopts the StatefulSet, and updates its pod template. The update does not restart any pod,
// because the update strategy is OnDelete.
func (p *clusterPass) syncStatefulSet(ctx context.Context) error {
	spec, next := p.spec.StatefulSet.DeepCopy(), p.set.DeepCopy()
	message := "updated the pod template"
	if p.set.UID == "" {
		replicas, err := p.initialReplicas(ctx)
		if err != nil {
			return err
		}
		next.Name, next.Labels, next.Spec = p.cluster, spec.Selector.MatchLabels, *spec
		next.Spec.Replicas, message = &replicas, "created the StatefulSet"
	} else if !p.managed() {
		message = "adopted the StatefulSet"
		delete(next.Annotations, progressAnnotation) // left over from an earlier adoption
	}
	if p.spec.Replicas < min(*next.Spec.Replicas, fullReplication) {
		keepSizeDefaults(&spec.Template.Spec, &next.Spec.Template.Spec)
	}
	// A new generation can be a manual edit. If it is not, applying the template again changes nothing.
	sum, generation := checksum(spec), fmt.Sprint(p.set.Generation)
	if a := next.Annotations; !p.managed() || a[checksumAnnotation] != sum || a[generationAnnotation] != generation {
		spec.Template.Annotations = merged(selectKeys(next.Spec.Template.Annotations, restartAnnotation),
			spec.Template.Annotations)
		next.Spec.Template, next.Spec.MinReadySeconds = spec.Template, spec.MinReadySeconds
		next.Annotations = merged(a, map[string]string{checksumAnnotation: sum, generationAnnotation: generation})
	}
	next.Spec.UpdateStrategy = apps.StatefulSetUpdateStrategy{Type: apps.OnDeleteStatefulSetStrategyType}
	setProgress(next, *next.Spec.Replicas, progressOf(next))
	written, err := p.save(ctx, &p.set, next)
	if written && next.Generation != p.set.Generation {
		p.recordEvent(ctx, "StatefulSet", message)
	}
	if written || err == nil {
		p.set = *next
	}
	return err
}

// fullReplication is the number of nodes below which the chart lowers the values of sizeDefaults.
const fullReplication = 3

var sizeDefaults = []string{"KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS", "KAFKA_DEFAULT_REPLICATION_FACTOR",
	"KAFKA_MIN_INSYNC_REPLICAS", "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR", "KAFKA_TRANSACTION_STATE_LOG_MIN_ISR",
	"KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR"}

// keepSizeDefaults copies the installed values of sizeDefaults, for a scale-down that may turn out to be impossible.
func keepSizeDefaults(next, installed *core.PodSpec) {
	kept := map[string]core.EnvVar{}
	for _, c := range installed.Containers {
		for _, variable := range c.Env {
			kept[c.Name+"/"+variable.Name] = variable
		}
	}
	for _, c := range next.Containers {
		for i, variable := range c.Env {
			if old, ok := kept[c.Name+"/"+variable.Name]; ok && slices.Contains(sizeDefaults, variable.Name) {
				c.Env[i] = old
			}
		}
	}
}

// initialReplicas returns the number of pods for a new StatefulSet. If an earlier StatefulSet was deleted, the new one
// starts with the same number, so that no node is removed without being drained.
func (p *clusterPass) initialReplicas(ctx context.Context) (int32, error) {
	err := p.listPods(ctx, &p.spec.StatefulSet)
	earlier := statusOf(p.resource).Replicas
	for id := range p.pods {
		earlier = max(earlier, id+1)
	}
	return cmp.Or(earlier, p.spec.Replicas), err
}

// store writes the number of pods and the progress together. It fails if anything but the status of the StatefulSet
// has changed since the decision.
func (p *clusterPass) store(ctx context.Context, replicas int32, progress planner.Progress) error {
	if replicas == p.state.Replicas && progress == p.state.Progress {
		return nil
	}
	return retry.RetryOnConflict(retry.DefaultRetry, func() error {
		var current apps.StatefulSet
		if _, err := p.get(ctx, p.cluster, &current); err != nil {
			return err
		}
		if current.UID != p.set.UID || current.Generation != p.set.Generation ||
			progressOf(&current) != p.state.Progress {
			return fmt.Errorf("the StatefulSet %s has changed in the meantime", p.cluster)
		}
		next := current.DeepCopy()
		setProgress(next, replicas, progress)
		_, err := p.save(ctx, &current, next)
		if err == nil {
			p.set = *next
		}
		return err
	})
}
