package core

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// panickingMachine is a coordinator that panics when it accesses the state of one group.
type panickingMachine struct {
	coordinator.Machine
	panicsIn   string // where it panics: "request", "read", "replay" or "timer"
	timerGroup string // the group whose timer panics
}

func (m *panickingMachine) Request(in *coordinator.In, r *coordinator.Request, out *coordinator.Out) {
	m.Machine.Request(in, r, out) // the panic leaves the work half done
	switch q := r.Body.(type) {
	case *kmsg.OffsetCommitRequest:
		if q.Group == "bad" && m.panicsIn == "request" {
			var none *kmsg.OffsetCommitRequest
			none.Group = "bad"
		}
	case *kmsg.OffsetFetchRequest:
		if q.Group == "bad" && m.panicsIn == "read" {
			panic("invariant: an offset of nobody")
		}
	}
}

func (m *panickingMachine) Replay(at record.Offset, p coordinator.Producer, key, value []byte) error {
	if m.panicsIn == "replay" && strings.HasPrefix(string(coordinator.Owner(key)), "bad") {
		panic("invariant: a record of nobody")
	}
	return m.Machine.Replay(at, p, key, value)
}

func (m *panickingMachine) Due(in *coordinator.In, _ uint64, _ *coordinator.Out) {
	if m.panicsIn == "timer" {
		in.Whose = m.timerGroup
		panic("invariant: a timer of nobody")
	}
}

// groupFaultFixture is a node whose groups share one partition, with a coordinator that panics at the given place.
type groupFaultFixture struct {
	*txnProducer
	faults []contract.Note
}

func newGroupFaultFixture(t *testing.T, at string) *groupFaultFixture {
	x := &groupFaultFixture{txnProducer: newTxnProducer(t)}
	previousWatch := x.watch
	x.watch = func(fx *contract.Effects) {
		previousWatch(fx)
		for _, n := range fx.Notes {
			if n.Kind == contract.NoteFault {
				x.faults = append(x.faults, n)
			}
		}
	}
	x.core.Config.Groups.Partitions = 1
	find := kmsg.NewPtrFindCoordinatorRequest()
	find.Version, find.CoordinatorKeys = 4, []string{"good"}
	x.ask(find)
	x.injectPanic(&panickingMachine{panicsIn: at, timerGroup: "bad"})
	return x
}

// injectPanic makes the group coordinator panic.
func (x *groupFaultFixture) injectPanic(m *panickingMachine) {
	s := x.core.shards.Shards(config.GroupCoordinator)[0]
	m.Machine, s.Machine = s.Machine, m
}

func (x *groupFaultFixture) commit(group string, at int64) errcode.Code {
	x.t.Helper()
	q := kmsg.NewPtrOffsetCommitRequest()
	q.Version, q.Group = 8, group
	q.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: "a",
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: at, LeaderEpoch: -1}}}}
	return errcode.Code(x.ask(q).(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode)
}

func (x *groupFaultFixture) fetch(group string) (int64, errcode.Code) {
	x.t.Helper()
	q := kmsg.NewPtrOffsetFetchRequest()
	q.Version, q.Group, q.Topics = 7, group, []kmsg.OffsetFetchRequestTopic{{Topic: "a", Partitions: []int32{0}}}
	r := x.ask(q).(*kmsg.OffsetFetchResponse)
	if r.ErrorCode != 0 {
		return 0, errcode.Code(r.ErrorCode)
	}
	return r.Topics[0].Partitions[0].Offset, errcode.None
}

func (x *groupFaultFixture) wantFault(names ...string) {
	x.t.Helper()
	if len(x.faults) != 1 {
		x.t.Fatalf("logged %d faults: %v", len(x.faults), x.faults)
	}
	logged := ""
	for _, f := range x.faults[0].Fields {
		logged += f.Key + "=" + f.Value + " "
	}
	for _, name := range names {
		if !strings.Contains(logged, name) {
			x.t.Errorf("%q does not contain %q", logged, name)
		}
	}
}

// A panic in a request disables only the affected group.
func TestPanicInRequestDisablesOneGroup(t *testing.T) {
	x := newGroupFaultFixture(t, "request")
	if code := x.commit("good", 3); code != errcode.None {
		t.Fatal(code)
	}
	if code := x.commit("bad", 4); code != errcode.UnknownServerError {
		t.Errorf("the request that fails got %v", code)
	}
	x.wantFault("group=bad", "nil pointer", "faults_test.go", "unavailable until")
	if at, code := x.fetch("good"); at != 3 || code != errcode.None {
		t.Errorf("another group of the partition is at offset %d (%v), want 3", at, code)
	}
	if _, code := x.fetch("bad"); code != errcode.UnknownServerError {
		t.Errorf("the disabled group got %v", code)
	}
	if code := x.commit("good", 5); code != errcode.None {
		t.Errorf("another group commits: %v", code)
	}
	if waits := x.core.Waits(); len(waits) != 0 {
		t.Errorf("still pending: %v", waits)
	}
	x.wantFault()
}

// A panic in a read-only request fails only that request.
func TestPanicInReadFailsOneRequest(t *testing.T) {
	x := newGroupFaultFixture(t, "read")
	if _, code := x.fetch("bad"); code != errcode.UnknownServerError {
		t.Errorf("the request that fails got %v", code)
	}
	x.wantFault("group=bad", "rejected the request that caused the error")
	if code := x.commit("bad", 4); code != errcode.None {
		t.Errorf("the next commit got %v", code)
	}
}

// After a panic in a timer, the group that the coordinator was processing is disabled.
func TestPanicInTimerDisablesOneGroup(t *testing.T) {
	x := newGroupFaultFixture(t, "timer")
	if code := x.commit("good", 3); code != errcode.None {
		t.Fatal(code)
	}
	x.command([]string{"timeout", "after-ms=601000"})
	x.wantFault("group=bad", "a timer of nobody")
	if at, code := x.fetch("good"); at != 3 || code != errcode.None {
		t.Errorf("another group of the partition is at offset %d (%v), want 3", at, code)
	}
}

// A panic while loading one group does not affect the other groups of the partition.
func TestPanicInReplayDisablesOneGroup(t *testing.T) {
	x := newGroupFaultFixture(t, "")
	for i, group := range []string{"bad", "good", "bad", "worse"} {
		if code := x.commit(group, int64(i)); code != errcode.None {
			t.Fatal(code)
		}
	}
	m := x.core.shards.Shards(config.GroupCoordinator)[0].Machine.(*panickingMachine)
	m.panicsIn, m.timerGroup = "timer", "worse" // forces a reload of the partition
	previousWatch := x.watch
	x.watch = func(fx *contract.Effects) { // runs before the new coordinator replays any record
		previousWatch(fx)
		if x.core.shards.Shards(config.GroupCoordinator)[0].Machine != coordinator.Machine(m) && len(fx.Jobs) > 0 {
			x.injectPanic(&panickingMachine{panicsIn: "replay"})
		}
	}
	x.command([]string{"timeout", "after-ms=601000"})
	if len(x.faults) != 2 {
		t.Fatalf("logged %d faults: %v", len(x.faults), x.faults)
	}
	x.faults = x.faults[1:]
	x.wantFault("group=bad", "a record of nobody")
	if at, code := x.fetch("good"); at != 1 || code != errcode.None {
		t.Errorf("another group of the partition is at offset %d (%v), want 1", at, code)
	}
	if _, code := x.fetch("bad"); code != errcode.UnknownServerError {
		t.Errorf("the group whose record fails got %v", code)
	}
}

// If the records of several groups panic during a load, the partition still gets exactly one coordinator. A second one
// would keep its own copy of each group, and write to the same log.
func TestRepeatedPanicsInReplayLeaveOneCoordinator(t *testing.T) {
	x := newGroupFaultFixture(t, "timer")
	for i, group := range []string{"bad-1", "bad-2", "good"} {
		if code := x.commit(group, int64(i)); code != errcode.None {
			t.Fatal(code)
		}
	}
	previousWatch := x.watch
	x.watch = func(fx *contract.Effects) { // runs before a new coordinator replays any record
		previousWatch(fx)
		if _, ok := x.core.shards.Shards(config.GroupCoordinator)[0].Machine.(*panickingMachine); !ok {
			x.injectPanic(&panickingMachine{panicsIn: "replay"})
		}
	}
	x.command([]string{"timeout", "after-ms=601000"}) // the timer's panic forces a reload of the partition
	if n := len(x.core.shards.Shards(config.GroupCoordinator)); n != 1 || len(x.faults) != 3 {
		t.Fatalf("the partition has %d coordinators after %d faults, want 1 after 3", n, len(x.faults))
	}
	if at, code := x.fetch("good"); at != 2 || code != errcode.None {
		t.Errorf("the intact group is at offset %d (%v), want 2", at, code)
	}
}

// A violated invariant takes only one replica offline.
func TestInvariantViolationTakesOneReplicaOffline(t *testing.T) {
	x := newGroupFaultFixture(t, "")
	x.command([]string{"create", "topic=b"})
	rep, code := x.core.replica.ReplicaFor("b", record.UUID{}, 0)
	if code != errcode.None {
		t.Fatal(code)
	}
	rep.Ends.Durable = 7 // beyond the written offset, which violates an invariant
	write := func(topic string) errcode.Code {
		x.replies = nil
		x.command([]string{"produce", "topic=" + topic})
		if len(x.replies) == 0 {
			t.Fatalf("no response from %s; faults %v; out %s", topic, x.faults, x.out)
		}
		return x.replies[0].Produce.Partitions[0].Err
	}
	if code := write("b"); code != errcode.KafkaStorageError {
		t.Errorf("the partition got %v", code)
	}
	x.wantFault("topic=b", "invariant: ", "other partitions are not affected")
	if code := write("a"); code != errcode.None {
		t.Errorf("another partition got %v", code)
	}
	if code := write("b"); code != errcode.KafkaStorageError {
		t.Errorf("the offline partition got %v", code)
	}
	x.wantFault()
}

// After a panic, the controller rejects the request and changes nothing.
func TestPanicInControllerRejectsRequest(t *testing.T) {
	x := newGroupFaultFixture(t, "")
	original := controller.Operations[api.CreateTopics]
	t.Cleanup(func() { controller.Operations[api.CreateTopics] = original })
	panicking := original
	panicking.Decide = func(*controller.State, *image.Image, kmsg.Request) ([]image.Record, kmsg.Response) {
		var topics []int
		return nil, &kmsg.CreateTopicsResponse{ThrottleMillis: int32(topics[3])}
	}
	controller.Operations[api.CreateTopics] = panicking
	q := kmsg.NewPtrCreateTopicsRequest()
	q.Version, q.Topics = 5, []kmsg.CreateTopicsRequestTopic{{Topic: "c", NumPartitions: 1, ReplicationFactor: 1}}
	if r := x.ask(q).(*kmsg.CreateTopicsResponse); len(r.Topics) != 1 ||
		errcode.Code(r.Topics[0].ErrorCode) != errcode.UnknownServerError {
		t.Errorf("got %+v", r)
	}
	x.wantFault("request=CreateTopics", "index out of range")
	controller.Operations[api.CreateTopics] = original
	if r := x.ask(q).(*kmsg.CreateTopicsResponse); r.Topics[0].ErrorCode != 0 {
		t.Errorf("the next one got %v", errcode.Code(r.Topics[0].ErrorCode))
	}
}
