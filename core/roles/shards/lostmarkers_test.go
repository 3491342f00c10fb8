package shards

import (
	"encoding/binary"
	"slices"
	"testing"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
)

// abortRecorder is a coordinator that records the producers whose transactions it aborts.
type abortRecorder struct {
	coordinator.Machine
	aborted []record.ProducerID
}

func (m *abortRecorder) Mark(_ record.Offset, p coordinator.Producer, commit bool) []uint64 {
	if !commit {
		m.aborted = append(m.aborted, p.ID)
	}
	return nil
}

// Before the corrupt offset, producer 1 has committed. The transaction of producer 2 is still open, and that of
// producer 3 has ended at an unknown offset.
func TestLoadDiscardsTransactionsAtCorruptRange(t *testing.T) {
	h, machine := &Host{Env: &env.Env{Effects: &contract.Effects{}}}, &abortRecorder{}
	s := &Shard{Machine: machine, of: &coordinators{coordinatorKind: kinds[config.GroupCoordinator]}, loadedTo: 4,
		Rep: &replica.Replica{Partition: &partition.Partition{}}}
	s.Rep.Lost = []contract.OffsetRange{{From: 4, To: 5}}
	s.Rep.Producers.Restore([]producer.Entry{{ID: 2, Open: true, TxnFirst: 1}, {ID: 3, Open: true, TxnFirst: 5}}, 0)
	for at, id := range []record.ProducerID{1, 2, 3} {
		s.trackPending(&record.Batch{BaseOffset: record.Offset(at)}, coordinator.Producer{ID: id})
	}
	marker := record.NewMarker(1, 0, record.Marker{Commit: true}, 0)
	if err := replayBatch(s, &marker, new([]byte)); err != nil {
		t.Fatal(err)
	}
	h.replayShard(s, &contract.Loaded{Err: errcode.CorruptMessage})
	if !slices.Equal(machine.aborted, []record.ProducerID{3}) || s.loadedTo != 5 {
		t.Errorf("the load aborted the producers %v and continues at offset %d", machine.aborted, s.loadedTo)
	}
}

// A read does not fail at a corrupt range that ends a segment. It returns the next batch, or nothing at the log end.
func TestLoadDiscardsTransactionsAtCorruptEndOfSegment(t *testing.T) {
	next := record.NewMarker(1, 0, record.Marker{Commit: true}, 0).Data
	binary.BigEndian.PutUint64(next, 2)
	for end, read := range map[record.Offset][]byte{2: nil, 3: next} {
		h, machine := &Host{Env: &env.Env{Effects: &contract.Effects{}}}, &abortRecorder{}
		s := &Shard{Machine: machine, of: &coordinators{coordinatorKind: kinds[config.GroupCoordinator]}, loadedTo: 1,
			from: end, complete: true, Rep: &replica.Replica{Partition: &partition.Partition{}}}
		s.Rep.Lost = []contract.OffsetRange{{From: 0, To: 1, LostMarker: 1}, {From: 1, To: 2}}
		s.trackPending(&record.Batch{}, coordinator.Producer{ID: 1})
		h.replayShard(s, &contract.Loaded{Bytes: read})
		if !slices.Equal(machine.aborted, []record.ProducerID{1}) || s.loadedTo != end {
			t.Errorf("log end %d: aborted the producers %v, and continues at %d", end, machine.aborted, s.loadedTo)
		}
	}
}
