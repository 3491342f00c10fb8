package replica

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/replica/repair"
	"odradek/core/stream"
)

// A leader that a reassignment would leave as the only copy reads its whole log before it confirms the removal of the
// other replicas. They can then still repair any corruption that it finds. See design record 136.

const (
	verifyTimer   = 1  // the ID of the TimerScrub that ends verifier.resting
	verifyRetryMs = 50 // the delay after a read that made no progress
)

// verification is one pass over a leader's log. It is valid only in the generation in which it began.
//
// Invariant: the segments that end at or below from have been read to their ends.
type verification struct {
	rep        *Replica
	generation stream.Generation
	from, end  record.Offset  // end is the written end of the log when the pass began
	position   contract.Scrub // the next read in the segment that contains from
	logged     bool           // NoteRemovalBlocked was logged
}

// verifier runs the verifications one after the other, without a rate limit.
type verifier struct {
	queue   []*verification
	reading *verification // the one whose job is running, which is the first in the queue
	resting bool
}

func (v *verification) complete() bool { return v.from >= v.end }

// ReviewVerification discards what a replica's new assignment has made obsolete.
func (l *Logs) ReviewVerification(rep *Replica) {
	a := rep.Assigned()
	rep.newCopy = rep.newCopy && slices.Contains(a.Adding, l.Self)
	switch {
	case !a.Survives:
		rep.verification, rep.acceptedLoss = nil, nil
	case rep.keptOthers && a.Leader == l.Self && len(a.ISR) == 1:
		// The operator has chosen a leader that is known to be corrupt, and that no in-sync replica can repair.
		rep.acceptedLoss = slices.Clone(rep.Lost)
	}
	rep.keptOthers = !a.Survives
}

// hasUnacceptedLoss reports whether a replica has corruption that was unknown when the removal was requested.
func (r *Replica) hasUnacceptedLoss() bool {
	return slices.ContainsFunc(r.Lost, func(lost contract.OffsetRange) bool {
		return !slices.ContainsFunc(r.acceptedLoss, func(known contract.OffsetRange) bool {
			return known.From <= lost.From && lost.To <= known.To
		})
	})
}

// HoldsRemoval reports whether a leader must not confirm the removal of the other replicas yet. It starts the
// verification of the log if that is due.
func (l *Logs) HoldsRemoval(rep *Replica) bool {
	if !rep.Assigned().Survives || !rep.Leading() {
		return false
	}
	if rep.Cutting() {
		return true
	}
	if !l.isCurrent(rep.verification) {
		l.beginVerification(rep)
	}
	v := rep.verification
	if !rep.hasUnacceptedLoss() || !l.othersMayRepair(rep) {
		return !v.complete()
	}
	if !v.logged {
		v.logged = true
		l.Note(contract.NoteRemovalBlocked, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
			env.Number("from", rep.Lost[0].From), env.Number("to", rep.lostEnd()))
	}
	return true
}

// othersMayRepair reports whether another replica may have records that a corrupt leader has lost. Only an added
// replica whose copy ends before the corruption is known to have none.
func (l *Logs) othersMayRepair(rep *Replica) bool {
	a := rep.Assigned()
	return slices.ContainsFunc(a.Replicas, func(id record.NodeID) bool {
		end := rep.Claimed(id)
		endsBefore := slices.Contains(a.Adding, id) && end != record.NoOffset && end <= rep.Lost[0].From
		return id != l.Self && !endsBefore
	})
}

// isCurrent reports whether a verification, which may be nil, is still needed and valid.
func (l *Logs) isCurrent(v *verification) bool {
	if v == nil || l.Replicas[v.rep.ID] != v.rep || v.rep.verification != v {
		return false
	}
	return v.rep.Generation == v.generation && v.rep.Leading()
}

// beginVerification queues a pass over the log. A new copy needs none, because it has verified each batch on arrival.
func (l *Logs) beginVerification(rep *Replica) {
	v := &verification{rep: rep, generation: rep.Generation, from: rep.Start, end: rep.Written}
	rep.verification = v
	if rep.newCopy {
		v.from = v.end
	}
	if v.seek(); !v.complete() {
		l.verifier.queue = append(l.verifier.queue, v)
		l.verifyNext()
	}
}

// seek sets the position of the next read. It skips empty and deleted segments, and starts a segment again if
// compaction has replaced its file.
func (v *verification) seek() {
	segments := v.rep.Segments()
	for i := max(repair.Holding(segments, v.from), 0); i < len(segments) && !v.complete(); i++ {
		s := &segments[i]
		v.from = max(v.from, s.Base)
		if s.Size == 0 {
			continue
		}
		if v.position.Pos == 0 || !v.reads(s) {
			v.position = repair.StartOf(s)
		}
		return
	}
	v.from = v.end
}

func (v *verification) reads(s *stream.Segment) bool {
	return s.Base == v.position.Base && s.File == v.position.File
}

// advance records the result of a read, and reports whether the read made progress.
func (v *verification) advance(done *contract.Scrubbed) bool {
	if done.Pos == 0 || done.Pos == v.position.Pos && !done.Done {
		return false // the file has been replaced or deleted, or could not be opened
	}
	v.position.Pos, v.position.Next = done.Pos, done.Next
	segments := v.rep.Segments()
	if i := repair.Holding(segments, v.position.Base); done.Done && i >= 0 && v.reads(&segments[i]) {
		v.from = v.end
		if i+1 < len(segments) {
			v.from = segments[i+1].Base
		}
	}
	return true
}

// verifyNext starts the next read of the first verification in the queue, unless a JobScrub is running.
func (l *Logs) verifyNext() {
	x := &l.verifier
	busy := x.reading != nil || x.resting || l.scrub.reading
	if busy || l.Stop != env.Serving {
		return
	}
	for ; len(x.queue) > 0; x.queue = x.queue[1:] {
		v := x.queue[0]
		if !l.isCurrent(v) {
			continue
		}
		// If retention has deleted the unread segments, the leader's next lag check confirms the removal.
		if v.seek(); !v.complete() {
			x.reading = v
			l.startScrubJob(v.rep.ID, v.position)
			return
		}
	}
	x.queue = nil
}

// onVerificationRead is OnScrubJobDone for the job of a verification.
func (l *Logs) onVerificationRead(done *contract.Scrubbed) (damaged, verified *Replica) {
	x := &l.verifier
	v := x.reading
	x.reading = nil
	l.Findings.ScrubbedBytes += done.Read
	if !l.isCurrent(v) { // a truncation may have caused an error
		return nil, nil
	}
	if done.Lost.From < done.Lost.To && v.rep.IsNewCorruption(done.Lost) {
		damaged = v.rep
		l.Findings.ScrubFindings++
	}
	if !v.advance(done) {
		x.queue, x.resting = append(x.queue[1:], v), true
		l.After(env.Key(env.TimerScrub, verifyTimer), verifyRetryMs)
	}
	if v.seek(); v.complete() {
		verified = v.rep
	}
	return damaged, verified
}
