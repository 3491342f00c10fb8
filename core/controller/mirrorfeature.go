package controller

import (
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
)

// mirrorFeatures returns what a broker or a controller registers about mirrors.
func mirrorFeatures(cfg *config.Node) []image.FeatureRange {
	if cfg.Mirror.Dir == "" {
		return nil
	}
	return []image.FeatureRange{{Name: mirror.Feature, Max: 1}}
}

// WhoLacksMirrors says which node prevents the first mirror, or returns "".
func (s *State) WhoLacksMirrors(img *image.Image) string {
	if img.Feature(mirror.Feature) > 0 {
		return ""
	}
	with := " with " + config.MirrorDirKey
	return s.whoLacksOwn(img, mirror.Feature, "Cluster mirroring requires", with, with)
}

// whyMirrorsAreInUse returns the next step that the operator must take before mirror.Feature can be lowered, or "".
func whyMirrorsAreInUse(img *image.Image) string {
	for m := range img.Mirrors() {
		return fmt.Sprintf("The mirror %s exists. Delete it with: odradek mirror delete %[1]s", m.Name)
	}
	for t, state := range img.MirroredTopics("") {
		for i, p := range t.Partitions {
			if len(state.Partition(int32(i)).Cuts) > 0 && (len(p.Isr) < len(p.Replicas) || slices.ContainsFunc(
				p.Replicas, func(id record.NodeID) bool { b, ok := img.Broker(id); return !ok || b.Fenced })) {
				return fmt.Sprintf("A replica of %s-%d may have missed a truncation. Wait until all replicas are in "+
					"sync.", t.Name, i)
			}
		}
	}
	return ""
}
