package main

import (
	"context"
	"fmt"

	core "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// syncVolumes increases the storage request of each pod's PersistentVolumeClaims to the size in the spec. The claim
// templates of a StatefulSet are immutable, so the claims of a new pod start at the original size.
func (p *clusterPass) syncVolumes(ctx context.Context) {
	var claims core.PersistentVolumeClaimList
	if err := p.api.List(ctx, &claims, client.MatchingLabels(p.set.Spec.Selector.MatchLabels)); err != nil {
		p.problems = append(p.problems, fmt.Errorf("cannot list the volume claims: %w", err))
		return
	}
	for _, template := range p.spec.StatefulSet.VolumeClaimTemplates {
		size, warned, failed := template.Spec.Resources.Requests.Storage(), false, false
		for i := range claims.Items {
			claim := &claims.Items[i]
			if id, ok := ordinal(claim.Name, template.Name+"-"+p.cluster); !ok || id >= p.state.Replicas {
				continue
			}
			if current := claim.Spec.Resources.Requests.Storage(); current.Cmp(*size) > 0 && !warned {
				warned = true
				p.warnings = append(p.warnings, fmt.Sprintf("claim %s has %s and cannot shrink to %s", claim.Name,
					current, size))
			} else if current.Cmp(*size) < 0 {
				patch := client.MergeFromWithOptions(claim.DeepCopy(), client.MergeFromWithOptimisticLock{})
				claim.Spec.Resources.Requests[core.ResourceStorage] = *size
				if err := p.api.Patch(ctx, claim, patch); err == nil {
					p.recordEvent(ctx, "GrowVolume", fmt.Sprintf("raised claim %s to %s", claim.Name, size))
				} else if !failed {
					failed = true
					p.problems = append(p.problems, fmt.Errorf("cannot grow claim %s to %s: %w; use a storage class "+
						"with allowVolumeExpansion, or restore the size", claim.Name, size, err))
				}
			}
		}
	}
}
