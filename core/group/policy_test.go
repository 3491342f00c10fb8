package group

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// A group with members changes its protocol only as group.consumer.migration.policy allows.
func TestMigrationPolicy(t *testing.T) {
	for _, c := range []struct {
		up, down   bool
		joins      errcode.Code // the result of a consumer-protocol member that joins a classic group
		classic    errcode.Code // the result of a classic member that joins a consumer group
		downgraded bool
	}{
		{true, true, errcode.None, errcode.None, true},
		{true, false, errcode.None, errcode.None, false},
		{false, true, groupIDNotFound, errcode.None, false},
		{false, false, groupIDNotFound, inconsistentGroupProtocol, false},
	} {
		config := Defaults()
		config.InitialDelayMs, config.Upgrade, config.Downgrade = 0, c.up, c.down
		b, g := newBroker(t, config), &mixedGroup{}
		g.old = []*classicClient{{b: b, state: "join"}}
		g.settle(t, b)
		joins := newConsumer(b, "g", "new", "alpha")
		if r := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, joins.request()); errcode.Code(r.ErrorCode) != c.joins {
			t.Errorf("%+v: a member that joins a classic group got %v", c, errcode.Code(r.ErrorCode))
		}
		if c.joins == errcode.None {
			joins.leave(-1)
			if back := b.shard.groups["g"].consumer == nil; back != c.downgraded {
				t.Errorf("%+v: only classic members are left, and the group is classic: %t", c, back)
			}
		}
		newConsumer(b, "other", "first", "alpha").sendHeartbeat()
		q := join("other", "")
		q.Version, q.Protocols[0].Metadata = 3, subscription("alpha")
		if r := ask[*kmsg.JoinGroupResponse](b, q); errcode.Code(r.ErrorCode) != c.classic {
			t.Errorf("%+v: a classic member got %v", c, errcode.Code(r.ErrorCode))
		}
	}
}

// The first configured assignor is the default, and unconfigured ones are rejected.
func TestAssignors(t *testing.T) {
	config := Defaults()
	config.Assignors = []string{"range"}
	b := newBroker(t, config)
	c := newConsumer(b, "g", "a", "alpha")
	c.sendHeartbeat()
	if d := ask[*kmsg.ConsumerGroupDescribeResponse](b, &kmsg.ConsumerGroupDescribeRequest{Groups: []string{"g"}}).Groups[0]; d.AssignorName != "range" || d.Epoch != 2 {
		t.Errorf("the assignor is %q, the first epoch %d", d.AssignorName, d.Epoch)
	}
	q, uniform := newConsumer(b, "g", "b", "alpha").request(), "uniform"
	q.ServerAssignor = &uniform
	if r := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, q); errcode.Code(r.ErrorCode) != unsupportedAssignor {
		t.Errorf("a member that requests uniform got %v", errcode.Code(r.ErrorCode))
	}
}

// In a large group, members that join in quick succession share one assignment and get a short heartbeat interval.
func TestLargeGroupBatchesAssignments(t *testing.T) {
	config := Defaults()
	config.LargeAbove = 1
	b := newBroker(t, config)
	a, c, d := newConsumer(b, "g", "a", "alpha"), newConsumer(b, "g", "c", "alpha"), newConsumer(b, "g", "d", "alpha")
	a.sendHeartbeat()
	for _, m := range []*consumerClient{c, d} {
		r := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, m.request())
		if r.HeartbeatIntervalMillis != shortHeartbeatMs || r.Assignment == nil || len(r.Assignment.Topics) > 0 {
			t.Errorf("a member that joins at once got %+v", r)
		}
	}
	if cg := b.shard.groups["g"].consumer; cg.targetEpoch != 2 || cg.epoch != 4 {
		t.Errorf("assigned in epoch %d of %d", cg.targetEpoch, cg.epoch)
	}
	b.advance(1000)
	settle(t, a, c, d)
	if got := sizes(a, c, d); slices.Max(got) > 2 {
		t.Errorf("shares of %v", got)
	}
}

// If downgrades are disabled, the remaining classic members still take over the partitions of a member that left.
func TestClassicMembersTakeOverWithoutDowngrade(t *testing.T) {
	config := Defaults()
	config.InitialDelayMs, config.Downgrade = 0, false
	b, g := newBroker(t, config), &mixedGroup{}
	g.old = []*classicClient{{b: b, state: "join"}}
	g.new = []*consumerClient{newConsumer(b, "g", "new", "alpha", "beta")}
	g.settle(t, b)
	g.new[0].leave(-1)
	g.new = nil
	g.settle(t, b)
}
