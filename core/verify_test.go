package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

// txnProducer is a test node with a topic "a" and a producer for the transactional ID "t".
type txnProducer struct {
	*testNode
	replies []contract.Reply
	pid     int64
}

func newTxnProducer(t *testing.T) *txnProducer {
	x := &txnProducer{testNode: &testNode{t: t, held: map[string]bool{}, out: &strings.Builder{}}}
	x.watch = func(fx *contract.Effects) {
		for _, r := range fx.Replies {
			if r.Conn != contract.LoopbackConn {
				x.replies = append(x.replies, r)
			}
		}
	}
	x.command([]string{"boot", "transaction.state.log.num.partitions=1"})
	x.command([]string{"create", "topic=a"})
	find := kmsg.NewPtrFindCoordinatorRequest()
	find.Version, find.CoordinatorType, find.CoordinatorKeys = 4, 1, []string{"t"}
	x.ask(find)
	x.pid = x.initProducerID()
	return x
}

func (x *txnProducer) ask(body kmsg.Request) kmsg.Response {
	x.t.Helper()
	x.replies = nil
	x.request(fields{}, api.Key(body.Key()), body.GetVersion(), func(r *contract.Request) { r.Body = body })
	if len(x.replies) != 1 {
		x.t.Fatalf("%T has %d responses", body, len(x.replies))
	}
	return x.replies[0].Body
}

func (x *txnProducer) initProducerID() int64 {
	x.t.Helper()
	id := "t"
	q := kmsg.NewPtrInitProducerIDRequest()
	q.Version, q.TransactionalID, q.TransactionTimeoutMillis = 4, &id, 1000
	r := x.ask(q).(*kmsg.InitProducerIDResponse)
	if r.ErrorCode != 0 {
		x.t.Fatalf("InitProducerId: %v", errcode.Code(r.ErrorCode))
	}
	return r.ProducerID
}

func (x *txnProducer) addPartition() {
	x.t.Helper()
	r := x.ask(&kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: "t", ProducerID: x.pid,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "a",
			Partitions: []int32{0}}}}).(*kmsg.AddPartitionsToTxnResponse)
	if code := r.Topics[0].Partitions[0].ErrorCode; code != 0 {
		x.t.Fatalf("AddPartitionsToTxn: %v", errcode.Code(code))
	}
}

func (x *txnProducer) endTransaction(commit bool) {
	x.t.Helper()
	if r := x.ask(&kmsg.EndTxnRequest{Version: 4, TransactionalID: "t", ProducerID: x.pid,
		Commit: commit}).(*kmsg.EndTxnResponse); r.ErrorCode != 0 {
		x.t.Fatalf("EndTxn: %v", errcode.Code(r.ErrorCode))
	}
}

// write sends a batch and returns its error code. The result ok is false while the batch is waiting.
func (x *txnProducer) write(sequence int, more ...string) (result api.ProduceResult, ok bool) {
	x.replies = nil
	x.command(append([]string{"produce", "topic=a", "txn=t", fmt.Sprint("pid=", x.pid), fmt.Sprint("seq=", sequence)},
		more...))
	return x.nextResult()
}

func (x *txnProducer) nextResult() (result api.ProduceResult, ok bool) {
	if len(x.replies) == 0 {
		return result, false
	}
	r := x.replies[0]
	x.replies = x.replies[1:]
	return r.Produce.Partitions[0], true
}

func (x *txnProducer) wantResult(code errcode.Code, result api.ProduceResult, responded bool) {
	x.t.Helper()
	if !responded || result.Err != code {
		x.t.Errorf("responded: %t with %v, want %v", responded, result.Err, code)
	}
}

// releaseCalls delivers the held requests and their responses.
func (x *txnProducer) releaseCalls() {
	calls := x.calls
	x.calls = nil
	for i := range calls {
		x.step(x.self.Request(&calls[i]))
	}
}

// A batch is appended only if its open transaction includes the partition. Only the first batch needs verification.
func TestOnlyFirstBatchIsVerified(t *testing.T) {
	x := newTxnProducer(t)
	result, responded := x.write(0, "version=11")
	x.wantResult(errcode.TransactionAbortable, result, responded)
	result, responded = x.write(0)
	x.wantResult(errcode.InvalidTxnState, result, responded)
	x.addPartition()
	x.held["verify"] = true
	if _, responded = x.write(0); responded || len(x.calls) != 1 {
		t.Fatalf("responded before the verification: %t, with %d calls", responded, len(x.calls))
	}
	if _, responded = x.write(1); responded || len(x.calls) != 1 {
		t.Fatal("the second batch did not wait for the same verification")
	}
	x.releaseCalls()
	for at := range record.Offset(2) {
		result, responded = x.nextResult()
		if x.wantResult(errcode.None, result, responded); result.BaseOffset != at {
			t.Errorf("the batch is at offset %d, want %d", result.BaseOffset, at)
		}
	}
	result, responded = x.write(2)
	x.wantResult(errcode.None, result, responded)
	result, responded = x.write(1)
	if x.wantResult(errcode.None, result, responded); result.BaseOffset != 1 {
		t.Errorf("a retry is at offset %d", result.BaseOffset)
	}
	x.endTransaction(true)
	if result, responded = x.write(2); result.BaseOffset != 2 || !responded {
		t.Errorf("a repetition after the end: %t, %+v", responded, result)
	}
	if x.write(3); len(x.calls) != 1 {
		t.Errorf("the next transaction sends %d verifications", len(x.calls))
	}
	x.releaseCalls()
	result, responded = x.nextResult()
	x.wantResult(errcode.InvalidTxnState, result, responded)
	if names := x.core.Waits(); len(names) > 0 {
		t.Errorf("still pending: %q", names)
	}
}

// A verification from an earlier leader epoch does not fail writes of the current epoch.
func TestVerificationOfAnEarlierLeadership(t *testing.T) {
	x := newTxnProducer(t)
	x.addPartition()
	x.held["verify"] = true
	x.write(0)
	rep := x.core.replica.Replicas[x.partitionOf("a")]
	next := *rep.Assigned()
	next.LeaderEpoch++
	rep.Assign(next, 0, new(partition.Facts))
	if x.write(0); len(x.calls) != 2 {
		t.Fatalf("%d verifications were sent for two leader epochs", len(x.calls))
	}
	x.releaseCalls()
	result, responded := x.nextResult()
	x.wantResult(errcode.NotLeaderOrFollower, result, responded)
	result, responded = x.nextResult()
	x.wantResult(errcode.None, result, responded)
}

// A verification from before the end of a transaction does not admit a batch after it.
func TestVerificationDoesNotOutliveTransaction(t *testing.T) {
	x := newTxnProducer(t)
	x.addPartition()
	x.held["verify"] = true
	x.write(0)
	var kept []contract.Event
	for i := range x.calls { // the coordinator confirms, but its response is delayed
		ev := x.self.Request(&x.calls[i])
		x.fx.Reset()
		x.core.Step(x.now, &ev, &x.fx)
		for j := range x.fx.Replies {
			kept = append(kept, x.self.Answer(&x.fx.Replies[j]))
		}
	}
	added := func(a contract.Event) int16 {
		return a.Answer.(*kmsg.AddPartitionsToTxnResponse).Transactions[0].Topics[0].Partitions[0].ErrorCode
	}
	if len(kept) != 1 || added(kept[0]) != 0 {
		t.Fatalf("the coordinator returned %+v", kept)
	}
	x.endTransaction(false)
	x.replies = nil
	x.step(kept[0])
	result, responded := x.nextResult()
	x.wantResult(errcode.NotEnoughReplicas, result, responded)
	if n, _ := x.core.replica.Replicas[x.partitionOf("a")].OpenTransactions(); n != 0 {
		t.Error("a hanging transaction was created")
	}
	x.addPartition() // starts the next transaction
	if _, responded = x.write(1); responded {
		t.Error("the batch was not verified")
	}
	x.releaseCalls()
	result, responded = x.nextResult()
	x.wantResult(errcode.OutOfOrderSequenceNumber, result, responded)
}

// From Produce v12 on, a client adds a partition to its transaction by writing to it, and must start at sequence 0.
func TestProduceV12AddsPartitionImplicitly(t *testing.T) {
	x := newTxnProducer(t)
	result, responded := x.write(5, "version=12")
	x.wantResult(errcode.OutOfOrderSequenceNumber, result, responded)
	result, responded = x.write(0, "version=12")
	x.wantResult(errcode.None, result, responded)
	x.endTransaction(true)
	result, responded = x.write(0, "version=12", "epoch=1")
	x.wantResult(errcode.InvalidProducerEpoch, result, responded)
}

// A batch that exceeds the limit or has no coordinator is rejected, and leaves no state behind.
func TestVerificationLimits(t *testing.T) {
	x := newTxnProducer(t)
	x.addPartition()
	x.held["verify"] = true
	if _, responded := x.write(0, "timeout=10"); responded {
		t.Fatal("it got an immediate response")
	}
	x.command([]string{"timeout", "after-ms=20"})
	result, responded := x.nextResult()
	x.wantResult(errcode.RequestTimedOut, result, responded)
	x.releaseCalls()
	if end := x.core.replica.Replicas[x.partitionOf("a")].Ends.Log; end != 0 {
		t.Errorf("a timed-out batch was appended: the log ends at %d", end)
	}
	x.command([]string{"delete", "topic=__transaction_state"})
	x.replies = nil
	x.write(0, "timeout=1000")
	for range 8 {
		x.command([]string{"timeout", "after-ms=20"})
	}
	result, responded = x.nextResult()
	x.wantResult(errcode.NotEnoughReplicas, result, responded)
	if waits := x.core.Waits(); len(waits) != 0 {
		t.Errorf("still pending: %v", waits)
	}
	result, responded = x.write(0, "txn=")
	x.wantResult(errcode.TxnIDAuthorizationFailed, result, responded)
}

func (x *txnProducer) partitionOf(topic string) (id stream.ID) {
	for id, rep := range x.core.replica.Replicas {
		if rep.Topic == topic {
			return id
		}
	}
	x.t.Fatalf("no topic %s", topic)
	return id
}

// A hanging transaction is logged once, and is reported until it ends.
func TestHangingTransaction(t *testing.T) {
	x := &txnProducer{testNode: &testNode{t: t, held: map[string]bool{}, out: &strings.Builder{}}, pid: 7}
	var notes []contract.NoteKind
	x.watch = func(fx *contract.Effects) {
		for _, n := range fx.Notes {
			notes = append(notes, n.Kind)
		}
	}
	x.command([]string{"boot", "transaction.partition.verification.enable=false",
		"log.retention.check.interval.ms=60000"})
	x.command([]string{"create", "topic=a"})
	x.write(0)
	for minute := range 25 {
		x.command([]string{"timeout", "after-ms=60000"})
		x.command([]string{"timeout"})
		s, _ := x.core.Look(x.partitionOf("a"))
		if reported := slices.Contains(notes, contract.NoteTransactionHangs); s.Late != (minute >= 19) ||
			reported != s.Late {
			t.Fatalf("after %d minutes it is late: %t, logged: %t", minute+1, s.Late, reported)
		}
	}
	x.command([]string{"marker", "topic=a", "pid=7", "ends=abort"})
	if s, _ := x.core.Look(x.partitionOf("a")); s.Late {
		t.Error("it has ended, and is late")
	}
	if n := len(slices.DeleteFunc(notes,
		func(k contract.NoteKind) bool { return k != contract.NoteTransactionHangs })); n != 1 {
		t.Errorf("logged %d times", n)
	}
}

// A transaction can commit offsets before any client has looked up a group coordinator.
func TestTransactionalCommitBeforeAnyGroupLookup(t *testing.T) {
	x := newTxnProducer(t)
	add := &kmsg.AddOffsetsToTxnRequest{Version: 3, TransactionalID: "t", ProducerID: x.pid, Group: "g"}
	if r := x.ask(add).(*kmsg.AddOffsetsToTxnResponse); r.ErrorCode != 0 {
		t.Fatalf("AddOffsetsToTxn: %v", errcode.Code(r.ErrorCode))
	}
	commit := &kmsg.TxnOffsetCommitRequest{Version: 3, TransactionalID: "t", Group: "g", ProducerID: x.pid,
		Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "a",
			Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 5, LeaderEpoch: -1}}}}}
	if r := x.ask(commit).(*kmsg.TxnOffsetCommitResponse); r.Topics[0].Partitions[0].ErrorCode != 0 {
		t.Fatalf("TxnOffsetCommit: %v", errcode.Code(r.Topics[0].Partitions[0].ErrorCode))
	}
	committed := func() int64 {
		r := x.ask(&kmsg.OffsetFetchRequest{Version: 7, Group: "g",
			Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "a", Partitions: []int32{0}}}})
		return r.(*kmsg.OffsetFetchResponse).Topics[0].Partitions[0].Offset
	}
	if at := committed(); at != -1 {
		t.Errorf("before the end the group is at offset %d", at)
	}
	x.endTransaction(true)
	if at := committed(); at != 5 {
		t.Errorf("after the end the group is at offset %d, want 5", at)
	}
	commit.ProducerEpoch = 3
	r := x.ask(commit).(*kmsg.TxnOffsetCommitResponse)
	if errcode.Code(r.Topics[0].Partitions[0].ErrorCode) != errcode.InvalidProducerEpoch {
		t.Errorf("of another epoch: %v", errcode.Code(r.Topics[0].Partitions[0].ErrorCode))
	}
}

// A coordinator sends no marker for a loaded decision until that is committed, because the next coordinator might lack
// it.
func TestLoadedDecisionWaitsForCommit(t *testing.T) {
	x := newTxnProducer(t)
	x.addPartition()
	x.held["data"] = true
	x.request(fields{}, api.EndTxn, 4, func(r *contract.Request) {
		r.Body = &kmsg.EndTxnRequest{Version: 4, TransactionalID: "t", ProducerID: x.pid, Commit: true}
	})
	markers := 0
	x.watch = func(fx *contract.Effects) {
		for i := range fx.Calls {
			if _, ok := fx.Calls[i].Body.(*kmsg.WriteTxnMarkersRequest); ok {
				markers++
			}
		}
	}
	rep := x.core.shards.Shards(config.TransactionCoordinator)[0].Rep
	end := rep.Ends.Log
	p := x.core.replica.CommittedPartition(rep)
	for _, leader := range []record.NodeID{2, x.core.Self} { // leadership moves to another broker and back
		p.Leader, p.LeaderEpoch, p.PartitionEpoch = leader, p.LeaderEpoch+1, p.PartitionEpoch+1
		x.core.replica.QueueChanges(rep.ID)
		x.command([]string{"timeout"})
	}
	if markers != 0 || !x.core.shards.Shards(config.TransactionCoordinator)[0].Serves {
		t.Fatalf("%d markers were sent before the decision is committed", markers)
	}
	x.command([]string{"release", "data"})
	if markers != 1 || rep.Ends.Log != end+1 {
		t.Errorf("%d markers were sent, and the log ends at %d, want %d: the transaction is complete", markers,
			rep.Ends.Log, end+1)
	}
}

// An unknown topic is reported even by a broker that is not the coordinator.
func TestUnknownTopicBeforeCoordinator(t *testing.T) {
	x := &txnProducer{testNode: &testNode{t: t, held: map[string]bool{}, out: &strings.Builder{}}}
	x.watch = func(fx *contract.Effects) {
		for _, r := range fx.Replies {
			if r.Conn != contract.LoopbackConn {
				x.replies = append(x.replies, r)
			}
		}
	}
	x.command([]string{"boot"})
	x.command([]string{"create", "topic=a"})
	for topics, want := range map[string]string{"a": "NOT_COORDINATOR", "never": "UNKNOWN_TOPIC_OR_PARTITION",
		"a never": "OPERATION_NOT_ATTEMPTED UNKNOWN_TOPIC_OR_PARTITION"} { // any order: independent cases
		q := &kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: "t", ProducerID: 1}
		for _, name := range strings.Fields(topics) {
			q.Topics = append(q.Topics, kmsg.AddPartitionsToTxnRequestTopic{Topic: name, Partitions: []int32{0}})
		}
		var got []string
		for _, topic := range x.ask(q).(*kmsg.AddPartitionsToTxnResponse).Topics {
			got = append(got, errcode.Code(topic.Partitions[0].ErrorCode).String())
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %v, want %s", topics, got, want)
		}
	}
}

// Without verification, the group's partition still fences a producer with an older epoch.
func TestFencedProducerCannotCommitOffsets(t *testing.T) {
	x := newTxnProducer(t)
	x.ask(&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeBroker, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{
			Name: "transaction.partition.verification.enable", Value: new("false")}}}}})
	x.ask(&kmsg.AddOffsetsToTxnRequest{Version: 3, TransactionalID: "t", ProducerID: x.pid, ProducerEpoch: 0,
		Group: "g"})
	commit := func(epoch int16) errcode.Code {
		q := &kmsg.TxnOffsetCommitRequest{Version: 3, TransactionalID: "t", Group: "g", ProducerID: x.pid,
			ProducerEpoch: epoch, Generation: -1,
			Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "a",
				Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 5, LeaderEpoch: -1}}}}}
		return errcode.Code(x.ask(q).(*kmsg.TxnOffsetCommitResponse).Topics[0].Partitions[0].ErrorCode)
	}
	if code := commit(1); code != errcode.None {
		t.Fatal(code)
	}
	if code := commit(0); code != errcode.InvalidProducerEpoch {
		t.Errorf("the producer that was replaced got %v", code)
	}
}

// A transactional batch in a request without a transactional ID is rejected, even while its transaction is open.
func TestBatchWithoutTransactionalIDIsRejected(t *testing.T) {
	x := newTxnProducer(t)
	x.addPartition()
	result, responded := x.write(0)
	x.wantResult(errcode.None, result, responded)
	result, responded = x.write(1, "txn=")
	x.wantResult(errcode.TxnIDAuthorizationFailed, result, responded)
	result, responded = x.write(1)
	x.wantResult(errcode.None, result, responded)
}
