package main

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"odradek/clientlib"
	"odradek/internal/admin/operator/planner"
)

// slowAPI stores a StatefulSet, and delays each list of one type. Only the writes that execute an action check their
// context, so that no earlier request ends the pass.
type slowAPI struct {
	recordingAPI
	set                    apps.StatefulSet
	pods                   []core.Pod
	podDelay, serviceDelay time.Duration
}

func (a *slowAPI) Get(_ context.Context, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	if set, ok := into.(*apps.StatefulSet); ok {
		a.set.DeepCopyInto(set)
	}
	return nil
}

func (a *slowAPI) List(_ context.Context, into client.ObjectList, _ ...client.ListOption) error {
	switch list := into.(type) {
	case *core.PodList:
		time.Sleep(a.podDelay)
		list.Items = a.pods
	case *core.ServiceList:
		time.Sleep(a.serviceDelay)
	}
	return nil
}

func (a *slowAPI) Update(ctx context.Context, set client.Object, _ ...client.UpdateOption) error {
	a.set = *set.(*apps.StatefulSet)
	return ctx.Err()
}

func (*slowAPI) Delete(ctx context.Context, _ client.Object, _ ...client.DeleteOption) error {
	return ctx.Err()
}

// passWithAction returns a pass over one pod, which must be replaced or get two more pods.
func passWithAction(t *testing.T, api *slowAPI, kind planner.Kind) *clusterPass {
	r := new(resource)
	if err := r.UnmarshalJSON([]byte(validCluster)); err != nil {
		t.Fatal(err)
	}
	spec, err := parseSpec(r)
	if err != nil {
		t.Fatal(err)
	}
	api.set.UID, api.set.Spec = "set", spec.StatefulSet
	api.set.Spec.Replicas = new(int32(1))
	api.pods = []core.Pod{{Status: core.PodStatus{Phase: core.PodPending}}}
	api.pods[0].Name = "shop-0"
	if kind == planner.Replace {
		api.set.Status.UpdateRevision = "next"
	}
	down := &nodeAccess{connect: func() (*clientlib.Client, error) { return nil, errors.New("down") }}
	return &clusterPass{operator: &operator{options: options{cluster: "shop"}, api: api}, resource: r,
		nodes: &connection{access: down}}
}

func TestSlowRequestCancelsTheAction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slow = requestTimeout + time.Second
		for _, kind := range []planner.Kind{planner.Replace, planner.Resize} {
			for name, api := range map[string]*slowAPI{
				"nothing": {}, "pods": {podDelay: slow}, "Services": {serviceDelay: slow},
			} {
				var want error
				if name != "nothing" {
					want = context.DeadlineExceeded
				}
				d, err := passWithAction(t, api, kind).run(t.Context())
				if d.Action.Kind != kind || !errors.Is(err, want) {
					t.Errorf("%s with a slow list of %s: got %q and %v", kind, name, d.Message, err)
				}
			}
		}
	})
}

// failingCache ends a leadership term with an error that identifies the cache.
type failingCache struct {
	cache.Cache
	err error
}

func (c failingCache) GetInformer(context.Context, client.Object, ...cache.InformerGetOption) (cache.Informer, error) {
	return nil, c.err
}

func TestEachTermWatchesWithANewCache(t *testing.T) {
	o := new(operator)
	for _, term := range []error{errors.New("first term"), errors.New("second term")} {
		o.newCache = func() (cache.Cache, error) { return failingCache{err: term}, nil }
		if err := o.runLoops(t.Context()); !errors.Is(err, term) {
			t.Errorf("%v: got %v", term, err)
		}
	}
}
