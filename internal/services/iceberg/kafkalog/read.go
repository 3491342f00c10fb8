package kafkalog

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/internal/services/iceberg/rows"
	"odradek/internal/services/iceberg/writer"
)

// A broker returns the first batch of a response whole, so the sizes do not limit the size of a record.
const (
	fetchBytes     = 8 << 20
	partitionBytes = 2 << 20
	bytesPerOffset = 32 << 10 // keeps a fetch of a few records small
	fetchWaitMs    = 500
	// downloadRounds bounds the fetches that return nothing while the leader downloads a tiered segment.
	downloadRounds = 12
)

// reader holds the state of one call of Read.
type reader struct {
	*Log
	each    func(*rows.Record) error
	record  rows.Record
	scratch []byte
	pending bool // a leader has records that it has not returned
}

// Read implements writer.Log. It holds one response in memory at a time.
func (l *Log) Read(ctx context.Context, from []writer.Position, each func(*rows.Record) error) ([]writer.Position,
	error) {
	next, byLeader := slices.Clone(from), map[int32][]*writer.Position{}
	var leaders []int32
	for i, at := range next {
		if int(at.Partition) >= len(l.leaders) {
			return nil, l.failure("Fetch", at.Partition, errcode.UnknownTopicOrPartition)
		}
		leader := l.leaders[at.Partition]
		if byLeader[leader] == nil {
			leaders = append(leaders, leader)
		}
		byLeader[leader] = append(byLeader[leader], &next[i])
	}
	r := reader{Log: l, each: each, pending: true}
	for round := 0; round < downloadRounds && r.pending && slices.Equal(next, from); round++ {
		r.pending = false
		for _, leader := range leaders {
			if err := r.fetch(ctx, leader, byLeader[leader]); err != nil {
				return nil, err
			}
		}
	}
	return next, nil
}

func (r *reader) fetch(ctx context.Context, leader int32, positions []*writer.Position) error {
	topic, byPartition := kmsg.FetchRequestTopic{Topic: r.cfg.Topic, TopicID: r.id}, map[int32]*writer.Position{}
	for _, at := range positions {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.CurrentLeaderEpoch = at.Partition, at.Offset, at.LeaderEpoch
		p.PartitionMaxBytes = int32(min(max(at.Until-at.Offset, 1), partitionBytes/bytesPerOffset)) * bytesPerOffset
		topic.Partitions, byPartition[at.Partition] = append(topic.Partitions, p), at
	}
	req := kmsg.NewPtrFetchRequest()
	req.ReplicaID, req.SessionEpoch, req.IsolationLevel = -1, -1, readCommitted
	req.MinBytes, req.MaxBytes, req.MaxWaitMillis = 1, fetchBytes, fetchWaitMs
	req.Topics = []kmsg.FetchRequestTopic{topic}
	body, err := r.send(ctx, proto.Broker(leader), req)
	if err != nil {
		return err
	}
	resp := body.(*kmsg.FetchResponse)
	if resp.ErrorCode != 0 {
		return r.failure("Fetch", -1, errcode.Code(resp.ErrorCode))
	}
	for _, t := range resp.Topics {
		for i := range t.Partitions {
			p := &t.Partitions[i]
			at := byPartition[p.Partition]
			if p.ErrorCode != 0 || at == nil {
				return r.failure("Fetch", p.Partition, errcode.Code(p.ErrorCode))
			}
			if err := r.readPartition(at, p); err != nil {
				return fmt.Errorf("offset %d of %s-%d: %w", at.Offset, r.cfg.Topic, at.Partition, err)
			}
			r.pending = r.pending || at.Offset < min(at.Until, p.LastStableOffset)
		}
	}
	return nil
}

// readPartition passes on the committed records of a response, and advances the position.
func (r *reader) readPartition(at *writer.Position, p *kmsg.FetchResponseTopicPartition) error {
	aborted, aborting := slices.Clone(p.AbortedTransactions), map[record.ProducerID]bool{}
	slices.SortFunc(aborted, func(a, b kmsg.FetchResponseTopicPartitionAbortedTransaction) int {
		return cmp.Compare(a.FirstOffset, b.FirstOffset)
	})
	batches := record.StoredBatches(p.RecordBatches)
	for at.Offset < at.Until && batches.Next() {
		b := &batches.Batch
		if err := b.CheckCRC(); err != nil {
			return err
		}
		for ; len(aborted) > 0 && aborted[0].FirstOffset <= int64(b.LastOffset()); aborted = aborted[1:] {
			aborting[record.ProducerID(aborted[0].ProducerID)] = true
		}
		if b.Control() {
			delete(aborting, b.ProducerID)
		} else if !aborting[b.ProducerID] || b.Attributes&record.AttrTransactional == 0 {
			if err := r.readBatch(at, b); err != nil {
				return err
			}
		}
		at.Offset = max(at.Offset, min(int64(b.NextOffset()), at.Until))
	}
	return batches.Err()
}

func (r *reader) readBatch(at *writer.Position, b *record.Batch) error {
	if err := b.Resolve(r.cfg.Codec); err != nil {
		return err
	}
	if want := min(8*int(b.Size), partitionBytes); b.Attributes.Codec() != record.CodecNone && cap(r.scratch) < want {
		r.scratch = make([]byte, 0, 2*want)
	}
	records := b.Records(r.cfg.Codec, r.scratch)
	for records.Next() {
		in := &records.Record
		offset := int64(b.BaseOffset) + int64(in.OffsetDelta)
		if offset < at.Offset || offset >= at.Until {
			continue
		}
		headers := slices.Grow(r.record.Headers[:0], len(in.Headers))[:len(in.Headers)]
		for i, h := range in.Headers {
			if headers[i].Key != string(h.Key) { // consecutive records usually have the same keys
				headers[i].Key = string(h.Key)
			}
			headers[i].Value = h.Value
		}
		r.record = rows.Record{Partition: at.Partition, Offset: offset, Timestamp: int64(b.Timestamp(in)),
			Key: in.Key, Value: in.Value, Headers: headers}
		if err := r.each(&r.record); err != nil {
			return err
		}
	}
	return records.Err()
}
