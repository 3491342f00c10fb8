package repair

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// Each closed segment is scrubbed at a fixed wall-clock time within the scrub period, which is derived from a hash of
// its name. No progress has to be persisted, and a node that restarts often still scrubs all logs equally.

const (
	minScansPerPeriod = 64
	maxScanIntervalMs = 600_000
	// After a restart, the scrubber goes back by 1/lookbackDivisor of the period. This covers the downtime and the
	// previous process's backlog.
	lookbackDivisor = 64

	readBytes = 1 << 20 // of one read
	minRate   = 1 << 20 // bytes per second
	// idleFactor is the speedup when the disk has no other reads.
	idleFactor = 8
)

// Scrubber finds the segments that are due and paces their reads. The zero value is ready to use.
type Scrubber struct {
	from, to record.UnixMillis // the time range of the last scan
	bytes    int64             // the size of all closed segments in that scan
	queue    []Sealed
	position contract.Scrub // the position in the first queued segment
	// Generation is the log's generation when the scrub of that segment began.
	Generation stream.Generation
}

// Sealed identifies a closed segment.
type Sealed struct {
	Stream stream.ID
	Base   record.Offset
}

// ScanIntervalMs returns the interval between scans for due segments.
func ScanIntervalMs(periodMs int64) int64 {
	return max(min(periodMs/minScansPerPeriod, maxScanIntervalMs), 10)
}

// BeginScan starts a scan for the segments that have become due since the last scan. The caller then calls Offer for
// each log.
func (s *Scrubber) BeginScan(now record.UnixMillis, periodMs int64) {
	if s.to == 0 {
		s.to = now - record.UnixMillis(ScanIntervalMs(periodMs)+periodMs/lookbackDivisor)
	}
	s.from, s.to, s.bytes = min(s.to, now), now, 0
}

// Offer queues the due segments of a log. It skips the last segment, which is active.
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

// First returns the segment that is being read or is next. It returns false if none is due.
func (s *Scrubber) First() (Sealed, bool) {
	if len(s.queue) == 0 {
		return Sealed{}, false
	}
	return s.queue[0], true
}

// Read returns the job that reads the next chunk of a segment. It starts over if the log was truncated or the file was
// replaced.
func (s *Scrubber) Read(segment *stream.Segment, g stream.Generation) *contract.Scrub {
	if s.position.Pos == 0 || s.position.File != segment.File || s.Generation != g {
		s.position = StartOf(segment)
	}
	s.Generation = g
	piece := s.position
	return &piece
}

// StartOf returns the job that reads the first chunk of a segment.
func StartOf(segment *stream.Segment) contract.Scrub {
	return contract.Scrub{Base: segment.Base, File: segment.File, Next: segment.Base, Bytes: readBytes}
}

// Skip advances to the next segment.
func (s *Scrubber) Skip() { s.queue, s.position = s.queue[1:], contract.Scrub{} }

// Done handles the result of a read and returns the delay before the next one. If the disk has other reads, the pace
// covers all data in four fifths of the period. Otherwise it is faster.
func (s *Scrubber) Done(done *contract.Scrubbed, periodMs int64, othersRead bool) (waitMs int64) {
	s.position.Pos, s.position.Next = done.Pos, done.Next
	if done.Done {
		s.Skip()
	}
	rate := max(s.bytes*1250/periodMs, minRate)
	if !othersRead {
		rate *= idleFactor
	}
	return done.Read * 1000 / rate
}
