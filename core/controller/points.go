package controller

import (
	"slices"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

// The functions in this file modify a copy of a metadata image's tier.Backup. The copy shares its slices with the
// original, so they replace a slice instead of modifying it.

// applyRestorePointStep applies a broker's request to begin, advance, finish or abandon a restore point. It reports
// whether the state changed.
func (s *State) applyRestorePointStep(img *image.Image, b *tier.Backup, from record.NodeID, step *tiermsg.Step) bool {
	current := step.Number == b.Number && b.Phase != tier.Idle
	switch {
	case step.Kind == tiermsg.Begin && step.Number == b.Number+1:
		b.Number, b.Brokers, b.Packs = step.Number, leaders(img), nil
		// Remove the time marks that refer to this or a later restore point. They were added while backup was disabled,
		// when no new restore point replaced the newest one.
		b.Marks = slices.DeleteFunc(slices.Clone(b.Marks), func(m tier.Mark) bool { return m.Point >= b.Number })
		if !img.Borrows() {
			b.Sources = nil
		}
		if s.enterPhase(b, tier.Transactions); len(b.Brokers) == 0 {
			s.enterPhase(b, tier.Packing)
			s.enterPhase(b, tier.Writing)
		}
	case step.Kind == tiermsg.Report && current && step.Phase == b.Phase && b.Phase != tier.Writing:
		return s.recordPhaseReport(b, from, step.Pack)
	case step.Kind == tiermsg.Finish && current && b.Phase == tier.Writing:
		b.Phase, b.Newest = tier.Idle, tier.Stored{Number: b.Number, Time: b.Time, Partial: step.Partial}
		if !step.Partial {
			b.Complete = b.Newest
		}
	case step.Kind == tiermsg.Abandon && current:
		b.Phase = tier.Idle
	default:
		return false
	}
	return true
}

func (s *State) recordPhaseReport(b *tier.Backup, from record.NodeID, pack tier.Pack) bool {
	if !slices.Contains(b.Brokers, from) || slices.Contains(b.Reported, from) {
		return false
	}
	b.Reported = append(slices.Clone(b.Reported), from)
	slices.Sort(b.Reported)
	if b.Phase == tier.Packing && pack != (tier.Pack{}) {
		b.Packs = append(slices.Clone(b.Packs), pack)
	}
	if len(b.Reported) == len(b.Brokers) {
		s.enterPhase(b, b.Phase+1)
	}
	return true
}

func (s *State) enterPhase(b *tier.Backup, phase tier.Phase) {
	b.Phase, b.Reported = phase, nil
	if phase == tier.Packing {
		b.Time = s.Wall
	}
	if phase == tier.Writing && b.Oldest == 0 {
		b.Oldest = b.Number
	}
}

// leaders returns the brokers that lead a partition, in ascending order.
func leaders(img *image.Image) (ids []record.NodeID) {
	for t := range img.Topics() {
		for _, p := range t.Partitions {
			if i, found := slices.BinarySearch(ids, p.Leader); !found && p.Leader != record.NoNode {
				ids = slices.Insert(ids, i, p.Leader)
			}
		}
	}
	return ids
}

// setOldest sets the oldest restore point that still exists, after earlier ones have expired. It reports whether the
// state changed.
func setOldest(b *tier.Backup, req *tiermsg.AlterTierRequest) bool {
	if !req.SetOldest || req.OldestAt != b.Number || b.Phase == tier.Writing || req.Oldest == b.Oldest ||
		req.Oldest > b.Number || req.Oldest < 0 {
		return false
	}
	if req.Oldest != 0 && (req.Oldest < b.Oldest || b.Oldest == 0) {
		return false // the request was delayed, and the objects of that restore point may already be deleted
	}
	b.Oldest = req.Oldest
	for _, stored := range []*tier.Stored{&b.Newest, &b.Complete} {
		if b.Oldest == 0 || stored.Number < b.Oldest {
			*stored = tier.Stored{}
		}
	}
	return true
}

// skipForkedRestorePoints handles an object store that has restore points up to the number ahead, which the metadata
// lacks because it was restored from an earlier copy. It continues the numbering after these restore points, and
// reports whether there were any.
func skipForkedRestorePoints(b *tier.Backup, ahead int64) bool {
	if ahead <= b.Number {
		return false
	}
	if b.Oldest == 0 {
		b.Oldest = b.Number + 1
	}
	b.Number, b.Fork, b.Damaged, b.Phase = ahead, ahead, ahead, tier.Idle
	return true
}

// setDamaged records that an object of a restore point is missing, and reports whether the state changed.
func setDamaged(b *tier.Backup, point int64) bool {
	was := b.Damaged
	b.Damaged = max(was, min(point, b.Number))
	return b.Damaged != was
}
