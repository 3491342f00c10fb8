package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"odradek/internal/admin/operator/resources"
)

// resourcePass applies the topics and users of the cluster. It implements resources.Kubernetes.
type resourcePass struct {
	*operator
	resource *resource // the OdradekCluster
	clusters []string  // the names of all OdradekClusters in the namespace
	users    []string  // the managed users, from the cluster's status
	sources  map[*resources.Resource]*resource
}

func (o *operator) syncResources(ctx context.Context, nodes *connection) (time.Duration, error) {
	if !o.cache.WaitForCacheSync(ctx) {
		return 0, ctx.Err()
	}
	p := &resourcePass{operator: o, resource: newResource(kindCluster), sources: map[*resources.Resource]*resource{}}
	// If the OdradekCluster does not exist, the Helm release or the namespace is being deleted. The operator must not
	// revoke any user in that case.
	if found, err := o.get(ctx, o.cluster, p.resource); !found {
		return o.interval, err
	}
	p.users = statusOf(p.resource).Users
	clusters, err := listResources(ctx, o.cache, kindCluster)
	for i := range clusters {
		p.clusters = append(p.clusters, clusters[i].GetName())
	}
	kafka, connectErr := nodes.get()
	if err = errors.Join(err, connectErr); err != nil {
		return 0, err
	}
	applier := &resources.Applier{Client: kafka, Kubernetes: p, Reserved: o.nodes.reserved}
	// Process users first, so that creating thousands of topics does not delay a revocation.
	err = errors.Join(p.revoke(ctx, applier.Revoke), p.apply(ctx, kindUser, applier.Users),
		p.apply(ctx, kindTopic, applier.Topics))
	if err != nil {
		nodes.reset()
	}
	return o.interval, err
}

func (p *resourcePass) paused() bool {
	paused, _, _ := unstructured.NestedBool(p.resource.Object, "spec", "paused")
	return paused
}

// convert returns the resources that belong to this cluster. It separately returns the resources that name a cluster
// that does not exist, and marks them as invalid.
func (p *resourcePass) convert(list []resource) (own, unknownCluster []*resources.Resource) {
	for i := range list {
		source := &list[i]
		spec, _ := source.Object["spec"].(map[string]any)
		r := &resources.Resource{Name: source.GetName(), Created: source.GetCreationTimestamp().Time,
			Generation: source.GetGeneration(), Spec: spec, Memory: statusOf(source).Memory,
			Confirmation: source.GetAnnotations()[resources.ConfirmAnnotation]}
		p.sources[r] = source
		if cluster, _ := spec["cluster"].(string); cluster == p.cluster {
			own = append(own, r)
		} else if !slices.Contains(p.clusters, cluster) {
			r.Reason, unknownCluster = resources.Invalid, append(unknownCluster, r)
			r.Message = fmt.Sprintf("spec.cluster: this namespace has no OdradekCluster %.100q; use the name of the "+
				"Helm release", cluster)
		}
	}
	return own, unknownCluster
}

func (p *resourcePass) apply(ctx context.Context, kind string,
	pass func(context.Context, []*resources.Resource) error) error {
	list, err := listResources(ctx, p.cache, kind)
	if err != nil {
		return err
	}
	own, unknownCluster := p.convert(list)
	reason, message := "Paused", "the OdradekCluster is paused"
	if !p.paused() {
		err = pass(ctx, own)
		reason, message = "ClusterUnreachable", fmt.Sprint("cannot read the cluster: ", err)
	}
	// Write the status of resources that have used a confirmation first, so that an interruption does not let the
	// confirmation be used twice.
	rank := func(r *resources.Resource) int { return min(len(r.Changes), 1) * len(r.Confirmation) }
	slices.SortFunc(own, func(a, b *resources.Resource) int {
		return cmp.Or(rank(b)-rank(a), cmp.Compare(a.Name, b.Name))
	})
	for _, r := range slices.Concat(own, unknownCluster) {
		source := p.sources[r]
		if r.Reason == "" && statusOf(source).ObservedGeneration == r.Generation {
			continue // do not update every status during an outage or a pause
		} else if r.Reason == "" {
			r.Reason, r.Message = reason, message
		}
		writeErr := p.report(ctx, source, r.Reason == resources.Applied, r.Reason, r.Message, status{Memory: r.Memory})
		for _, change := range r.Changes {
			_ = p.event(ctx, source, core.EventTypeNormal, resources.Applied, change)
		}
		if writeErr = client.IgnoreNotFound(writeErr); errors.Is(writeErr, context.DeadlineExceeded) ||
			ctx.Err() != nil {
			return writeErr // each further request would also time out
		} else if err == nil {
			err = writeErr
		}
	}
	return err
}

func (p *resourcePass) storeUsers(ctx context.Context, users []string) error {
	err := p.patchStatus(ctx, p.resource, map[string]any{"users": users})
	if err == nil {
		p.users = users
	}
	return err
}

func (p *resourcePass) Manage(ctx context.Context, user string) error {
	if slices.Contains(p.users, user) {
		return nil
	}
	return p.storeUsers(ctx, slices.Sorted(slices.Values(append(p.users, user))))
}

func (p *resourcePass) Unchanged(ctx context.Context, r *resources.Resource) error {
	source := p.sources[r]
	current := newResource(source.GetKind())
	found, err := p.get(ctx, r.Name, current)
	if err == nil && (!found || current.GetResourceVersion() != source.GetResourceVersion()) {
		return errors.New("the resource has just changed; the next pass applies it")
	}
	return err
}

func versionOf(secret meta.Object) string {
	if secret.GetUID() == "" {
		return ""
	}
	return string(secret.GetUID()) + "/" + secret.GetResourceVersion()
}

func (p *resourcePass) SecretVersion(ctx context.Context, name string) (string, error) {
	secret := metadataOf("Secret")
	err := p.cache.Get(ctx, client.ObjectKey{Namespace: p.namespace, Name: name}, secret)
	return versionOf(secret), client.IgnoreNotFound(err)
}

func (p *resourcePass) Password(ctx context.Context, name string) (password, version string, err error) {
	var secret core.Secret
	if _, err = p.get(ctx, name, &secret); err != nil {
		err = fmt.Errorf("spec.secret: cannot read the Secret %.100q: %w", name, err)
	}
	return string(secret.Data["password"]), versionOf(&secret), err
}

// generatedLabel marks the Secrets that the operator has created.
const generatedLabel = "odradek/generated"

func (p *resourcePass) Generated(ctx context.Context, name string) (bool, error) {
	var secret core.Secret
	_, err := p.get(ctx, name, &secret)
	// Earlier releases set no label.
	written := slices.ContainsFunc(secret.ManagedFields, func(f meta.ManagedFieldsEntry) bool {
		return f.Manager == fieldManager
	})
	return written || secret.Labels[generatedLabel] == "true", err
}

// CreateSecret creates a Secret without an owner reference. Like the volumes, a password must survive an uninstall.
func (p *resourcePass) CreateSecret(ctx context.Context, name, password string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	secret := &core.Secret{ObjectMeta: meta.ObjectMeta{Name: name}, StringData: map[string]string{"password": password}}
	secret.Labels = map[string]string{generatedLabel: "true"}
	if err := p.api.Create(ctx, secret); err != nil {
		return "", fmt.Errorf("spec.secret: cannot create the Secret: %w", err)
	}
	return versionOf(secret), nil
}
