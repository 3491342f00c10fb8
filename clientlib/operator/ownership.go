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
	// checksumAnnotation identifies the spec from which an object was last written. The API server adds defaults, so a
	// comparison of the fields would always find a difference.
	checksumAnnotation = "odradek/checksum"
	helmRelease        = "meta.helm.sh/release-name"
)

func checksum(value any) string {
	text, _ := json.Marshal(value) // the API types always encode
	return fmt.Sprintf("%.16x", sha256.Sum256(text))
}

// pick returns the entries with some keys.
func pick(all map[string]string, keys ...string) map[string]string {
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

// save creates next, or updates it if it differs from current. It reports whether it has written.
//
// The headless Service becomes the owner, so that the object ends with the Helm release and not with the custom
// resource. The object also gets the marks with which Helm can take it back when the operator is disabled.
func (p *clusterPass) save(ctx context.Context, current, next client.Object) (written bool, err error) {
	next.SetOwnerReferences([]meta.OwnerReference{
		{APIVersion: "v1", Kind: "Service", Name: p.owner.Name, UID: p.owner.UID}})
	next.SetLabels(merged(next.GetLabels(), pick(p.resource.GetLabels(), "app.kubernetes.io/managed-by")))
	next.SetAnnotations(merged(next.GetAnnotations(),
		pick(p.resource.GetAnnotations(), helmRelease, "meta.helm.sh/release-namespace")))
	if current.GetUID() == "" {
		written, err = true, p.api.Create(ctx, next)
	} else if !equality.Semantic.DeepEqual(current, next) {
		written, err = true, p.api.Update(ctx, next)
	}
	if err != nil || next.GetAnnotations()[helmRelease] == "" {
		return written && err == nil, err
	}
	return written, p.yieldFields(ctx, next)
}

// yieldFields records the operator's fields as Helm's. Otherwise a later server-side apply by Helm would conflict with
// them, and could never remove one.
func (p *clusterPass) yieldFields(ctx context.Context, object client.Object) error {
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
