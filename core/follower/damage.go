package follower

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica"
)

// readTries is how often the same place must turn out to be damaged, one time after the other,
// before the log is taken for so: a single read may have failed.
const readTries = 3

// FoundDamaged notes damage that came while the node runs, as a start would have found it: where
// others have all of it, one of them leads, and this log is mended.
func (f *Follower) FoundDamaged(rep *replica.Replica, at record.Offset) {
	s := f.state(rep.ID)
	if s.unread != at {
		s.unread, s.tries = at, 0
	}
	if s.tries++; s.tries < readTries || rep.IsLost(at) {
		return
	}
	why := fmt.Sprintf("the record batch could not be read in %d attempts", readTries)
	f.Damaged(rep, contract.OffsetRange{From: at, To: at + 1, Why: why})
}

// Damaged enters a range that a reader, a scrub or a move has found damaged.
func (f *Follower) Damaged(rep *replica.Replica, lost contract.OffsetRange) {
	if !rep.IsNews(lost) || f.Stop != env.Serving {
		return
	}
	f.replica.AddLost(rep, lost)
	f.replica.Fetchers.Leave(rep.ID) // it claims nothing any more
	if p := f.replica.CommittedPartition(rep); p != nil {
		f.Repair(rep, p)
	}
}

// leavesForLost reports whether a replica is to be written down as in a lost directory: what it
// holds is damaged, and others may lead that have all of it. So nobody elects it or counts on it
// until it has copied them anew. Where nobody else is eligible it serves what is whole, as on one
// copy; also where that comes to be so while it is written down: of a relaxed topic the others
// leave the ELR when they come back from an unclean end.
func (f *Follower) leavesForLost(rep *replica.Replica, p *image.Partition) bool {
	broken := len(rep.Lost) > 0 || rep.Failed() != errcode.None && !f.logdir.Dirs[rep.Dir].Failed
	other := func(id record.NodeID) bool { return id != f.Self }
	if !broken || slices.ContainsFunc(p.Isr, other) || slices.ContainsFunc(p.Elr, other) {
		return broken
	}
	lastKnown := p.Leader == record.NoNode && slices.Equal(p.LastKnownElr, []record.NodeID{f.Self})
	return p.DirectoryOf(f.Self) == image.DirLost && (len(rep.Lost) == 0 || !lastKnown)
}

// Repair mends a damaged replica once others have all that it ever acknowledged; where that cannot
// be done it is copied anew. Before either the controller has written the damage down: that ends
// what the replica has claimed, and what its leader has proposed for it.
func (f *Follower) Repair(rep *replica.Replica, p *image.Partition) {
	f.directoryRecorded(rep.ID, p)
	if len(rep.Lost) == 0 {
		if p.DirectoryOf(f.Self) == image.DirLost { // of the replica that was here before, maybe
			f.ReportDirectory(rep.ID)
		}
		return
	}
	_, unsure := f.directoryToReport(rep.ID)
	recorded := !f.recordsDirectories() || p.DirectoryOf(f.Self) == image.DirLost && !unsure
	switch {
	case !recorded || rep.Cutting() || !f.replica.Fetchers.Copies(rep.ID) || !f.replica.Replaceable(p):
		f.ReportDirectory(rep.ID)
	case f.state(rep.ID).unmendable == "":
		f.mends.Add(rep.ID)
	default:
		f.copyAnew(rep)
	}
}

// copyAnew empties a damaged replica.
func (f *Follower) copyAnew(rep *replica.Replica) {
	x := truncation{all: true, base: rep.Start}
	meaning := "the broker deletes the corrupt segments, because the new copy of the partition needs their disk space"
	if f.logdir.Dirs[rep.Dir].Free-rep.Bytes() >= logdir.DiskReserve {
		x.aside, meaning = rep.Lost, "the corrupt segments are kept in the partition directory as *.log.damaged"
	}
	s := f.state(rep.ID)
	f.Repairs.CopiedAnew++
	f.Note(contract.NoteDamagedCopied, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
		env.Number("from", rep.Lost[0].From), env.Text("notMended", s.unmendable), env.Text("meaning", meaning))
	s.unmendable = ""
	f.voidMend(rep.ID)
	f.truncate(rep, x)
}
