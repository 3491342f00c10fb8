package image

// KRaftFeature is the feature that determines where the quorum's voters are defined: in the configuration at level 0,
// and in the log at KRaftDynamic (KIP-853). Control records set its level.
const (
	KRaftFeature       = "kraft.version"
	KRaftDynamic int16 = 1
)

// Finalized returns the finalized level of a feature, including kraft.version.
func (i *Image) Finalized(feature string) int16 {
	if feature == KRaftFeature {
		return i.kraft
	}
	return i.Feature(feature)
}

// Controls applies the control records of a batch or snapshot. The caller must call Skip afterwards.
func (p *Replayer) Controls(controls []Control) {
	for _, r := range controls {
		if v, ok := r.(*KRaftVersion); ok {
			p.kraft = v.Level
		}
	}
}
