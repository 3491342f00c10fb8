package follower

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/replica"
)

// A leader keeps tombstones and transaction markers for the replicas that it knows to be out of sync. It cannot know of
// a log that was restored from a copy, or that was not assigned for a while. If such a log continued through offsets
// that the leader has compacted, it would keep the values whose tombstones it never receives (design record 14).

// protectingLeader names the leader that keeps all tombstones that a replica still needs.
type protectingLeader struct {
	known bool
	id    record.NodeID
}

// trackProtection records that the current leader protects a log that is empty or has all committed records.
func (f *Follower) trackProtection(rep *replica.Replica, committed record.Offset) {
	if f.checksTombstones(rep) && (rep.Start == rep.Ends.Log || rep.Ends.Log >= committed) {
		f.state(rep.ID).protectedBy = protectingLeader{true, rep.Assigned().Leader}
	}
}

func (f *Follower) checksTombstones(rep *replica.Replica) bool {
	return rep.Compaction.On && !rep.Pointer.Tiered
}

// mayMissTombstones reports whether the leader may have removed a tombstone between the end of the log and the end of
// the next batch.
func (f *Follower) mayMissTombstones(rep *replica.Replica, next *record.Batch) bool {
	compacted := next.BaseOffset > rep.Ends.Log || !next.Legacy && next.Count <= next.LastOffsetDelta
	if !compacted || !f.checksTombstones(rep) {
		return false
	}
	if f.state(rep.ID).protectedBy == (protectingLeader{true, rep.Assigned().Leader}) {
		return false
	}
	b, _ := f.Committed.Bounds(rep.ID)
	return rep.Ends.Log < b.Tombstones
}

// recopyOutdated empties a log, so that it is fetched again. The log lacks committed records, so no clean election
// depends on it.
func (f *Follower) recopyOutdated(rep *replica.Replica) {
	f.Note(contract.NoteOutdatedCopied, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
		env.Number("from", rep.Ends.Log), env.Number("leader", rep.Assigned().Leader))
	f.truncate(rep, truncation{all: true, base: rep.Start})
}
