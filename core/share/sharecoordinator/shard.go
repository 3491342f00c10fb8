// Package sharecoordinator is the share coordinator (KIP-932). It stores the delivery state of share partitions in
// __share_group_state, in Apache Kafka's format, on behalf of partition leaders and group coordinators.
//
// See design record 63.
package sharecoordinator

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/limit"
	"odradek/core/coordinator"
	"odradek/core/record"
)

// Config holds the broker properties share.coordinator.*.
type Config struct {
	Limits             limit.Scale
	UpdatesPerSnapshot int
	ColdSnapshotMs     int64
	PruneMs            int64
}

// Shard is the coordinator of one partition of __share_group_state.
type Shard struct {
	config  Config
	entries map[Key]*entry
	order   []*entry // in an order that depends only on the log
	pass    pass
	totals  Totals
}

// entry is one share partition.
type entry struct {
	State
	key     Key
	index   int           // the index of this entry in Shard.order
	base    record.Offset // the oldest record that the state depends on
	updates int           // the number of update records since the last snapshot
	// unread is true from an initialization until a leader reads the state. A write during that time must come from a
	// leader that still has the state of a deleted group, whose state epoch can equal the new one. The field is not
	// persisted.
	unread bool
}

var _ coordinator.Machine = (*Shard)(nil)

// New returns an empty coordinator.
func New(config Config) *Shard { return &Shard{config: config, entries: map[Key]*entry{}} }

// Replay applies a record. Like Kafka, it skips unknown record types.
func (s *Shard) Replay(at record.Offset, _ coordinator.Producer, key, value []byte) error {
	recordType, k, err := ParseKey(key)
	if err != nil || recordType != TypeSnapshot && recordType != TypeUpdate {
		return err
	}
	e := s.entries[k]
	if value == nil {
		if e != nil && recordType == TypeSnapshot {
			s.remove(e)
		}
		return nil
	}
	v, err := ParseValue(recordType, value)
	if err != nil {
		return err
	}
	if e == nil { // a pruned log can start with updates, which a later snapshot or tombstone replaces
		e = &entry{State: State{Start: Unset}, key: k, index: len(s.order), base: at}
		s.entries[k], s.order = e, append(s.order, e)
	}
	if recordType == TypeUpdate {
		e.apply(&v)
		e.updates++
		return nil
	}
	v.Batches = normalize(v.Batches, v.Start)
	e.State, e.base, e.updates = v, at, 0
	return nil
}

func (s *Shard) remove(e *entry) {
	n := len(s.order) - 1
	last := s.order[n]
	s.order[e.index], last.index = last, e.index
	s.order[n] = nil
	s.order = s.order[:n]
	delete(s.entries, e.key)
}

// Mark does nothing: the topic has no transactions.
func (s *Shard) Mark(record.Offset, coordinator.Producer, bool) []uint64 { return nil }

// Committed does nothing: no write asks for a notification.
func (s *Shard) Committed(*coordinator.In, uint64, *coordinator.Out) {}

// Answered does nothing: the coordinator sends no requests.
func (s *Shard) Answered(*coordinator.In, uint64, kmsg.Response, *coordinator.Out) {}

// Resigned does nothing: the coordinator holds no requests.
func (s *Shard) Resigned(*coordinator.Out) {}
