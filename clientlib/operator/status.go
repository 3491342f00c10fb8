package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"

	core "k8s.io/api/core/v1"
	conditions "k8s.io/apimachinery/pkg/api/meta"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"odradek/internal/admin/operator/resources"
)

const (
	kindCluster = "OdradekCluster"
	kindTopic   = "OdradekTopic"
	kindUser    = "OdradekUser"

	maxMessageBytes = 1000
)

var groupVersion = schema.GroupVersion{Group: "operator.odradek", Version: "v1"}

// resource is a custom resource. It is unstructured, so that one resource with an invalid field does not make the whole
// list request fail.
type resource = unstructured.Unstructured

func newResource(kind string) *resource {
	r := new(resource)
	r.SetGroupVersionKind(groupVersion.WithKind(kind))
	return r
}

func listResources(ctx context.Context, from client.Reader, kind string) ([]resource, error) {
	list := new(unstructured.UnstructuredList)
	list.SetGroupVersionKind(groupVersion.WithKind(kind + "List"))
	err := from.List(ctx, list)
	return list.Items, err
}

// status is the status of an OdradekCluster, an OdradekTopic or an OdradekUser.
type status struct {
	ObservedGeneration int64            `json:"observedGeneration"`
	Conditions         []meta.Condition `json:"conditions"`
	// OdradekCluster only: size of the managed StatefulSet.
	Replicas         int32    `json:"replicas,omitempty"`
	Users            []string `json:"users,omitempty"` // OdradekCluster only: the managed users
	resources.Memory `json:",inline"`
	// OdradekCluster only: the latest revision of the pod template with which all pods were ready.
	ProvenRevision string `json:"provenRevision,omitempty"`
	// OdradekCluster only: why a user whose resource was deleted still has access.
	RevocationError string `json:"revocationError,omitempty"`
}

func statusOf(r *resource) (s status) {
	fields, _ := r.Object["status"].(map[string]any)
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &s) // the next update replaces an invalid status
	return s
}

func shorten(message string) string {
	if message = strings.ReplaceAll(message, "\n", "; "); len(message) > maxMessageBytes {
		return strings.ToValidUTF8(message[:maxMessageBytes], "") + "..."
	}
	return message
}

// report sets the condition Ready and the other fields of next, except Users and RevocationError. It writes only if
// they have changed.
func (o *operator) report(ctx context.Context, r *resource, ready bool, reason, message string, next status) error {
	current := statusOf(r)
	condition := meta.Condition{Type: "Ready", Status: meta.ConditionFalse, ObservedGeneration: r.GetGeneration(),
		Reason: reason, Message: shorten(message)}
	if ready {
		condition.Status = meta.ConditionTrue
	}
	changed := conditions.SetStatusCondition(&current.Conditions, condition)
	if !changed && next.Replicas == current.Replicas && next.Memory == current.Memory &&
		next.ProvenRevision == current.ProvenRevision {
		return nil
	}
	if next.Memory == current.Memory { // omit it: r may be outdated and could make a used confirmation valid again
		next.Memory = resources.Memory{}
	}
	next.ObservedGeneration, next.Conditions, next.Users = r.GetGeneration(), current.Conditions, nil
	next.RevocationError = ""
	return o.patchStatus(ctx, r, next)
}

// patchStatus changes only the given fields, because both loops write the cluster's status. It leaves r unchanged.
func (o *operator) patchStatus(ctx context.Context, r *resource, fields any) error {
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"uid": r.GetUID()}, "status": fields})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	target := newResource(r.GetKind())
	target.SetName(r.GetName())
	return o.api.Status().Patch(ctx, target, client.RawPatch(types.MergePatchType, patch))
}

// event logs an action, and creates an Event for it. Most callers ignore the error, because the log has the action.
func (o *operator) event(ctx context.Context, r *resource, eventType, reason, message string) error {
	slog.Info(message, "kind", r.GetKind(), "name", r.GetName(), "reason", reason)
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	now := meta.Now()
	err := o.api.Create(ctx, &core.Event{
		ObjectMeta: meta.ObjectMeta{GenerateName: strings.ToLower(r.GetKind()) + "-" + string(r.GetUID()) + "-"},
		InvolvedObject: core.ObjectReference{APIVersion: r.GetAPIVersion(), Kind: r.GetKind(), Namespace: o.namespace,
			Name: r.GetName(), UID: r.GetUID()},
		Type: eventType, Reason: reason, Message: shorten(message), Source: core.EventSource{Component: fieldManager},
		FirstTimestamp: now, LastTimestamp: now, Count: 1})
	if err != nil {
		return fmt.Errorf("cannot create an Event: %w", err)
	}
	return nil
}
