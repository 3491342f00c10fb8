package runtime

import (
	"maps"
	"slices"

	"odradek/core/controller"
	"odradek/core/image"
	"odradek/internal/base/trouble"
)

// policyAudit holds the violations of the topic policy in one metadata image.
type policyAudit struct {
	image    *image.Image
	troubles []trouble.Trouble
}

// policyTroubles returns a notice for each rule of the topic policy that existing topics break.
func (n *Node) policyTroubles() []trouble.Trouble {
	img := n.Image()
	if last := n.health.policy.Load(); last != nil && last.image == img {
		return last.troubles
	}
	if img == nil {
		return nil
	}
	policy := n.cfg.At(img).TopicPolicy()
	if policy == nil {
		return nil
	}
	byRule := map[string][]string{}
	for t := range img.Topics() {
		for i, p := range t.Partitions {
			if i > 0 && len(p.Target()) == len(t.Partitions[i-1].Target()) {
				continue
			}
			for _, v := range policy.Violations(controller.ShapeOf(img, t, p)) {
				byRule[v.Rule] = append(byRule[v.Rule], t.Name)
			}
		}
	}
	audit := &policyAudit{image: img}
	for _, rule := range slices.Sorted(maps.Keys(byRule)) {
		slices.Sort(byRule[rule])
		audit.troubles = append(audit.troubles, trouble.BreaksPolicy(rule, slices.Compact(byRule[rule])))
	}
	n.health.policy.Store(audit)
	return audit.troubles
}
