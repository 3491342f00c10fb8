package follower

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/logdir"
	"odradek/core/replica"
	"odradek/core/replica/repair"
	"odradek/core/stream"
)

// A closed segment that a cleanup job removes usually stays readable through its open file, until the node stops. A
// replica in any role therefore rewrites it, as in a repair that needs nothing from the leader. If that fails, the
// segment counts as corrupt.

// OnDisplaced queues the rewrite of closed segments. The disk repeats its report until their files are back.
func (f *Follower) OnDisplaced(id stream.ID, offsets contract.OffsetRange) {
	if rep := f.replica.Replicas[id]; rep != nil {
		rep.SetDisplaced(offsets.From, offsets.To)
		f.repairQueue.Add(id)
	}
}

func mayRewrite(rep *replica.Replica) bool {
	return rep != nil && rep.HasDisplaced() && rep.Failed() == errcode.None && !rep.Cutting()
}

// beginRewrite starts with the first displaced segment that is not known to be corrupt, and reports whether there is
// one.
func (f *Follower) beginRewrite(rep *replica.Replica) bool {
	if !mayRewrite(rep) {
		return false
	}
	segments, freeBytes := rep.Segments(), f.logdir.Dirs[rep.Dir].Free-logdir.DiskReserve
	for i := max(repair.Holding(segments, rep.Displaced.From), 0); i+1 < len(segments); i++ {
		s, end := segments[i], segments[i+1].Base
		if s.Base >= rep.Displaced.To || int64(s.Size) > freeBytes {
			break
		}
		if !rep.LostWithin(s.Base, end) {
			f.repairQueue.Now = &repair.Mend{Stream: rep.ID, Segment: s, Displaced: true, End: end}
			f.replica.DiscardCleaning(rep.ID)
			return true
		}
	}
	rep.SetDisplaced(0, 0)
	return false
}

// abandonRewrite treats a displaced segment as corrupt.
func (f *Follower) abandonRewrite(m *repair.Mend, rep *replica.Replica) {
	m.Void = true
	if rep != nil && rep.Names(stream.Extent{Base: m.Segment.Base, File: m.Segment.File}) {
		f.Damaged(rep, contract.OffsetRange{From: m.Segment.Base, To: m.End,
			Why: "another process has removed or replaced the segment file"})
	}
}

func (f *Follower) onRewritten(m *repair.Mend, rep *replica.Replica) {
	rep.SetDisplaced(max(rep.Displaced.From, m.End), rep.Displaced.To)
	f.Note(contract.NoteRewritten, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
		env.Number("segment", m.Segment.Base), env.Text("meaning", "another process has removed or replaced the "+
			"segment file, and the broker has restored it from its open file; keep cleanup jobs away from log.dirs"))
}
