// Package repair schedules background scrubbing and the repair of corrupt segments from the leader. It also decides
// which of the leader's batches may replace corrupt ones. Start with Scrubber, Mends and Log.Take.
package repair

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// Stage is what a repair is waiting for.
type Stage uint8

// The stages.
const (
	Idle      Stage = iota // ready for the next step
	Writing                // a disk step is in progress
	Asking                 // a fetch from the leader is in flight
	Pausing                // waiting for the backoff timer
	Swapping               // the new file is being swapped in
	Dropping               // the new file is being deleted
	Salvaging              // the segments that were kept when the log was emptied are being read
	Releasing              // those segments are being deleted
)

// Mend is the state of the repair of one corrupt segment.
type Mend struct {
	Stream  stream.ID
	Segment stream.Segment // as it was when the repair began
	Stage   Stage
	Wants   contract.OffsetRange // the offsets to fetch from the leader, or empty
	Batches []byte               // the fetched batches for the next disk step
	Written bool                 // the new file is complete
	Void    bool                 // the log was deleted or emptied
	Taken   int64                // the bytes fetched from the leader
	Refused int                  // consecutive unsuccessful attempts

	// Displaced is set if the segment is not corrupt, and is only copied from its open file. Its offsets end at End.
	Displaced bool
	End       record.Offset

	WantsBytes int64 // the size of the lost batches in Wants, or 0 if it is unknown
}

// Mends is the queue of logs to repair. Only one segment is repaired at a time. The zero value is ready to use.
type Mends struct {
	Now   *Mend // the repair in progress, or nil
	queue []stream.ID
}

// Add queues a log for repair.
func (s *Mends) Add(id stream.ID) {
	if !slices.Contains(s.queue, id) {
		s.queue = append(s.queue, id)
	}
}

// Of reports whether a segment of a log is being repaired.
func (s *Mends) Of(id stream.ID) bool { return s.Now != nil && s.Now.Stream == id }

// Any reports whether a condition holds for the log that is being repaired, or for a queued one.
func (s *Mends) Any(holds func(stream.ID) bool) bool {
	return s.Now != nil && holds(s.Now.Stream) || slices.ContainsFunc(s.queue, holds)
}

// Waiting returns the number of queued logs.
func (s *Mends) Waiting() int { return len(s.queue) }

// Next dequeues the next log, unless a repair is in progress.
func (s *Mends) Next() (id stream.ID, ok bool) {
	if s.Now != nil || len(s.queue) == 0 {
		return id, false
	}
	id, s.queue = s.queue[0], s.queue[1:]
	return id, true
}

// Holding returns the index of the last segment that starts at or before an offset, or -1 if there is none.
func Holding(segments []stream.Segment, offset record.Offset) int {
	behind := slices.IndexFunc(segments, func(s stream.Segment) bool { return s.Base > offset })
	if behind < 0 {
		behind = len(segments)
	}
	return behind - 1
}
