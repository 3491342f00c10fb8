package replica

import (
	"cmp"
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/replica/repair"
)

// Corruption in data that was once durable never causes a truncation. The affected offsets are marked as lost, and the
// records around them are still served (decision 4).

// TakeLost records and logs the lost ranges that recovery found. A gap between segments is data loss, unless Kafka's
// cleaner may have compacted the log. This broker's cleaner leaves none.
func (l *Logs) TakeLost(rep *Replica, o *contract.Opened, mayHaveGaps bool) {
	rep.Lost = o.Lost
	if mayHaveGaps {
		rep.Lost = slices.DeleteFunc(slices.Clone(o.Lost), func(r contract.OffsetRange) bool { return r.Gap })
	}
	for _, r := range rep.Lost {
		l.noteDamage(rep, r)
	}
	rep.Incomplete = len(rep.Lost) > 0
	rep.forgetLost()
}

// EpochEndIsLost reports whether a leader epoch ends, at or below an offset, with a lost batch. That batch may really
// be the first of a later epoch. A follower's batch at that offset may therefore be the original or one that was never
// committed, and the follower must neither join the ISR with it nor truncate it.
func (r *Replica) EpochEndIsLost(epoch record.Epoch, offset record.Offset) bool {
	if len(r.Lost) == 0 || epoch < 0 || epoch >= r.Epochs.Latest() {
		return false
	}
	_, end := r.EpochEnd(epoch)
	return end <= offset && r.IsLost(end-1)
}

// IsNewCorruption reports whether a corrupt range is within the current log and is not known yet.
func (r *Replica) IsNewCorruption(lost contract.OffsetRange) bool {
	return r.isOnline() && !r.Cutting() && lost.To > r.Start && lost.From < r.Ends.Log &&
		!slices.ContainsFunc(r.Lost, func(x contract.OffsetRange) bool {
			return x.From <= max(lost.From, r.Start) && lost.To <= x.To
		})
}

// AddLost records corruption that was found at runtime.
func (l *Logs) AddLost(rep *Replica, lost contract.OffsetRange) {
	lost.From = max(lost.From, rep.Start)
	all := lost
	rep.Lost = slices.DeleteFunc(slices.Clone(rep.Lost), func(x contract.OffsetRange) bool {
		overlaps := x.From < lost.To && lost.From < x.To
		if overlaps {
			all.From, all.To = min(all.From, x.From), max(all.To, x.To)
			all.LostMarker, all.Merged = max(all.LostMarker, x.LostMarker), true
		}
		return overlaps
	})
	rep.Lost = append(rep.Lost, all)
	slices.SortFunc(rep.Lost, func(a, b contract.OffsetRange) int { return cmp.Compare(a.From, b.From) })
	l.CheckpointCorruption(rep)
	l.noteDamage(rep, lost)
}

// SwapInRepaired swaps in a repaired segment and clears its lost ranges.
func (l *Logs) SwapInRepaired(rep *Replica, s *contract.Swapped) {
	l.swapIn(rep, s)
	segments, base := rep.Segments(), s.Segment.Base
	bound := segments[repair.Holding(segments, base)+1].Base
	var left []contract.OffsetRange
	for _, x := range rep.Lost {
		if x.From >= base {
			x.From = max(x.From, bound)
		}
		if x.From < x.To {
			left = append(left, x)
		}
	}
	rep.Lost, rep.Incomplete = left, rep.Incomplete && len(left) > 0
}

func (l *Logs) noteDamage(rep *Replica, lost contract.OffsetRange) {
	l.watchLost(rep.ID)
	l.Findings.DamagedRanges++
	l.Note(contract.NoteDamaged, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
		env.Number("from", lost.From), env.Number("to", lost.To), env.Text("why", lost.Why))
}

// SetDisplaced sets Displaced.
func (r *Replica) SetDisplaced(bases []record.Offset) { r.Displaced = bases }

// SetKeepsSegments sets KeepsSegments.
func (r *Replica) SetKeepsSegments(keeps bool) { r.KeepsSegments = keeps }

// MaySendUnverified reports whether a response may name the batches from an offset on without a job that verifies them.
func (l *Logs) MaySendUnverified(rep *Replica, from record.Offset) bool {
	return rep.Ring.IsRecent(from, l.NowMs())
}

// IsLost reports whether an offset is in a corrupt range.
func (r *Replica) IsLost(offset record.Offset) bool {
	for i := range r.Lost {
		if r.Lost[i].From <= offset && offset < r.Lost[i].To {
			return true
		}
	}
	return false
}

// HasUndecided reports whether recovery has ended a transaction without knowing its outcome.
func (r *Replica) HasUndecided() bool {
	return slices.ContainsFunc(r.Lost, contract.OffsetRange.Undecided)
}

// Shortened reports whether the log has lost its last records. It may be an earlier copy of the partition's directory,
// so the records that remain may include some that were never committed.
func (r *Replica) Shortened() bool { return len(r.Lost) > 0 && r.Lost[len(r.Lost)-1].To == r.Ends.Log }

// LostWithin reports whether any offset in [from, to) is corrupt.
func (r *Replica) LostWithin(from, to record.Offset) bool {
	return r.IsLost(from) || r.IntactEnd(from, to) < to
}

// IntactEnd returns the start of the first lost range after from, or end if that is lower. A response must not include
// any part of a lost range.
func (r *Replica) IntactEnd(from, end record.Offset) record.Offset {
	for i := range r.Lost {
		if r.Lost[i].From > from {
			return min(end, r.Lost[i].From)
		}
	}
	return end
}

// CopyableEnd returns the offset up to which a follower may copy from an offset on, which is at most end. It is from if
// that offset is corrupt. A follower may copy the batches of an undecided transaction, because its own former segments
// may have the marker that this replica has lost.
func (r *Replica) CopyableEnd(from, end record.Offset) record.Offset {
	for _, x := range r.Lost {
		if intact := x.Undecided() && !x.Merged; !intact && x.To > from {
			return min(end, max(x.From, from))
		}
	}
	return end
}

// limitToIntact limits a recovery point to the start of the first corrupt range, so that every recovery checks that
// range again.
func (r *Replica) limitToIntact(point record.Offset) record.Offset {
	for i := range r.Lost {
		if !r.Lost[i].Gap { // recovery detects gaps without reading
			return min(point, r.Lost[i].From)
		}
	}
	return point
}

// ForgetLostAbove clears the lost ranges above the end of a truncated log, because those offsets are fetched again.
func (r *Replica) ForgetLostAbove(end record.Offset) {
	r.Lost = slices.DeleteFunc(slices.Clone(r.Lost), func(x contract.OffsetRange) bool {
		return max(x.From, x.LostMarker) >= end || r.Start >= end
	})
	r.Incomplete = r.Incomplete && len(r.Lost) > 0
}

// forgetLost clears the lost ranges below the log start offset.
func (r *Replica) forgetLost() {
	for len(r.Lost) > 0 && r.Lost[0].To <= r.Start {
		r.Lost = r.Lost[1:]
	}
}
