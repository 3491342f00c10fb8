package controller

import (
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
)

// mirrorFeatures returns the features with which a node's registration announces support for mirrors.
func mirrorFeatures(cfg *config.Node) []image.FeatureRange {
	if cfg.Mirror.Dir == "" {
		return nil
	}
	return []image.FeatureRange{{Name: mirror.Feature, Max: 1}}
}

// MissingMirrorSupport returns an error message that names a node without support for mirrors. It returns "" if mirrors
// can be created.
func (s *State) MissingMirrorSupport(img *image.Image) string {
	if img.Feature(mirror.Feature) > 0 {
		return ""
	}
	with := " with " + config.MirrorDirKey
	return s.missingFeatureSupport(img, mirror.Feature, "Cluster mirroring requires", with, with)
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
