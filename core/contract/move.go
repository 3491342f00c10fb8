package contract

import (
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// Future is a folder in which a copy of a log grows, in another log directory than the log's own.
type Future struct {
	Stream stream.ID
	Topic  string
	Dir    stream.DirID
	Name   record.UUID // in the folder's name: no two copies have the same
}

// MoveStep says what is to be done for a move.
type MoveStep uint8

// The steps of a move between log directories. One is under way at a time.
const (
	// MoveCopy makes the folder, or empties one that a start has found, and then has it get about
	// Bytes of what it lacks.
	MoveCopy MoveStep = iota + 1
	// MoveSwap is a DiskMove. What is asked of the stream behind it waits until the copy has the
	// rest and is the log, or until that has failed.
	MoveSwap
	MoveClear // what a swap has left in the directory From goes
	MoveDrop  // the copy goes
)

// String returns the step's word.
func (s MoveStep) String() string { return [...]string{"?", "copy", "swap", "clear", "drop"}[s] }

// Move is one step of a move. It completes with Moved, exactly once.
type Move struct {
	Future
	Step  MoveStep
	From  stream.DirID
	Bytes int64
	Index stream.IndexLimits
	Keeps bool // Clear: the old folder stays, by which a start will finish the move
}

// Moved is what came of a step.
type Moved struct {
	// OFFSET_NOT_AVAILABLE: it may go well later. CORRUPT_MESSAGE: the log is damaged, at Lost.
	// KAFKA_STORAGE_ERROR: the copy is of no use any more.
	Err  errcode.Code
	Why  string
	Lost OffsetRange

	Copied  int64         // bytes, by this step
	Size    int64         // of the copy's segments
	End     record.Offset // of the copy
	Behind  bool          // the log had more when the step began
	Swapped bool          // the copy is the log
}

func (m *Move) print(l *line) {
	l.text("step", m.Step.String())
	l.num("from", int64(m.From))
	l.num("to", int64(m.Dir))
	if m.Step == MoveCopy {
		l.num("bytes", m.Bytes)
	}
}

func (m *Moved) print(l *line, id stream.ID) {
	l.word("Moved")
	l.stream(id)
	l.text("err", m.Err.String())
	if m.Err != errcode.None {
		l.quoted("why", m.Why)
	}
	l.num("copied", m.Copied)
	l.num("size", m.Size)
	l.num("end", int64(m.End))
	if m.Behind {
		l.word(" behind")
	}
	if m.Swapped {
		l.word(" swapped")
	}
}
