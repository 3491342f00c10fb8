package mirrored

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/sim/oracle/mirrorcheck"
	"odradek/sim/requests"
	"odradek/sim/workload"
)

// compare reads the log l up to an offset as a read_committed consumer. The oracle then compares the records with those
// of the log want.
func (x *side) compare(s *workload.Script, oracle string, l, want *mirrorcheck.Log, end record.Offset) {
	var got []mirrorcheck.Record
	next := record.Offset(0)
	for next < end {
		next = max(next, l.Start)
		x.step = fmt.Sprintf("reading %s-%d from offset %d to %d", l.Topic, l.ID.Partition, next, end)
		p := x.fetch(s, l, next)
		if p == nil || len(p.RecordBatches) == 0 {
			s.Sleep(50 * millisecond)
			continue
		}
		var records []mirrorcheck.Record
		records, next = x.committedRecords(p, next)
		got = append(got, records...)
	}
	x.model.CheckRead(oracle, l, want, max(l.Start, want.Start), end, got)
}

func (x *side) fetch(s *workload.Script, l *mirrorcheck.Log, offset record.Offset) *kmsg.FetchResponseTopicPartition {
	target, ok := x.leaderOf(l)
	if !ok {
		return nil
	}
	req := requests.Fetch("", l.ID.Partition, int64(offset), 1<<20)
	req.Topics[0].TopicID, req.MaxBytes, req.IsolationLevel = l.ID.Topic, 1<<20, 1
	if resp, _ := s.Call(target, req).(*kmsg.FetchResponse); resp != nil && len(resp.Topics) > 0 {
		return &resp.Topics[0].Partitions[0]
	}
	return nil
}

// committedRecords filters a fetch response as Kafka's consumer does, and returns the offset to fetch next.
func (x *side) committedRecords(p *kmsg.FetchResponseTopicPartition,
	next record.Offset) (list []mirrorcheck.Record, _ record.Offset) {
	pending, aborted := slices.Clone(p.AbortedTransactions), map[record.ProducerID]bool{}
	for it := record.Batches(p.RecordBatches); it.Next(); {
		b := &it.Batch
		pending = slices.DeleteFunc(pending, func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
			begun := record.Offset(t.FirstOffset) < b.NextOffset()
			aborted[record.ProducerID(t.ProducerID)] = aborted[record.ProducerID(t.ProducerID)] || begun
			return begun
		})
		if m, ok := b.Marker(); b.Control() && ok && !m.Commit {
			delete(aborted, b.ProducerID)
		}
		for _, r := range mirrorcheck.Records(b, x.w.Codec) {
			if r.Offset >= next && (b.Attributes&record.AttrTransactional == 0 || !aborted[b.ProducerID]) {
				list = append(list, r)
			}
		}
		next = max(next, b.NextOffset())
	}
	return list, next
}

// readOwnLogs verifies that no transaction of the former source blocks or hides the records of a promoted topic (oracle
// X4).
func (x *side) readOwnLogs(s *workload.Script) {
	for _, l := range x.model.Logs(x.topics...) {
		x.step = fmt.Sprintf("waiting for the transactions of %s-%d to end", l.Topic, l.ID.Partition)
		s.Insist(l.Settled)
		x.compare(s, "X4", l, l, l.End)
	}
}
