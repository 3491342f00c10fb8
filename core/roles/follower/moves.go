package follower

import (
	"fmt"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/logdir"
	"odradek/core/logdir/checkpoint"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/replica/relocate"
	"odradek/core/security/quota"
	"odradek/core/stream"
)

// A replica can move between the log directories of this broker regardless of its role. Package core/replica/relocate
// makes the decisions. This file issues the disk operations and reports to the controller.

// startRequestedMove starts to move a replica to the requested directory. During a swap, the request waits.
func (f *Follower) startRequestedMove(rep *replica.Replica) {
	moves := &f.replica.Moves
	dir, requested := moves.RequestedDir(rep.Name())
	m := moves.Of(rep.ID)
	if !requested || m.Swaps() {
		return
	}
	if moves.Forget(rep.Name()); m != nil && m.Dir == dir {
		return
	}
	if m != nil {
		f.abortMove(m, "a newer request assigned the replica to "+f.logdir.Dirs[dir].Path)
	}
	if dir != rep.Dir {
		future := contract.Future{Stream: rep.ID, Topic: rep.Topic, Dir: dir, Name: f.NewUUID()}
		f.moveBegun(moves.Begin(future, rep.Dir))
	}
}

func (f *Follower) moveBegun(m *relocate.Move) {
	f.replica.DiscardCleaning(m.Stream)
	f.noteMove(contract.NoteMoveBegun, m, env.Number("bytes", f.replica.Replicas[m.Stream].Bytes()))
}

func (f *Follower) noteMove(kind contract.NoteKind, m *relocate.Move, more ...contract.KeyValue) {
	f.Note(kind, append([]contract.KeyValue{env.Text("topic", m.Topic), env.Number("partition", m.Stream.Partition),
		env.Text("from", f.logdir.Dirs[m.From].Path), env.Text("to", f.logdir.Dirs[m.Dir].Path)}, more...)...)
}

func (f *Follower) abortMove(m *relocate.Move, why string) {
	f.replica.WithdrawMove(m)
	f.Repairs.MovesGivenUp++
	f.noteMove(contract.NoteMoveGivenUp, m, env.Text("reason", why))
	f.ReportDirectory(m.Stream)
}

// DirectoryFailed cancels any repair in a failed directory, and reports the location of all moving replicas to the
// controller again.
func (f *Follower) DirectoryFailed(dir stream.DirID) {
	if m := f.repairQueue.Now; m != nil && !m.Void && f.replica.Replicas[m.Stream].Dir == dir {
		f.cancelRepair(m.Stream)
	}
	for _, m := range f.replica.Moves.All() {
		f.ReportDirectory(m.Stream)
	}
}

// MoveSlice issues the next disk step of a move, if one is due.
func (f *Follower) MoveSlice() {
	f.joinFetchers()
	logs := f.replica
	if f.Stage != env.StageReady || !logs.Moves.Woken() {
		return
	}
	if f.Stop == env.Serving {
		f.reviewMoves()
	}
	bytes, wait := f.Config.Limits.Bytes(relocate.StepBytes), int64(relocate.PauseMs)
	if rate := f.NodeConfig().AlterLogDirsRate; rate > 0 {
		bytes = min(bytes, quota.Share(rate))
		if throttleMs := f.movePace.Wait(f.NowMs(), rate); throttleMs > 0 {
			bytes, wait = 0, throttleMs
		}
	}
	if step := logs.Moves.Next(f.NowMs(), bytes, f.Stop != env.Serving, f.logState); step != nil {
		f.Effects.Jobs = append(f.Effects.Jobs, contract.Job{Kind: contract.JobMove, ID: contract.JobID(f.NewID()),
			Stream: step.Stream, Move: step})
	} else if len(logs.Moves.All()) > 0 {
		f.After(env.Key(env.TimerMoves, 0), wait)
	}
}

// reviewMoves starts the requested moves of new replicas, resumes the moves that recovery found, and aborts those that
// cannot complete.
func (f *Follower) reviewMoves() {
	logs := f.replica
	for _, m := range logs.Moves.All() {
		rep := logs.Replicas[m.Stream]
		switch {
		case m.Stage == relocate.Found && rep != nil && rep.Dir != m.Dir && logs.Moves.Of(m.Stream) == nil:
			logs.Moves.Resume(m, rep.Dir)
			f.moveBegun(m)
		case m.Stage == relocate.Found:
			logs.Moves.Withdraw(m)
		case m.Stage == relocate.Copying || m.Stage == relocate.Announced:
			if why := f.abortReason(m, rep); why != "" {
				f.abortMove(m, why)
			}
		}
	}
	for _, id := range logs.TakeWithRequestedDir() {
		if rep := logs.Replicas[id]; rep != nil {
			f.startRequestedMove(rep)
		}
	}
}

// abortReason returns the reason why a move cannot complete, or "" if it can.
func (f *Follower) abortReason(m *relocate.Move, rep *replica.Replica) string {
	to, p := &f.logdir.Dirs[m.Dir], f.replica.CommittedPartition(rep)
	switch {
	case to.Failed:
		return "the log directory " + to.Path + " has failed"
	case rep.Failed() != errcode.None && m.Stage == relocate.Copying:
		return "the replica is offline"
	case rep.Failed() != errcode.None:
		return "" // the swap may have happened; recovery decides
	case len(rep.Lost) > 0 && p != nil && !f.reportsAsLost(rep, p):
		return "the log is corrupt and no other broker has a complete replica: stop this node and move the partition " +
			"directory manually"
	case to.Free-(rep.Bytes()-m.Size) < 2*logdir.DiskReserve:
		return fmt.Sprintf("log directory %s has %d bytes free, but %d bytes remain to be copied: free disk space in "+
			"that directory",
			to.Path, to.Free, rep.Bytes()-m.Size)
	}
	return ""
}

// logState returns the state of the replica that is being moved.
func (f *Follower) logState(m *relocate.Move) relocate.Log {
	rep := f.replica.Replicas[m.Stream]
	if rep == nil {
		return relocate.Log{}
	}
	log := relocate.Log{Generation: rep.Generation, Bytes: rep.Bytes(), Index: rep.Roll.Index,
		Failed: rep.Failed() != errcode.None, Damaged: len(rep.Lost) > 0}
	p, files := f.replica.CommittedPartition(rep), &f.logdir.Files
	if p == nil {
		return log
	}
	_, unconfirmed := f.directoryToReport(rep.ID)
	recorded := p.DirectoryOf(f.Self) == f.logdir.Dirs[m.Dir].ID
	log.Named = unconfirmed || recorded && rep.Dir != m.Dir
	log.Ready = m.Stage == relocate.Announced && !unconfirmed && (recorded || !f.recordsDirectories()) &&
		rep.Steady() && !f.repairQueue.Of(rep.ID) && f.Stop == env.Serving && !f.logdir.Dirs[m.Dir].Failed &&
		!files.MayHaveOldEntry(m.Dir, m.Topic) && files.IsStored(m.Dir, checkpoint.LogStarts, m.Starts)
	return log
}

// OnMoved handles the result of a step.
func (f *Follower) OnMoved(done *contract.Moved) {
	logs := f.replica
	m := logs.Moves.Stepping()
	log, rep, swapping := f.logState(m), logs.Replicas[m.Stream], m.Swaps()
	f.logdir.Dirs[m.Dir].Spend(done.Copied)
	f.Repairs.MovedBytes += done.Copied
	f.movePace.Spend(f.NowMs(), f.NodeConfig().AlterLogDirsRate, done.Copied)
	switch logs.Moves.Done(f.NowMs(), done, log) {
	case relocate.CaughtUp:
		logs.WantLogStartOfCopy(m.Stream)
		f.ReportDirectory(m.Stream)
	case relocate.Swap:
		f.Disk(contract.DiskOp{Kind: contract.DiskMove, Stream: m.Stream, Move: logs.Moves.Swap(m, log)})
	case relocate.Swapped:
		f.switchDirectory(m, rep)
	case relocate.Damaged:
		if done.Lost.To <= rep.Start {
			f.abortMove(m, done.Why+
				"; the corrupt records are already deleted, so retry the move after retention removes their segment")
		}
		f.Damaged(rep, done.Lost)
	case relocate.Failed:
		f.abortMove(m, done.Why)
	}
	if f.Stop == env.Serving {
		logs.RetryDeferred()
	}
	if swapping && rep != nil {
		f.truncateAfterSwap(rep)
		f.startRequestedMove(rep)
	}
}

// switchDirectory switches a replica to its new directory. The argument rep is nil if the replica was deleted in the
// meantime.
func (f *Follower) switchDirectory(m *relocate.Move, rep *replica.Replica) {
	if rep == nil {
		return
	}
	f.replica.Arrive(rep, m.Dir)
	f.Repairs.Moved++
	f.noteMove(contract.NoteMoved, m, env.Number("bytes", rep.Bytes()))
	if f.logdir.Dirs[m.Dir].Failed && rep.Failed() == errcode.None {
		f.replica.Fetchers.Remove(rep.ID)
		var facts partition.Facts
		rep.Fail(errcode.KafkaStorageError, &facts)
		f.leader.CompleteDelayed(rep, &facts)
		f.replica.RoleChanged(rep)
	}
	f.moved = append(f.moved, rep.ID)
	f.ReportDirectory(rep.ID)
}
