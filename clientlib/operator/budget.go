package main

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/client-go/util/retry"
)

// evictable reports whether the PodDisruptionBudget allows an eviction. It also returns true if there is no budget.
func (p *clusterPass) evictable() bool {
	limit := p.budget.Spec.MaxUnavailable
	return limit == nil || *limit != intstr.FromInt32(0)
}

// setBudget sets maxUnavailable in the PodDisruptionBudget to 1 if evictable is true, and otherwise to 0.
func (p *clusterPass) setBudget(ctx context.Context, evictable bool) error {
	limit, changes := intstr.FromInt32(0), evictable != p.evictable()
	if evictable {
		limit = intstr.FromInt32(1)
	}
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
		next := p.budget.DeepCopy()
		next.Name, next.Spec.Selector, next.Spec.MaxUnavailable = p.cluster, p.set.Spec.Selector, &limit
		_, err := p.save(ctx, &p.budget, next)
		if err != nil { // Kubernetes updates its status whenever a pod changes
			_, _ = p.get(ctx, p.cluster, &p.budget)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot update the PodDisruptionBudget: %w", err)
	}
	if changes {
		p.recordEvent(ctx, "DisruptionBudget", "set maxUnavailable to "+limit.String())
	}
	return nil
}

// releaseBudget sets maxUnavailable back to the Helm chart's value of 1. The operator may have set it to 0 just after
// Helm resumed managing the budget.
func (p *clusterPass) releaseBudget(ctx context.Context) error {
	if p.evictable() {
		return nil
	}
	return p.setBudget(ctx, true)
}
