package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/util/csaupgrade"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// checksumAnnotation holds a checksum of the spec from which the operator last wrote an object. A direct comparison
	// of the fields would always find a difference, because the API server adds default values.
	checksumAnnotation = "odradek/checksum"
	helmRelease        = "meta.helm.sh/release-name"
)

func checksum(value any) string {
	text, _ := json.Marshal(value) // the API types always encode
	return fmt.Sprintf("%.16x", sha256.Sum256(text))
}

// selectKeys returns a copy of a map that has only the given keys.
func selectKeys(all map[string]string, keys ...string) map[string]string {
	picked := maps.Clone(all)
	maps.DeleteFunc(picked, func(key, _ string) bool { return !slices.Contains(keys, key) })
	return picked
}

func merged(all ...map[string]string) map[string]string {
	result := map[string]string{}
	for _, m := range all {
		maps.Copy(result, m)
	}
	return result
}

// save creates next, or updates it if it differs from current. It reports whether it wrote the object. It makes the
// headless Service the object's owner, so that Kubernetes deletes the object with the Helm release and not with the
// custom resource. It also adds the labels and annotations that let Helm adopt the object when the operator is
// disabled.
func (p *clusterPass) save(ctx context.Context, current, next client.Object) (written bool, err error) {
	next.SetOwnerReferences([]meta.OwnerReference{
		{APIVersion: "v1", Kind: "Service", Name: p.owner.Name, UID: p.owner.UID}})
	next.SetLabels(merged(next.GetLabels(), selectKeys(p.resource.GetLabels(), "app.kubernetes.io/managed-by")))
	next.SetAnnotations(merged(next.GetAnnotations(),
		selectKeys(p.resource.GetAnnotations(), helmRelease, "meta.helm.sh/release-namespace")))
	if current.GetUID() == "" {
		written, err = true, p.api.Create(ctx, next)
	} else if !equality.Semantic.DeepEqual(current, next) {
		written, err = true, p.api.Update(ctx, next)
	}
	if err != nil || next.GetAnnotations()[helmRelease] == "" {
		return written && err == nil, err
	}
	return written, p.transferFieldsToHelm(ctx, next)
}

// transferFieldsToHelm makes Helm the field manager of the fields that the operator has written. Otherwise, a later
// server-side apply by Helm would conflict with those fields and could not remove them.
func (p *clusterPass) transferFieldsToHelm(ctx context.Context, object client.Object) error {
	patch, err := csaupgrade.UpgradeManagedFieldsPatch(object, sets.New(fieldManager), "helm")
	if err != nil || patch == nil {
		return err
	}
	// After a conflict with a status update, the next pass tries again.
	if err := p.api.Patch(ctx, object, client.RawPatch(types.JSONPatchType, patch)); !apierrors.IsConflict(err) {
		return err
	}
	return nil
}
