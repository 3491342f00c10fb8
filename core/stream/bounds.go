package stream

import (
	"math"
	"slices"

	"odradek/core/record"
)

// MaxLateArrivals bounds Bounds.Late. Merging arrivals to fit prolongs retention by at most a quarter.
const MaxLateArrivals = 16

// Bounds is what the replicas of a partition may delete. The leader proposes it, and the controller commits it (design
// record 143). A value is immutable, and its offsets never decrease.
type Bounds struct {
	Start      record.Offset // the log start offset; NoOffset if the replicas' own files or the tier pointer decide
	Tombstones record.Offset // compaction may remove tombstones and markers below this offset
	Surveyed   record.Offset // Late is complete below this offset
	Late       []Arrival     // in ascending order
}

// Arrival describes records that were appended long after their timestamps. Their age counts from At.
type Arrival struct {
	From, To record.Offset
	At       record.UnixMillis
}

// Reaches reports whether no offset of b is below that of other.
func (b Bounds) Reaches(other Bounds) bool {
	return b.Start >= other.Start && b.Tombstones >= other.Tombstones && b.Surveyed >= other.Surveyed
}

// Includes reports whether a proposal would add nothing to b.
func (b Bounds) Includes(proposal Bounds) bool {
	return b.Reaches(proposal) && slices.Equal(b.Late, proposal.Late)
}

// OnlyArrivals returns the bounds of a tiered partition.
func (b Bounds) OnlyArrivals() Bounds {
	return Bounds{Start: record.NoOffset, Surveyed: b.Surveyed, Late: b.Late}
}

// FirstYoung returns the first offset that has arrived late and within retentionMs, or math.MaxInt64.
func (b Bounds) FirstYoung(retentionMs int64, now record.UnixMillis) record.Offset {
	if i := slices.IndexFunc(b.Late, func(a Arrival) bool { return int64(now-a.At) <= retentionMs }); i >= 0 {
		return b.Late[i].From
	}
	return math.MaxInt64
}

// Survey returns bounds that list the late arrivals up to the log end. A segment is late if it was last written more
// than slackMs after its largest timestamp. Records that are only in the object store and were never surveyed arrive
// now, as after a restore. Arrivals are lowered to latest, so that a clock that was ahead has no lasting effect.
func (l *Log) Survey(b Bounds, slackMs int64, now, latest record.UnixMillis) Bounds {
	var late []Arrival
	for _, a := range b.Late {
		if a.To > b.Start {
			late = append(late, Arrival{a.From, a.To, min(a.At, latest)})
		}
	}
	if from := max(b.Surveyed, b.Start); from < l.Start && slackMs < math.MaxInt64 {
		late = withArrival(late, Arrival{From: from, To: l.Start, At: now})
	}
	for i, s := range l.segments {
		a := Arrival{From: max(s.Base, b.Surveyed, b.Start), To: l.Log, At: min(s.Touched, latest)}
		if i+1 < len(l.segments) {
			a.To = l.segments[i+1].Base
		}
		if isLate := s.MaxTimestamp >= 0 && int64(a.At-s.MaxTimestamp) > slackMs; isLate && a.From < a.To {
			late = withArrival(late, a)
		}
	}
	b.Surveyed, b.Late = max(b.Surveyed, l.Log), late
	return b
}

// withArrival appends an arrival. If the list is full, it merges the two neighbors for which that delays the least. It
// never merges the first one, which must be able to expire.
func withArrival(late []Arrival, a Arrival) []Arrival {
	if late = append(late, a); len(late) <= MaxLateArrivals {
		return late
	}
	span := func(i int) record.UnixMillis { return late[i+1].At - late[i-1].At }
	best := 1
	for i := 2; i+1 < len(late); i++ {
		if span(i) < span(best) {
			best = i
		}
	}
	late[best].To, late[best].At = late[best+1].To, max(late[best].At, late[best+1].At)
	return slices.Delete(late, best+1, best+2)
}

// ExpiredSinceArrival is like Expired, but a late record expires by time only r.Ms after its arrival.
func (l *Log) ExpiredSinceArrival(r Retention, b Bounds, now record.UnixMillis, committed record.Offset) record.Offset {
	bySize := l.Expired(Retention{Ms: -1, Bytes: r.Bytes}, now, committed)
	return max(bySize, l.Expired(r, now, min(committed, b.FirstYoung(r.Ms, now))))
}
