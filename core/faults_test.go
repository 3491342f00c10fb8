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

// faulty is a coordinator that panics when it accesses the state of one group.
type faulty struct {
	coordinator.Machine
	at    string // request, read, replay, timer
	timer string // whose timer fails
}

func (m *faulty) Request(in *coordinator.In, r *coordinator.Request, out *coordinator.Out) {
	m.Machine.Request(in, r, out) // the panic leaves the work half done
	switch q := r.Body.(type) {
	case *kmsg.OffsetCommitRequest:
		if q.Group == "bad" && m.at == "request" {
			var none *kmsg.OffsetCommitRequest
			none.Group = "bad"
		}
	case *kmsg.OffsetFetchRequest:
		if q.Group == "bad" && m.at == "read" {
			panic("invariant: an offset of nobody")
		}
	}
}

func (m *faulty) Replay(at record.Offset, p coordinator.Producer, key, value []byte) error {
	if m.at == "replay" && string(coordinator.Owner(key)) == "bad" {
		panic("invariant: a record of nobody")
	}
	return m.Machine.Replay(at, p, key, value)
}

func (m *faulty) Due(in *coordinator.In, _ uint64, _ *coordinator.Out) {
	if m.at == "timer" {
		in.Whose = m.timer
		panic("invariant: a timer of nobody")
	}
}

// groupsOfOne is a node whose groups share one partition, with a coordinator that panics at the given place.
type groupsOfOne struct {
	*transactor
	faults []contract.Note
}

func newGroupsOfOne(t *testing.T, at string) *groupsOfOne {
	x := &groupsOfOne{transactor: newTransactor(t)}
	heard := x.watch
	x.watch = func(fx *contract.Effects) {
		heard(fx)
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
	x.breaks(&faulty{at: at, timer: "bad"})
	return x
}

// breaks makes the group coordinator panic.
func (x *groupsOfOne) breaks(m *faulty) {
	s := x.core.shards.Shards(config.GroupCoordinator)[0]
	m.Machine, s.Machine = s.Machine, m
}

func (x *groupsOfOne) commit(group string, at int64) errcode.Code {
	x.t.Helper()
	q := kmsg.NewPtrOffsetCommitRequest()
	q.Version, q.Group = 8, group
	q.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: "a",
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: at, LeaderEpoch: -1}}}}
	return errcode.Code(x.ask(q).(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode)
}

func (x *groupsOfOne) fetch(group string) (int64, errcode.Code) {
	x.t.Helper()
	q := kmsg.NewPtrOffsetFetchRequest()
	q.Version, q.Group, q.Topics = 7, group, []kmsg.OffsetFetchRequestTopic{{Topic: "a", Partitions: []int32{0}}}
	r := x.ask(q).(*kmsg.OffsetFetchResponse)
	if r.ErrorCode != 0 {
		return 0, errcode.Code(r.ErrorCode)
	}
	return r.Topics[0].Partitions[0].Offset, errcode.None
}

func (x *groupsOfOne) wantFault(names ...string) {
	x.t.Helper()
	if len(x.faults) != 1 {
		x.t.Fatalf("operators are told of %d faults: %v", len(x.faults), x.faults)
	}
	said := ""
	for _, f := range x.faults[0].Fields {
		said += f.Key + "=" + f.Value + " "
	}
	for _, name := range names {
		if !strings.Contains(said, name) {
			x.t.Errorf("%q does not say %q", said, name)
		}
	}
}

// A panic in a request disables only the affected group.
func TestFaultOfOneGroup(t *testing.T) {
	x := newGroupsOfOne(t, "request")
	if code := x.commit("good", 3); code != errcode.None {
		t.Fatal(code)
	}
	if code := x.commit("bad", 4); code != errcode.UnknownServerError {
		t.Errorf("the request that fails is answered %v", code)
	}
	x.wantFault("group=bad", "nil pointer", "faults_test.go", "unavailable until")
	if at, code := x.fetch("good"); at != 3 || code != errcode.None {
		t.Errorf("another group of the partition stands at %d (%v), want 3", at, code)
	}
	if _, code := x.fetch("bad"); code != errcode.UnknownServerError {
		t.Errorf("the group that is given up is answered %v", code)
	}
	if code := x.commit("good", 5); code != errcode.None {
		t.Errorf("another group commits: %v", code)
	}
	if waits := x.core.Waits(); len(waits) != 0 {
		t.Errorf("left are %v", waits)
	}
	x.wantFault()
}

// A panic in a read-only request fails only that request.
func TestFaultOfARead(t *testing.T) {
	x := newGroupsOfOne(t, "read")
	if _, code := x.fetch("bad"); code != errcode.UnknownServerError {
		t.Errorf("the request that fails is answered %v", code)
	}
	x.wantFault("group=bad", "rejected the request that caused the error")
	if code := x.commit("bad", 4); code != errcode.None {
		t.Errorf("the group goes on with %v", code)
	}
}

// After a panic in a timer, the group that the coordinator was processing is disabled.
func TestFaultOfATimer(t *testing.T) {
	x := newGroupsOfOne(t, "timer")
	if code := x.commit("good", 3); code != errcode.None {
		t.Fatal(code)
	}
	x.command([]string{"timeout", "after-ms=601000"})
	x.wantFault("group=bad", "a timer of nobody")
	if at, code := x.fetch("good"); at != 3 || code != errcode.None {
		t.Errorf("another group of the partition stands at %d (%v), want 3", at, code)
	}
}

// A panic while loading one group does not affect the other groups of the partition.
func TestFaultOfARecord(t *testing.T) {
	x := newGroupsOfOne(t, "")
	for i, group := range []string{"bad", "good", "bad", "worse"} {
		if code := x.commit(group, int64(i)); code != errcode.None {
			t.Fatal(code)
		}
	}
	m := x.core.shards.Shards(config.GroupCoordinator)[0].Machine.(*faulty)
	m.at, m.timer = "timer", "worse" // forces a reload of the partition
	heard := x.watch
	x.watch = func(fx *contract.Effects) { // before the new machine has any record
		heard(fx)
		if x.core.shards.Shards(config.GroupCoordinator)[0].Machine != coordinator.Machine(m) && len(fx.Jobs) > 0 {
			x.breaks(&faulty{at: "replay"})
		}
	}
	x.command([]string{"timeout", "after-ms=601000"})
	if len(x.faults) != 2 {
		t.Fatalf("operators are told of %d faults: %v", len(x.faults), x.faults)
	}
	x.faults = x.faults[1:]
	x.wantFault("group=bad", "a record of nobody")
	if at, code := x.fetch("good"); at != 1 || code != errcode.None {
		t.Errorf("another group of the partition stands at %d (%v), want 1", at, code)
	}
	if _, code := x.fetch("bad"); code != errcode.UnknownServerError {
		t.Errorf("the group whose record fails is answered %v", code)
	}
}

// A violated invariant takes only one replica offline.
func TestFaultOfOnePartition(t *testing.T) {
	x := newGroupsOfOne(t, "")
	x.command([]string{"create", "topic=b"})
	rep, code := x.core.replica.ReplicaFor("b", record.UUID{}, 0)
	if code != errcode.None {
		t.Fatal(code)
	}
	rep.Ends.Durable = 7 // beyond what is written
	write := func(topic string) errcode.Code {
		x.replies = nil
		x.command([]string{"produce", "topic=" + topic})
		if len(x.replies) == 0 {
			t.Fatalf("no answer from %s; faults %v; out %s", topic, x.faults, x.out)
		}
		return x.replies[0].Produce.Partitions[0].Err
	}
	if code := write("b"); code != errcode.KafkaStorageError {
		t.Errorf("the partition is answered %v", code)
	}
	x.wantFault("topic=b", "invariant: ", "other partitions are not affected")
	if code := write("a"); code != errcode.None {
		t.Errorf("another partition is answered %v", code)
	}
	if code := write("b"); code != errcode.KafkaStorageError {
		t.Errorf("the partition that is given up is answered %v", code)
	}
	x.wantFault()
}

// After a panic, the controller rejects the request and changes nothing.
func TestFaultOfADecision(t *testing.T) {
	x := newGroupsOfOne(t, "")
	was := controller.Operations[api.CreateTopics]
	t.Cleanup(func() { controller.Operations[api.CreateTopics] = was })
	fails := was
	fails.Decide = func(*controller.State, *image.Image, kmsg.Request) ([]image.Record, kmsg.Response) {
		var topics []int
		return nil, &kmsg.CreateTopicsResponse{ThrottleMillis: int32(topics[3])}
	}
	controller.Operations[api.CreateTopics] = fails
	q := kmsg.NewPtrCreateTopicsRequest()
	q.Version, q.Topics = 5, []kmsg.CreateTopicsRequestTopic{{Topic: "c", NumPartitions: 1, ReplicationFactor: 1}}
	if r := x.ask(q).(*kmsg.CreateTopicsResponse); len(r.Topics) != 1 ||
		errcode.Code(r.Topics[0].ErrorCode) != errcode.UnknownServerError {
		t.Errorf("answered %+v", r)
	}
	x.wantFault("request=CreateTopics", "index out of range")
	controller.Operations[api.CreateTopics] = was
	if r := x.ask(q).(*kmsg.CreateTopicsResponse); r.Topics[0].ErrorCode != 0 {
		t.Errorf("the next one is answered %v", errcode.Code(r.Topics[0].ErrorCode))
	}
}
