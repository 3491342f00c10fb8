package txn

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/record"
)

// State is the state of a transaction. The values are those of the stored records.
type State int8

// These are the states that appear in the transaction log.
const (
	Empty State = iota
	Ongoing
	PrepareCommit
	PrepareAbort
	CompleteCommit
	CompleteAbort
)

var stateNames = [...]string{"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort"}

// String returns the name that Kafka's tools show.
func (s State) String() string { return stateNames[s] }

// decided reports whether the outcome is final, but markers may still be missing.
func (s State) decided() bool { return s == PrepareCommit || s == PrepareAbort }

// topicPartition identifies a partition of a transaction.
type topicPartition struct {
	topic     string
	partition int32
}

func comparePartitions(a, b topicPartition) int {
	return cmp.Or(strings.Compare(a.topic, b.topic), cmp.Compare(a.partition, b.partition))
}

// storedState is the persistent state of a transactional ID.
type storedState struct {
	state            State
	producer         record.ProducerID
	epoch            int16
	previousProducer record.ProducerID // the producer ID before the last change, or NoProducer
	nextProducer     record.ProducerID // the producer ID after completion, if the epochs are exhausted
	timeoutMs        int32
	version          int16             // the transaction version of the last change
	began            record.UnixMillis // NoTimestamp if no transaction has started
	updated          record.UnixMillis
	partitions       []topicPartition // sorted, without duplicates
}

const (
	keyTransaction = 0 // the version of a key identifies the record type
	newestValue    = 1
)

// Replay applies a record. It ignores unknown record types, including records that clients wrote before the topic was
// protected.
func (s *Shard) Replay(_ record.Offset, _ coordinator.Producer, key, value []byte) error {
	if len(key) < 2 || binary.BigEndian.Uint16(key) != keyTransaction {
		return nil
	}
	var k kmsg.TxnMetadataKey
	if err := k.ReadFrom(key); err != nil {
		return fmt.Errorf("cannot parse the key of a transaction state record: %w", err)
	}
	if value == nil {
		if t := s.ids[k.TransactionalID]; t != nil {
			s.count(t.state, -1)
			s.remove(t)
		}
		return nil
	}
	v, err := parse(value)
	if err != nil {
		return fmt.Errorf("cannot parse the state record of transactional ID %q: %w", k.TransactionalID, err)
	}
	t := s.ids[k.TransactionalID]
	if t == nil {
		t = s.getOrCreate(k.TransactionalID)
	} else {
		s.count(t.state, -1)
	}
	t.storedState = v
	s.count(v.state, 1)
	return nil
}

func (s *Shard) count(state State, by int) {
	if state == Ongoing {
		s.open += by
	} else if state.decided() {
		s.ending += by
	}
}

func parse(value []byte) (storedState, error) {
	if len(value) < 2 {
		return storedState{}, fmt.Errorf("the transaction state record value is too short (%d bytes)", len(value))
	}
	if version := int16(binary.BigEndian.Uint16(value)); version < 0 || version > newestValue {
		return storedState{}, fmt.Errorf("unsupported value version %d (newest supported: %d): a newer broker wrote it",
			version, newestValue)
	}
	var v kmsg.TxnMetadataValue
	if err := v.ReadFrom(value); err != nil {
		return storedState{}, err
	}
	if v.State < 0 || int(v.State) >= len(stateNames) {
		return storedState{}, fmt.Errorf("unknown transaction state %d", v.State)
	}
	out := storedState{state: State(v.State), producer: record.ProducerID(v.ProducerID), epoch: v.ProducerEpoch,
		previousProducer: record.ProducerID(v.PreviousProducerID), nextProducer: record.ProducerID(v.NextProducerID),
		timeoutMs: v.TimeoutMillis, version: v.ClientTransactionVersion,
		began: record.UnixMillis(v.StartTimestamp), updated: record.UnixMillis(v.LastUpdateTimestamp)}
	for _, t := range v.Topics {
		for _, p := range t.Partitions {
			out.partitions = append(out.partitions, topicPartition{t.Topic, p})
		}
	}
	slices.SortFunc(out.partitions, comparePartitions)
	out.partitions = slices.Compact(out.partitions)
	return out, nil
}

// pair encodes the state of an ID as a record. At transaction version 0, it uses value version 0, because some brokers
// may not support newer versions.
func (d *storedState) pair(id string, cluster int16) coordinator.Pair {
	v := kmsg.NewTxnMetadataValue()
	if v.Version = min(cluster, newestValue); d.version >= epochBumpVersion {
		v.Version = newestValue // only this version can store the next producer ID
	}
	v.ProducerID, v.ProducerEpoch, v.TimeoutMillis = int64(d.producer), d.epoch, d.timeoutMs
	v.State, v.StartTimestamp, v.LastUpdateTimestamp = kmsg.TransactionState(d.state), int64(d.began), int64(d.updated)
	v.PreviousProducerID, v.NextProducerID, v.ClientTransactionVersion = int64(d.previousProducer),
		int64(d.nextProducer), d.version
	if d.state != Empty {
		v.Topics = []kmsg.TxnMetadataValueTopic{} // Kafka rejects null here
	}
	for _, p := range d.partitions {
		if n := len(v.Topics); n == 0 || v.Topics[n-1].Topic != p.topic {
			v.Topics = append(v.Topics, kmsg.TxnMetadataValueTopic{Topic: p.topic})
		}
		t := &v.Topics[len(v.Topics)-1]
		t.Partitions = append(t.Partitions, p.partition)
	}
	return coordinator.Pair{Key: keyOf(id), Value: v.AppendTo(nil)}
}

func keyOf(id string) []byte {
	return (&kmsg.TxnMetadataKey{Version: keyTransaction, TransactionalID: id}).AppendTo(nil)
}

// AppendStored prints all persistent state, sorted by ID. Two coordinators that have replayed the same log produce the
// same output.
func (s *Shard) AppendStored(dst []byte) []byte {
	ids := make([]string, 0, len(s.ids))
	for id := range s.ids { // any order: sorted below
		ids = append(ids, id)
	}
	slices.Sort(ids)
	for _, id := range ids {
		d := &s.ids[id].storedState
		dst = fmt.Appendf(dst, "%q %v producer %d epoch %d previous %d next %d timeout %d version %d began %d updated %d %v\n",
			id, d.state, d.producer, d.epoch, d.previousProducer, d.nextProducer, d.timeoutMs, d.version, d.began,
			d.updated, d.partitions)
	}
	return dst
}
