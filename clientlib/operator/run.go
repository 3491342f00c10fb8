package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/go-logr/logr"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	runtimelog "sigs.k8s.io/controller-runtime/pkg/log"
)

const fieldManager = "odradek-operator"

// operator holds the state that the two reconciliation loops share. It does not change while they run.
type operator struct {
	options
	api   client.Client // reads from the API server, in the namespace
	cache cache.Cache   // has the custom resources, and the metadata of pods and Secrets
	nodes *nodeAccess

	newCache func() (cache.Cache, error)
}

func run(ctx context.Context, flags options) error {
	slog.SetDefault(slog.New(slog.NewTextHandler(os.Stderr, nil)))
	klog.SetSlogLogger(slog.Default())
	runtimelog.SetLogger(logr.FromSlogHandler(slog.Default().Handler()))
	config, err := restConfig(flags.kubeconfig)
	if err != nil {
		return err
	}
	o, err := newOperator(flags, config)
	if err != nil {
		return err
	}
	if err := serve(flags.listen); err != nil {
		return err
	}
	return o.runAsLeader(ctx, config, o.runLoops)
}

// runLoops runs the reconciliation loops while this process is the leader. Each leadership term uses a new cache. After
// a restore of etcd, an old watch would wait for resource versions that do not exist yet, and would miss all changes in
// the meantime.
func (o *operator) runLoops(ctx context.Context) (err error) {
	if o.cache, err = o.newCache(); err != nil {
		return err
	}
	clusterChanged, resourcesChanged := make(trigger, 1), make(trigger, 1)
	if err := o.watch(ctx, clusterChanged, resourcesChanged); err != nil {
		return err
	}
	var loops sync.WaitGroup
	loops.Go(func() { _ = o.cache.Start(ctx) }) // it fails only if it has been started before
	loops.Go(func() { o.loop(ctx, "cluster", clusterChanged, o.syncCluster) })
	loops.Go(func() { o.loop(ctx, "resources", resourcesChanged, o.syncResources) })
	loops.Wait()
	return nil
}

// restConfig returns the Kubernetes client configuration. It never falls back to the user's default kubeconfig, which
// could point to an unrelated cluster.
func restConfig(kubeconfig string) (config *rest.Config, err error) {
	if kubeconfig != "" {
		config, err = clientcmd.BuildConfigFromFlags("", kubeconfig)
	} else {
		config, err = rest.InClusterConfig()
	}
	if err != nil {
		return nil, fmt.Errorf("cannot configure the Kubernetes client: %w; outside a pod, set --kubeconfig", err)
	}
	config.QPS, config.UserAgent = -1, fieldManager // each loop sends one request at a time
	return config, nil
}

func newOperator(flags options, config *rest.Config) (*operator, error) {
	scheme := runtime.NewScheme()
	if err := errors.Join(core.AddToScheme(scheme), apps.AddToScheme(scheme), policy.AddToScheme(scheme)); err != nil {
		return nil, err
	}
	config = rest.CopyConfig(config)
	config.Wrap(countRequests)
	api, err := client.New(config, client.Options{Scheme: scheme})
	if err != nil {
		return nil, err
	}
	o := &operator{options: flags, api: client.NewNamespacedClient(api, flags.namespace)}
	o.newCache = func() (cache.Cache, error) {
		return cache.New(config, cache.Options{Scheme: scheme, Mapper: api.RESTMapper(),
			DefaultNamespaces: map[string]cache.Config{flags.namespace: {}}, DefaultTransform: trimMetadata,
			DefaultUnsafeDisableDeepCopy: new(true)})
	}
	o.nodes, err = newNodeAccess(flags)
	return o, err
}

// runAsLeader calls work whenever this process holds the Lease, until ctx is canceled. After an outage of the API
// server, it acquires the Lease again instead of exiting, which avoids the delay of a container restart.
func (o *operator) runAsLeader(ctx context.Context, config *rest.Config, work func(context.Context) error) error {
	config = rest.CopyConfig(config)
	config.Timeout = 5 * time.Second
	leases, err := coordination.NewForConfig(config)
	if err != nil {
		return err
	}
	// Use the pod name as the identity. A pod runs only one operator at a time, so a restarted container does not need
	// to wait for the Lease to expire.
	identity := cmp.Or(os.Getenv("OPERATOR_POD"), rand.Text())
	lock := &resourcelock.LeaseLock{Client: leases, LockConfig: resourcelock.ResourceLockConfig{Identity: identity},
		LeaseMeta: meta.ObjectMeta{Namespace: o.namespace, Name: o.cluster + "-operator"}}
	for ctx.Err() == nil && err == nil {
		// Cancel the election only after work has returned, so that the Lease is not released while a request is in
		// progress.
		election, resign := context.WithCancel(context.WithoutCancel(ctx))
		elected, over := make(chan context.Context, 1), make(chan struct{})
		go func() {
			defer close(over)
			leaderelection.RunOrDie(election, leaderelection.LeaderElectionConfig{Lock: lock, ReleaseOnCancel: true,
				LeaseDuration: 20 * time.Second, RenewDeadline: 10 * time.Second, RetryPeriod: 2 * time.Second,
				Callbacks: leaderelection.LeaderCallbacks{OnStoppedLeading: func() {},
					OnStartedLeading: func(term context.Context) { elected <- term }}})
		}()
		select {
		case <-ctx.Done():
		case term := <-elected:
			term, cancel := context.WithCancel(term)
			stop := context.AfterFunc(ctx, cancel)
			if err = work(term); err == nil && ctx.Err() == nil {
				slog.Warn("the operator has lost its Lease; waiting to acquire it again")
			}
			stop()
			cancel()
		}
		resign()
		<-over
	}
	return err
}
