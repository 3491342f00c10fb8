package workload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// coordinatorFuzzer sends the requests of group members and transactional producers to coordinators, in any version and
// in random order. It uses the IDs and epochs that it last received, or values close to them. It pipelines requests,
// and sometimes disconnects before the responses. Two fuzzers share one group and one transactional ID.
//
// The model checks the responses. Other clients must make progress, and no request may be left waiting at the end.
type coordinatorFuzzer struct {
	pacing
	client *Client
	line   *Line
	rng    prng.Source
	burst  int // remaining requests of the current burst

	member     string
	generation int32
	producer   int64
	epoch      int16
}

// fuzzerName is both the fuzzers' group and their transactional ID.
const fuzzerName = "odd"

func (c *Client) addCoordinatorFuzzer(i int) {
	s := &coordinatorFuzzer{client: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForMeddlers+scenario.Purpose(i)),
		generation: -1}
	s.line = c.add(fmt.Sprint("x", i), s)
	s.line.to = func() string { return scenario.Pick(&s.rng, c.W.Bootstrap()...) }
}

func (s *coordinatorFuzzer) Poll(now Time) kmsg.Request {
	w := s.client.W
	if s.burst == 0 {
		if now < s.nextAt || !s.client.known || w.Phase != cluster.PhaseSafety {
			return nil
		}
		s.burst, s.nextAt = scenario.Between(&s.rng, 1, 4), now+Time(s.rng.N(uint64(300*Millisecond)))
	}
	if s.burst--; s.burst == 0 && len(s.line.asked) > 0 && s.rng.IntN(3) == 0 {
		w.Reach(mark.AnswerUnread)
		s.line.drop("it has lost interest")
		return nil
	}
	if w.Opt.Txns.Version > 0 && s.rng.IntN(3) > 0 {
		return s.asProducer()
	}
	return s.asMember()
}

func (s *coordinatorFuzzer) version(low, high int) int16 {
	return int16(scenario.Between(&s.rng, low, high))
}

// jitter returns 0 most of the time, and otherwise -1 or 1.
func (s *coordinatorFuzzer) jitter() int16 {
	return scenario.Pick[int16](&s.rng, 0, 0, 0, 0, 0, 0, -1, 1)
}

func (s *coordinatorFuzzer) asMember() kmsg.Request {
	generation := s.generation + int32(s.jitter())
	switch s.rng.IntN(7) {
	case 0, 1:
		meta := kmsg.NewConsumerMemberMetadata()
		return &kmsg.JoinGroupRequest{Version: s.version(0, 9), Group: fuzzerName,
			MemberID:             scenario.Pick(&s.rng, s.member, s.member, ""),
			SessionTimeoutMillis: 300, RebalanceTimeoutMillis: 300, ProtocolType: "consumer",
			Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: meta.AppendTo(nil)}}}
	case 2:
		return &kmsg.SyncGroupRequest{Version: s.version(0, 4), Group: fuzzerName, MemberID: s.member,
			Generation: generation}
	case 3:
		return &kmsg.HeartbeatRequest{Version: s.version(0, 4), Group: fuzzerName, MemberID: s.member,
			Generation: generation}
	case 4:
		return &kmsg.LeaveGroupRequest{Version: s.version(0, 5), Group: fuzzerName, MemberID: s.member,
			Members: []kmsg.LeaveGroupRequestMember{{MemberID: s.member}}}
	case 5:
		return &kmsg.OffsetFetchRequest{Version: s.version(2, 7), Group: fuzzerName}
	}
	return &kmsg.OffsetCommitRequest{Version: s.version(2, 9), Group: fuzzerName, MemberID: s.member,
		Generation:          generation,
		RetentionTimeMillis: -1, Topics: []kmsg.OffsetCommitRequestTopic{{Topic: s.client.topic.Name,
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: int64(s.rng.IntN(100))}}}}}
}

// asProducer uses the same transaction protocol version as the scenario's applications, because the transaction oracle
// assumes only one.
func (s *coordinatorFuzzer) asProducer() kmsg.Request {
	id, epoch, version := fuzzerName, s.epoch+s.jitter(), s.version(0, 3)
	if s.client.W.Opt.Txns.Version > 1 {
		version = 5
	}
	switch s.rng.IntN(6) {
	case 0:
		req := &kmsg.InitProducerIDRequest{Version: s.version(0, 4), TransactionalID: &id, TransactionTimeoutMillis: 300,
			ProducerID: -1, ProducerEpoch: -1}
		if s.rng.IntN(2) == 0 {
			req.ProducerID, req.ProducerEpoch = s.producer, epoch
		}
		return req
	case 1:
		if version < 5 {
			return &kmsg.AddOffsetsToTxnRequest{Version: version, TransactionalID: id, ProducerID: s.producer,
				ProducerEpoch: epoch, Group: fuzzerName}
		}
		fallthrough
	case 2, 3:
		return &kmsg.TxnOffsetCommitRequest{Version: version, TransactionalID: id, Group: fuzzerName,
			ProducerID:    s.producer,
			ProducerEpoch: epoch, Generation: -1,
			Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: s.client.topic.Name,
				Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: int64(s.rng.IntN(100))}}}}}
	}
	return &kmsg.EndTxnRequest{Version: version, TransactionalID: id, ProducerID: s.producer, ProducerEpoch: epoch,
		Commit: s.rng.IntN(2) == 0}
}

func (s *coordinatorFuzzer) Answered(_ kmsg.Request, resp kmsg.Response) {
	switch a := resp.(type) {
	case *kmsg.JoinGroupResponse:
		if a.MemberID != "" {
			s.member, s.generation = a.MemberID, a.Generation
		}
	case *kmsg.InitProducerIDResponse:
		if a.ErrorCode == 0 {
			s.producer, s.epoch = a.ProducerID, a.ProducerEpoch
		}
	case *kmsg.EndTxnResponse:
		if a.ErrorCode == 0 && a.Version >= 5 {
			s.producer, s.epoch = a.ProducerID, a.ProducerEpoch
		}
	}
}

func (s *coordinatorFuzzer) Lost() { s.burst = 0 }
