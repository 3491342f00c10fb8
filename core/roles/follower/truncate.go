package follower

import (
	"bytes"
	"slices"

	"odradek/core/contract"
	"odradek/core/controller/demotion"
	"odradek/core/env"
	"odradek/core/logdir"
	"odradek/core/logdir/checkpoint"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

// truncation describes how to truncate a log. It removes the offsets from to on. If all is set, it removes everything
// and restarts the log at base.
type truncation struct {
	to               record.Offset
	all              bool
	base             record.Offset
	preservedRanges  []contract.OffsetRange // corrupt ranges whose segment files are kept
	rescued          []contract.OffsetRange // offsets that the object store lacks, whose segment files are kept
	firstBatch       *record.Batch          // the new first batch, which begins below the log start
	state            *contract.LogState     // of the records below base, from the object store
	copy             contract.OffsetRange   // removed records that may have been acknowledged
	requiredVersions checkpoint.Versions    // the checkpoint versions that cover only the remaining records
}

// truncate truncates a replica's log. Recovery treats missing records below the recovery point or the stored high
// watermark as corruption. The checkpoint files must therefore be lowered before any record is removed.
func (f *Follower) truncate(rep *replica.Replica, x truncation) {
	f.replica.Fetchers.Leave(rep.ID)
	f.adjustTieredTruncation(rep, &x)
	to := x.to
	if x.all {
		to = 0
	}
	if x.all && x.base < rep.Start && x.firstBatch == nil && f.replica.ForgetLogStart(rep.ID) {
		x.requiredVersions[checkpoint.LogStarts] = f.logdir.Files.Want(rep.Dir, checkpoint.LogStarts)
	}
	safeOffset := min(to, rep.SegmentBefore(to)) // the batch that contains to is removed entirely
	lowersCheckpoints := rep.Point > safeOffset || rep.Floor > safeOffset ||
		min(rep.HighWatermark(), rep.Ends.Durable) > safeOffset ||
		len(rep.Lost) > 0 // the stored recovery point may still be above the corruption
	rep.Cut(max(to, rep.Start))
	f.replica.Fetchers.Count(rep.Position())
	f.replica.DiscardCleaning(rep.ID)
	if rep.LowerPoints(safeOffset) {
		// New records at these offsets are dirty. Otherwise the cleaner could remove a tombstone and leave an older
		// value.
		x.requiredVersions[checkpoint.Cleaned] = f.logdir.Files.Want(rep.Dir, checkpoint.Cleaned)
	}
	f.state(rep.ID).delayedTruncation = &x
	f.replica.WantLogStartOfCopy(rep.ID)
	if lowersCheckpoints || x.requiredVersions != (checkpoint.Versions{}) || f.replica.Moves.Of(rep.ID).Swaps() {
		x.requiredVersions[checkpoint.RecoveryPoints] = f.logdir.Files.Want(rep.Dir, checkpoint.RecoveryPoints)
		x.requiredVersions[checkpoint.HighWatermarks] = f.logdir.Files.Want(rep.Dir, checkpoint.HighWatermarks)
		f.delayedTruncations = append(f.delayedTruncations, rep.ID)
		return
	}
	f.issueTruncate(rep)
}

// ResumeTruncations starts the truncations whose checkpoint files have been stored.
func (f *Follower) ResumeTruncations() {
	left := f.delayedTruncations[:0]
	for _, id := range f.delayedTruncations {
		x := f.delayed(id)
		if x == nil {
			continue
		}
		rep := f.replica.Replicas[id]
		if !f.logdir.Files.AreStored(rep.Dir, x.requiredVersions) || f.replica.Moves.Of(id).Swaps() {
			left = append(left, id)
			continue
		}
		f.issueTruncate(rep)
	}
	f.delayedTruncations = left
}

// truncateAfterSwap makes a truncation that was requested during a swap wait for the checkpoint files of the log's new
// directory.
func (f *Follower) truncateAfterSwap(rep *replica.Replica) {
	if x := f.delayed(rep.ID); x != nil {
		for k := range checkpoint.Kinds {
			x.requiredVersions[k] = f.logdir.Files.Want(rep.Dir, k)
		}
	}
}

// delayed returns the truncation of a log that is waiting for checkpoint files, or nil.
func (f *Follower) delayed(id stream.ID) *truncation {
	if s := f.states[id]; s != nil {
		return s.delayedTruncation
	}
	return nil
}

func (f *Follower) issueTruncate(rep *replica.Replica) {
	s := f.state(rep.ID)
	x := s.delayedTruncation
	s.delayedTruncation, s.firstBatch, s.truncatesAll = nil, x.firstBatch, x.all
	if s.epochs = nil; x.state != nil {
		s.epochs = slices.Clone(x.state.Epochs)
	}
	f.logdir.BeginWait(rep.Dir, rep.ID, logdir.Truncation, demotion.Synced)
	f.Disk(contract.DiskOp{Kind: contract.DiskTruncate, Stream: rep.ID,
		Generation: rep.NewGeneration(), To: x.to, All: x.all, Base: x.base, Aside: x.preservedRanges, State: x.state,
		Rescue: x.rescued, CopyFrom: x.copy.From, CopyBytes: f.copyDiverged(rep, x.copy)})
}

// restartAtBatch restarts an empty log with a batch that contains the log start offset, which happens after
// DeleteRecords on the leader. A segment is named after its first batch, so the existing segment is deleted. The
// checkpoint file preserves the start offset, so a log that is empty after a crash continues from there. Kafka's
// truncateFullyAndStartAt does the same.
func (f *Follower) restartAtBatch(rep *replica.Replica, first *record.Batch) {
	first.Data, first.Frame = bytes.Clone(first.Data), record.NoFrame // the truncation outlives this Step
	f.replica.CheckpointLogStart(rep.ID, rep.Start)
	x := truncation{all: true, base: first.BaseOffset, firstBatch: first}
	x.requiredVersions[checkpoint.LogStarts] = f.logdir.Files.Want(rep.Dir, checkpoint.LogStarts)
	f.truncate(rep, x)
}

// appendFirstBatch appends the batch for which the log was truncated. It does so unconditionally, because the log would
// otherwise end below its start offset.
func (f *Follower) appendFirstBatch(rep *replica.Replica, start record.Offset) {
	s := f.state(rep.ID)
	first := s.firstBatch
	if s.firstBatch = nil; first == nil {
		return
	}
	if err := f.copyBatch(rep, first); err != nil {
		panic("invariant: cannot append the batch for which the log was truncated: " + err.Error())
	}
	rep.Learn(start, &partition.Facts{})
	rep.DeleteBelow(start)
	f.replica.StartMoved(rep)
}

// ReapplyAfterTruncation applies the committed metadata image to a replica again once its truncation completes.
func (f *Follower) ReapplyAfterTruncation(id stream.ID) { f.state(id).reapply = true }

// OnTruncated reopens a replica's log after a truncation.
func (f *Follower) OnTruncated(id stream.ID, g stream.Generation, o *contract.Opened) {
	rep, ok := f.replica.Replicas[id]
	if !ok || !rep.Cutting() || g != rep.Generation {
		return
	}
	if len(o.Lost) > 0 {
		f.onTruncationFailed(rep, o)
		return
	}
	epochs := rep.Epochs
	if epochs.TruncateTo(o.LogEnd); o.LogStart >= o.LogEnd &&
		(f.state(id).truncatesAll || rep.Tier.Start >= min(rep.Tier.End, o.LogStart)) {
		// Keeping an epoch without records would make this log diverge from the leader's repeatedly.
		epochs = stream.NewEpochs(f.state(id).epochs)
	}
	log := stream.NewLog(id, o.Dir, o.LogStart, o.LogEnd, o.LogEnd, o.Segments, epochs.Entries())
	log.Ring.Limits = f.Config.Limits
	start := rep.Start
	rep.Reopened(log)
	rep.HoldFrom(o.LogEnd)
	f.replica.RestoreProducers(rep, o.Producers)
	f.appendFirstBatch(rep, start)
	s := f.state(id)
	if o.LogEnd < start && !s.truncatesAll {
		// The batch that contained the log start was removed entirely. The log is now empty, and its start offset must
		// not decrease.
		f.truncate(rep, truncation{all: true, base: start})
		return
	}
	rep.ForgetLostAbove(o.LogEnd)
	f.ReportDirectory(id) // it may have been reported as corrupt
	rep.UpdateReadable()
	rep.UpdateCopyable()
	f.replica.MarkSessions(id) // a consumer's offset may now be beyond the log end
	f.leader.CompleteDelayed(rep, &partition.Facts{Moved: true})
	if s.reapply && f.Stop == env.Serving {
		s.reapply = false
		f.replica.QueueChanges(id) // before the next fetch is sent
	}
	if f.replica.Fetchers.Copies(id) { // even if the metadata image has not changed
		f.replica.Fetchers.Advance(rep.Position())
	}
}

// onTruncationFailed handles a truncation that failed because the log is corrupt below the target offset. The log is
// unchanged. It is repaired or copied again once the controller has recorded the corruption.
func (f *Follower) onTruncationFailed(rep *replica.Replica, o *contract.Opened) {
	rep.NotCut()
	// Corruption below the log start would be forgotten, and would then fail every retry.
	lost := o.Lost[0]
	lost.To = max(lost.To, rep.Start+1)
	if rep.HasUndecided() { // those ranges are intact on disk, so no read would find them again
		f.replica.AddLost(rep, lost)
	} else {
		f.replica.TakeLost(rep, &contract.Opened{Lost: []contract.OffsetRange{lost}}, false)
	}
	f.replica.CheckpointCorruption(rep) // the truncation has lowered the recovery point
	f.state(rep.ID).reapply = false
	if f.Stop == env.Serving {
		f.delayFetch(rep)
		f.replica.QueueChanges(rep.ID)
	}
}

// Waits counts the pending truncations and the unfinished moves between log directories.
func (f *Follower) Waits() []env.Waiting {
	return []env.Waiting{{Count: len(f.delayedTruncations), What: "truncations waiting for segment files"},
		{Count: len(f.replica.Moves.All()), What: "moves between log directories"}}
}
