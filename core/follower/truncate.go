package follower

import (
	"bytes"
	"slices"

	"odradek/core/checkpoint"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/partition"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
)

// truncation is what a log is to lose: what lies at to and above, or everything, to begin anew at
// base.
type truncation struct {
	to    record.Offset
	all   bool
	base  record.Offset
	aside []contract.OffsetRange // damaged: the files of their segments are kept
	first *record.Batch          // what the log then begins with, below its start
	state *contract.LogState     // of the records below base, from the object store
	copy  contract.OffsetRange   // removed records that may have been acknowledged
	needs checkpoint.Versions    // versions of the directory's files that say no more than what is left
}

// truncate truncates a replica's log. Recovery takes for damage what is missing below a recovery
// point or a stored high watermark; so the directory's files must say less before anything goes.
func (f *Follower) truncate(rep *replica.Replica, x truncation) {
	f.replica.Fetchers.Leave(rep.ID)
	f.emptyTiered(rep, &x)
	to := x.to
	if x.all {
		to = 0
	}
	if x.all && x.base < rep.Start && x.first == nil && f.replica.ForgetLogStart(rep.ID) {
		x.needs[checkpoint.LogStarts] = f.logdir.Files.Want(rep.Dir, checkpoint.LogStarts)
	}
	sure := min(to, rep.SegmentBefore(to)) // a batch that holds to goes as a whole
	below := rep.Point > sure || rep.Floor > sure || min(rep.HighWatermark(), rep.Ends.Durable) > sure ||
		len(rep.Lost) > 0 // its point stands before the damage, and the file may still say what it was
	rep.Cut(max(to, rep.Start))
	f.replica.Fetchers.Count(rep.Position())
	f.replica.VoidCleaning(rep.ID)
	if rep.LowerPoints(sure) {
		// What is written anew there is not clean: a tombstone would go, and leave an older value.
		x.needs[checkpoint.Cleaned] = f.logdir.Files.Want(rep.Dir, checkpoint.Cleaned)
	}
	f.state(rep.ID).waits = &x
	f.replica.WantLogStartOfCopy(rep.ID)
	if below || x.needs != (checkpoint.Versions{}) || f.replica.Moves.Of(rep.ID).Swaps() {
		x.needs[checkpoint.RecoveryPoints] = f.logdir.Files.Want(rep.Dir, checkpoint.RecoveryPoints)
		x.needs[checkpoint.HighWatermarks] = f.logdir.Files.Want(rep.Dir, checkpoint.HighWatermarks)
		f.delayedTruncations = append(f.delayedTruncations, rep.ID)
		return
	}
	f.issueTruncate(rep)
}

// ResumeTruncations truncates what the files allow by now.
func (f *Follower) ResumeTruncations() {
	left := f.delayedTruncations[:0]
	for _, id := range f.delayedTruncations {
		x := f.delayed(id)
		if x == nil {
			continue
		}
		rep := f.replica.Replicas[id]
		if !f.logdir.Files.AreStored(rep.Dir, x.needs) || f.replica.Moves.Of(id).Swaps() {
			left = append(left, id)
			continue
		}
		f.issueTruncate(rep)
	}
	f.delayedTruncations = left
}

// truncateAfterSwap has a truncation that came during a swap wait for the files of the directory in
// which the log lies now.
func (f *Follower) truncateAfterSwap(rep *replica.Replica) {
	if x := f.delayed(rep.ID); x != nil {
		for k := range checkpoint.Kinds {
			x.needs[k] = f.logdir.Files.Want(rep.Dir, k)
		}
	}
}

// delayed returns the truncation of a log that waits for its directory's files; nil: none does.
func (f *Follower) delayed(id stream.ID) *truncation {
	if s := f.states[id]; s != nil {
		return s.waits
	}
	return nil
}

func (f *Follower) issueTruncate(rep *replica.Replica) {
	s := f.state(rep.ID)
	x := s.waits
	s.waits, s.first, s.all = nil, x.first, x.all
	if s.epochs = nil; x.state != nil {
		s.epochs = slices.Clone(x.state.Epochs)
	}
	f.Disk(contract.DiskOp{Kind: contract.DiskTruncate, Stream: rep.ID,
		Generation: rep.NewGeneration(), To: x.to, All: x.all, Base: x.base, Aside: x.aside, State: x.state,
		CopyFrom: x.copy.From, CopyBytes: f.copyDiverged(rep, x.copy)})
}

// truncateWithin has an empty log begin with a batch in whose middle its start lies: DeleteRecords
// moved the leader's there. A segment is named after its first batch, so the one that is there
// goes. The checkpoint file keeps the start meanwhile: a log that a crash leaves empty goes on
// there. Kafka's truncateFullyAndStartAt with a log start does likewise.
func (f *Follower) truncateWithin(rep *replica.Replica, first *record.Batch) {
	first.Data, first.Frame = bytes.Clone(first.Data), record.NoFrame // the log is truncated in Steps to come
	f.replica.CheckpointLogStart(rep.ID, rep.Start)
	x := truncation{all: true, base: first.BaseOffset, first: first}
	x.needs[checkpoint.LogStarts] = f.logdir.Files.Want(rep.Dir, checkpoint.LogStarts)
	f.truncate(rep, x)
}

// beginWithin takes the batch for which the log was truncated. It does so whatever has happened
// meanwhile: without it the log would end below its start.
func (f *Follower) beginWithin(rep *replica.Replica, start record.Offset) {
	s := f.state(rep.ID)
	first := s.first
	if s.first = nil; first == nil {
		return
	}
	if err := f.copyBatch(rep, first); err != nil {
		panic("invariant: cannot append the batch for which the log was truncated: " + err.Error())
	}
	rep.Learn(start, &partition.Facts{})
	rep.DeleteBelow(start)
	f.replica.StartMoved(rep)
}

// ReapplyAfterTruncation has what the committed image says now applied to a log that is being
// truncated.
func (f *Follower) ReapplyAfterTruncation(id stream.ID) { f.state(id).reapply = true }

// OnTruncated goes on with a replica's log as it is now.
func (f *Follower) OnTruncated(id stream.ID, g stream.Generation, o *contract.Opened) {
	rep, ok := f.replica.Replicas[id]
	if !ok || !rep.Cutting() || g != rep.Generation {
		return
	}
	if len(o.Lost) > 0 {
		f.notTruncated(rep, o)
		return
	}
	epochs := rep.Epochs
	if epochs.TruncateTo(o.LogEnd); o.LogStart >= o.LogEnd &&
		(f.state(id).all || rep.Tier.Start >= min(rep.Tier.End, o.LogStart)) {
		// An epoch of which nothing is left would part this log from its leader's again, and again.
		epochs = stream.NewEpochs(f.state(id).epochs)
	}
	log := stream.NewLog(id, o.Dir, o.LogStart, o.LogEnd, o.LogEnd, o.Segments, epochs.Entries())
	start := rep.Start
	rep.Reopened(log)
	rep.Producers.Restore(o.Producers, f.Now.Wall)
	rep.RestoreTransactions(o.Producers)
	f.beginWithin(rep, start)
	s := f.state(id)
	if o.LogEnd < start && !s.all {
		// The batch in which the log begins went as a whole: nothing is left, and a log start does
		// not go back.
		f.truncate(rep, truncation{all: true, base: start})
		return
	}
	rep.LostAbove(o.LogEnd)
	f.ReportDirectory(id) // if it was written down as damaged, it is whole
	rep.UpdateReadable()
	rep.UpdateCopyable()
	f.leader.CompleteDelayed(rep, &partition.Facts{Moved: true})
	if s.reapply && f.Stop == env.Serving {
		s.reapply = false
		f.replica.QueueChanges(id) // before the next fetch leaves
	}
	if f.replica.Fetchers.Copies(id) { // also where the image changes nothing for it
		f.replica.Fetchers.Advance(rep.Position())
	}
}

// notTruncated goes on with a log that turned out to be damaged below where it was to be truncated:
// it stands as it was. It is mended or copied anew once the controller knows of the damage.
func (f *Follower) notTruncated(rep *replica.Replica, o *contract.Opened) {
	rep.NotCut()
	// Damage below the log start would be forgotten, and stand in the way of each further try.
	lost := o.Lost[0]
	lost.To = max(lost.To, rep.Start+1)
	f.replica.TakeLost(rep, &contract.Opened{Lost: []contract.OffsetRange{lost}}, false)
	f.state(rep.ID).reapply = false
	if f.Stop == env.Serving {
		f.delayFetch(rep)
		f.replica.QueueChanges(rep.ID)
	}
}

// Waits counts truncations that have not begun, and moves that have not ended.
func (f *Follower) Waits() []env.Waiting {
	return []env.Waiting{{Count: len(f.delayedTruncations), What: "truncations waiting for segment files"},
		{Count: len(f.replica.Moves.All()), What: "moves between log directories"}}
}
