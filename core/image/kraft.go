package image

// KRaftFeature is the feature whose level says where the voters of the metadata quorum stand: at 0
// in the configuration, at KRaftDynamic in the log (KIP-853). Control records set it.
const (
	KRaftFeature       = "kraft.version"
	KRaftDynamic int16 = 1
)

// Finalized returns the level of a feature that is in force, whichever kind of record has set it.
func (i *Image) Finalized(feature string) int16 {
	if feature == KRaftFeature {
		return i.kraft
	}
	return i.Feature(feature)
}

// Controls takes the control records of a batch, or of a snapshot. Skip follows.
func (p *Replayer) Controls(controls []Control) {
	for _, r := range controls {
		if v, ok := r.(*KRaftVersion); ok {
			p.kraft = v.Level
		}
	}
}
