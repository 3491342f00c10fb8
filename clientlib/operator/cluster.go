package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"odradek/internal/admin/operator/brokers"
	"odradek/internal/admin/operator/planner"
)

const (
	passTimeout   = 2 * time.Minute
	surveyTimeout = 30 * time.Second
)

// clusterPass is one reconciliation of the OdradekCluster. It reads the cluster state and executes at most one action
// of the planner. It bypasses the informer cache, because an outdated pod status could make a restart look safe.
type clusterPass struct {
	*operator
	nodes    *connection
	resource *resource
	spec     clusterSpec

	owner      core.Service // the headless Service
	set        apps.StatefulSet
	budget     policy.PodDisruptionBudget
	pods       map[int32]*core.Pod // by ordinal
	state      planner.State
	survey     *brokers.Survey
	observedAt time.Time // when the cluster state was read

	problems []error // errors that make Ready false but do not block any action
	warnings []string
}

func (o *operator) syncCluster(ctx context.Context, nodes *connection) (time.Duration, error) {
	work, cancel := context.WithTimeout(ctx, passTimeout)
	defer cancel()
	p := &clusterPass{operator: o, nodes: nodes, resource: newResource(kindCluster)}
	if found, err := o.get(work, o.cluster, p.resource); !found {
		return checkPause, err
	}
	if failure := statusOf(p.resource).RevocationError; failure != "" {
		p.problems = append(p.problems, errors.New(failure))
	}
	d, err := p.run(work)
	if ctx.Err() != nil {
		return 0, ctx.Err()
	} else if err != nil {
		d.Wait = planner.Wait{Reason: "Failed", Message: err.Error()}
	} else if len(p.problems) > 0 {
		d.Reason = "Blocked"
		d.Message = strings.TrimSuffix(errors.Join(p.problems...).Error()+"; "+d.Message, "; ")
	}
	pause, ready := busyPause, d.Reason == ""
	if ready {
		pause, d.Reason, d.Message = checkPause, "Ready", "all nodes are ready and up to date"
		for _, warning := range append(p.warnings, d.Warnings...) {
			d.Message += "; warning: " + warning
		}
	} else if d.Action.Kind != "" {
		pause = minPause
	}
	next := statusOf(p.resource)
	if p.managed() {
		next.Replicas = *p.set.Spec.Replicas
	}
	if d.Proves {
		next.ProvenRevision = p.set.Status.UpdateRevision
	}
	return min(pause, o.interval), errors.Join(err, o.report(ctx, p.resource, ready, d.Reason, d.Message, next))
}

// get reports whether an object exists and is not being deleted.
func (o *operator) get(ctx context.Context, name string, into client.Object) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	err := o.api.Get(ctx, client.ObjectKey{Name: name}, into)
	return err == nil && into.GetDeletionTimestamp() == nil, client.IgnoreNotFound(err)
}

func waiting(reason, format string, args ...any) planner.Decision {
	return planner.Decision{Wait: planner.Wait{Reason: reason, Message: fmt.Sprintf(format, args...)}}
}

func (p *clusterPass) run(ctx context.Context) (d planner.Decision, err error) {
	hasOwner, ownerErr := p.get(ctx, p.cluster, &p.owner)
	hasSet, setErr := p.get(ctx, p.cluster, &p.set)
	_, budgetErr := p.get(ctx, p.cluster, &p.budget)
	switch err := errors.Join(ownerErr, setErr, budgetErr); {
	case err != nil:
		return d, err
	case !hasOwner:
		return waiting("ServiceMissing", "the headless Service %s is missing; run helm upgrade", p.cluster), nil
	case p.set.DeletionTimestamp != nil:
		return waiting("Deleting", "the StatefulSet %s is being deleted", p.cluster), nil
	case hasSet && !p.onDelete() && statusOf(p.resource).Replicas > 0: // Helm is resuming control of the StatefulSet
		return waiting("NotManaged", "the operator has stopped, because the updateStrategy of the StatefulSet %s has "+
			"changed; to resume, set it to OnDelete", p.cluster), p.releaseBudget(ctx)
	}
	hold := p.syncSpec(ctx)
	if !p.managed() {
		return hold, nil
	}
	if err := p.observe(ctx, hold.Wait); err != nil {
		return d, err
	}
	// Remove a pod or a voter only shortly after reading the state that showed it to be safe. The deadline prevents a
	// slow request from acting on outdated state.
	fresh, cancel := context.WithDeadline(ctx, p.observedAt.Add(requestTimeout))
	defer cancel()
	if hold.Reason == "" {
		p.syncVolumes(fresh)
	}
	d = planner.Next(&p.state)
	if err := p.setBudget(fresh, d.Evictable || d.EvictUnready); err != nil {
		return d, err
	}
	if hold.Reason == "" {
		p.syncServices(ctx)
	}
	switch d.Action.Kind {
	case planner.Restart, planner.Replace, planner.RemoveVoter, planner.Resize:
		ctx = fresh
	}
	return d, p.act(ctx, d)
}

// syncSpec creates or updates the StatefulSet. If the spec is invalid, is paused or cannot be applied, it returns a
// decision with the reason.
func (p *clusterPass) syncSpec(ctx context.Context) planner.Decision {
	var err error
	if p.spec, err = parseSpec(p.resource); err == nil && p.set.UID != "" {
		err = checkImmutable(&p.set.Spec, &p.spec.StatefulSet)
	}
	if err != nil {
		return waiting("InvalidSpec", "%v", err)
	} else if p.spec.Paused {
		return waiting("Paused", "spec.paused is true; to resume, set operator.paused=false")
	} else if err := p.syncStatefulSet(ctx); err != nil {
		return waiting("Failed", "cannot apply spec.statefulSet: %v", err)
	}
	return planner.Decision{}
}

// observe builds the planner's input. It reads the pods last, because Kubernetes reports a failed node earlier than the
// cluster metadata does.
func (p *clusterPass) observe(ctx context.Context, hold planner.Wait) error {
	p.state = planner.State{Name: p.cluster, Desired: p.spec.Replicas, Replicas: *p.set.Spec.Replicas,
		Progress: progressOf(&p.set), Evictable: p.evictable(), Hold: hold}
	proven := statusOf(p.resource).ProvenRevision
	p.state.Proven = proven != "" && proven == p.set.Status.UpdateRevision
	if hold.Reason != "" {
		p.state.Desired = p.state.Replicas // the spec may be invalid
	} else if p.set.Status.ObservedGeneration != p.set.Generation {
		p.state.Hold = planner.Wait{Reason: "Updating", Message: "waiting for the StatefulSet controller"}
	}
	// Waiting for the brokers would delay the pods' Services.
	if p.state.Hold.Reason != "" && p.set.Status.ReadyReplicas == 0 {
		return p.observePods(ctx)
	}
	if p.set.Status.ReadyReplicas < p.state.Replicas { // the survey checks the disks of the unready pods
		if err := p.observePods(ctx); err != nil {
			return err
		}
	}
	surveying, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	nodes, err := p.nodes.get()
	if err == nil {
		p.survey, err = brokers.Read(surveying, nodes.Admin(), &p.state)
	}
	if err != nil {
		p.nodes.reset()
		p.state.SurveyError = err.Error()
	} else {
		p.state.Survey = &p.survey.Survey
	}
	return p.observePods(ctx)
}

func (p *clusterPass) act(ctx context.Context, d planner.Decision) (err error) {
	switch a := d.Action; a.Kind {
	case "":
		return nil
	case planner.Record, planner.Resize:
	case planner.Restart, planner.Replace:
		err = p.deletePod(ctx, a.Nodes[0])
	default:
		err = p.survey.Execute(ctx, a, p.spec.Throttle)
	}
	if err == nil {
		err = p.store(ctx, d.Action.Replicas, d.Action.Progress)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", d.Message, err)
	}
	p.recordEvent(ctx, d.Reason, d.Message)
	if d.Action.Kind == planner.Restart && len(d.Warnings) > 0 {
		_ = p.event(ctx, p.resource, core.EventTypeWarning, "RestartPod", strings.Join(d.Warnings, "; "))
	}
	return nil
}

func (p *clusterPass) recordEvent(ctx context.Context, reason, message string) {
	_ = p.event(ctx, p.resource, core.EventTypeNormal, reason, message)
}
