package sharecoordinator

import (
	"odradek/core/coordinator"
	"odradek/core/record"
)

const (
	passTimer      = 1
	entriesPerStep = 256
	millisecond    = 1_000_000
)

// pass is one scan over all entries, spread over several steps. It deletes the state of deleted topics, writes
// snapshots of idle entries, and finds the oldest record that is still needed.
type pass struct {
	left   int // the number of entries left to scan; 0 between passes
	oldest record.Offset
	again  bool // a topic was deleted during the pass
}

// Loaded starts a pass, because the previous leader may have missed the deletion of a topic.
func (s *Shard) Loaded(in *coordinator.In, out *coordinator.Out) { schedule(in, 0, out) }

// TopicChanged starts a pass after the deletion of a topic.
func (s *Shard) TopicChanged(in *coordinator.In, _ record.UUID, _ string, out *coordinator.Out) {
	s.pass.again = s.pass.left > 0
	schedule(in, 0, out)
}

func schedule(in *coordinator.In, afterMs int64, out *coordinator.Out) {
	out.Timers = append(out.Timers, coordinator.Timer{ID: passTimer, At: in.Mono + max(afterMs*millisecond, 1)})
}

// Due starts or continues a pass.
func (s *Shard) Due(in *coordinator.In, _ uint64, out *coordinator.Out) {
	if s.pass.left == 0 {
		s.pass = pass{oldest: out.Next()}
	}
	budget := s.config.Limits.Of(entriesPerStep)
	more := coordinator.Sweep(&s.order, &s.pass.left, budget, func(e *entry) { s.pruneEntry(in, e, out) })
	if !more {
		out.Obsolete = s.pass.oldest
	}
	if more || s.pass.again {
		schedule(in, 0, out)
	} else {
		schedule(in, s.config.PruneMs, out)
	}
}

// pruneEntry deletes an entry if its topic was deleted, or writes a new snapshot if the old one prevents pruning of the
// log. It ignores write errors, because the next pass retries.
func (s *Shard) pruneEntry(in *coordinator.In, e *entry, out *coordinator.Out) {
	in.Whose = e.key.Group
	if _, exists := in.Image.TopicByID(e.key.Topic); !exists {
		if s.store(in, e.key, tombstone(e.key), out).ok() {
			return
		}
	} else if s.blocksPruning(in, e, out.Next()) {
		next := e.State
		next.SnapshotEpoch, next.Written = next.SnapshotEpoch+1, in.Wall
		s.store(in, e.key, next.pair(TypeSnapshot, e.key), out)
	}
	s.pass.oldest = min(s.pass.oldest, e.base)
}

// blocksPruning reports whether an entry's snapshot is old and is followed by more records than the coordinator has
// entries. The second condition prevents an idle coordinator from rewriting its snapshots forever.
func (s *Shard) blocksPruning(in *coordinator.In, e *entry, end record.Offset) bool {
	age := int64(in.Wall - e.Written)
	return max(age, -age) >= s.config.ColdSnapshotMs && int64(end-e.base) > int64(len(s.order))
}
