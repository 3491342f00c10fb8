package inuse

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"odradek/clientlib/proto"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

// outcome is the result of a transaction, as its producer knows it.
type outcome uint8

const (
	aborted outcome = iota // includes a transaction whose commit was never requested
	unknown
	committed
)

// transact runs transactions until one has committed after the faults, and then verifies the lasting topic. After an
// error, a new process takes over the transactional ID.
func (r *run) transact(s *workload.Script) {
	out := s.Client().NewProducer(proto.ProducerConfig{TransactionalID: "transient",
		TransactionTimeout: int64(5 * clock.Second), DeliveryTimeout: int64(4 * clock.Second)})
	for {
		last, err := !r.inFaultPhase(), r.runTransaction(s, out)
		if last && err == nil {
			r.verify(s)
			return
		}
		s.SleepUpTo(100 * clock.Millisecond)
		// In the original protocol, only a new epoch keeps a delayed request out of the next transaction.
		if img := r.w.NewestImage(); err != nil || img == nil || img.Feature(image.TransactionVersion) < 2 {
			r.w.LaunchScript(&r.rng, "transient-writer", r.transact)
			return
		}
	}
}

// runTransaction writes its number to the lasting topic. During the faults, it also uses the transient topic.
func (r *run) runTransaction(s *workload.Script, out *proto.Producer) error {
	out.Begin(s.Client(), r.now())
	txn := s.Await()
	if txn.Err != nil {
		return txn.Err
	}
	number := len(r.outcomes)
	r.outcomes = append(r.outcomes, aborted)
	message := &proto.Message{Key: []byte(strconv.Itoa(number)), Value: make([]byte, 40), Timestamp: scenario.WallBase}
	_, err := out.Send(s.Client(), r.now(), 0, lastingTopic, 0, message)
	if count := r.partitions(transientTopic); count > 0 && err == nil && r.inFaultPhase() {
		at := proto.TopicPartition{Topic: transientTopic, Partition: int32(s.Random().IntN(count))}
		_, err = out.Send(s.Client(), r.now(), 0, at.Topic, at.Partition, message)
		out.SendOffsets(s.Client(), r.now(), txn.ID, proto.GroupMember{Group: writersGroup, Generation: -1},
			[]proto.GroupOffset{{TopicPartition: at, Offset: record.Offset(number)}})
		err = errors.Join(err, s.Await().Err)
		s.SleepUpTo(200 * clock.Millisecond)
	}
	if err != nil || r.inFaultPhase() && s.OneIn(3) {
		out.Abort(s.Client(), r.now(), txn.ID)
		return errors.Join(err, s.Await().Err)
	}
	r.outcomes[number] = unknown
	out.Commit(s.Client(), r.now(), txn.ID)
	if err = s.Await().Err; err == nil {
		r.outcomes[number] = committed
	}
	return err
}

// verify checks that the retained log has each committed transaction once, and no aborted one (oracle T1).
func (r *run) verify(s *workload.Script) {
	r.step = "the last stable offset to pass the last transaction"
	seen := r.readCommitted(s)
	for number := seen[0]; number < len(r.outcomes); number++ {
		times := len(slices.DeleteFunc(slices.Clone(seen), func(n int) bool { return n != number }))
		if o := r.outcomes[number]; times > 1 || o == aborted && times > 0 || o == committed && times == 0 {
			r.w.Fail(cluster.Correctness, "T1", fmt.Sprintf("%s-0: transaction %d %s, but a read_committed consumer "+
				"has received its record %d times", lastingTopic, number,
				[...]string{"was aborted", "has no known outcome", "was committed"}[o], times))
		}
	}
	r.step = ""
}

// readCommitted returns the transactions in the lasting topic. It starts again if retention overtakes it.
func (r *run) readCommitted(s *workload.Script) (seen []int) {
	in := s.Client().NewConsumer(proto.ConsumerConfig{ReadCommitted: true, Reset: proto.ResetNone})
	in.Assign(s.Client(), r.now(), lastingTopic, 0, proto.Earliest())
	for !slices.Contains(seen, len(r.outcomes)-1) {
		s.Sleep(20 * clock.Millisecond)
		chunk := in.Take(s.Client(), r.now())
		if chunk == nil {
			continue
		}
		records, err := chunk.Records(r.w.Codec, nil)
		if chunk.Err != nil || err != nil {
			seen, records = nil, nil
			in.Seek(s.Client(), r.now(), lastingTopic, 0, proto.Earliest())
		}
		for i := range records {
			number, _ := strconv.Atoi(string(records[i].Key)) // the reference model checks the bytes
			seen = append(seen, number)
		}
	}
	return seen
}

type groupProtocol uint8

const (
	classicProtocol groupProtocol = iota
	consumerProtocol
)

// consume is a group member that reads both topics during the faults. The reference model checks its responses.
func (r *run) consume(s *workload.Script, protocol groupProtocol) {
	in := s.Client().NewConsumer(proto.ConsumerConfig{Reset: proto.ResetEarliest, ReadCommitted: s.OneIn(2)})
	cfg := proto.GroupConfig{ID: readersGroup, Topics: []string{lastingTopic, transientTopic},
		NextGen: protocol == consumerProtocol, AutoCommit: int64(300 * clock.Millisecond),
		MaxPollInterval: int64(2 * clock.Second)}
	if protocol == classicProtocol {
		cfg.SessionTimeout, cfg.HeartbeatInterval = int64(clock.Second), int64(200*clock.Millisecond)
	}
	group := s.Client().NewGroup(cfg, in)
	for r.inFaultPhase() {
		group.BeginPoll(s.Client(), r.now())
		s.Sleep(50 * clock.Millisecond)
		for _, ok := group.TakeEvent(s.Client()); ok; _, ok = group.TakeEvent(s.Client()) {
			group.Handled(s.Client(), r.now())
		}
		in.Take(s.Client(), r.now())
		group.EndPoll(r.now())
	}
}
