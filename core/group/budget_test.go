package group

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/request"
	"odradek/core/security/access"
)

const testShare = 200_000

// creators holds a request of each kind that creates a group.
var creators = []struct {
	name    string
	request func(id string) kmsg.Request
}{
	{"commit", func(id string) kmsg.Request { return commit(id, "", -1, "alpha", 0, 1) }},
	{"transaction", func(id string) kmsg.Request {
		return &kmsg.TxnOffsetCommitRequest{Version: 2, Group: id, ProducerID: 7,
			Topics: []kmsg.TxnOffsetCommitRequestTopic{
				{Topic: "alpha", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 1}}}}}
	}},
	{"classic", func(id string) kmsg.Request { return with(join(id, ""), static("i")) }},
	{"consumer", func(id string) kmsg.Request { return newConsumer(nil, id, "m", "alpha").request() }},
	{"share", func(id string) kmsg.Request {
		return with(sendShareHeartbeat("m", 0, "alpha"), func(q *kmsg.ShareGroupHeartbeatRequest) { q.GroupID = id })
	}},
	{"share offsets", func(id string) kmsg.Request {
		q := alterShare(0).(*kmsg.AlterShareGroupOffsetsRequest)
		q.GroupID = id
		return q
	}},
	{"streams", func(id string) kmsg.Request {
		m := streamThread{id: "m", process: "p", changelog: "beta"}
		return with(m.request(), func(q *streamsRequest) { q.Group = id })
	}},
}

// budgetFixture is a coordinator with a limited Budget.
type budgetFixture struct {
	*broker
	budget *coordinator.Budget
	groups int // the number of group IDs that were generated
}

func newBudgetFixture(t *testing.T, share int64) *budgetFixture {
	f, settings := &budgetFixture{budget: &coordinator.Budget{Share: share}}, Defaults()
	settings.Budget = f.budget
	f.broker = newBroker(t, settings)
	f.in.Image = topics(t, "alpha", "beta", config.GroupsTopic, config.ShareStateTopic)
	return f
}

// admitted sends a request from a client, and reports whether it was not rejected for lack of memory.
func (f *budgetFixture) admitted(host, clientID string, q kmsg.Request) bool {
	f.token++
	r := &coordinator.Request{Token: f.token, ClientID: clientID, Subject: access.Subject{Host: host}, Body: q}
	f.do(func() { f.shard.Request(&f.in, r, f.out) })
	return f.isPending(f.token) || request.FirstErrorCode(f.responses[f.token]) != errcode.PolicyViolation
}

func (f *budgetFixture) newGroupID() string {
	f.groups++
	return fmt.Sprint("g-", f.groups)
}

// creates reports whether a client can create a group with a commit.
func (f *budgetFixture) creates(host, clientID string) bool {
	id := f.newGroupID()
	return f.admitted(host, clientID, commit(id, "", -1, "alpha", 0, 1)) && f.shard.groups[id] != nil
}

// flood creates groups until one is rejected.
func (f *budgetFixture) flood(host, clientID string) {
	f.t.Helper()
	for f.creates(host, clientID) {
		f.wantBounded()
	}
}

func (f *budgetFixture) wantBounded() {
	f.t.Helper()
	if f.budget.Used() > 3*f.budget.Share+10_000 {
		f.t.Fatalf("groups use %d bytes with a share of %d", f.budget.Used(), f.budget.Share)
	}
}

func (f *budgetFixture) restart() {
	f.shard.Memory().Release()
	f.failover()
}

// checkMemory compares the running totals of the coordinator with a recount of its groups.
func (b *broker) checkMemory() {
	b.t.Helper()
	var total int64
	for _, g := range b.shard.order {
		bytes := groupBytes + len(g.id) + g.estimateMembership()
		for _, t := range g.topics {
			bytes += topicOffsetsBytes
			for _, o := range t.partitions {
				bytes += offsetBytes + len(o.offset.metadata)
			}
		}
		total += int64(bytes)
	}
	if got := b.shard.memory.Bytes(); got != total {
		b.t.Fatalf("the groups use %d bytes, but the running total is %d", total, got)
	}
}

func TestEachWayToCreateAGroupIsLimited(t *testing.T) {
	for _, c := range creators {
		t.Run(c.name, func(t *testing.T) {
			f := newBudgetFixture(t, testShare)
			for f.admitted("host", fmt.Sprintf("consumer-g-%d-1", f.groups), c.request(f.newGroupID())) {
				if f.budget.Used() > testShare*5/4 || f.groups > 1000 {
					t.Fatalf("%d groups use %d bytes", f.groups, f.budget.Used())
				}
			}
			if len(f.out.Writes) > 0 || !f.budget.Full() || !strings.Contains(f.out.Limit.Remedy, "consumer-g-*") {
				t.Errorf("the rejection has the outputs %+v at %d bytes", f.out, f.budget.Used())
			}
			request.VisitErrors(f.responses[f.token], func(_ *int16, message **string) {
				if message != nil && !strings.Contains(text(*message), "memory") {
					t.Errorf("the message is %q", text(*message))
				}
			})
			if r, ok := f.responses[f.token].(*kmsg.ConsumerGroupHeartbeatResponse); ok && r.ErrorMessage == nil {
				t.Error("the rejected heartbeat has no message")
			}
			if !f.admitted("host", "consumer-g-1-1", c.request("g-1")) {
				t.Error("an existing group is rejected")
			}
			if f.admitted("host", "billing", c.request("billing")); f.shard.groups["billing"] == nil {
				t.Error("another client at the same address cannot create a group")
			}
			f.checkMemory()
		})
	}
}

func TestOnlyMembersAddOffsetsBeyondTheLimit(t *testing.T) {
	f := newBudgetFixture(t, testShare)
	member := f.stableGroup("stable", 1)[0]
	f.flood("host", "app")
	if !f.admitted("host", "app", commit("stable", member, 1, "beta", 2, 5)) || f.committed("stable", "beta", 2) != 5 {
		t.Error("a member cannot commit a new partition")
	}
	if f.admitted("host", "app", commit("g-1", "", -1, "beta", 2, 5)) {
		t.Error("the rejected client can add offsets to its groups")
	}
	if !f.admitted("host", "other", commit("g-1", "", -1, "beta", 2, 5)) {
		t.Error("another client cannot add an offset")
	}
}

func TestAnApplicationWithManyIdentitiesLeavesSpace(t *testing.T) {
	letters := func(i int) string { return string([]byte{'x', 'a' + byte(i/26), 'a' + byte(i%26)}) }
	for name, identity := range map[string]func(int) (string, string){ // any order
		"client IDs without a pattern": func(i int) (string, string) { return "host", letters(i) },
		"many hosts":                   func(i int) (string, string) { return letters(i), "app" },
	} {
		f := newBudgetFixture(t, testShare)
		for i := range 500 {
			f.flood(identity(i))
		}
		for range 10 {
			if !f.creates("elsewhere", "billing") {
				t.Fatalf("%s: a bystander is rejected", name)
			}
		}
	}
}

func TestFailoverLoadsEverythingAndKeepsAReserve(t *testing.T) {
	f := newBudgetFixture(t, testShare)
	f.flood("host", "app")
	stored := len(f.shard.groups)
	f.budget.Share /= 2 // as if the node had taken over the coordinators of another
	f.restart()
	if len(f.shard.groups) != stored {
		t.Fatalf("%d of %d groups were loaded", len(f.shard.groups), stored)
	}
	for range 10 {
		if f.flood("host", "app"); !f.creates("host", "billing") {
			t.Fatal("a bystander is rejected")
		}
		f.restart()
	}
	for range 50 {
		f.flood("host", "app")
		f.restart()
	}
}

func TestRejectionsEndByThemselves(t *testing.T) {
	f := newBudgetFixture(t, testShare)
	rejects := func() string { return f.budget.Rejects(f.in.Mono / millisecond) }
	if f.flood("host", "app-1"); rejects() != "client ID app-* at host" {
		t.Errorf("the rejected client is %q", rejects())
	}
	if f.advance(coordinator.RecentRejectionMs); rejects() != "" || !f.budget.Full() {
		t.Errorf("%q is still reported, or the share is not full", rejects())
	}
	f.advance(f.in.Config.Groups.RetentionMs + f.config.RetentionCheckMs)
	if f.budget.Used() != 0 || !f.creates("host", "app-1") {
		t.Errorf("after the groups have expired, the budget is %+v", f.budget)
	}
}

// The running totals stay exact while groups of all types are created, converted, deleted and reloaded.
func TestBudgetFollowsRandomRequests(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		f := newBudgetFixture(t, int64(rapid.IntRange(1, 10_000).Draw(rt, "share")))
		for range rapid.IntRange(1, 80).Draw(rt, "steps") {
			id := fmt.Sprint("g", rapid.IntRange(0, 5).Draw(rt, "group"))
			client := rapid.SampledFrom([]string{"app", "billing", ""}).Draw(rt, "client")
			switch step := rapid.IntRange(0, len(creators)+4).Draw(rt, "step"); step - len(creators) {
			case 0:
				q := commit(id, "", -1, "beta", rapid.Int32Range(0, 3).Draw(rt, "partition"), 1)
				q.Topics[0].Partitions[0].Metadata = new(client)
				f.admitted("host", client, q)
			case 1:
				f.send(&kmsg.DeleteGroupsRequest{Groups: []string{id}})
			case 2:
				f.mark(7, rapid.Bool().Draw(rt, "commit"))
			case 3:
				f.advance(100_000)
			case 4:
				f.restart()
			default:
				wasFull := f.budget.Full()
				if !f.admitted("host", client, creators[step].request(id)) && !wasFull {
					rt.Fatalf("a request is rejected within the share")
				}
			}
			f.checkMemory()
		}
	})
}

func TestEstimatesMatchTheHeap(t *testing.T) {
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	for _, c := range creators {
		f := newBudgetFixture(t, 0)
		before := heap()
		for range 2000 {
			f.send(c.request(f.newGroupID()))
		}
		f.log, f.responses = nil, nil
		actual := heap() - before
		t.Logf("%s: %d bytes per group, estimated as %d", c.name, actual/2000, f.budget.Used()/2000)
		if f.budget.Used() < actual*2/3 || f.budget.Used() > actual*3 {
			t.Errorf("%s: the estimate is %d bytes, but the heap has grown by %d", c.name, f.budget.Used(), actual)
		}
	}
}
