package contract

import (
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// Scrub has about Bytes of a sealed segment read and checked. It completes with Scrubbed.
type Scrub struct {
	Base  record.Offset // of the segment
	File  uint32
	Pos   stream.Pos    // where a batch begins
	Next  record.Offset // what follows the batch before it
	Bytes int64
}

// Scrubbed says where a scrub goes on, and what it has found.
type Scrubbed struct {
	Pos  stream.Pos
	Next record.Offset
	Read int64       // bytes
	Lost OffsetRange // empty: nothing
	Done bool        // the segment ends here, or is not there any more
}

// Mend is one step of writing a sealed segment anew: of its own good batches, and of a peer's in
// place of the others. It completes with Mended. One is under way at a time.
type Mend struct {
	Base    record.Offset // of the segment
	Batches []byte        // the first ones, or all, of those that Mended.Wants; the job owns them
	Bytes   int64         // about how many of its own are copied
	Index   stream.IndexLimits
	Drop    bool // what was written goes; so the next step begins anew
}

// Mended is what came of a step.
type Mended struct {
	Err   errcode.Code // OFFSET_NOT_AVAILABLE: the segment is not sealed yet
	Why   string
	Wants OffsetRange // what the next step has to bring; empty: nothing
	Done  bool        // the file waits for a DiskSwap that says Mended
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

// printUpkeep prints a job that moves, scrubs or mends; false: it is of another kind.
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

// printUpkeep prints what came of such a job.
func (ev *Event) printUpkeep(l *line) {
	switch ev.Kind {
	case EvMoved:
		ev.Moved.print(l, ev.Stream)
	case EvScrubbed:
		ev.Scrubbed.print(l, ev.Stream)
	default:
		ev.Mended.print(l, ev.Stream)
	}
}
