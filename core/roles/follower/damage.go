package follower

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
)

// maxReadAttempts is the number of consecutive failed reads at one offset after which the log counts as corrupt. A
// single failure may be transient.
const maxReadAttempts = 3

// FoundDamaged handles corruption that a read found at runtime, in the same way as corruption found by recovery. If
// another replica is complete, it becomes the leader and this log is repaired.
func (f *Follower) FoundDamaged(rep *replica.Replica, at record.Offset) {
	s := f.state(rep.ID)
	if s.failedReadOffset != at {
		s.failedReadOffset, s.readFailures = at, 0
	}
	if s.readFailures++; s.readFailures < maxReadAttempts || rep.IsLost(at) {
		return
	}
	why := fmt.Sprintf("the record batch could not be read in %d attempts", maxReadAttempts)
	f.Damaged(rep, contract.OffsetRange{From: at, To: at + 1, Why: why})
}

// Damaged records a corrupt range that a read, a scrub or a move between directories has found.
func (f *Follower) Damaged(rep *replica.Replica, lost contract.OffsetRange) {
	if !rep.IsNewCorruption(lost) || f.Stop != env.Serving {
		return
	}
	f.replica.AddLost(rep, lost)
	f.replica.Fetchers.Leave(rep.ID) // its fetches must no longer acknowledge records
	if p := f.replica.CommittedPartition(rep); p != nil {
		f.Repair(rep, p)
	}
}

// reportsAsLost reports whether to assign a replica to the lost directory, because the replica is corrupt and a
// complete replica can become the leader. The controller then neither elects the corrupt replica nor relies on it until
// it has been repaired. If no other replica is eligible, the corrupt replica keeps serving its intact records. That can
// also happen after it was reported as lost: if a topic acknowledges without fsync, the other replicas leave the ELR
// after an unclean shutdown.
func (f *Follower) reportsAsLost(rep *replica.Replica, p *image.Partition) bool {
	broken := len(rep.Lost) > 0 || rep.Failed() != errcode.None && !f.logdir.Dirs[rep.Dir].Failed
	if f.standsForUncleanElection(rep, p) {
		return false
	}
	other := func(id record.NodeID) bool { return id != f.Self }
	if !broken || slices.ContainsFunc(p.Isr, other) || slices.ContainsFunc(p.Elr, other) {
		return broken
	}
	lastKnown := p.Leader == record.NoNode && slices.Equal(p.LastKnownElr, []record.NodeID{f.Self})
	return p.DirectoryOf(f.Self) == image.DirLost && (len(rep.Lost) == 0 || !lastKnown)
}

// standsForUncleanElection reports whether a corrupt replica of an offline partition is no longer eligible. It then
// keeps its real directory, so that an unclean election can prefer its intact records to an empty or lagging replica.
func (f *Follower) standsForUncleanElection(rep *replica.Replica, p *image.Partition) bool {
	return len(rep.Lost) > 0 && p.Leader == record.NoNode &&
		!slices.Contains(p.Isr, f.Self) && !slices.Contains(p.Elr, f.Self)
}

// Repair repairs a corrupt replica once other replicas have everything that it ever acknowledged. If a repair is
// impossible, it copies the whole log again. In both cases the controller must first record the corruption, which
// invalidates the replica's acknowledgements and any ISR proposal that includes it.
func (f *Follower) Repair(rep *replica.Replica, p *image.Partition) {
	f.directoryRecorded(rep.ID, p)
	if len(rep.Lost) == 0 {
		if p.DirectoryOf(f.Self) == image.DirLost { // possibly left over from an earlier replica
			f.ReportDirectory(rep.ID)
		}
		if rep.KeepsSegments && rep.InSync() {
			f.queueRelease(rep, 0)
		}
		return
	}
	_, unconfirmed := f.directoryToReport(rep.ID)
	recorded := !f.recordsDirectories() || p.DirectoryOf(f.Self) == image.DirLost && !unconfirmed
	switch {
	case !recorded || rep.Cutting() || !f.replica.Fetchers.Copies(rep.ID) || !f.replica.Replaceable(p):
		f.ReportDirectory(rep.ID)
	case f.state(rep.ID).unrepairableReason == "":
		f.repairQueue.Add(rep.ID)
	default:
		f.recopy(rep)
	}
}

// recopy empties a corrupt replica, so that it is fetched again from the leader.
func (f *Follower) recopy(rep *replica.Replica) {
	x := truncation{all: true, base: rep.Start, preservedRanges: rep.Lost}
	if rep.Pointer.Tiered {
		rescued, ok := f.remote.MayRecopy(rep)
		if !ok {
			return
		}
		x.rescued = rescued
	}
	s := f.state(rep.ID)
	f.Repairs.CopiedAnew++
	f.Note(contract.NoteDamagedCopied, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
		env.Number("from", rep.Lost[0].From), env.Text("notMended", s.unrepairableReason),
		env.Text("meaning", "the broker keeps the former segments until the new copy has their offsets, or needs "+
			"their disk space"))
	s.unrepairableReason, s.release = "", nil
	rep.SetKeepsSegments(true)
	f.cancelRepair(rep.ID)
	f.truncate(rep, x)
}
