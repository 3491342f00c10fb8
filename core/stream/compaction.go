package stream

import (
	"slices"

	"odradek/core/record"
)

// Compaction holds the compaction settings of a log. Compaction keeps only the last record of each key.
type Compaction struct {
	On           bool
	MinLagMs     int64
	MaxLagMs     int64
	DirtyRatio   int64 // min.cleanable.dirty.ratio, in millionths
	TombstonesMs int64
}

// Dirty describes the compactable range of a log.
type Dirty struct {
	From, To record.Offset // To is the base offset of a segment
	Ratio    int64         // the dirty ratio, in millionths
	Overdue  bool          // a record exceeds max.compaction.lag.ms
	Largest  Pos           // size of the largest segment
	Bytes    Pos           // the size of all segments that may be rewritten
}

// Worth reports whether the range should be compacted.
func (d *Dirty) Worth(c Compaction) bool {
	return d.To > d.From && (d.Overdue || d.Ratio > c.DirtyRatio)
}

// Dirty returns the compactable range of a log that is clean up to cleaned. A segment qualifies if it ends at or below
// the last stable offset, and its successor is on disk or empty. The range stops at the first segment with a record
// younger than MinLagMs. After a restart, only the largest timestamp of a segment is known, so it becomes overdue later
// by the time that it spans.
func (l *Log) Dirty(c Compaction, cleaned, stable record.Offset, now record.UnixMillis) Dirty {
	d := Dirty{From: max(cleaned, l.Start)}
	if cleaned > l.Log {
		d.From = l.Start
	}
	d.To = d.From
	var clean, dirty Pos
	for i := 0; i+1 < len(l.segments); i++ {
		s, next := &l.segments[i], l.segments[i+1].Base
		if next <= d.From {
			clean += s.Size
			d.Largest = max(d.Largest, s.Size)
			continue
		}
		age := int64(now) - int64(s.youngest())
		isClosed := next < l.Written || l.Written == l.Log
		isYoung := c.MinLagMs > 0 && s.dated() && age < c.MinLagMs
		if next > stable || !isClosed || isYoung {
			break
		}
		dirty += s.Size
		d.To, d.Largest = next, max(d.Largest, s.Size)
		if s.FirstTimestamp > 0 {
			age = int64(now) - int64(s.FirstTimestamp)
		}
		d.Overdue = d.Overdue || s.dated() && age > c.MaxLagMs
	}
	if d.Bytes = clean + dirty; d.Bytes > 0 {
		d.Ratio = int64(dirty) * 1_000_000 / int64(clean+dirty)
	}
	return d
}

// IsActiveOverdue reports whether the active segment has had a record for longer than max.compaction.lag.ms.
func (l *Log) IsActiveOverdue(c Compaction, now record.UnixMillis) bool {
	n := len(l.segments)
	if n == 0 || l.segments[n-1].Size == 0 {
		return false
	}
	first := min(l.first, l.segments[n-1].Touched) // a timestamp may be in the future
	return int64(now-max(first, l.created)) > c.MaxLagMs
}

// EndsSegment reports whether a closed segment ends at an offset.
func (l *Log) EndsSegment(offset record.Offset) bool {
	return slices.IndexFunc(l.segments, func(s Segment) bool { return s.Base == offset }) > 0
}

// Swap replaces the segments with base offsets from s.Base to last with s. It returns false if they no longer exist.
func (l *Log) Swap(s Segment, last record.Offset) bool {
	from := slices.IndexFunc(l.segments, func(x Segment) bool { return x.Base >= s.Base && x.Base <= last })
	if from < 0 {
		return false
	}
	to := from
	for ; to < len(l.segments) && l.segments[to].Base <= last; to++ {
		s.Touched = max(s.Touched, l.segments[to].Touched)
	}
	s.FirstTimestamp = l.segments[from].FirstTimestamp
	l.segments = slices.Replace(l.segments, from, to, s)
	l.Ring.forgetBelow(l.segments[len(l.segments)-1].Base)
	return true
}

// Names reports whether a byte range refers to a file that is still part of the log. Compaction may have replaced the
// file since the lookup.
func (l *Log) Names(x Extent) bool {
	i, found := slices.BinarySearchFunc(l.segments, x.Base, func(s Segment, base record.Offset) int { return int(max(min(s.Base-base, 1), -1)) })
	return found && l.segments[i].File == x.File
}
