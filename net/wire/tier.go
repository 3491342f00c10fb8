package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/image"
)

// served returns the supported version range of an API key, if this connection's listener serves it.
func (c *Conn) served(env *Env, key api.Key) (api.Range, bool) {
	if r, ok := api.Find(api.Table(c.info.Control), key); ok {
		return r, true
	}
	if r, ok := api.Find(api.MirrorTable(c.info.Control, env != nil && env.Mirrors), key); ok {
		return r, true
	}
	if r, ok := api.Find(icebergAPIs(c.info.Control, env), key); ok {
		return r, true
	}
	return api.Find(api.TierTable(c.info.Control, env != nil && env.Tier), key)
}

// addOwnFeature advertises an Odradek-specific feature, but only while it is finalized, so that tools that upgrade all
// features do not enable it.
func (f *Features) addOwnFeature(img *image.Image, name string) {
	level := img.Feature(name)
	if level == 0 {
		return
	}
	f.Supported = append(f.Supported, kmsg.ApiVersionsResponseSupportedFeature{Name: name, MaxVersion: 1})
	f.Finalized = append(f.Finalized, kmsg.ApiVersionsResponseFinalizedFeature{Name: name,
		MinVersionLevel: level, MaxVersionLevel: level})
}
