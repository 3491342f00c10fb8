// Package relocate decides how logs move between the log directories of one broker: which is
// copied where, when the controller hears of it, and when a copy takes over or goes.
//
//	Copying ─ caught up → Announced ─ the controller has committed that → Swapping → Arrived
//	   └────────── asked for elsewhere, or it cannot be done ─→ Withdrawn
//
// One step is with the disk at a time, and the moves take turns.
package relocate

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// Stage is how far a move has come.
type Stage uint8

// The stages.
const (
	Found     Stage = iota + 1 // by a start: nobody has looked yet whether its log is here
	Copying                    // the copy catches up
	Announced                  // the controller is told of the new directory; copying goes on
	Swapping                   // nothing is written to the log until the disk has answered
	Arrived                    // the old folder is to go
	Withdrawn                  // the copy is to go
)

const (
	// PauseMs is how long a move waits that cannot go on now.
	PauseMs = 50
	// StepBytes is the most that a step is to copy.
	StepBytes = 4 << 20
	// restMost is the most that a copy may lack when appends begin to wait for it.
	restMost = 4 << 20
	// failuresMost is how many steps of a move may come to nothing.
	failuresMost = 200
)

// Move is a log on its way to another directory.
type Move struct {
	contract.Future
	From  stream.DirID
	Stage Stage
	Size  int64         // of the copy
	End   record.Offset // likewise; 0 while it has nothing
	// Starts is the version of the new directory's checkpoint that has the log's start.
	Starts uint64

	told     bool // the metadata may name the copy's directory
	made     bool // its folder is there
	gone     bool // its log has gone while it was Swapping
	unsure   bool // the new directory has failed while it took the log
	failures int
	due      int64 // no step before
	began    Log   // when the step under way did
}

// Log is what has to be known of the replica that a move is of. The zero value: it is not here.
type Log struct {
	Generation stream.Generation
	Bytes      int64
	Index      stream.IndexLimits
	Failed     bool
	Damaged    bool // it waits to be mended
	Named      bool // the metadata name the copy's directory, or may come to
	// Ready: the controller has committed the copy's directory, whose checkpoint files are as they
	// must be, and nobody cuts or compacts the log.
	Ready bool
}

// Moves are the moves of a broker. The zero value is ready.
type Moves struct {
	list     []*Move             // whose turn it is comes first
	live     map[stream.ID]*Move // Copying, Announced or Swapping: at most one of a log
	stepping *Move
	step     contract.MoveStep
	due      bool // something has changed since they were looked at
	wishes   map[Partition]stream.DirID
}

// All returns the moves, in whichever stage. The caller must not change the list.
func (s *Moves) All() []*Move { return s.list }

// Wake has the moves looked at.
func (s *Moves) Wake() { s.due = true }

// Woken reports whether they are to be, and takes it that they are now.
func (s *Moves) Woken() (due bool) {
	due, s.due = s.due, false
	return due
}

// Of returns the move of a log; nil: it has none.
func (s *Moves) Of(id stream.ID) *Move { return s.live[id] }

// Bound reports whether a log's copy may come to take over, or has done so unheard.
func (m *Move) Bound() bool { return m != nil && (m.Stage == Announced || m.Stage == Swapping) }

// Swaps reports whether a log's folder is changing its place.
func (m *Move) Swaps() bool { return m != nil && m.Stage == Swapping }

// Renames reports whether a folder of a topic's name is changing its place, or the list of its old
// directory has still to forget it: no other may be made of that name.
func (s *Moves) Renames(topic string) bool {
	return slices.ContainsFunc(s.list, func(m *Move) bool { return m.renames() && m.Topic == topic })
}

func (m *Move) renames() bool { return m.Stage == Swapping || m.Stage == Arrived }

// Busy reports whether a stop has to wait.
func (s *Moves) Busy() bool { return s.stepping != nil || slices.ContainsFunc(s.list, (*Move).renames) }

// Boot enters the copies that a start has found.
func (s *Moves) Boot(found []contract.Future) {
	s.due = len(found) > 0
	for _, f := range found {
		s.list = append(s.list, &Move{Future: f, Stage: Found, told: true})
	}
}

// Begin has a log that has no move copied into a new folder.
func (s *Moves) Begin(f contract.Future, from stream.DirID) *Move {
	m := &Move{Future: f}
	s.list = append(s.list, m)
	s.Resume(m, from)
	return m
}

// Resume goes on with a move that was Found.
func (s *Moves) Resume(m *Move, from stream.DirID) {
	if s.live == nil {
		s.live = map[stream.ID]*Move{}
	}
	m.From, m.Stage, s.live[m.Stream], s.due = from, Copying, m, true
}

// Withdraw gives a move up. One that is Swapping ends as the disk says, and its log must be gone.
func (s *Moves) Withdraw(m *Move) {
	if s.due = true; s.live[m.Stream] == m {
		delete(s.live, m.Stream)
	}
	if m.gone = m.Stage == Swapping; !m.gone {
		m.Stage, m.due = Withdrawn, 0
	}
}

// Next returns the step that the disk is to make now, in milliseconds; nil: none. bytes is what the
// throttle allows. What gives room back comes first, then folders that are to be made: without one a
// move does not outlive the process.
func (s *Moves) Next(now, bytes int64, stopping bool, look func(*Move) Log) *contract.Move {
	if s.stepping != nil {
		return nil
	}
	if i := slices.IndexFunc(s.list, func(m *Move) bool { return m.Stage == Arrived }); i >= 0 {
		return s.begin(i, contract.MoveClear, Log{}, 0)
	}
	if stopping {
		return nil
	}
	for i, m := range s.list {
		if m.Stage == Withdrawn {
			// While the metadata name its directory, the copy is what tells a start that the log
			// lies in another one.
			if log := look(m); !m.told || !log.Named && !log.Failed {
				return s.begin(i, contract.MoveDrop, log, 0)
			}
		} else if m.Stage == Copying && !m.made && m.due <= now {
			return s.begin(i, contract.MoveCopy, look(m), 0)
		}
	}
	for i, m := range s.list {
		if m.Stage != Copying && m.Stage != Announced || m.due > now || bytes == 0 {
			continue
		}
		if log := look(m); !log.Failed && !log.Damaged {
			return s.begin(i, contract.MoveCopy, log, bytes)
		}
	}
	return nil
}

// begin makes the move at a place the one that is with the disk, and the last one to have its turn.
func (s *Moves) begin(i int, step contract.MoveStep, log Log, bytes int64) *contract.Move {
	m := s.list[i]
	s.list = append(slices.Delete(s.list, i, i+1), m)
	s.stepping, s.step, m.began = m, step, log
	return &contract.Move{Future: m.Future, Step: step, From: m.From, Bytes: bytes, Index: log.Index,
		Keeps: m.unsure}
}

// Outcome is what a step has come to.
type Outcome uint8

// The outcomes.
const (
	GoesOn   Outcome = iota
	CaughtUp         // the controller is to hear of the new directory
	Swap             // Moves.Swap must follow, in this Step
	Swapped          // the log lies in the new directory
	Damaged          // the log is, at Moved.Lost
	Failed           // the move is to be given up, for Moved.Why
	Ended            // nothing is left of the move
)

// Stepping returns the move that is with the disk.
func (s *Moves) Stepping() *Move { return s.stepping }

// Done takes the disk's answer. log is how things stand now.
func (s *Moves) Done(now int64, done *contract.Moved, log Log) Outcome {
	m := s.stepping
	s.stepping, s.due = nil, true
	switch {
	case s.step == contract.MoveClear || s.step == contract.MoveDrop:
		s.list = slices.DeleteFunc(s.list, func(other *Move) bool { return other == m })
		return Ended
	case done.Swapped:
		delete(s.live, m.Stream) // no other one was made meanwhile: see Renames
		m.Stage, m.unsure = Arrived, done.Err != errcode.None
		return Swapped
	case m.gone:
		m.Stage = Withdrawn
	case m.Stage == Swapping:
		m.Stage = Announced
	}
	if m.Stage == Withdrawn {
		return GoesOn
	}
	if done.Err != errcode.None {
		m.due = now + PauseMs
		return m.failed(done, &log)
	}
	m.made, m.Size, m.End = true, done.Size, done.End
	switch {
	case done.Behind || log.Failed || log.Damaged:
		return GoesOn
	case m.Stage == Copying:
		m.Stage, m.told = Announced, true
		return CaughtUp
	case m.began.Ready && log.Ready && m.began.Generation == log.Generation && log.Bytes-m.Size <= restMost:
		return Swap
	case log.Bytes-m.Size <= restMost:
		m.due = now + PauseMs
	}
	return GoesOn
}

func (m *Move) failed(done *contract.Moved, log *Log) Outcome {
	m.failures++
	switch {
	case log.Failed && m.told:
		return GoesOn // it may have handed over: a start tells
	case done.Err == errcode.KafkaStorageError || m.failures >= failuresMost:
		return Failed
	case done.Err == errcode.CorruptMessage && m.began.Generation == log.Generation:
		return Damaged // else a cut may have taken the bytes from under the reader
	}
	return GoesOn
}

// Swap returns the step by which a copy takes over.
func (s *Moves) Swap(m *Move, log Log) *contract.Move {
	m.Stage = Swapping
	return s.begin(slices.Index(s.list, m), contract.MoveSwap, log, 0)
}
