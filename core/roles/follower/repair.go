package follower

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/logdir"
	"odradek/core/replica"
	"odradek/core/replica/repair"
	"odradek/core/stream"
)

// A corrupt segment is rewritten, with the leader's batches in place of the corrupt ones (decision 23). During the
// repair, the replica neither leads nor counts toward commits.

const (
	repairBytes   = 4 << 20 // the local bytes that one step copies
	repairPauseMs = 250
	// After this many unsuccessful fetches, another log takes its turn. The missing records may be uncommitted because
	// their commit is waiting for this replica.
	maxRepairRetries = 12
)

// repairable reports whether a replica can be repaired now.
func (f *Follower) repairable(rep *replica.Replica) bool {
	if rep == nil || len(rep.Lost) == 0 || rep.Cutting() || !f.replica.Fetchers.Copies(rep.ID) {
		return false
	}
	p := f.replica.CommittedPartition(rep)
	return p != nil && f.replica.Replaceable(p) && f.state(rep.ID).unrepairableReason == ""
}

// Swapping reports whether a file or directory is being swapped in. A shutdown waits for that.
func (f *Follower) Swapping() bool {
	return f.replica.Moves.Busy() || f.repairQueue.Now != nil && f.repairQueue.Now.Stage == repair.Swapping
}

// RepairDue resumes a repair after its backoff.
func (f *Follower) RepairDue() {
	if m := f.repairQueue.Now; m != nil && m.Stage == repair.Pausing {
		m.Stage = repair.Idle
	}
}

// RepairSlice starts the next step of a repair that is not waiting for anything.
func (f *Follower) RepairSlice() {
	if f.Stop != env.Serving {
		return
	}
	for id, ok := f.repairQueue.Next(); ok; id, ok = f.repairQueue.Next() {
		if rep := f.replica.Replicas[id]; f.repairable(rep) {
			f.beginRepair(rep)
		} else if !f.beginRewrite(rep) && !f.beginRelease(rep) {
			f.beginSalvage(rep)
		}
	}
	m := f.repairQueue.Now
	if m == nil || m.Stage != repair.Idle {
		return
	}
	rep := f.replica.Replicas[m.Stream]
	mayContinue := m.Displaced && mayRewrite(rep) || !m.Displaced && f.repairable(rep)
	switch {
	case m.Void || !mayContinue || !rep.Names(stream.Extent{Base: m.Segment.Base, File: m.Segment.File}):
		f.repairStep(m, repair.Dropping, &contract.Mend{Drop: true})
	case rep.Compacting() || f.replica.Moves.Of(rep.ID).Swaps():
		f.pauseRepair(m)
	case m.Written:
		m.Stage = repair.Swapping
		f.Disk(contract.DiskOp{Kind: contract.DiskSwap, Stream: rep.ID, Base: m.Segment.Base, Mended: true})
	case m.Wants.From < m.Wants.To && m.Batches == nil:
		f.fetchFromLeader(m, rep)
	default:
		f.logdir.AddCatchUp(rep.Dir, min(int64(m.Segment.Size), repairBytes))
		f.repairStep(m, repair.Writing, &contract.Mend{Base: m.Segment.Base, Batches: m.Batches,
			Bytes: f.Config.Limits.Bytes(repairBytes), Index: rep.Roll.Index})
	}
}

// beginRepair starts with the segment of the first corrupt range. If that is the active segment, it rolls the log
// first.
func (f *Follower) beginRepair(rep *replica.Replica) {
	segments := rep.Segments()
	i := repair.Holding(segments, rep.Lost[0].From)
	switch {
	case i < 0 || segments[i].Base == rep.Ends.Log:
		f.abandonRepair(rep, "the segment file that held the corrupt offsets no longer exists")
	case rep.HasUndecided(): // a repair does not rebuild the transaction state
		f.abandonRepair(rep, "the corrupt offsets may have held a transaction marker")
	case f.logdir.Dirs[rep.Dir].Free-int64(segments[i].Size) < logdir.DiskReserve:
		f.abandonRepair(rep, "the log directory has too little free space to rewrite the corrupt segment")
	default:
		f.repairQueue.Now = &repair.Mend{Stream: rep.ID, Segment: segments[i]}
		f.replica.DiscardCleaning(rep.ID)
		if i == len(segments)-1 {
			rep.Rest(f.Now.Wall, rep.Roll.Index)
			f.replica.Roll(rep, rep.Ends.Log)
		}
	}
}

// abandonRepair falls back to copying the whole replica.
func (f *Follower) abandonRepair(rep *replica.Replica, why string) {
	f.state(rep.ID).unrepairableReason = why
	f.replica.QueueChanges(rep.ID)
}

func (f *Follower) pauseRepair(m *repair.Mend) {
	m.Stage = repair.Pausing
	f.After(env.Key(env.TimerMend, 0), repairPauseMs)
}

func (f *Follower) repairStep(m *repair.Mend, stage repair.Stage, step *contract.Mend) {
	m.Stage, m.Batches = stage, nil
	f.Effects.Jobs = append(f.Effects.Jobs, contract.Job{Kind: contract.JobMend, ID: contract.JobID(f.NewID()),
		Stream: m.Stream, Mend: step})
}

// OnRepairStepDone handles the result of a repair step on disk.
func (f *Follower) OnRepairStepDone(done *contract.Mended) {
	m := f.repairQueue.Now
	stage := m.Stage
	switch stage {
	case repair.Salvaging:
		f.onSalvaged(m, done.Salvaged)
		return
	case repair.Releasing:
		f.onReleased(m, done)
		return
	}
	m.Stage, m.Wants, m.Written = repair.Idle, done.Wants, done.Done
	m.WantsBytes = done.WantsBytes
	switch {
	case stage == repair.Dropping:
		f.repairQueue.Now = nil
		f.repairQueue.Add(m.Stream)
	case m.Void:
	case m.Displaced && done.Err == errcode.None && done.Wants.From < done.Wants.To:
		f.abandonRewrite(m, f.replica.Replicas[m.Stream])
	case done.Err == errcode.None:
	case done.Err == errcode.OffsetNotAvailable && m.Taken == 0 && m.Refused < 10*maxRepairRetries:
		m.Refused++
		f.pauseRepair(m)
	case m.Displaced:
		f.abandonRewrite(m, f.replica.Replicas[m.Stream])
	default:
		f.abandonRepair(f.replica.Replicas[m.Stream], done.Why)
	}
}

func (f *Follower) fetchFromLeader(m *repair.Mend, rep *replica.Replica) {
	of := rep.Assigned()
	addr, ok := f.BrokerAddress(of.Leader)
	if !ok {
		f.pauseRepair(m)
		return
	}
	m.Stage = repair.Asking
	req := repair.Request(f.Self, rep.ID, m.Wants.From, of.LeaderEpoch)
	req.MaxBytes = int32(f.Config.Limits.Bytes(int64(req.MaxBytes)))
	f.Call(of.Leader, addr, contract.LaneMend, req, env.Continuation{Kind: env.CallMend})
}

// OnRepairFetched handles the leader's response to a repair fetch.
func (f *Follower) OnRepairFetched(resp kmsg.Response) {
	m := f.repairQueue.Now
	if m.Stage = repair.Idle; m.Void {
		return
	}
	rep := f.replica.Replicas[m.Stream]
	log := repair.Log{Epochs: &rep.Epochs, Producers: &rep.Producers, Cleaned: rep.Cleaned, Incomplete: rep.Incomplete,
		LostBytes: m.WantsBytes}
	batches, err := log.Take(resp, m.Wants)
	if err == nil {
		m.Batches, m.Taken, m.Refused = batches, m.Taken+int64(len(batches)), 0
		return
	}
	m.Refused++
	waits := m.Refused < maxRepairRetries
	switch {
	case errors.Is(err, repair.ErrNoAnswer) && !waits && f.repairQueue.Waiting() > 0:
		m.Void = true
	case errors.Is(err, repair.ErrNoAnswer), errors.Is(err, repair.ErrNotCommitted) && waits:
		f.pauseRepair(m)
	default:
		f.abandonRepair(rep, fmt.Sprintf("offsets %d to %d: %v", m.Wants.From, m.Wants.To-1, err))
	}
}

// OnSwapped completes a repair whose file has replaced the corrupt segment.
func (f *Follower) OnSwapped(id stream.ID, s *contract.Swapped) {
	m := f.repairQueue.Now
	if !f.repairQueue.Of(id) || m.Stage != repair.Swapping {
		return
	}
	f.repairQueue.Now = nil
	rep := f.replica.Replicas[id]
	f.replica.SwapInRepaired(rep, s)
	if m.Displaced {
		f.onRewritten(m, rep)
	} else {
		f.Repairs.MendedSegments++
		f.Repairs.MendedBytes += m.Taken
		f.Note(contract.NoteMended, env.Text("topic", rep.Topic), env.Number("partition", id.Partition),
			env.Number("segment", s.Segment.Base), env.Number("leader", rep.Assigned().Leader),
			env.Number("bytesFetched", m.Taken), env.Number("rangesLeft", len(rep.Lost)))
	}
	f.repairQueue.Add(id)
	f.ReportDirectory(id)
	if f.replica.Fetchers.Copies(id) {
		f.replica.Fetchers.Advance(rep.Position())
	}
}

// cancelRepair discards the partial repair of a replica. A file that is already being swapped in belongs to the log and
// is deleted with it.
func (f *Follower) cancelRepair(id stream.ID) {
	switch m := f.repairQueue.Now; {
	case !f.repairQueue.Of(id):
	case m.Stage == repair.Swapping:
		f.repairQueue.Now = nil
	default:
		m.Void = true
	}
}
