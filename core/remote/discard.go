package remote

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/replica"
)

// A replica that restarts from the store discards its log, which may have the last copy of objects that the store has
// lost. It therefore checks those objects first, and uploads the missing records that it knows to be committed and
// decided. It keeps the segment files of all other missing records: an object made of them could expose an aborted
// transaction, or records that were never committed.

// maxDiscardUploads is the number of failed uploads after which a restarting replica keeps its files instead.
const maxDiscardUploads = 3

// discardCheck is the progress of that check. It is valid only while the log does not change.
type discardCheck struct {
	started       bool // the running job belongs to this check
	uploads       bool // the next job uploads. Only that job needs the ownership of the store
	failedUploads int
	done          bool
	unstored      []contract.OffsetRange // the offsets for which the store has no readable object
}

// discardedRange returns the retained offsets that a restart discards, and that the store should have.
func discardedRange(rep *replica.Replica) contract.OffsetRange {
	return contract.OffsetRange{From: max(rep.Start, rep.Pointer.LogStart), To: min(rep.Ends.Log, rep.Pointer.End)}
}

func (p *partitionState) awaitsDiscardCheck() bool {
	r := discardedRange(p.rep)
	return r.From < r.To && !p.restart.discard.done
}

// checkBeforeDiscard starts the next job of the check. It returns true while the restart must wait.
func (h *Host) checkBeforeDiscard(p *partitionState) bool {
	d := &p.restart.discard
	if d.uploads && h.owner.problem != "" { // this cluster may not write to the store
		d.done = true
	}
	if !p.awaitsDiscardCheck() {
		return false
	}
	if p.job == 0 && h.backoffElapsed(p, &p.confirmation.retry) {
		r := discardedRange(p.rep)
		h.startPartitionJob(p, &contract.TierJob{Kind: contract.TierConfirm, Pointer: p.rep.Pointer, Discards: true,
			All: d.uploads, Ranges: []contract.OffsetRange{r}, Offset: h.uploadable(p.rep).To})
		d.started = p.job != 0
		if d.uploads && !d.started {
			h.wakePartition(p, minCheckMs) // a failed check of the owner does not queue the partition
		}
	}
	return true
}

// uploadable returns the first offsets of discardedRange that are intact, committed and decided.
func (h *Host) uploadable(rep *replica.Replica) contract.OffsetRange {
	r := discardedRange(rep)
	if r.To = rep.IntactEnd(r.From, min(r.To, rep.ReadEnd(), h.replica.Decided(rep))); rep.IsLost(r.From) {
		r.To = r.From
	}
	return r
}

func (h *Host) onDiscardChecked(p *partitionState, r *runningJob, done *contract.TierDone) {
	d, retry := &p.restart.discard, &p.confirmation.retry
	switch {
	case !p.restart.wanted || !d.started:
	case done.Failure == contract.TierOK:
		d.unstored, *retry = slices.Clone(done.Lost), backoff{}
		d.uploads = !r.all && len(d.unstored) > 0 && d.unstored[0].From < h.uploadable(p.rep).To
		d.done = !d.uploads
	case p.restart.leads && (done.Failure == contract.TierMissing || done.UnknownKey):
		// The manifest is unreadable, and no other replica can rebuild it.
		d.unstored, d.done = []contract.OffsetRange{discardedRange(p.rep)}, true
	default:
		h.increaseBackoff(retry)
		p.problem = "the replica waits for the object store: " + done.Reason
		if done.Failure == contract.TierMissing {
			h.fetchFromLeader(p)
		} else if r.all {
			d.failedUploads++
			d.done = d.failedUploads >= maxDiscardUploads
		}
	}
	d.started = false
}

// rescue returns the offsets whose segment files a restart must keep, and logs them.
func (h *Host) rescue(p *partitionState) (kept []contract.OffsetRange) {
	retained := discardedRange(p.rep)
	for _, r := range p.restart.discard.unstored {
		if r.From = max(r.From, retained.From); r.From < r.To {
			kept = append(kept, r)
		}
	}
	if len(kept) > 0 {
		h.Note(contract.NoteRecordsRescued, env.Text("topic", p.rep.Topic), env.Number("partition", p.rep.ID.Partition),
			env.Number("from", kept[0].From), env.Number("to", kept[len(kept)-1].To))
	}
	return kept
}
