package replica

import (
	"cmp"
	"slices"

	"odradek/core/checkpoint"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/repair"
)

// Damage that recovery found below what was durable once is never truncated: its offsets are lost,
// and everything around them is served (decision 4).

// TakeLost enters what recovery found to be lost. Operators hear of it. Kafka's cleaner leaves gaps
// between the segments of a compacted topic; elsewhere nobody does.
func (l *Logs) TakeLost(rep *Replica, o *contract.Opened, compacted bool) {
	rep.Lost = o.Lost
	if compacted {
		rep.Lost = slices.DeleteFunc(slices.Clone(o.Lost), func(r contract.OffsetRange) bool { return r.Gap })
	}
	for _, r := range rep.Lost {
		l.noteDamage(rep, r)
	}
	rep.Incomplete = len(rep.Lost) > 0
	rep.forgetLost()
}

// IsNews reports whether damage that was found is of a log as it is now, and not known yet.
func (r *Replica) IsNews(lost contract.OffsetRange) bool {
	return r.stands() && !r.Cutting() && lost.To > r.Start && lost.From < r.Ends.Log &&
		!slices.ContainsFunc(r.Lost, func(x contract.OffsetRange) bool {
			return x.From <= max(lost.From, r.Start) && lost.To <= x.To
		})
}

// AddLost enters damage that came while the node runs.
func (l *Logs) AddLost(rep *Replica, lost contract.OffsetRange) {
	lost.From = max(lost.From, rep.Start)
	all := lost
	rep.Lost = slices.DeleteFunc(slices.Clone(rep.Lost), func(x contract.OffsetRange) bool {
		overlaps := x.From < lost.To && lost.From < x.To
		if overlaps {
			all.From, all.To = min(all.From, x.From), max(all.To, x.To)
		}
		return overlaps
	})
	rep.Lost = append(rep.Lost, all)
	slices.SortFunc(rep.Lost, func(a, b contract.OffsetRange) int { return cmp.Compare(a.From, b.From) })
	if sound := rep.sound(rep.Point); sound < rep.Point { // the next start is to look at it, too
		rep.Point = sound
		l.logdir.Files.Want(rep.Dir, checkpoint.RecoveryPoints)
	}
	l.noteDamage(rep, lost)
}

// Mended enters a segment that was written anew, and forgets what was lost of it.
func (l *Logs) Mended(rep *Replica, s *contract.Swapped) {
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
	l.Findings.DamagedRanges++
	l.Note(contract.NoteDamaged, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
		env.Number("from", lost.From), env.Number("to", lost.To), env.Text("why", lost.Why))
}

// IsLost reports whether the bytes of an offset are damaged.
func (r *Replica) IsLost(offset record.Offset) bool {
	for i := range r.Lost {
		if r.Lost[i].From <= offset && offset < r.Lost[i].To {
			return true
		}
	}
	return false
}

// Shortened reports whether the log has lost its last records. It may be an earlier copy of the partition's directory,
// so the records that remain may include some that were never committed.
func (r *Replica) Shortened() bool { return len(r.Lost) > 0 && r.Lost[len(r.Lost)-1].To == r.Ends.Log }

// LostWithin reports whether those of any offset from one on and below another are.
func (r *Replica) LostWithin(from, to record.Offset) bool {
	return r.IsLost(from) || r.Whole(from, to) < to
}

// Whole returns end, or where the first lost range behind from begins: no extent reaches into one.
func (r *Replica) Whole(from, end record.Offset) record.Offset {
	for i := range r.Lost {
		if r.Lost[i].From > from {
			return min(end, r.Lost[i].From)
		}
	}
	return end
}

// sound returns point, or where the first lost range begins: a recovery point never passes one, so
// that each start looks again.
func (r *Replica) sound(point record.Offset) record.Offset {
	for i := range r.Lost {
		if !r.Lost[i].Gap { // a gap is found again without reading
			return min(point, r.Lost[i].From)
		}
	}
	return point
}

// LostAbove forgets the ranges above the end of a truncated log: what is fetched there anew is
// whole.
func (r *Replica) LostAbove(end record.Offset) {
	r.Lost = slices.DeleteFunc(slices.Clone(r.Lost), func(x contract.OffsetRange) bool {
		return x.From >= end || r.Start >= end
	})
	r.Incomplete = r.Incomplete && len(r.Lost) > 0
}

// forgetLost drops the ranges that the log start has left behind.
func (r *Replica) forgetLost() {
	for len(r.Lost) > 0 && r.Lost[0].To <= r.Start {
		r.Lost = r.Lost[1:]
	}
}
