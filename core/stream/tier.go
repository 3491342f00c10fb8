package stream

import "odradek/core/record"

// CachedFile is a bit in Extent.File. It is set if the Extent refers to a file of the tiered storage read cache instead
// of a segment. The file number is then enough to identify the file.
const CachedFile uint32 = 1 << 31

// Cached reports whether an Extent refers to a file of the read cache.
func (x Extent) Cached() bool { return x.File&CachedFile != 0 }

// Tier is the range of offsets that a tiered log has in the object store, according to the committed metadata. It is
// zero for a log that is not tiered.
type Tier struct{ Start, End record.Offset }

// LogStart returns the first offset that clients can read. Ends.Start is the first one that is on the local disk.
func (l *Log) LogStart() record.Offset {
	if l.Tier.Start < l.Tier.End {
		return l.Tier.Start
	}
	return max(l.Start, min(l.Tier.Start, l.Log))
}

// Age returns the time since a segment's newest record, in milliseconds.
func (s *Segment) Age(now record.UnixMillis) int64 { return int64(now - s.youngest()) }
