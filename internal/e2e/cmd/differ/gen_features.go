package differ

import "github.com/twmb/franz-go/pkg/kmsg"

// updateFeatures generates an UpdateFeatures request. For features that only Kafka has, it sends only invalid updates
// and validate-only downgrades. Odradek starts with an older metadata.version than Kafka, so it avoids the levels whose
// response depends on that.
func (g *generator) updateFeatures() *op {
	req := kmsg.NewPtrUpdateFeaturesRequest()
	g.version(req)
	req.ValidateOnly = g.chance(3)
	// Kafka reports an arbitrary one of several errors, so only the last update may be invalid.
	for i, n := 0, g.IntN(3); i <= n; i++ {
		u := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
		u.Feature, u.MaxVersionLevel, u.UpgradeType = "metadata.version", 33, 1
		if i == n {
			u.Feature = pick(g, u.Feature, "eligible.leader.replicas.version", "eligible.leader.replicas.version", "transaction.version", "group.version", "fluff", "")
			switch u.UpgradeType = pick(g, int8(1), 1, 2, 3, 0, 7); u.Feature {
			case "metadata.version":
				u.MaxVersionLevel = pick(g, int16(34), 22, 7, 6, 0, -1, 32767)
			case "eligible.leader.replicas.version":
				u.MaxVersionLevel = pick(g, int16(0), 1, 1, 2, -1)
			default:
				u.MaxVersionLevel = pick(g, int16(9), -1)
				if req.Version > 0 && g.chance(2) {
					u.MaxVersionLevel, u.UpgradeType, req.ValidateOnly = 0, 2, true
				}
			}
		}
		u.AllowDowngrade = g.chance(2)
		req.FeatureUpdates = append(req.FeatureUpdates, u)
	}
	return &op{req: req, changes: true}
}
