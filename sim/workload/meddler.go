package workload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/prng"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// coordinatorFuzzer says to coordinators what members and producers say, in any version and in no order, with
// what it was told last or nearly that. It sends several requests at once, and hangs up on some. Two
// of them have the same group and the same transactional id. Nothing is asked of their answers: the
// logs must stay right, the others get on, and in the end nothing waits.
type coordinatorFuzzer struct {
	c     *Client
	line  *Line
	rng   prng.Source
	again Time
	burst int // requests that are still to leave at once

	member     string
	generation int32
	producer   int64
	epoch      int16
}

// meddlersName is their group, and their transactional id.
const meddlersName = "odd"

func (c *Client) addMeddler(i int) {
	s := &coordinatorFuzzer{c: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForMeddlers+scenario.Purpose(i)),
		generation: -1}
	s.line = c.add(fmt.Sprint("x", i), s)
	s.line.to = func() string { return scenario.Pick(&s.rng, c.W.Bootstrap()...) }
}

func (s *coordinatorFuzzer) Poll(now Time) kmsg.Request {
	w := s.c.W
	if s.burst == 0 {
		if now < s.again || !s.c.known || w.Phase != cluster.PhaseSafety {
			return nil
		}
		s.burst, s.again = scenario.Between(&s.rng, 1, 4), now+Time(s.rng.N(uint64(300*Millisecond)))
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

func (s *coordinatorFuzzer) version(least, most int) int16 {
	return int16(scenario.Between(&s.rng, least, most))
}

// near is mostly nothing.
func (s *coordinatorFuzzer) near() int16 {
	return scenario.Pick[int16](&s.rng, 0, 0, 0, 0, 0, 0, -1, 1)
}

func (s *coordinatorFuzzer) asMember() kmsg.Request {
	generation := s.generation + int32(s.near())
	switch s.rng.IntN(7) {
	case 0, 1:
		meta := kmsg.NewConsumerMemberMetadata()
		return &kmsg.JoinGroupRequest{Version: s.version(0, 9), Group: meddlersName,
			MemberID:             scenario.Pick(&s.rng, s.member, s.member, ""),
			SessionTimeoutMillis: 300, RebalanceTimeoutMillis: 300, ProtocolType: "consumer",
			Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: meta.AppendTo(nil)}}}
	case 2:
		return &kmsg.SyncGroupRequest{Version: s.version(0, 4), Group: meddlersName, MemberID: s.member, Generation: generation}
	case 3:
		return &kmsg.HeartbeatRequest{Version: s.version(0, 4), Group: meddlersName, MemberID: s.member, Generation: generation}
	case 4:
		return &kmsg.LeaveGroupRequest{Version: s.version(0, 5), Group: meddlersName, MemberID: s.member,
			Members: []kmsg.LeaveGroupRequestMember{{MemberID: s.member}}}
	case 5:
		return &kmsg.OffsetFetchRequest{Version: s.version(2, 7), Group: meddlersName}
	}
	return &kmsg.OffsetCommitRequest{Version: s.version(2, 9), Group: meddlersName, MemberID: s.member, Generation: generation,
		RetentionTimeMillis: -1, Topics: []kmsg.OffsetCommitRequestTopic{{Topic: s.c.topic.Name,
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: int64(s.rng.IntN(100))}}}}}
}

// asProducer keeps to the protocol of the world's programs: the oracle of transactions knows one.
func (s *coordinatorFuzzer) asProducer() kmsg.Request {
	id, epoch, version := meddlersName, s.epoch+s.near(), s.version(0, 3)
	if s.c.W.Opt.Txns.Version > 1 {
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
				ProducerEpoch: epoch, Group: meddlersName}
		}
		fallthrough
	case 2, 3:
		return &kmsg.TxnOffsetCommitRequest{Version: version, TransactionalID: id, Group: meddlersName, ProducerID: s.producer,
			ProducerEpoch: epoch, Generation: -1, Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: s.c.topic.Name,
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

func (s *coordinatorFuzzer) Deadline(now Time) (Time, bool) { return s.again, s.again > now }

func (s *coordinatorFuzzer) Unfinished() string { return "" }
