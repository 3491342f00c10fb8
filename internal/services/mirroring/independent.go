package mirroring

import (
	"slices"

	"odradek/core/mirror"
	"odradek/core/record"
)

// A round waits for every topic, because its recovery point covers them all. In the meantime, the loop in this file
// copies the offsets of the groups that mirror.Spec.Writes declares to be independent of the delayed topics.

// intervalsBeforeBypass is the number of sync intervals without copied offsets after which rounds count as delayed.
const intervalsBeforeBypass = 2

func (r *Rounds) isDelayed() bool {
	return r.now.Mono-r.offsetsCopiedAt > intervalsBeforeBypass*r.cfg.interval()
}

func (r *Rounds) independentLoop(s *Session) {
	for {
		next := r.now.Mono + r.cfg.interval()
		if m := r.active(); m != nil && !m.Paused && len(m.Spec.Writes) > 0 && r.isDelayed() &&
			hasTopicsIn(r.cfg.Image(), m, mirror.Copying) {
			r.independent = r.copyIndependent(s, m)
		} else {
			r.independent = nil
		}
		s.sleep(next - r.now.Mono)
	}
}

// copyIndependent reads offsets and targets in the same order as a round, but waits for only one interval. It returns
// the groups that no topic has held back. It returns nil after an error, which the rounds report.
func (r *Rounds) copyIndependent(s *Session, m *mirror.Mirror) (groups []string) {
	source, err := s.sourceMetadata(m, []string{})
	if err != nil {
		return nil
	}
	offsets, _ := s.allOffsets(source, m.Spec.Groups, nil)
	if source, err = s.sourceMetadata(m, nil); err != nil || offsets == nil {
		return nil
	}
	v, err := s.describe(m.Name)
	if err != nil {
		return nil
	}
	targets, err := s.readTargets(v, source, s.readablePartitions(v, source))
	if err != nil {
		return nil
	}
	s.sleep(r.cfg.interval())
	if v, err = s.describe(m.Name); err != nil || v.Paused || v.Generation != m.Generation || !r.isDelayed() {
		return nil
	}
	ends, behind := v.reachedTargets(targets)
	uncreated := slices.DeleteFunc(v.newTopics(source), func(name string) bool { return r.failed[name] != nil })
	x := offsetCopy{view: v, source: source, ends: ends, wanted: offsets.clampTo(ends), mode: heldCopy,
		incomplete: slices.Concat(behind, uncreated, s.stoppedOutputs(v, source))}
	if _, err := s.copyOffsets(x); err != nil {
		return nil
	}
	return slices.DeleteFunc(sortedKeys(x.wanted), x.holds)
}

// readablePartitions returns the partitions that are being copied, and whose end offsets the source returns.
func (s *Session) readablePartitions(v *mirrorView, source *cluster) []partition {
	list := slices.DeleteFunc(v.copyingPartitions(), func(p partition) bool {
		local := v.topic(p.topic)
		t, err := source.topic(p.topic)
		return err != nil || t.isRecreated(local.SourceID) || len(t.leaders) != len(local.Epochs)
	})
	ends := s.listOffsets(source, list, highWatermark)
	return slices.DeleteFunc(list, func(p partition) bool {
		_, ok := ends.byPartition[p]
		return !ok
	})
}

// reachedTargets returns the end offsets of the partitions that have reached a target, and the topics of the others.
func (v *mirrorView) reachedTargets(targets map[partition]copyTarget) (map[partition]record.Offset, []string) {
	ends, behind := map[partition]record.Offset{}, map[string]bool{}
	for _, p := range v.copyingPartitions() {
		behind[p.topic] = behind[p.topic] || targets[p].generation != v.topic(p.topic).Generation
	}
	for p, target := range targets { // any order: fills maps
		if t := v.topic(p.topic); t != nil && t.Generation == target.generation && v.hasReached(p, target) {
			ends[p] = target.end
		} else {
			behind[p.topic] = true
		}
	}
	return ends, slices.DeleteFunc(sortedKeys(behind), func(name string) bool { return !behind[name] })
}
