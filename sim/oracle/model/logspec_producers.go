package model

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

// This file models the state that a partition keeps for each producer (KIP-98), and the requests that describe it and
// end its transactions.

// producerState is what a partition knows about a producer.
type producerState struct {
	known       bool
	epoch       int16
	count       int
	batches     [5]rememberedBatch // oldest first
	first       int64              // the first offset of the open transaction, or -1
	coordinator int32              // the coordinator epoch of the last marker, or -1
	markedAt    int64              // the timestamp of the last batch if that is a marker, or -1
}

type rememberedBatch struct {
	firstSequence, lastSequence int32
	offset, timestamp           int64
}

// producerVersion holds the states that a producer may have after one of its batches. There are several if it may have
// expired before that batch.
type producerVersion struct {
	id, usedAt int64
	states     []producerState
}

func unknownProducer() producerState { return producerState{first: -1, coordinator: -1, markedAt: -1} }

// producer returns the states that a producer may have now.
func (l *LogState) producer(log *replicaLog, id int64) []producerState {
	for _, v := range slices.Backward(log.producers) {
		if v.id == id {
			return l.orExpired(v)
		}
	}
	return []producerState{unknownProducer()}
}

// orExpired adds the unknown state if the producer has no open transaction, and has been idle for long enough.
func (l *LogState) orExpired(v producerVersion) []producerState {
	if len(v.states) == 0 { // an invalid marker can name the ID -1 of batches without a producer
		return []producerState{unknownProducer()}
	}
	if v.states[0].first < 0 && l.elapsed-v.usedAt >= l.expiryMs {
		return append(slices.Clip(v.states), unknownProducer())
	}
	return v.states
}

// producerStates returns the states that a producer may have had while the core was handling the request.
func (r *replicaView) producerStates(id int64) []producerState {
	states := r.logs.producer(&r.replicaLog, id)
	for _, a := range r.logs.appends[r.appends:] {
		if a.id == r.id && int64(a.ProducerID) == id {
			states = slices.Concat(states, r.logs.orExpired(a.producer))
		}
	}
	return states
}

func (p *producerState) remember(b rememberedBatch) {
	if p.count == len(p.batches) {
		p.count = copy(p.batches[:], p.batches[1:])
	}
	p.batches[p.count] = b
	p.count++
}

func lastSequence(b *record.Batch) int32 {
	if b.BaseSequence < 0 {
		return -1
	}
	return (b.BaseSequence + b.LastOffsetDelta) & math.MaxInt32
}

func (p *producerState) apply(b *record.Batch) {
	if !p.known || p.epoch != b.ProducerEpoch {
		p.known, p.epoch, p.count, p.batches = true, b.ProducerEpoch, 0, [5]rememberedBatch{}
	}
	if m, ok := b.Marker(); ok {
		p.first, p.coordinator, p.markedAt = -1, m.CoordinatorEpoch, int64(b.MaxTimestamp)
	} else if !b.Control() {
		p.remember(rememberedBatch{b.BaseSequence, lastSequence(b), int64(b.BaseOffset), int64(b.MaxTimestamp)})
		if p.markedAt = -1; p.first < 0 && isTransactional(b) {
			p.first = int64(b.BaseOffset)
		}
	}
}

// original returns the remembered batch that b repeats.
func (p *producerState) original(b *record.Batch) (rememberedBatch, bool) {
	i := slices.IndexFunc(p.batches[:p.count], func(a rememberedBatch) bool {
		return p.epoch == b.ProducerEpoch && a.firstSequence == b.BaseSequence && a.lastSequence == lastSequence(b)
	})
	return p.batches[max(i, 0)], i >= 0
}

// nextSequence returns the sequence number with which a batch must start.
func (p *producerState) nextSequence(b *record.Batch) int32 {
	if p.count == 0 || p.epoch != b.ProducerEpoch {
		return 0
	}
	return (p.batches[p.count-1].lastSequence + 1) & math.MaxInt32
}

// rejection returns the error for a batch that is not a duplicate. An unknown producer may start with any sequence,
// but see lacksFirstBatch.
func (p *producerState) rejection(b *record.Batch) errcode.Code {
	switch {
	case !p.known:
	case b.ProducerEpoch < p.epoch:
		return errcode.InvalidProducerEpoch
	case b.BaseSequence != p.nextSequence(b):
		return errcode.OutOfOrderSequenceNumber
	case p.first >= 0 && !isTransactional(b):
		return errcode.InvalidTxnState
	}
	return errcode.None
}

func (p *producerState) admits(b *record.Batch) bool {
	_, duplicate := p.original(b)
	return !duplicate && p.rejection(b) == errcode.None
}

type activeProducer = kmsg.DescribeProducersResponseTopicPartitionActiveProducer

func (x *LogExchange) describeProducers() kmsg.Response {
	type result = kmsg.DescribeProducersResponseTopicPartition
	type topic = kmsg.DescribeProducersResponseTopic
	resp := &kmsg.DescribeProducersResponse{}
	for _, t := range x.request().(*kmsg.DescribeProducersRequest).Topics {
		out := topic{Topic: t.Topic}
		actual := firstWhere(x.actual.(*kmsg.DescribeProducersResponse).Topics, func(a topic) bool {
			return a.Topic == t.Topic
		})
		for _, index := range t.Partitions {
			got := firstWhere(actual.Partitions, func(a result) bool { return a.Partition == index })
			name := partitionName{topic: t.Topic, partition: index}
			out.Partitions = append(out.Partitions, resultFor(x, name, got, func(r *replicaView) result {
				c, want := errorCauses{got: got.ErrorCode}, result{Partition: index, ErrorMessage: got.ErrorMessage}
				_ = c.must(missingTopic(t.Topic) == int16(errcode.InvalidTopicException),
					errcode.InvalidTopicException) ||
					c.must(!x.may(kmsg.ACLOperationRead, onTopic, t.Topic), errcode.TopicAuthorizationFailed) ||
					r.hosted(&c)
				if want.ErrorCode = c.code(); want.ErrorCode == 0 {
					want.ErrorMessage, want.ActiveProducers = nil, r.activeProducers(got.ActiveProducers)
				}
				return want
			}))
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp
}

// activeProducers returns the producers of a replica by ID. Of the states that one may have, it prefers that in got.
func (r *replicaView) activeProducers(got []activeProducer) (list []activeProducer) {
	var ids []int64
	for _, v := range r.producers {
		ids = append(ids, v.id)
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		at := slices.IndexFunc(got, func(a activeProducer) bool { return a.ProducerID == id })
		states := r.logs.producer(&r.replicaLog, id)
		if at < 0 && !states[len(states)-1].known {
			continue
		}
		var want activeProducer
		for _, p := range filtered(states, func(p *producerState) bool { return p.known }) {
			want = activeProducer{ProducerID: id, ProducerEpoch: int32(p.epoch), LastSequence: -1, LastTimestamp: -1,
				CoordinatorEpoch: p.coordinator, CurrentTxnStartOffset: p.first}
			if p.count > 0 {
				want.LastSequence, want.LastTimestamp = p.batches[p.count-1].lastSequence,
					p.batches[p.count-1].timestamp
			}
			if at >= 0 && p.markedAt >= 0 && got[at].LastTimestamp == p.markedAt {
				want.LastTimestamp = p.markedAt // Kafka counts a marker as the last write, and Odradek does not
			}
			if at >= 0 && format(want) == format(got[at]) {
				break
			}
		}
		list = append(list, want)
	}
	return list
}

func (x *LogExchange) writeTxnMarkers() kmsg.Response {
	type result = kmsg.WriteTxnMarkersResponseMarkerTopicPartition
	type topic = kmsg.WriteTxnMarkersResponseMarkerTopic
	resp, actual := &kmsg.WriteTxnMarkersResponse{}, x.actual.(*kmsg.WriteTxnMarkersResponse).Markers
	allowed := x.may(kmsg.ACLOperationAlter, onCluster, clusterName) ||
		x.may(kmsg.ACLOperationClusterAction, onCluster, clusterName)
	for i, m := range x.request().(*kmsg.WriteTxnMarkersRequest).Markers {
		marker := kmsg.WriteTxnMarkersResponseMarker{ProducerID: m.ProducerID}
		for j, t := range m.Topics {
			out := topic{Topic: t.Topic}
			for k, index := range t.Partitions {
				var got result
				if i < len(actual) && j < len(actual[i].Topics) && k < len(actual[i].Topics[j].Partitions) {
					got = actual[i].Topics[j].Partitions[k]
				}
				name := partitionName{topic: t.Topic, partition: index}
				out.Partitions = append(out.Partitions, resultFor(x, name, got, func(r *replicaView) result {
					c := errorCauses{got: got.ErrorCode}
					if !c.must(!allowed, errcode.ClusterAuthorizationFailed) && r.writable(&c, -1) {
						r.writeMarker(&c, &m)
					}
					return result{Partition: index, ErrorCode: c.code()}
				}))
			}
			marker.Topics = append(marker.Topics, out)
		}
		resp.Markers = append(resp.Markers, marker)
	}
	return resp
}

// writeMarker applies the rules for one marker. With transaction version 2, each marker has a new epoch, so any other
// one is a retry.
func (r *replicaView) writeMarker(c *errorCauses, m *kmsg.WriteTxnMarkersRequestMarker) {
	c.may(r.elapsedMs() >= 1000, errcode.RequestTimedOut)
	c.may(r.topic.Name == coordinatorTopics[0], errcode.NotLeaderOrFollower) // the group coordinator may be loading
	accepted := r.image.Mirrored(r.topic.ID).ReadOnly()                      // a mirror ignores local transactions
	is := func(b *record.Batch) bool {
		marker, ok := b.Marker()
		return ok && int64(b.ProducerID) == m.ProducerID && b.ProducerEpoch == m.ProducerEpoch &&
			marker == record.Marker{Commit: m.Committed, CoordinatorEpoch: m.CoordinatorEpoch}
	}
	a := r.appended(is)
	if i := slices.IndexFunc(r.batches, is); a != nil && i >= 0 &&
		!slices.ContainsFunc(r.spans, func(s txnSpan) bool { return s.marker == int64(a.BaseOffset) }) {
		a = r.batches[i] // a repeated marker that ends no transaction waits only for the original
	}
	for _, p := range r.producerStates(m.ProducerID) {
		fenced, stale := m.CoordinatorEpoch < p.coordinator, p.known && m.ProducerEpoch < p.epoch
		retry := m.TransactionVersion >= 2 && p.known && m.ProducerEpoch <= p.epoch
		c.may(fenced, errcode.TransactionCoordinatorFenced)
		c.may(stale, errcode.InvalidProducerEpoch)
		accepted = accepted || !fenced && (retry || !stale && a != nil && r.committed(int64(a.NextOffset())))
	}
	if !accepted && c.required == errcode.None {
		c.required = errcode.RequestTimedOut
	}
}
