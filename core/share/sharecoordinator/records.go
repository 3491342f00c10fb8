package sharecoordinator

import (
	"errors"
	"fmt"

	"odradek/core/base/coder"
	"odradek/core/coordinator"
	"odradek/core/record"
)

// The record types of __share_group_state. A key starts with its type.
const (
	TypeSnapshot int16 = 0
	TypeUpdate   int16 = 1
)

// Unset is the value of a start offset or a completed count that is unknown or unchanged.
const Unset = -1

var format = coder.Format{Malformed: errors.New("invalid share state record"), Lenient: true}

// Key identifies a share partition.
type Key struct {
	Group     string
	Topic     record.UUID
	Partition int32
}

func (k *Key) code(c *coder.Coder, recordType *int16) {
	if c.Int16(recordType); *recordType == TypeSnapshot || *recordType == TypeUpdate {
		c.KeyString(&k.Group)
		c.UUID(&k.Topic)
		coder.Int32(c, &k.Partition)
	}
}

func (k Key) encode(recordType int16) []byte {
	c := format.Writer(make([]byte, 0, 24+len(k.Group)))
	k.code(c, &recordType)
	return c.Written()
}

// ParseKey decodes the key of a record. The Key of an unknown record type is zero.
func ParseKey(key []byte) (recordType int16, k Key, err error) {
	c := format.Reader(key)
	k.code(c, &recordType)
	return recordType, k, c.Err()
}

// State is the stored state of a share partition, and the value of both record types.
type State struct {
	SnapshotEpoch int32
	LeaderEpoch   int32
	Start         int64
	Completed     int32 // the number of finished offsets at or above Start
	Batches       []Batch

	// Only snapshots have the remaining fields.
	StateEpoch       int32
	Created, Written record.UnixMillis
	Fence            coordinator.Fence // the fence of the last initialization; zero if a Kafka broker requested it
}

// These are the encoded size of a Batch, and an upper bound on the size of the other fields of a value.
const (
	batchBytes = 20
	valueBytes = 96
)

func (s *State) code(c *coder.Coder, recordType int16) {
	snapshot := recordType == TypeSnapshot
	coder.Int32(c, &s.SnapshotEpoch)
	if snapshot {
		coder.Int32(c, &s.StateEpoch)
	}
	coder.Int32(c, &s.LeaderEpoch)
	coder.Int64(c, &s.Start)
	if snapshot {
		coder.Int64(c, &s.Created)
		coder.Int64(c, &s.Written)
	}
	coder.Array(c, &s.Batches, batchBytes, func(c *coder.Coder, b *Batch) {
		coder.Int64(c, &b.First)
		coder.Int64(c, &b.Last)
		c.Int8(&b.State)
		c.Int16(&b.Count)
		c.End()
	})
	c.TagsAndOwn(1, func(tag uint32) bool {
		switch {
		case tag == 0:
			c.OmitIf(s.Completed == Unset)
			coder.Int32(c, &s.Completed)
		case snapshot:
			c.OmitIf(s.Fence.IsZero())
			s.Fence.Code(c)
		}
		return tag == 0 || snapshot
	})
}

func (s *State) pair(recordType int16, k Key) coordinator.Pair {
	c := format.Writer(make([]byte, 2, valueBytes+batchBytes*len(s.Batches))) // starts with version 0
	s.code(c, recordType)
	return coordinator.Pair{Key: k.encode(recordType), Value: c.Written()}
}

// ParseValue decodes the value of a snapshot or an update.
func ParseValue(recordType int16, value []byte) (State, error) {
	var version int16
	c := format.Reader(value)
	if c.Int16(&version); version != 0 {
		return State{}, fmt.Errorf("share state record has unsupported version %d: a newer broker wrote it", version)
	}
	s := State{Completed: Unset}
	s.code(c, recordType)
	return s, c.Err()
}

// apply merges an update into the state.
func (s *State) apply(update *State) {
	if update.Start != Unset {
		s.Start = update.Start
	}
	s.LeaderEpoch, s.Completed = max(s.LeaderEpoch, update.LeaderEpoch), update.Completed
	s.Batches = merge(s.Batches, normalize(update.Batches, s.Start), s.Start)
}
