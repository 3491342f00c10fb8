package follower

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/repair"
	"odradek/core/stream"
)

// A closed segment that a cleanup job removes usually stays readable through its open file, until the node stops. A
// replica in any role therefore rewrites it, as in a repair that needs nothing from the leader. If that fails, the
// segment counts as corrupt.

// OnDisplaced queues the rewrite of closed segments. The disk repeats its report until their files are back.
func (f *Follower) OnDisplaced(id stream.ID, bases []record.Offset) {
	if rep := f.replica.Replicas[id]; rep != nil {
		rep.SetDisplaced(bases)
		f.repairQueue.Add(id)
	}
}

// Rewrites reports whether a displaced segment is being rewritten, or is queued for that.
func (f *Follower) Rewrites() bool {
	isDisplaced := func(id stream.ID) bool { return mayRewrite(f.replica.Replicas[id]) }
	return f.repairQueue.Any(isDisplaced)
}

func mayRewrite(rep *replica.Replica) bool {
	return rep != nil && len(rep.Displaced) > 0 && rep.Failed() == errcode.None && !rep.Cutting()
}

// beginRewrite starts with the first displaced segment that is not known to be corrupt, and reports whether there is
// one.
func (f *Follower) beginRewrite(rep *replica.Replica) bool {
	for ; mayRewrite(rep); rep.SetDisplaced(rep.Displaced[1:]) {
		segments := rep.Segments()
		i := repair.Holding(segments, rep.Displaced[0])
		isClosed := i >= 0 && i+1 < len(segments) && segments[i].Base == rep.Displaced[0]
		if !isClosed || rep.LostWithin(max(segments[i].Base, rep.Start), segments[i+1].Base) {
			continue
		}
		m := &repair.Mend{Stream: rep.ID, Segment: segments[i], Displaced: true, End: segments[i+1].Base}
		if f.logdir.Dirs[rep.Dir].Free-int64(m.Segment.Size) < logdir.DiskReserve {
			f.abandonRewrite(m, rep)
			continue
		}
		f.repairQueue.Now = m
		f.replica.DiscardCleaning(rep.ID)
		return true
	}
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
	rep.SetDisplaced(slices.DeleteFunc(slices.Clone(rep.Displaced),
		func(base record.Offset) bool { return base == m.Segment.Base }))
	f.Note(contract.NoteRewritten, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
		env.Number("segment", m.Segment.Base), env.Text("meaning", "another process has removed or replaced the "+
			"segment file, and the broker has restored it from its open file; keep cleanup jobs away from log.dirs"))
}
