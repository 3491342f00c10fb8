package remote

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
)

// A tiered log may have the last copy of objects that the store has lost. Before a replica deletes any uploaded record,
// it therefore verifies the object, and uploads the missing records that it knows to be committed and decided. It keeps
// the segment files of all other missing records: an object made of them could expose an aborted transaction, or
// records that were never committed.
//
// This file checks a whole log, for a restart from the store (restart.go), a reassignment (removal.go) or a new copy of
// a corrupt replica (recopy.go). Local retention runs the same jobs on the segments that are due (local.go).

// maxDiscardUploads is the number of failed uploads after which a replica keeps its files instead, if clients are
// waiting for it.
const maxDiscardUploads = 3

// discardCheck is the progress of that check. It is valid only while the log does not change.
type discardCheck struct {
	next     record.Offset          // the offsets below next are checked
	unstored []contract.OffsetRange // those of them for which the store has no readable object

	started       bool // the running job belongs to this check
	uploads       bool // the next job uploads. Only that job needs the ownership of the store
	failedUploads int
	readOnly      bool // the log is unfit for uploads
}

// uncheckedRange returns the retained offsets that the replica discards, that the store should have, and that are
// not checked yet.
func (p *partitionState) uncheckedRange() contract.OffsetRange {
	rep := p.rep
	return contract.OffsetRange{From: max(rep.Start, rep.Pointer.LogStart, p.discard.next),
		To: min(rep.Ends.Log, rep.Pointer.End)}
}

func (p *partitionState) awaitsDiscardCheck() bool {
	r := p.uncheckedRange()
	return r.From < r.To
}

// keepUnchecked ends the check, and treats the remaining offsets as missing in the store.
func (p *partitionState) keepUnchecked() {
	d, rest := &p.discard, p.uncheckedRange()
	d.next, d.unstored = rest.To, append(d.unstored, rest)
}

// awaitsManifest reports whether the check should wait for the leader to replace an unreadable manifest. Only a
// restarting replica can request that. The others retry in case their pointer was outdated.
func (p *partitionState) awaitsManifest() bool {
	if !p.restart.wanted {
		return p.confirmation.retry.failures < missesBeforeAudit
	}
	return !p.restart.leads
}

// isNeeded reports whether clients or a reassignment wait for the check.
func (p *partitionState) isNeeded() bool {
	if p.removal != notRemoved {
		return p.removal == checkingUrgently
	}
	return p.restart.leads || len(p.rep.Assigned().ISR) < p.rep.MinISR()
}

// mayUploadDiscarded reports whether the check should wait for an upload.
func (h *Host) mayUploadDiscarded(p *partitionState) bool {
	d := &p.discard
	return !h.owner.state.blocked() && !d.readOnly && (d.failedUploads < maxDiscardUploads || !p.isNeeded())
}

// checkBeforeDiscard starts the next job of the check. It returns true while the log must stay.
func (h *Host) checkBeforeDiscard(p *partitionState) bool {
	if !p.awaitsDiscardCheck() {
		return false
	}
	if d := &p.discard; p.job == 0 && h.backoffElapsed(p, &p.confirmation.retry) {
		h.startPartitionJob(p, h.discardJob(p, p.uncheckedRange(), d.uploads))
		if d.started = p.job != 0; d.uploads && !d.started {
			h.wakePartition(p, minCheckMs) // a failed check of the owner does not queue the partition
		}
	}
	return true
}

func (h *Host) discardJob(p *partitionState, r contract.OffsetRange, uploads bool) *contract.TierJob {
	rep := p.rep
	d := &contract.Discard{Decided: min(rep.ReadEnd(), h.replica.Decided(rep)), LogEnd: rep.Ends.Log}
	if rep.Ends.Log <= min(rep.Pointer.End, rep.Written) && len(rep.Lost) == 0 { // the disk has every marker
		d.Closed = rep.Written
		if open, first := rep.OpenTransactions(); open > 0 {
			d.Closed = min(d.Closed, first)
		}
	}
	if d.Decided = rep.IntactEnd(r.From, d.Decided); rep.IsLost(r.From) {
		d.Decided = r.From
	}
	return &contract.TierJob{Kind: contract.TierConfirm, Pointer: rep.Pointer, Ranges: []contract.OffsetRange{r},
		All: uploads && h.mayUploadDiscarded(p), Discard: d}
}

func (h *Host) onDiscardChecked(p *partitionState, r *runningJob, done *contract.TierDone) {
	d, retry := &p.discard, &p.confirmation.retry
	switch {
	case !p.restart.wanted && p.removal == notRemoved && p.recopy != recopyChecking || !d.started:
	case done.Failure == contract.TierOK:
		*retry = backoff{}
		d.uploads = !r.all && len(done.Lost) > 0 && done.Lost[0].From < max(r.discard.Decided, r.discard.Closed) &&
			h.mayUploadDiscarded(p)
		if d.uploads {
			d.next = done.Lost[0].From
		} else {
			d.next, d.unstored = done.Offset, append(d.unstored, done.Lost...)
		}
	case !p.awaitsManifest() && (done.Failure == contract.TierMissing || done.UnknownKey),
		!r.all && p.recopyIsOverdue():
		p.keepUnchecked()
	default:
		h.increaseBackoff(retry)
		p.problem = "the replica waits for the object store: " + done.Reason
		if done.Failure == contract.TierMissing && p.restart.wanted {
			h.fetchFromLeader(p)
		} else if r.all {
			d.failedUploads++
		}
	}
	d.started = false
}

// rescue returns the offsets whose segment files the replica must keep, and logs them.
func (h *Host) rescue(p *partitionState) (kept []contract.OffsetRange) {
	for _, r := range p.discard.unstored {
		if r.From = max(r.From, p.rep.Pointer.LogStart); r.From < r.To {
			kept = append(kept, r)
		}
	}
	if len(kept) > 0 {
		h.Note(contract.NoteRecordsRescued, env.Text("topic", p.rep.Topic), env.Number("partition", p.rep.ID.Partition),
			env.Number("from", kept[0].From), env.Number("to", kept[len(kept)-1].To))
	}
	return kept
}
