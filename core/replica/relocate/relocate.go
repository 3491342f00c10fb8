// Package relocate schedules the moves of replicas between the log directories of one broker. It decides what to copy,
// when to notify the controller, and when a copy replaces the log or is deleted. Start with Moves.Next and Moves.Done.
//
// A move starts in Copying and becomes Announced when the copy has caught up. Once the controller has committed the new
// directory, it goes through Swapping to Arrived. A move that is superseded or cannot complete becomes Withdrawn.
//
// The disk executes one step at a time, and the moves take turns.
package relocate

import (
	"slices"

	"odradek/core/base/limit"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// Stage is the progress of a move.
type Stage uint8

// The stages.
const (
	Found     Stage = iota + 1 // found by recovery, and not matched with its log yet
	Copying                    // the copy is catching up
	Announced                  // the new directory is reported to the controller; copying continues
	Swapping                   // writes to the log wait until the swap completes
	Arrived                    // the old directory must be deleted
	Withdrawn                  // the copy must be deleted
)

const (
	// PauseMs is the backoff of a move that cannot make progress.
	PauseMs = 50
	// StepBytes limits the bytes that one step copies.
	StepBytes = 4 << 20
	// maxLagBytes is the largest lag of a copy at which the swap may begin to block appends.
	maxLagBytes = 4 << 20
	// maxFailures is the number of failed steps after which a move is aborted.
	maxFailures = 200
)

// Move is the state of a log that is moving to another directory.
type Move struct {
	contract.Future
	From  stream.DirID
	Stage Stage
	Size  int64         // of the copy
	End   record.Offset // of the copy, or 0 while it is empty
	// Starts is the version of the new directory's checkpoint that contains the log start offset.
	Starts uint64

	announced      bool // the metadata may refer to the copy's directory
	dirCreated     bool // the copy's directory exists
	logDeleted     bool // the log was deleted during Swapping
	swapUncertain  bool // the new directory failed during the swap
	failures       int
	due            int64 // the earliest time of the next step
	logAtStepStart Log   // the state of the log when the current step began
}

// Log is the state of the replica that is being moved. The zero value means that it does not exist.
type Log struct {
	Generation stream.Generation
	Bytes      int64
	Index      stream.IndexLimits
	Failed     bool
	Damaged    bool // it is waiting for a repair
	Named      bool // the metadata refers to the copy's directory, or soon may
	// Ready is set if the controller has committed the copy's directory, its checkpoint files are up to date, and the
	// log is not being truncated or compacted.
	Ready bool
}

// Moves holds the moves of a broker. The zero value is ready to use.
type Moves struct {
	Limits limit.Scale

	list          []*Move             // in round-robin order
	live          map[stream.ID]*Move // in Copying, Announced or Swapping; at most one per log
	stepping      *Move
	step          contract.MoveStep
	due           bool // something has changed since the last review
	requestedDirs map[Partition]stream.DirID
}

// All returns the moves, in whichever stage. The caller must not change the list.
func (s *Moves) All() []*Move { return s.list }

// Wake schedules a review of the moves.
func (s *Moves) Wake() { s.due = true }

// Woken reports whether a review is due, and clears that flag.
func (s *Moves) Woken() (due bool) {
	due, s.due = s.due, false
	return due
}

// Of returns the active move of a log, or nil.
func (s *Moves) Of(id stream.ID) *Move { return s.live[id] }

// Bound reports whether the copy may replace the log, or may already have done so.
func (m *Move) Bound() bool { return m != nil && (m.Stage == Announced || m.Stage == Swapping) }

// Swaps reports whether the copy is being swapped in.
func (m *Move) Swaps() bool { return m != nil && m.Stage == Swapping }

// Renames reports whether a partition of a topic is being swapped, or is still listed in its old directory. No
// partition of that topic name may be created in the meantime.
func (s *Moves) Renames(topic string) bool {
	return slices.ContainsFunc(s.list, func(m *Move) bool { return m.renames() && m.Topic == topic })
}

func (m *Move) renames() bool { return m.Stage == Swapping || m.Stage == Arrived }

// Busy reports whether a shutdown must wait for a move.
func (s *Moves) Busy() bool { return s.stepping != nil || slices.ContainsFunc(s.list, (*Move).renames) }

// Boot adds the copies that recovery found.
func (s *Moves) Boot(found []contract.Future) {
	s.due = len(found) > 0
	for _, f := range found {
		s.list = append(s.list, &Move{Future: f, Stage: Found, announced: true})
	}
}

// Begin starts a move for a log that has none.
func (s *Moves) Begin(f contract.Future, from stream.DirID) *Move {
	m := &Move{Future: f}
	s.list = append(s.list, m)
	s.Resume(m, from)
	return m
}

// Resume continues a move that is in the stage Found.
func (s *Moves) Resume(m *Move, from stream.DirID) {
	if s.live == nil {
		s.live = map[stream.ID]*Move{}
	}
	m.From, m.Stage, s.live[m.Stream], s.due = from, Copying, m, true
}

// Withdraw aborts a move. During Swapping, it may be called only if the log was deleted, and the result of the swap
// still applies.
func (s *Moves) Withdraw(m *Move) {
	if s.due = true; s.live[m.Stream] == m {
		delete(s.live, m.Stream)
	}
	if m.logDeleted = m.Stage == Swapping; !m.logDeleted {
		m.Stage, m.due = Withdrawn, 0
	}
}

// Next returns the next disk step, or nil. The time now is in milliseconds, and bytes is the throttle's allowance.
// Steps that free space have priority, as do steps that create a directory, because a move without one does not survive
// a restart.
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
			// While the metadata refers to the copy's directory, the copy must stay. It shows recovery that the log is
			// stored in another directory.
			if log := look(m); !m.announced || !log.Named && !log.Failed {
				return s.begin(i, contract.MoveDrop, log, 0)
			}
		} else if m.Stage == Copying && !m.dirCreated && m.due <= now {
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

// begin starts a step of the move at index i, and moves it to the end of the queue.
func (s *Moves) begin(i int, step contract.MoveStep, log Log, bytes int64) *contract.Move {
	m := s.list[i]
	s.list = append(slices.Delete(s.list, i, i+1), m)
	s.stepping, s.step, m.logAtStepStart = m, step, log
	return &contract.Move{Future: m.Future, Step: step, From: m.From, Bytes: bytes, Index: log.Index,
		Keeps: m.swapUncertain}
}

// Outcome specifies what the caller must do after a step.
type Outcome uint8

// The outcomes.
const (
	GoesOn   Outcome = iota
	CaughtUp         // report the new directory to the controller
	Swap             // call Moves.Swap in this Step
	Swapped          // the log is now in the new directory
	Damaged          // the log is corrupt at Moved.Lost
	Failed           // abort the move; Moved.Why has the reason
	Ended            // the move has been removed
)

// Stepping returns the move whose step is in progress.
func (s *Moves) Stepping() *Move { return s.stepping }

// Done handles the result of a step. The argument log is the current state of the replica.
func (s *Moves) Done(now int64, done *contract.Moved, log Log) Outcome {
	m := s.stepping
	s.stepping, s.due = nil, true
	switch {
	case s.step == contract.MoveClear || s.step == contract.MoveDrop:
		s.list = slices.DeleteFunc(s.list, func(other *Move) bool { return other == m })
		return Ended
	case done.Swapped:
		delete(s.live, m.Stream) // no replacement was created in the meantime; see Renames
		m.Stage, m.swapUncertain = Arrived, done.Err != errcode.None
		return Swapped
	case m.logDeleted:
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
	m.dirCreated, m.Size, m.End = true, done.Size, done.End
	isNear := log.Bytes-m.Size <= s.Limits.Bytes(maxLagBytes)
	switch {
	case done.Behind || log.Failed || log.Damaged:
		return GoesOn
	case m.Stage == Copying:
		m.Stage, m.announced = Announced, true
		return CaughtUp
	case m.logAtStepStart.Ready && log.Ready && m.logAtStepStart.Generation == log.Generation && isNear:
		return Swap
	case isNear:
		m.due = now + PauseMs
	}
	return GoesOn
}

func (m *Move) failed(done *contract.Moved, log *Log) Outcome {
	m.failures++
	switch {
	case log.Failed && m.announced:
		return GoesOn // the swap may have happened; recovery decides
	case done.Err == errcode.KafkaStorageError || m.failures >= maxFailures:
		return Failed
	case done.Err == errcode.CorruptMessage && m.logAtStepStart.Generation == log.Generation:
		return Damaged // otherwise a truncation may have caused the read error
	}
	return GoesOn
}

// Swap returns the step that replaces the log with its copy.
func (s *Moves) Swap(m *Move, log Log) *contract.Move {
	m.Stage = Swapping
	return s.begin(slices.Index(s.list, m), contract.MoveSwap, log, 0)
}
