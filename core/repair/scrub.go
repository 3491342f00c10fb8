package repair

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// Each sealed segment has its moment in the period of the scrub, by the wall clock, which follows
// from its name. So nothing has to be written down, and a node that restarts every week reads its
// last logs as often as its first.

const (
	looksInPeriod = 64      // at least
	lookMostMs    = 600_000 // between two looks for segments that are due
	// A start goes back by this part of the period: for the time in which the node was down, and
	// for what the last process had not come to.
	backPart = 64

	pieceBytes = 1 << 20 // of one read
	rateLeast  = 1 << 20 // bytes a second
	// Nobody else reads: so many times as fast as the period needs.
	idleFactor = 8
)

// Scrubber finds the segments that are due, and paces their reading. The zero value is ready.
type Scrubber struct {
	from, to record.UnixMillis // of the last look
	bytes    int64             // of all sealed segments, by that
	queue    []Sealed
	place    contract.Scrub // in the first of them
	// Generation is its log's when the reading of that segment began.
	Generation stream.Generation
}

// Sealed names a segment.
type Sealed struct {
	Stream stream.ID
	Base   record.Offset
}

// LookMs is the time between two looks.
func LookMs(periodMs int64) int64 { return max(min(periodMs/looksInPeriod, lookMostMs), 10) }

// BeginLook begins a look for what has come to be due since the last one. Offer follows for each log.
func (s *Scrubber) BeginLook(now record.UnixMillis, periodMs int64) {
	if s.to == 0 {
		s.to = now - record.UnixMillis(LookMs(periodMs)+periodMs/backPart)
	}
	s.from, s.to, s.bytes = min(s.to, now), now, 0
}

// Offer shows the segments of a log, of which the last one grows.
func (s *Scrubber) Offer(id stream.ID, segments []stream.Segment, periodMs int64) {
	var name [28]byte
	copy(name[:], id.Topic[:])
	binary.BigEndian.PutUint32(name[16:], uint32(id.Partition))
	for i := range len(segments) - 1 {
		s.bytes += int64(segments[i].Size)
		binary.BigEndian.PutUint64(name[20:], uint64(segments[i].Base))
		moment := int64(xxhash.Sum64(name[:]) % uint64(periodMs))
		if ago := ((int64(s.to)-moment)%periodMs + periodMs) % periodMs; ago < int64(s.to-s.from) {
			s.queue = append(s.queue, Sealed{id, segments[i].Base})
		}
	}
}

// First returns the segment that is being read, or is next; false: none is due.
func (s *Scrubber) First() (Sealed, bool) {
	if len(s.queue) == 0 {
		return Sealed{}, false
	}
	return s.queue[0], true
}

// Read returns the next piece of that segment, as it is now. After a cut, or with another file, it
// begins anew.
func (s *Scrubber) Read(segment *stream.Segment, g stream.Generation) *contract.Scrub {
	if s.place.Pos == 0 || s.place.File != segment.File || s.Generation != g {
		s.place = contract.Scrub{Base: segment.Base, File: segment.File, Next: segment.Base, Bytes: pieceBytes}
	}
	s.Generation = g
	piece := s.place
	return &piece
}

// Skip goes on with the next segment.
func (s *Scrubber) Skip() { s.queue, s.place = s.queue[1:], contract.Scrub{} }

// Done takes what was read, and returns how many milliseconds to wait before the next piece: so that
// all is read in four fifths of the period while others read, too, and else sooner.
func (s *Scrubber) Done(done *contract.Scrubbed, periodMs int64, othersRead bool) (waitMs int64) {
	s.place.Pos, s.place.Next = done.Pos, done.Next
	if done.Done {
		s.Skip()
	}
	rate := max(s.bytes*1250/periodMs, rateLeast)
	if !othersRead {
		rate *= idleFactor
	}
	return done.Read * 1000 / rate
}
