package contract

import (
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// Scrub is a job that reads and verifies about Bytes of a segment. It completes with Scrubbed.
type Scrub struct {
	Base  record.Offset // the base offset of the segment
	File  uint32
	Pos   stream.Pos    // the start of a batch
	Next  record.Offset // the offset after the previous batch
	Bytes int64
}

// Scrubbed holds the position at which a scrub continues, and any corruption that it found.
type Scrubbed struct {
	Pos  stream.Pos
	Next record.Offset
	Read int64       // bytes
	Lost OffsetRange // the corrupt range, or empty
	Done bool        // the segment ends here or, if Pos is 0, no longer exists
}

// Displaced lists the closed segments of a log whose files another process has removed or replaced.
type Displaced struct {
	Bases []record.Offset // in ascending order
}

// Mend is one step of rewriting a corrupt, closed segment. The new file combines the intact local batches with a peer's
// copies of the corrupt ones. The job completes with Mended, and only one runs at a time.
type Mend struct {
	Base    record.Offset // the base offset of the segment
	Batches []byte        // a prefix of the batches in Mended.Wants; the job owns the slice
	Bytes   int64         // roughly how many local bytes to copy
	Index   stream.IndexLimits
	Drop    bool // discards the new file, so that the next step starts over

	// Salvage rewrites nothing. It reads about Bytes of intact batches, starting at the offset Base, from the segments
	// that were kept when the log was emptied.
	Salvage bool
	// Release rewrites nothing. It deletes those of the kept segments that end at or below the offset Base, and then
	// the lowest others until it has freed Bytes.
	Release bool
}

// Mended is the result of a repair step.
type Mended struct {
	Err   errcode.Code // OFFSET_NOT_AVAILABLE if the segment is still active
	Why   string
	Wants OffsetRange // the offsets that the next step must supply, or empty
	Done  bool        // the file is ready for a DiskSwap with Mended set

	WantsBytes int64 // the size of the lost batches in Wants, or 0 if it is unknown

	Salvaged []byte // the result of Mend.Salvage, which may be empty; the core owns the slice

	Released      int64 // the bytes that Mend.Release has freed
	KeepsSegments bool  // Mend.Release has left kept segments
}

func (s *Scrub) print(l *line) {
	l.num("base", int64(s.Base))
	l.num("pos", int64(s.Pos))
	l.num("bytes", s.Bytes)
}

func (s *Scrubbed) print(l *line, id stream.ID) {
	l.word("Scrubbed")
	l.stream(id)
	l.num("pos", int64(s.Pos))
	if s.Lost.From < s.Lost.To {
		l.num("lost", int64(s.Lost.From))
		l.num("to", int64(s.Lost.To))
	}
	if s.Done {
		l.word(" done")
	}
}

func (m *Mend) print(l *line) {
	l.num("base", int64(m.Base))
	l.sum("batches", m.Batches)
	if m.Drop {
		l.word(" drop")
	}
	if m.Release {
		l.num("release", m.Bytes)
	}
}

func (m *Mended) print(l *line, id stream.ID) {
	l.word("Mended")
	l.stream(id)
	l.text("err", m.Err.String())
	if m.Wants.From < m.Wants.To {
		l.num("wants", int64(m.Wants.From))
		l.num("to", int64(m.Wants.To))
	}
	if m.Done {
		l.word(" done")
	}
}

// printUpkeep prints a move, scrub or repair job. It returns false for any other job.
func (j *Job) printUpkeep(l *line) bool {
	switch j.Kind {
	case JobMove:
		l.word("Move")
		l.stream(j.Stream)
		j.Move.print(l)
	case JobScrub:
		l.word("Scrub")
		l.stream(j.Stream)
		j.Scrub.print(l)
	case JobMend:
		l.word("Mend")
		l.stream(j.Stream)
		j.Mend.print(l)
	default:
		return false
	}
	return true
}

// printUpkeep prints the result of a move, scrub or repair job.
func (ev *Event) printUpkeep(l *line) {
	switch ev.Kind {
	case EvMoved:
		ev.Moved.print(l, ev.Stream)
	case EvScrubbed:
		ev.Scrubbed.print(l, ev.Stream)
	case EvTableHold:
		ev.TableHold.print(l)
	case EvDisplaced:
		l.word("Displaced")
		l.stream(ev.Stream)
		l.num("segments", int64(len(ev.Displaced.Bases)))
	default:
		ev.Mended.print(l, ev.Stream)
	}
}
