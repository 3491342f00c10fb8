package metadata

import (
	"slices"

	"odradek/core/evidence"
	"odradek/core/record"
)

// In Raft an epoch and an offset identify a record. Controllers that start from a backup use epochs a
// second time, so two logs can agree in both and still differ. The times of the batches tell them apart.

// epochSpan bounds the timestamps of the batches of one epoch, from an offset on.
type epochSpan struct {
	epoch       record.Epoch
	from        record.Offset
	first, last record.UnixMillis
}

// epochTimes has a span for each epoch that this process has seen in its log.
type epochTimes []epochSpan

// add enters a batch at the end of the log. Spans of batches that were truncated are dropped or stay
// too wide, which can hide a conflict but never invents one.
func (e *epochTimes) add(b *record.Batch, logStart record.Offset) {
	spans := *e
	for len(spans) > 0 && (spans[len(spans)-1].from >= b.BaseOffset || spans[len(spans)-1].epoch > b.LeaderEpoch) {
		spans = spans[:len(spans)-1]
	}
	for len(spans) > 1 && spans[1].from <= logStart {
		spans = spans[1:]
	}
	if len(spans) == 0 || spans[len(spans)-1].epoch != b.LeaderEpoch {
		spans = append(spans, epochSpan{b.LeaderEpoch, b.BaseOffset, b.BaseTimestamp, b.BaseTimestamp})
	}
	s := &spans[len(spans)-1]
	s.first, s.last = min(s.first, b.BaseTimestamp), max(s.last, b.BaseTimestamp, b.MaxTimestamp)
	*e = spans
}

// excludes reports whether a point cannot be in this log, although the log has its epoch and offset.
func (e epochTimes) excludes(p evidence.Point) bool {
	i := slices.IndexFunc(e, func(s epochSpan) bool { return s.epoch == p.Epoch })
	return i >= 0 && p.Time > 0 && p.End > e[i].from && (p.Time < e[i].first || p.Time > e[i].last)
}
