package modeltest

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
)

// move is a move of a log to the other log directory.
type move struct {
	contract.Move
	log *log
}

func (m *move) of(l *log) bool    { return m != nil && m.log == l }
func (m *move) swaps(l *log) bool { return m.of(l) && m.Step == contract.MoveSwap }

func (w *world) move(l *log) {
	if w.dirs > 1 {
		w.beginMove(l, contract.Future{Stream: l.id, Topic: l.topic, Dir: 1 - l.dir, Name: w.newUUID()})
	}
}

func (w *world) beginMove(l *log, future contract.Future) bool {
	p := w.p
	nameIsTaken := slices.ContainsFunc(w.logs, func(o *log) bool { return o.topic == l.topic && o.phase == deleting })
	if p.move != nil || l.phase != open || p.compaction.of(l) || p.repair.of(l) || len(l.lost) > 0 || nameIsTaken {
		return false
	}
	p.move = &move{log: l, Move: contract.Move{Future: future, Step: contract.MoveCopy, From: l.dir,
		Bytes: pick[int64](w.rng, 100, 1000, 1<<20), Index: w.roll.Index}}
	p.later(w.copyStep)
	return true
}

// resumeMove continues or drops a move that recovery has found.
func (w *world) resumeMove(future contract.Future) {
	if l := w.logOf(future.Stream); l == nil || l.dir == future.Dir || w.oneIn(2) || !w.beginMove(l, future) {
		w.moveStep(contract.Move{Future: future, Step: contract.MoveDrop})
	}
}

// upkeep runs a job that moves, scrubs or repairs a log, and returns its completion.
func (w *world) upkeep(job contract.Job) contract.Event {
	w.generated.jobs[job.Kind] = true
	events := w.p.upkeep.Do(&job)
	w.deliver(events)
	return events[len(events)-1]
}

func (w *world) moveStep(step contract.Move) *contract.Moved {
	w.Logf("move step %v of %s to %d", step.Step, step.Topic, step.Dir)
	return w.upkeep(contract.Job{Kind: contract.JobMove, Stream: step.Stream, Move: &step}).Moved
}

func (w *world) copyStep() {
	m := w.p.move
	l, generation := m.log, m.log.generation
	if w.p.failed {
		return
	}
	steady := l.cut == nil && l.inFlight == 0
	result := w.moveStep(m.Move)
	switch {
	case result.Err != errcode.None && steady:
		w.abortMove(result)
	case w.oneIn(30):
		w.endMove(contract.MoveDrop)
	case result.Err != errcode.None || result.Behind || l.cut != nil || l.generation != generation || w.oneIn(2):
		w.p.later(w.copyStep)
	default:
		w.storeCheckpoints(nil)
		m.Step, l.floor = contract.MoveSwap, 0
		w.issue(l, contract.DiskOp{Kind: contract.DiskMove, Move: new(m.Move)})
	}
}

func (w *world) abortMove(result *contract.Moved) {
	l := w.p.move.log
	if err := w.justifyError(l, result.Err, 0, l.end, true); err != nil {
		w.Fatalf("%v: the move fails: %v: %s", l, err, result.Why)
	}
	if result.Err == errcode.CorruptMessage {
		w.reportedLost(l, &result.Lost)
	}
	w.endMove(contract.MoveDrop)
}

func (w *world) endMove(last contract.MoveStep) {
	step := w.p.move.Move
	step.Step, w.p.move = last, nil
	if !w.p.failed {
		w.moveStep(step)
		w.storeCheckpoints(nil)
	}
}

func (w *world) handOver(l *log, op *contract.DiskOp) {
	h := w.p.dirs[l.dir].HandOver(op)
	w.p.repeat(func() bool { return h.Step(w.p.upkeep) }, func() {
		_, dir, events := h.End()
		w.p.router.Found(l.id, dir)
		l.dir, l.changed = dir, true
		w.deliver(events)
		w.release(l)
		if result := events[len(events)-1].Moved; result.Swapped {
			w.endMove(contract.MoveClear)
		} else {
			w.abortMove(result)
		}
	})
}
