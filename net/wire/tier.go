package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/image"
	"odradek/core/tier"
)

// served returns the row of a key that this connection's listener serves.
func (c *Conn) served(env *Env, key api.Key) (api.Range, bool) {
	if r, ok := api.Find(api.Table(c.info.Control), key); ok {
		return r, true
	}
	return api.Find(api.TierTable(c.info.Control, env != nil && env.Tier), key)
}

// addTierFeature lists tier.Feature only while it is finalized, so that no tool raises it in a general upgrade.
func (f *Features) addTierFeature(img *image.Image) {
	level := img.Feature(tier.Feature)
	if level == 0 {
		return
	}
	f.Supported = append(f.Supported, kmsg.ApiVersionsResponseSupportedFeature{Name: tier.Feature, MaxVersion: 1})
	f.Finalized = append(f.Finalized, kmsg.ApiVersionsResponseFinalizedFeature{Name: tier.Feature,
		MinVersionLevel: level, MaxVersionLevel: level})
}
