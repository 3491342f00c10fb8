package sharecoordinator

import (
	"slices"

	"odradek/core/coordinator"
	"odradek/core/errcode"
)

// result is the outcome of an operation on one share partition. The zero value is success.
type result struct {
	code    errcode.Code
	message string
}

func (r result) ok() bool { return r.code == errcode.None }

func (r result) fields() (code int16, message *string) {
	if r.message != "" {
		text := r.message
		message = &text
	}
	return int16(r.code), message
}

var (
	negativePartition = result{errcode.InvalidRequest, "The partition number must not be negative."}
	negativeEpoch     = result{errcode.InvalidRequest, "Leader epochs and state epochs must not be negative."}
	unknownPartition  = result{errcode.UnknownTopicOrPartition, "The topic or the partition does not exist."}
	uninitialized     = result{errcode.InvalidRequest, "The share partition is not initialized. Join the group " +
		"first. If the group's state was lost, reset its offsets."}
	invalidBatch = result{errcode.InvalidRequest, "A state batch has an invalid offset range."}
	fencedLeader = result{errcode.FencedLeaderEpoch, "A newer leader has read the state of the share partition."}
	fencedState  = result{errcode.FencedStateEpoch, "The share partition has been initialized again."}
)

func checkPartition(in *coordinator.In, k Key) result {
	if k.Partition < 0 {
		return negativePartition
	}
	if t, ok := in.Image.TopicByID(k.Topic); !ok || int(k.Partition) >= len(t.Partitions) {
		return unknownPartition
	}
	return result{}
}

// entryForLeader returns the entry of a share partition if a partition leader with this epoch may read or write it.
func (s *Shard) entryForLeader(in *coordinator.In, k Key, leaderEpoch int32) (*entry, result) {
	e := s.entries[k]
	switch {
	case leaderEpoch < 0:
		return nil, negativeEpoch
	case e == nil:
		return nil, uninitialized
	case leaderEpoch < e.LeaderEpoch:
		return nil, fencedLeader
	}
	return e, checkPartition(in, k)
}

func (s *Shard) initialize(in *coordinator.In, k Key, stateEpoch int32, start int64, fence coordinator.Fence,
	out *coordinator.Out) result {
	if stateEpoch < 0 {
		return negativeEpoch
	}
	if r := checkPartition(in, k); !r.ok() {
		return r
	}
	next := State{StateEpoch: stateEpoch, Start: start, Created: in.Wall, Written: in.Wall, Fence: fence}
	if start == Unset {
		next.Completed = Unset
	}
	if e := s.entries[k]; e != nil {
		switch {
		// A retry must not discard the progress that consumers have made since.
		case !fence.IsZero() && fence == e.Fence:
			return result{}
		case fence.Before(e.Fence), fence.IsZero() && stateEpoch < e.StateEpoch:
			return fencedState
		case stateEpoch < e.StateEpoch && !fence.IsZero(): // the state belongs to an earlier group with the same ID
			next.StateEpoch = e.StateEpoch + 1
		}
		next.SnapshotEpoch = e.SnapshotEpoch + 1
	}
	r := s.store(in, k, next.pair(TypeSnapshot, k), out)
	if r.ok() {
		s.entries[k].unread = !fence.IsZero()
	}
	return r
}

// read returns the state of a share partition. It also stores a new leader's epoch, which fences the writes of earlier
// leaders.
func (s *Shard) read(in *coordinator.In, k Key, leaderEpoch int32, out *coordinator.Out) (State, result) {
	e, r := s.entryForLeader(in, k, leaderEpoch)
	if r.ok() && leaderEpoch > e.LeaderEpoch {
		r = s.update(in, e, &State{LeaderEpoch: leaderEpoch, Start: e.Start, Completed: e.Completed}, out)
	}
	if !r.ok() {
		return State{}, r
	}
	e.unread = false
	return e.State, r
}

func (s *Shard) write(in *coordinator.In, k Key, w *State, out *coordinator.Out) result {
	e, r := s.entryForLeader(in, k, w.LeaderEpoch)
	switch {
	case w.StateEpoch < 0:
		return negativeEpoch
	case !r.ok():
		return r
	case w.StateEpoch != e.StateEpoch || e.unread:
		return fencedState
	case !w.Fence.IsZero() && !e.Fence.IsZero() && w.Fence != e.Fence: // a re-created group can repeat a state epoch
		return fencedState
	case slices.ContainsFunc(w.Batches, func(b Batch) bool { return !b.valid() }):
		return invalidBatch
	case w.Start < e.Start: // a late write must not make finished records available again
		w.Start, w.Completed = e.Start, e.Completed
	case w.Start == e.Start:
		w.Completed = max(w.Completed, e.Completed)
	}
	w.LeaderEpoch, w.Batches = e.LeaderEpoch, normalize(w.Batches, w.Start)
	return s.update(in, e, w, out)
}

// update stores a change as an update record, or as a snapshot if one is due. It also writes a snapshot if the state
// could exceed the maximum record size. Such a change is then rejected before the state becomes too large to store.
func (s *Shard) update(in *coordinator.In, e *entry, change *State, out *coordinator.Out) result {
	const overhead = 256 // bytes for the record batch, the key and the value
	largest := overhead + len(e.key.Group) + 2*batchBytes*(len(e.Batches)+len(change.Batches))
	if e.updates < s.config.UpdatesPerSnapshot && largest <= int(in.MaxBatch) {
		change.SnapshotEpoch = e.SnapshotEpoch
		return s.store(in, e.key, change.pair(TypeUpdate, e.key), out)
	}
	next := e.State
	next.apply(change)
	next.SnapshotEpoch, next.Created, next.Written = e.SnapshotEpoch+1, in.Wall, in.Wall
	return s.store(in, e.key, next.pair(TypeSnapshot, e.key), out)
}

func (s *Shard) delete(in *coordinator.In, k Key, fence coordinator.Fence, out *coordinator.Out) result {
	e := s.entries[k]
	if r := checkPartition(in, k); !r.ok() || e == nil {
		return r
	}
	if fence.Before(e.Fence) {
		return fencedState
	}
	return s.store(in, k, tombstone(k), out)
}

func tombstone(k Key) coordinator.Pair { return coordinator.Pair{Key: k.encode(TypeSnapshot)} }

func (s *Shard) store(in *coordinator.In, k Key, p coordinator.Pair, out *coordinator.Out) result {
	switch code := in.Refusal(p); code {
	case errcode.None:
	case errcode.UnknownServerError:
		return result{code, "The state of the share partition exceeds max.message.bytes of __share_group_state."}
	default:
		return result{code: code}
	}
	s.totals.Writes++
	out.Write(coordinator.Write{Scope: coordinator.ScopeOf(k.Group), Producer: coordinator.NoProducer,
		Pairs: []coordinator.Pair{p}})
	return result{}
}
