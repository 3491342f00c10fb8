package main

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	informers "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"odradek/internal/admin/operator/resources"
)

const (
	minPause   = 500 * time.Millisecond // between two passes, however often resources change
	busyPause  = 2 * time.Second        // while work remains
	checkPause = 5 * time.Second        // between two checks of the disruption budget
)

// trigger is a channel that requests a pass, which is one run of a reconciliation loop. It buffers at most one request.
type trigger chan struct{}

func (t trigger) fire() {
	select {
	case t <- struct{}{}:
	default:
	}
}

// loop calls pass repeatedly until ctx is canceled. The next pass starts when an object changes, or after the delay
// that the previous pass returned.
func (o *operator) loop(ctx context.Context, name string, changed trigger,
	pass func(context.Context, *connection) (time.Duration, error)) {
	nodes := &connection{access: o.nodes}
	defer nodes.reset()
	for lastError := ""; ctx.Err() == nil; {
		pause, err := pass(ctx, nodes)
		if passes.increment(name); err == nil {
			lastError = ""
		} else if pause = busyPause; ctx.Err() == nil && err.Error() != lastError {
			lastError = err.Error()
			slog.Warn("the pass has failed; retrying", "loop", name, "error", err)
		}
		earliest := time.After(minPause)
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-time.After(pause):
		}
		<-earliest
	}
}

func metadataOf(kind string) *meta.PartialObjectMetadata {
	return &meta.PartialObjectMetadata{
		TypeMeta: meta.TypeMeta{APIVersion: core.SchemeGroupVersion.String(), Kind: kind}}
}

// trimMetadata removes the metadata that the operator does not need from an object before it is cached. This includes
// annotations, because those of a Secret can contain the Secret's data.
func trimMetadata(object any) (any, error) {
	if o, ok := object.(client.Object); ok {
		o.SetManagedFields(nil)
		o.SetAnnotations(selectKeys(o.GetAnnotations(), resources.ConfirmAnnotation))
	}
	return object, nil
}

// watch triggers a pass whenever a relevant object changes. The operator's own status updates do not trigger a pass.
func (o *operator) watch(ctx context.Context, cluster, topicsAndUsers trigger) error {
	for _, w := range []struct {
		object   client.Object
		prefix   string
		triggers []trigger
	}{
		{newResource(kindCluster), "", []trigger{cluster, topicsAndUsers}},
		{newResource(kindTopic), "", []trigger{topicsAndUsers}},
		{newResource(kindUser), "", []trigger{topicsAndUsers}},
		{metadataOf("Secret"), "", []trigger{topicsAndUsers}},
		{metadataOf("Pod"), o.cluster + "-", []trigger{cluster}},
	} {
		_, anyChange := w.object.(*meta.PartialObjectMetadata)
		notify := func(object any) {
			if named, ok := object.(client.Object); !ok || strings.HasPrefix(named.GetName(), w.prefix) {
				for _, t := range w.triggers {
					t.fire()
				}
			}
		}
		informer, err := o.cache.GetInformer(ctx, w.object)
		if err == nil {
			_, err = informer.AddEventHandler(informers.ResourceEventHandlerFuncs{AddFunc: notify, DeleteFunc: notify,
				UpdateFunc: func(before, after any) {
					if anyChange || editFingerprint(before.(client.Object)) != editFingerprint(after.(client.Object)) {
						notify(after)
					}
				}})
		}
		if err != nil {
			return fmt.Errorf("cannot watch %s: %w; if the kind is unknown, apply the output of odradek-operator crds",
				w.object.GetObjectKind().GroupVersionKind().Kind, err)
		}
	}
	return nil
}

// editFingerprint returns a string that changes when a user edits a custom resource, but not when its status changes.
func editFingerprint(o client.Object) string {
	return fmt.Sprint(o.GetUID(), "/", o.GetGeneration(), "/", o.GetAnnotations()[resources.ConfirmAnnotation])
}
