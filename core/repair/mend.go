// Package repair decides how damage is found in logs that nobody reads, and how it is mended from a
// peer: which segment is read or written anew when, and which of the peer's batches may stand for
// those that are lost.
package repair

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// Stage is what a mend waits for.
type Stage uint8

// The stages.
const (
	Idle     Stage = iota // nothing: it goes on when it is looked at
	Writing               // the disk's next step
	Asking                // the leader
	Pausing               // its timer
	Swapping              // the file to take its place
	Dropping              // the disk to forget it
)

// Mend is a damaged segment that is being written anew.
type Mend struct {
	Stream  stream.ID
	Segment stream.Segment // as it was when the mend began
	Stage   Stage
	Wants   contract.OffsetRange // of the leader; empty: nothing
	Batches []byte               // of the leader, for the disk's next step
	Written bool                 // the file is whole
	Void    bool                 // its log has gone, or is emptied
	Taken   int64                // bytes of the leader
	Refused int                  // answers that have brought nothing, one after the other
}

// Mends are the logs that wait to be mended. One segment is at a time. The zero value is ready.
type Mends struct {
	Now   *Mend // nil: none is under way
	queue []stream.ID
}

// Add has a log mended, when those before it have had their turn.
func (s *Mends) Add(id stream.ID) {
	if !slices.Contains(s.queue, id) {
		s.queue = append(s.queue, id)
	}
}

// Of reports whether a segment of a log is being mended.
func (s *Mends) Of(id stream.ID) bool { return s.Now != nil && s.Now.Stream == id }

// Waiting counts the logs that wait for their turn.
func (s *Mends) Waiting() int { return len(s.queue) }

// Next takes the log whose turn it is.
func (s *Mends) Next() (id stream.ID, ok bool) {
	if s.Now != nil || len(s.queue) == 0 {
		return id, false
	}
	id, s.queue = s.queue[0], s.queue[1:]
	return id, true
}

// Holding returns the place of the segment in which an offset lies or would; -1: below them all.
func Holding(segments []stream.Segment, offset record.Offset) int {
	behind := slices.IndexFunc(segments, func(s stream.Segment) bool { return s.Base > offset })
	if behind < 0 {
		behind = len(segments)
	}
	return behind - 1
}
