package leader

import (
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
)

// produce sends two records from producer 7, completes the write and the sync, and returns the result.
func (n *node) produce(t *testing.T, rep *replica.Replica, sequence int32) api.ProduceResult {
	t.Helper()
	n.request(api.ProducePartition{Topic: rep.Topic, Partition: rep.ID.Partition, Batch: batchOf(t, 7, sequence)})
	n.leader.OnWritten(rep.ID, rep.Generation, rep.Ends.Log)
	n.leader.OnDurable(rep.ID, rep.Generation, rep.Ends.Log)
	return n.Effects.Replies[0].Produce.Partitions[0]
}

// batchOf returns a batch of two records.
func batchOf(t *testing.T, id record.ProducerID, sequence int32) record.Batch {
	t.Helper()
	var b record.Builder
	spec := record.PlainSpec(0)
	spec.ProducerID, spec.ProducerEpoch, spec.BaseSequence = id, 0, sequence
	b.Reset(spec)
	b.Append(1, nil, []byte("a"), nil)
	b.Append(1, nil, []byte("b"), nil)
	batch, err := b.Build(nil)
	if err != nil {
		t.Fatal(err)
	}
	return batch
}

// A retried batch is not acknowledged if its original is corrupt, because no consumer could read it. It is not appended
// again either, because the original may be repaired.
func TestRetryOfCorruptBatchIsNotAcknowledged(t *testing.T) {
	for _, x := range []struct {
		from, to record.Offset
		want     errcode.Code
	}{
		{0, 3, errcode.None}, {5, 7, errcode.None},
		{0, 7, errcode.KafkaStorageError}, {3, 4, errcode.KafkaStorageError}, {4, 5, errcode.KafkaStorageError},
	} {
		n, rep := newNode(t)
		n.produce(t, rep, 0) // offsets 3 and 4
		n.produce(t, rep, 2)
		rep.Lost = []contract.OffsetRange{{From: x.from, To: x.to}}
		if got := n.produce(t, rep, 0); got.Err != x.want || (got.BaseOffset == 3) != (x.want == errcode.None) {
			t.Errorf("offsets %d to %d are lost: %v at %d, want %v", x.from, x.to, got.Err, got.BaseOffset, x.want)
		}
		rep.Lost = nil
		if got := n.produce(t, rep, 0); got.Err != errcode.None || got.BaseOffset != 3 || rep.Ends.Log != 7 {
			t.Errorf("after the repair: %v at %d, and the log ends at %d", got.Err, got.BaseOffset, rep.Ends.Log)
		}
	}
}
