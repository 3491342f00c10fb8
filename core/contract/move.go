package contract

import (
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// Future identifies a future replica: a copy of a log that is being built in another log directory.
type Future struct {
	Stream stream.ID
	Topic  string
	Dir    stream.DirID
	Name   record.UUID // a unique suffix of the directory name
}

// MoveStep is a disk operation of a move between log directories.
type MoveStep uint8

// These are the steps of a move. Only one step runs at a time.
const (
	// MoveCopy creates the future directory, or empties one that recovery found. It then copies about Bytes of the
	// missing data.
	MoveCopy MoveStep = iota + 1
	// MoveSwap is issued as a DiskMove. Later operations on the log wait until the copy is complete and has replaced
	// the log, or until the swap has failed.
	MoveSwap
	MoveClear // deletes what a swap left in the directory From
	MoveDrop  // deletes the copy
)

// String returns the name of the step.
func (s MoveStep) String() string { return [...]string{"?", "copy", "swap", "clear", "drop"}[s] }

// Move is one step of a move. It completes with Moved, exactly once.
type Move struct {
	Future
	Step  MoveStep
	From  stream.DirID
	Bytes int64
	Index stream.IndexLimits
	Keeps bool // MoveClear keeps the old directory, so that recovery can finish the move
}

// Moved is the result of a step.
type Moved struct {
	// Err is OFFSET_NOT_AVAILABLE if a retry may succeed, CORRUPT_MESSAGE if the log is corrupt at Lost, and
	// KAFKA_STORAGE_ERROR if the copy is unusable.
	Err  errcode.Code
	Why  string
	Lost OffsetRange

	Copied  int64         // the bytes that this step copied
	Size    int64         // the total size of the copy's segments
	End     record.Offset // the end offset of the copy
	Behind  bool          // the log had more data when the step began
	Swapped bool          // the copy has replaced the log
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
