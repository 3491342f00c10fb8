package workload

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// In runs with unusual values, the probers use counters near their limits, and the optional fields that ordinary
// clients leave empty.

// newProducer returns the state of a producer without a transactional ID. It chooses its own epoch and sequences.
func (p *logProber) newProducer(id int64) probedProducer {
	q := probedProducer{id: id, epoch: 1}
	if p.w.Opt.Unusual {
		q.epoch = scenario.Pick[int16](&p.rng, 1, math.MaxInt16-2)
		q.sequence = [2]int32{math.MaxInt32 - int32(1+p.rng.IntN(4)), scenario.Pick[int32](&p.rng, 0, 1<<16-2)}
	}
	return q
}

// laterSequence returns the later of two sequence numbers that are close to each other, also across the wrap.
func laterSequence(a, b int32) int32 {
	if (b-a)&math.MaxInt32 < 1<<30 {
		return b
	}
	return a
}

// farOffset returns an offset that is far beyond the end of every log, or negative.
func farOffset(rng *prng.Source) int64 {
	return scenario.Pick[int64](rng, -1, 1<<31, 1<<32+7, 1<<53+1, math.MaxInt64)
}

// makeUnusual returns the request with some changes, or one that commits offsets in the prober's transaction.
func (p *logProber) makeUnusual(req kmsg.Request) kmsg.Request {
	switch q := req.(type) {
	case *kmsg.ProduceRequest:
		if t := &q.Topics[0]; len(p.sent) > 0 && t.Partitions[0].Partition == 0 && p.rarely() {
			t.Partitions = append(t.Partitions,
				kmsg.ProduceRequestTopicPartition{Partition: 1, Records: scenario.Pick(&p.rng, p.sent...)})
		}
	case *kmsg.DescribeLogDirsRequest:
		// Compaction then meets records without a key. In a cluster, the replicas could stay different.
		if policy := scenario.Pick(&p.rng, "delete", "compact"); p.w.Alone() {
			return requests.AlterTopic(cluster.ProbedLogTopic, "cleanup.policy", policy)
		}
	case *kmsg.ListTransactionsRequest:
		if p.mayCommitOffsets() {
			return p.commitOffset()
		}
	}
	return req
}

// mayCommitOffsets reports whether the run allows a group, and the coordinator would end its transaction.
func (p *logProber) mayCommitOffsets() bool {
	_, grouped := p.img.Topic(config.GroupsTopic)
	return grouped && !p.w.Opt.Mirror.Enabled && p.line.Ch.Node.Cfg.At(p.img).VerifiesTransactions
}

func (p *logProber) commitOffset() kmsg.Request {
	q, at := p.producer[1], p.partition(true)
	return &kmsg.TxnOffsetCommitRequest{TransactionalID: p.id, Group: p.id, Generation: -1, ProducerID: max(q.id, 0),
		ProducerEpoch: max(near(p, q.epoch), 0), Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: at.Name,
			TopicID: at.ID, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Partition: at.index,
				Offset: farOffset(&p.rng), LeaderEpoch: at.passed}}}}}
}

// makeUnusual changes some fields of a request.
func (p *groupProber) makeUnusual(req kmsg.Request) {
	switch q := req.(type) {
	case *kmsg.OffsetCommitRequest:
		if at := &q.Topics[0].Partitions[0]; p.flag() {
			at.Offset, at.LeaderEpoch = farOffset(&p.rng), scenario.Pick[int32](&p.rng, -1, 1<<16, math.MaxInt32)
		}
		q.Group = usually(p, q.Group, probedGroup+"c", probedGroup+"d")
	case *kmsg.JoinGroupRequest:
		p.varyJoin(q)
	case *kmsg.SyncGroupRequest:
		q.ProtocolType = usually(p, q.ProtocolType, nil, new("connect"))
	case *kmsg.LeaveGroupRequest:
		if p.flag() {
			q.Members = []kmsg.LeaveGroupRequestMember{{InstanceID: scenario.Pick(&p.rng, new("i"), new("j")),
				MemberID: scenario.Pick(&p.rng, "", "", "stranger")}}
		}
	case *kmsg.ConsumerGroupHeartbeatRequest:
		q.InstanceID = usually(p, q.InstanceID, q.InstanceID, new(""))
		q.SubscribedTopicNames = usually(p, q.SubscribedTopicNames, nil, []string{})
		q.SubscribedTopicRegex = usually(p, q.SubscribedTopicRegex, new("(t|probed).{1,9}"), new("none"))
	case *kmsg.ShareGroupHeartbeatRequest:
		q.SubscribedTopicNames = usually(p, q.SubscribedTopicNames, []string{})
	case *kmsg.StreamsGroupHeartbeatRequest:
		p.varyStreamsHeartbeat(q)
	}
}

// varyJoin makes a member report the partitions that it owns, as a cooperative consumer does.
func (p *groupProber) varyJoin(q *kmsg.JoinGroupRequest) {
	if p.flag() {
		subscription := kmsg.ConsumerMemberMetadata{Version: int16(scenario.Between(&p.rng, 1, 3)), Topics: p.topics,
			Generation: p.generation, OwnedPartitions: []kmsg.ConsumerMemberMetadataOwnedPartition{
				{Topic: p.topics[0], Partitions: []int32{int32(p.rng.IntN(2))}}}}
		for i := range q.Protocols {
			q.Protocols[i].Metadata = subscription.AppendTo(nil)
		}
	}
}

func (p *groupProber) varyStreamsHeartbeat(q *kmsg.StreamsGroupHeartbeatRequest) {
	q.ShutdownApplication = p.rarely()
	if p.rng.IntN(4) == 0 {
		offsets := []kmsg.TaskOffset{{SubtopologyID: "0", Offset: farOffset(&p.rng)},
			{SubtopologyID: "0", Partition: 1, Offset: 5}}
		q.TaskOffsets, q.TaskEndOffsets = offsets, offsets[1:]
	}
	if p.rarely() {
		q.ClientTags = []kmsg.StreamsGroupHeartbeatRequestClientTag{{Key: "a", Value: "1"}, {Key: "k", Value: p.name}}
	}
}

// timestamp returns a time since the start of the run, which is far from it in some runs with unusual values.
func (p *logProber) timestamp() record.UnixMillis {
	elapsed := record.UnixMillis(p.rng.N(uint64(p.w.Now/Millisecond) + 1))
	return scenario.WallBase + elapsed + p.w.Opt.TimestampError(&p.rng)
}
