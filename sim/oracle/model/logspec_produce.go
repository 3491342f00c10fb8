package model

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/record"
)

type produceResult = kmsg.ProduceResponseTopicPartition

func (x *LogExchange) produce() kmsg.Response {
	req, actual, resp := x.request().(*kmsg.ProduceRequest), x.actual.(*kmsg.ProduceResponse), &kmsg.ProduceResponse{}
	var brokers, gotBrokers []kmsg.FetchResponseBroker
	for _, b := range actual.Brokers {
		gotBrokers = append(gotBrokers, kmsg.FetchResponseBroker(b))
	}
	for i, t := range req.Topics {
		out := kmsg.ProduceResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for j := range t.Partitions {
			var got produceResult
			if i < len(actual.Topics) && j < len(actual.Topics[i].Partitions) {
				got = actual.Topics[i].Partitions[j]
			}
			name := partitionName{t.Topic, t.TopicID, t.Partitions[j].Partition}
			want := resultFor(x, name, got, func(r *replicaView) produceResult {
				return r.produceTo(name, &t.Partitions[j], &got)
			})
			hint := [2]int32{-1, -1}
			if want.ErrorCode == int16(errcode.NotLeaderOrFollower) && req.Version >= 10 {
				hint = x.leaderHint(name, [2]int32{got.CurrentLeader.LeaderID, got.CurrentLeader.LeaderEpoch}, &brokers,
					&gotBrokers)
			}
			want.CurrentLeader = kmsg.ProduceResponseTopicPartitionCurrentLeader{LeaderID: hint[0],
				LeaderEpoch: hint[1]}
			out.Partitions = append(out.Partitions, want)
		}
		resp.Topics = append(resp.Topics, out)
	}
	for _, b := range brokers {
		resp.Brokers = append(resp.Brokers, kmsg.ProduceResponseBroker(b))
	}
	return resp
}

// lacksTransactionalID reports whether a request has a transactional batch, but no transactional ID. Kafka then rejects
// all of its partitions.
func lacksTransactionalID(req *kmsg.ProduceRequest) bool {
	for i := 0; i < len(req.Topics) && req.TransactionID == nil; i++ {
		for _, p := range req.Topics[i].Partitions {
			b, err := record.ParseHeader(p.Records)
			if err == nil && isTransactional(&b) {
				return true
			}
		}
	}
	return false
}

// mixesProducers reports whether a request has transactional batches of several producers, which Kafka rejects.
func mixesProducers(req *kmsg.ProduceRequest) bool {
	producers := map[record.ProducerID]bool{}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			if b, err := record.ParseHeader(p.Records); err == nil && isTransactional(&b) {
				producers[b.ProducerID] = true
			}
		}
	}
	return len(producers) > 1
}

// produceTo returns the result for one batch.
func (r *replicaView) produceTo(name partitionName, p *kmsg.ProduceRequestTopicPartition, got *produceResult,
) produceResult {
	req, c := r.request().(*kmsg.ProduceRequest), errorCauses{got: got.ErrorCode}
	want := produceResult{Partition: p.Partition, BaseOffset: -1, LogAppendTime: -1, LogStartOffset: -1,
		ErrorMessage: got.ErrorMessage, CurrentLeader: got.CurrentLeader}
	b, err := record.ParseHeader(p.Records)
	if r.topic != nil {
		name.topic = r.topic.Name
	}
	denied := err == nil && isTransactional(&b) && (req.TransactionID == nil ||
		!r.may(kmsg.ACLOperationWrite, kmsg.ACLResourceTypeTransactionalId, *req.TransactionID))
	c.must(denied, errcode.TxnIDAuthorizationFailed)
	c.may(lacksTransactionalID(req), errcode.TxnIDAuthorizationFailed)
	if err == nil && isTransactional(&b) {
		c.may(mixesProducers(req), errcode.InvalidProducerIDMapping)
	}
	switch {
	case c.must(r.topic == nil && req.Version >= 13, errcode.UnknownTopicID):
		t, _ := name.in(r.images[0]) // the topic may have been deleted after the broker found its name
		c.may(t != nil, errcode.UnknownTopicOrPartition)
	case c.must(!r.may(kmsg.ACLOperationWrite, onTopic, name.topic), errcode.TopicAuthorizationFailed):
	case r.part == nil:
		r.hosted(&c)
	default:
		c.must(req.Acks < -1 || req.Acks > 1, errcode.InvalidRequiredAcks)
		c.must(isInternal(name.topic), errcode.InvalidTopicException)
		c.must(r.image.Mirrored(r.topic.ID).ReadOnly(), errcode.PolicyViolation)
		c.may(r.elapsedMs() >= int64(req.TimeoutMillis) && !r.Offline, errcode.RequestTimedOut)
		_, conditional := api.Tagged(&p.UnknownTags, api.TagExpectedOffset)
		c.may(conditional, errcode.OffsetOutOfRange) // oracle registry checks the condition
		if !c.must(err != nil || len(b.Data) != len(p.Records), errcode.InvalidRecord, errcode.CorruptMessage) {
			want.ErrorRecords = r.validate(&c, &b, got)
		}
		c.may(errcode.Code(got.ErrorCode) == errcode.NotEnoughReplicas && r.mayAwaitFirstBatch(),
			errcode.NotEnoughReplicas)
		if r.writable(&c, req.Acks) && c.required == errcode.None {
			r.store(&c, &b, got, &want)
		}
	}
	if want.ErrorCode = c.code(); want.ErrorCode != 0 {
		want.BaseOffset, want.LogAppendTime = -1, -1
		if r.part != nil && r.rules().LogAppendTime && (r.elapsedMs() > 0 || r.reelected() || r.dirFailed) {
			want.LogAppendTime = got.LogAppendTime // the error may have come after the append
		}
	}
	// Kafka reports the log start offset with some errors.
	if req.Version >= 5 && len(r.samples) > 0 && (want.ErrorCode == 0 || got.LogStartOffset >= 0 &&
		want.ErrorCode != int16(errcode.TopicAuthorizationFailed)) {
		want.LogStartOffset = r.within(got.LogStartOffset, (*replicaSample).start)
		if _, exists := r.newest().TopicByID(r.topic.ID); !exists { // no sample has the last state of a deleted log
			want.LogStartOffset = max(want.LogStartOffset, got.LogStartOffset)
		}
	}
	return want
}

// validate applies the rules for the contents of a batch, and returns the records that the response must name
// (KIP-467). The connection has already stamped the batch of a topic that uses LogAppendTime.
func (r *replicaView) validate(c *errorCauses, b *record.Batch, got *produceResult,
) (invalid []kmsg.ProduceResponseTopicPartitionErrorRecord) {
	rules, codec := r.rules(), b.Attributes.Codec()
	c.must(b.Size > rules.MaxMessageBytes, errcode.MessageTooLarge)
	c.may(rules.Compression != record.CodecProducer && rules.Compression != codec, errcode.MessageTooLarge)
	c.must(codec > record.CodecZstd || codec == record.CodecZstd && r.version() < 7, errcode.UnsupportedCompressionType)
	c.must(b.CheckCRC() != nil, errcode.CorruptMessage)
	c.must(b.BaseOffset != 0 || b.Count < 1 || b.LastOffsetDelta != b.Count-1 || b.Control() ||
		b.Idempotent() && (b.BaseSequence < 0 || b.ProducerEpoch < 0) || isTransactional(b) && !b.Idempotent(),
		errcode.InvalidRecord)
	c.must(b.Attributes&record.AttrLogAppendTime != 0 && !rules.LogAppendTime, errcode.InvalidTimestamp)
	isOutside := func(at int64) bool {
		return !rules.LogAppendTime && at != -1 &&
			(r.from.Wall-at > rules.TimestampBeforeMaxMs || at-r.from.Wall > rules.TimestampAfterMaxMs)
	}
	if codec != record.CodecNone && got.ErrorCode == 0 && !rules.Compacted && !isOutside(int64(b.BaseTimestamp)) &&
		!isOutside(int64(b.MaxTimestamp)) {
		return nil // decompression is expensive
	}
	i, malformed := int32(0), c.required != errcode.None
	for it := b.Records(r.logs.codec, nil); it.Next(); i++ {
		outside := isOutside(int64(b.BaseTimestamp) + it.Record.TimestampDelta)
		if c.must(rules.Compacted && it.Record.Key == nil, errcode.InvalidRecord) ||
			c.must(outside, errcode.InvalidTimestamp) {
			invalid = append(invalid, kmsg.ProduceResponseTopicPartitionErrorRecord{RelativeOffset: i})
		}
	}
	code := errcode.Code(got.ErrorCode)
	if r.version() < 8 || code != errcode.InvalidRecord && code != errcode.InvalidTimestamp ||
		len(got.ErrorRecords) == 0 && malformed {
		return nil
	}
	for i := range min(len(invalid), len(got.ErrorRecords)) {
		invalid[i].ErrorMessage = got.ErrorRecords[i].ErrorMessage
	}
	return invalid
}

// writable applies the rules for any append, and reports whether the broker can accept one.
func (r *replicaView) writable(c *errorCauses, acks int16) bool {
	if !r.led(c, -1) {
		return false
	}
	c.may(r.dirFull || r.suspect, errcode.KafkaStorageError)
	c.may(r.adopting, errcode.NotLeaderOrFollower)
	// Replicas that a reassignment adds may or may not count.
	c.may(acks == -1 && (r.replicaFull || r.underMinISR(len(r.part.Replicas))), errcode.NotEnoughReplicas,
		errcode.NotEnoughReplicasAppend)
	return !c.must(acks == -1 && r.underMinISR(len(r.part.Replicas)-len(r.part.Adding)), errcode.NotEnoughReplicas)
}

// appended returns the first matching batch that the leader has appended to this replica during the request, or nil.
func (r *replicaView) appended(matches func(*record.Batch) bool) *record.Batch {
	for _, a := range r.logs.appends[r.appends:] {
		if a.id == r.id && matches(a.Batch) {
			return a.Batch
		}
	}
	return nil
}

// committed reports whether the high watermark may have reached an offset. A former leader may have truncated or
// deleted its log since.
func (r *replicaView) committed(end int64) bool {
	return r.within(end, (*replicaSample).highWatermark) >= end || r.reelected()
}

// store applies the rules for a valid batch. It must have been appended, or repeat one of its producer's last batches.
func (r *replicaView) store(c *errorCauses, b *record.Batch, got, want *produceResult) {
	req := r.request().(*kmsg.ProduceRequest)
	states := []producerState{unknownProducer()}
	if b.Idempotent() {
		states = r.producerStates(int64(b.ProducerID))
	}
	appendTime, verified := r.from.Wall, !isTransactional(b)
	for _, p := range states {
		first, duplicate := p.original(b)
		if duplicate && (want.BaseOffset < 0 || first.offset == got.BaseOffset) {
			want.BaseOffset, appendTime = first.offset, first.timestamp
		}
		// A new producer waits while the others use the memory for producer state.
		c.may(b.Idempotent() && !p.known && len(r.producers) > 0 && r.limitsProducers,
			errcode.NotEnoughReplicas)
		rejection := p.rejection(b)
		c.may(!duplicate && rejection != errcode.None, r.rejections(&p, b)...)
		c.may(rejection == errcode.OutOfOrderSequenceNumber && r.has(CutOff), errcode.NotLeaderOrFollower)
		if isTransactional(b) && !duplicate && (p.first < 0 || p.epoch != b.ProducerEpoch) {
			r.verification(c, b, &p)
		}
	}
	a := r.appended(func(a *record.Batch) bool { return int64(a.BaseOffset) == got.BaseOffset && isSameBatch(a, b) })
	if a != nil && (want.BaseOffset != got.BaseOffset || !b.Idempotent()) {
		want.BaseOffset, appendTime = got.BaseOffset, int64(a.MaxTimestamp)
	}
	if r.rules().LogAppendTime {
		want.LogAppendTime = appendTime
	}
	if !verified {
		verified = r.logs.cluster.Partial || !r.logs.host.Settings(r.image).Verifies && req.Version < 12 || a == nil ||
			slices.ContainsFunc(r.spans, func(s txnSpan) bool {
				return s.producer == int64(b.ProducerID) && s.first < got.BaseOffset && s.marker > got.BaseOffset
			}) || r.logs.cluster.joined[txnMember{*req.TransactionID, int64(b.ProducerID), b.ProducerEpoch,
			partitionName{topic: r.topic.Name, partition: r.id.Partition}}]
	}
	switch {
	case want.BaseOffset < 0 && states[0].rejection(b) != errcode.None:
		c.required = r.rejections(&states[0], b)[0]
	case r.lacksFirstBatch(b, got.BaseOffset):
		c.required = errcode.NotEnoughReplicas
	case !verified:
		c.required = errcode.InvalidTxnState
	case want.BaseOffset < 0:
		want.BaseOffset = r.End
		if want.BaseOffset == got.BaseOffset { // the broker has appended something else there, or nothing
			want.BaseOffset = -1
		}
	case req.Acks == -1 && !r.committed(want.BaseOffset+int64(b.Count)):
		c.required = errcode.RequestTimedOut
	}
}

// verification allows the errors with which a coordinator can reject the first batch of a transaction (KIP-890).
func (r *replicaView) verification(c *errorCauses, b *record.Batch, p *producerState) {
	version := r.version()
	if !r.logs.host.Settings(r.image).Verifies && version < 12 {
		return
	}
	c.may(true, errcode.InvalidProducerEpoch, errcode.InvalidProducerIDMapping, errcode.NotEnoughReplicas)
	c.may(version < 11, errcode.InvalidTxnState)
	c.may(version == 11, errcode.TransactionAbortable)
	c.may(version >= 12, errcode.ConcurrentTransactions)
	c.may(!p.known && b.BaseSequence != 0, errcode.OutOfOrderSequenceNumber)
	c.may(!p.known && b.BaseSequence != 0 && r.has(CutOff), errcode.NotLeaderOrFollower)
}

// isSameBatch reports whether a stored batch is the one that a producer sent. The broker may change the compression.
func isSameBatch(stored, sent *record.Batch) bool {
	return stored.ProducerID == sent.ProducerID && stored.ProducerEpoch == sent.ProducerEpoch &&
		stored.BaseSequence == sent.BaseSequence && stored.Count == sent.Count &&
		stored.BaseTimestamp == sent.BaseTimestamp &&
		(stored.Attributes.Codec() != sent.Attributes.Codec() || stored.CRC == sent.CRC)
}
