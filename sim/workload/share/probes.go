package share

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/api"
	"odradek/core/config"
	"odradek/sim/clock"
	"odradek/sim/scenario"
)

// This file generates the unusual and invalid requests with which the reference model is compared.

// vary changes one field of a valid request.
func (r *rawWorker) vary(q *kmsg.ShareFetchRequest) {
	rng, topic := r.Random(), &q.Topics[0]
	p := &topic.Partitions[0]
	if len(p.AcknowledgementBatches) > 0 && r.oneIn(2) {
		b := &p.AcknowledgementBatches[0]
		next := *b
		switch next.AcknowledgeTypes = []int8{int8(proto.AckAccept)}; rng.IntN(5) {
		case 0: // the second batch follows, overlaps or precedes the first
			next.FirstOffset = b.LastOffset + int64(scenario.Between(rng, -2, 1))
			next.LastOffset = next.FirstOffset
			p.AcknowledgementBatches = append(p.AcknowledgementBatches, next)
		case 1:
			b.AcknowledgeTypes[0] = scenario.Pick[int8](rng, -1, 5, int8(proto.AckRenew))
		case 2:
			b.AcknowledgeTypes = scenario.Pick(rng, nil, next.AcknowledgeTypes, append(b.AcknowledgeTypes, 1))
		default:
			next.LastOffset += int64(scenario.Pick(rng, -1, 1, 200))
			*b = next
		}
		return
	}
	switch rng.IntN(9) {
	case 0:
		q.ShareSessionEpoch += scenario.Pick[int32](rng, -2, -1, 1)
	case 1:
		q.MemberID = scenario.Pick(rng, nil, new(""), new(strings.Repeat("m", 37)))
	case 2:
		q.GroupID = nil
	case 3:
		q.ShareAcquireMode = scenario.Pick[int8](rng, -1, 2)
	case 4:
		q.IsRenewAck = !q.IsRenewAck
	case 5:
		topic.TopicID[0]++
	case 6:
		p.Partition = scenario.Pick(rng, -1, r.opt.Partitions)
	case 7:
		q.ForgottenTopicsData = []kmsg.ShareFetchRequestForgottenTopicsData{
			{TopicID: r.topicID, Partitions: []int32{-1, int32(rng.IntN(int(r.opt.Partitions))), r.opt.Partitions}}}
	default:
		*scenario.Pick(rng, &q.MinBytes, &q.MaxWaitMillis, &q.MaxRecords, &q.MaxBytes) = 0
	}
}

// asAcknowledge returns a ShareAcknowledge request with the acknowledgements of a ShareFetch request.
func asAcknowledge(q *kmsg.ShareFetchRequest) kmsg.Request {
	from := q.Topics[0].Partitions[0]
	p := kmsg.ShareAcknowledgeRequestTopicPartition{Partition: from.Partition}
	for _, b := range from.AcknowledgementBatches {
		p.AcknowledgementBatches = append(p.AcknowledgementBatches,
			kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch(b))
	}
	return &kmsg.ShareAcknowledgeRequest{GroupID: q.GroupID, MemberID: q.MemberID, IsRenewAck: q.IsRenewAck,
		ShareSessionEpoch: q.ShareSessionEpoch, Topics: []kmsg.ShareAcknowledgeRequestTopic{
			{TopicID: q.Topics[0].TopicID, Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{p}}}}
}

// guest is the user without super-user permissions. A client connects as this user if its name ends with it.
const guest = "guest"

// startGuest starts clients whose requests the brokers must deny: for the cluster, for the group, or for the topic.
func (q *shareWorkload) startGuest() {
	q.startStateProber("state" + guest)
	r := &rawWorker{ShareWorker: q.opt.Workers[0], broker: 1}
	r.launch(q, guest, proto.Config{}, r)
	r.after(clock.Second, r.step)
}

// startStateProber sends random requests to the share coordinators, for a group without members.
func (q *shareWorkload) startStateProber(name string) {
	s := &script{}
	s.launch(q, name, proto.Config{}, s)
	var step func()
	wait := func(*proto.Completion) { s.after(100*clock.Millisecond, step) }
	step = func() {
		if !q.inFaultPhase() {
			s.Kill()
			return
		}
		broker := int32(1)
		if leader, _, ok := q.w.Leads(config.ShareStateTopic, 0); ok && !s.oneIn(10) {
			broker = int32(leader.Self())
		}
		s.call(proto.Operation{Request: s.stateRequest(), Target: proto.Broker(broker), OneTry: true}, wait)
	}
	wait(nil)
}

func (s *script) stateRequest() kmsg.Request {
	rng, group, topic, index := s.Random(), "probed-state", s.topicID, int32(0)
	epoch := func() int32 { return scenario.Pick[int32](rng, -1, 0, 1, 1, 1, 1, 1, 1, 1, 2) }
	offset := func() int64 { return int64(scenario.Between(rng, -1, 12)) }
	var fence kmsg.Tags
	if s.oneIn(2) { // a topic ID, an epoch and an offset
		fence.Set(api.TagFence, slices.Concat([]byte{scenario.Pick[byte](rng, 1, 1, 2)}, make([]byte, 18),
			[]byte{byte(rng.IntN(2))}, make([]byte, 7), []byte{byte(rng.IntN(2))}))
	}
	switch rng.IntN(20) {
	case 0:
		group = ""
	case 1:
		topic[0]++
	case 2, 3:
		index = scenario.Pick(rng, -1, 1, s.opt.Partitions)
	}
	switch n := rng.IntN(12); {
	case n < 2:
		return &kmsg.InitializeShareGroupStateRequest{GroupID: group, UnknownTags: fence,
			Topics: []kmsg.InitializeShareGroupStateRequestTopic{{TopicID: topic,
				Partitions: []kmsg.InitializeShareGroupStateRequestTopicPartition{
					{Partition: index, StateEpoch: epoch(), StartOffset: offset()}}}}}
	case n < 3:
		return &kmsg.DeleteShareGroupStateRequest{GroupID: group, UnknownTags: fence,
			Topics: []kmsg.DeleteShareGroupStateRequestTopic{{TopicID: topic,
				Partitions: []kmsg.DeleteShareGroupStateRequestTopicPartition{{Partition: index}}}}}
	case n < 4:
		return &kmsg.ReadShareGroupStateSummaryRequest{GroupID: group,
			Topics: []kmsg.ReadShareGroupStateSummaryRequestTopic{{TopicID: topic,
				Partitions: []kmsg.ReadShareGroupStateSummaryRequestTopicPartition{{Partition: index}}}}}
	case n < 7:
		return &kmsg.ReadShareGroupStateRequest{GroupID: group, Topics: []kmsg.ReadShareGroupStateRequestTopic{
			{TopicID: topic, Partitions: []kmsg.ReadShareGroupStateRequestTopicPartition{
				{Partition: index, LeaderEpoch: epoch(), UnknownTags: fence}}}}}
	}
	p := kmsg.WriteShareGroupStateRequestTopicPartition{Partition: index, StateEpoch: epoch(), LeaderEpoch: epoch(),
		StartOffset: offset(), DeliveryCompleteCount: epoch(), UnknownTags: fence}
	for range rng.IntN(4) {
		first := offset()
		p.StateBatches = append(p.StateBatches, kmsg.WriteShareGroupStateRequestTopicPartitionStateBatch{
			FirstOffset: first, LastOffset: first + offset(), DeliveryState: scenario.Pick[int8](rng, 0, 2, 4),
			DeliveryCount: int16(1 + rng.IntN(3))})
	}
	return &kmsg.WriteShareGroupStateRequest{GroupID: group, Topics: []kmsg.WriteShareGroupStateRequestTopic{
		{TopicID: topic, Partitions: []kmsg.WriteShareGroupStateRequestTopicPartition{p}}}}
}
