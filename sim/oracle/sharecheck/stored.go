package sharecheck

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/stream"
)

// Key identifies a share partition.
type Key struct {
	Group string
	stream.ID
}

// Stored is the state of a share partition in the log of one share coordinator. It need not be committed.
type Stored struct {
	Exists                             bool
	StateEpoch, LeaderEpoch, Completed int32
	Start                              int64
	Batches                            []kmsg.ReadShareGroupStateResponseTopicPartitionStateBatch
	Fence                              string // as it is encoded; empty if there is none
}

// Replay applies a record of the share state topic, and returns its key.
func Replay(all map[Key]Stored, key, value []byte) Key {
	r := parseStateRecord(key, value)
	k := Key{r.group, stream.ID{Topic: r.topic, Partition: r.partition}}
	s := all[k]
	if r.snapshot {
		s = Stored{StateEpoch: r.stateEpoch, Start: r.start, Fence: r.fence}
	} else if r.start != -1 {
		s.Start = r.start
	}
	for _, b := range r.batches {
		s.Batches = append(s.Batches, kmsg.ReadShareGroupStateResponseTopicPartitionStateBatch{FirstOffset: b.first,
			LastOffset: b.last, DeliveryState: b.state, DeliveryCount: b.count})
	}
	s.Exists, s.LeaderEpoch, s.Completed = true, max(s.LeaderEpoch, r.leaderEpoch), r.completed
	if all[k] = s.Merged(); value == nil {
		delete(all, k)
	}
	return k
}

// Merged returns the state with sorted batches that neither overlap nor begin below the start offset.
func (s Stored) Merged() Stored {
	v := stateVersion{start: s.Start}
	for _, b := range s.Batches {
		v.merge(stateBatch{b.FirstOffset, b.LastOffset, deliveryState{b.DeliveryState, b.DeliveryCount}})
	}
	s.Batches = nil
	for i, state := range v.offsets {
		switch o := v.start + int64(i); {
		case state == deliveryState{}:
		case state == v.at(o-1):
			s.Batches[len(s.Batches)-1].LastOffset = o
		default:
			s.Batches = append(s.Batches, kmsg.ReadShareGroupStateResponseTopicPartitionStateBatch{FirstOffset: o,
				LastOffset: o, DeliveryState: state.state, DeliveryCount: state.count})
		}
	}
	return s
}
