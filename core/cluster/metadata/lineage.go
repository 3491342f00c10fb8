package metadata

import (
	"slices"
	"sort"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
)

// In Raft, an epoch and an offset identify a record. Controllers that start from a backup or an empty disk use epochs a
// second time, so two logs can agree in both and still differ. The timestamps of the batches distinguish such logs.

// lineage describes this node's log up to its end. It starts as the lineage of the snapshot that the node has loaded.
type lineage image.Lineage

// maxEpochSpans is the number of epochs that a lineage describes. It bounds the size of a snapshot's header.
const maxEpochSpans = 1024

// add records a batch at the end of the log. The spans of truncated batches are dropped or stay too wide, which can
// hide a conflict but never reports a false one. The log's first batch has its own span, which preserves the origin.
func (l *lineage) add(b *record.Batch) {
	if voters := votersIn(b); b.BaseOffset == 0 || len(voters) > 1 {
		if l.Founder = (record.UUID{}); len(voters) == 1 {
			l.Founder = voters[0].DirectoryID
		}
	}
	spans := l.Epochs[:l.spansBefore(b.BaseOffset)]
	followsOrigin := len(spans) == 1 && l.origin() != 0
	n := len(spans)
	// After the clock has stepped back, a new span keeps the time at which the epoch began. See image.Lineage.Mark.
	continues := n > 0 && spans[n-1].Epoch == b.LeaderEpoch && b.BaseTimestamp >= spans[n-1].First
	if !continues || followsOrigin {
		spans = append(spans[max(n+1-maxEpochSpans, 0):], image.EpochSpan{Epoch: b.LeaderEpoch, From: b.BaseOffset,
			First: b.BaseTimestamp, Last: b.BaseTimestamp})
	}
	s := &spans[len(spans)-1]
	s.Last = max(s.Last, b.BaseTimestamp, b.MaxTimestamp)
	l.Epochs = spans
}

// votersIn returns the last voter set in a batch, or nil.
func votersIn(b *record.Batch) (voters []image.Voter) {
	if !b.Control() {
		return nil
	}
	for records := b.Records(nil, nil); records.Next(); {
		control, _ := parseControl(&records.Record) // decodeBatch reports malformed records
		if set, ok := control.(*image.Voters); ok {
			voters = set.Voters
		}
	}
	return voters
}

// hasUnknownOrigin reports whether the log may have a founder that the lineage does not name. Snapshots of Apache Kafka
// and of earlier releases have no lineage.
func (l *lineage) hasUnknownOrigin() bool {
	return l.Founder.IsZero() && (len(l.Epochs) == 0 || l.Epochs[0].From > 0)
}

// spansBefore returns the number of spans that begin before an offset.
func (l *lineage) spansBefore(end record.Offset) int {
	return sort.Search(len(l.Epochs), func(i int) bool { return l.Epochs[i].From >= end })
}

// upTo returns the lineage for a snapshot that ends at an offset.
func (l *lineage) upTo(end record.Offset) *image.Lineage {
	return &image.Lineage{Founder: l.Founder, Epochs: slices.Clone(l.Epochs[:l.spansBefore(end)])}
}

// excludes reports whether the batch that ends at a point cannot be in this log.
func (l *lineage) excludes(p evidence.Point) bool {
	n := l.spansBefore(p.End)
	if n == 0 {
		return false
	}
	s := &l.Epochs[n-1]
	return s.Epoch != p.Epoch || p.Time > 0 && (p.Time < s.First || p.Time > s.Last)
}

// beganAfter reports whether the log's first batch is known to be later than a time.
func (l *lineage) beganAfter(t record.UnixMillis) bool {
	return len(l.Epochs) > 0 && l.Epochs[0].From == 0 && t > 0 && t < l.Epochs[0].First
}

// origin returns the timestamp of the log's first batch, or 0 if that is unknown. Logs whose committed first batches
// differ belong to different clusters, whether or not the clocks were right.
func (l *lineage) origin() record.UnixMillis {
	if len(l.Epochs) == 0 || l.Epochs[0].From > 0 || l.Epochs[0].First != l.Epochs[0].Last {
		return 0
	}
	return l.Epochs[0].First
}

// beganBefore reports whether the oldest known batch of the log is earlier than a time.
func (l *lineage) beganBefore(t record.UnixMillis) bool {
	return len(l.Epochs) > 0 && l.Epochs[0].First > 0 && l.Epochs[0].First < t
}

// Epochs returns the spans of the committed log. The next step may change them.
func (l *Log) Epochs() []image.EpochSpan {
	if l.Committed == nil {
		return nil
	}
	return l.stale.lineage.Epochs[:l.stale.lineage.spansBefore(l.Committed.Offset()+1)]
}
