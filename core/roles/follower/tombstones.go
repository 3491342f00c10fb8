package follower

import (
	"slices"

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
// the next batch. Such a tombstone was written after the log's last record, and then kept for delete.retention.ms.
func (f *Follower) mayMissTombstones(rep *replica.Replica, next *record.Batch) bool {
	compacted := next.BaseOffset > rep.Ends.Log || !next.Legacy && next.Count <= next.LastOffsetDelta
	if !compacted || !f.checksTombstones(rep) {
		return false
	}
	if f.state(rep.ID).protectedBy == (protectingLeader{true, rep.Assigned().Leader}) {
		return false
	}
	age := int64(f.Now.Wall - lastWritten(rep))
	return age < 0 || age >= rep.Compaction.TombstonesMs // a time in the future proves nothing
}

// lastWritten estimates when the leader appended the log's last record, or returns 0. It takes the earlier of two
// times, because producers choose timestamps, and a copy of a file can have a new modification time.
func lastWritten(rep *replica.Replica) record.UnixMillis {
	for _, s := range slices.Backward(rep.Segments()) {
		switch {
		case s.Size == 0 || s.MaxTimestamp < 0:
		case s.Touched > 0:
			return min(s.MaxTimestamp, s.Touched)
		default:
			return s.MaxTimestamp
		}
	}
	return 0
}

// recopyOutdated empties a log, so that it is fetched again. The log lacks committed records, so no clean election
// depends on it.
func (f *Follower) recopyOutdated(rep *replica.Replica) {
	f.Note(contract.NoteOutdatedCopied, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
		env.Number("from", rep.Ends.Log), env.Number("leader", rep.Assigned().Leader))
	f.truncate(rep, truncation{all: true, base: rep.Start})
}
