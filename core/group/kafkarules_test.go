package group

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// A follower's session is suspended while its SyncGroup waits. It must have time to rejoin after the leader expires.
func TestInterruptedSyncRenewsSession(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.joinedGroup("g", 2)
	waiting := b.send(sync("g", ids[1], 1))
	b.advance(10_001)
	if code := b.code(waiting); code != rebalanceInProgress {
		t.Fatalf("the waiting follower got %v", code)
	}
	if r := ask[*kmsg.JoinGroupResponse](b, join("g", ids[1])); r.ErrorCode != 0 || r.Generation != 2 {
		t.Errorf("the follower rejoined with %+v", r)
	}
}

func TestResolvingPatternDoesNotExtendSessions(t *testing.T) {
	b := newBroker(t, Defaults())
	settle(t, newConsumer(b, "g", "silent", "alpha"))
	b.advance(40_000)
	c := newConsumer(b, "g", "other")
	c.pattern = new("bet.*")
	c.sendHeartbeat()
	if b.advance(5_001); b.shard.groups["g"].consumer.member("silent") != nil {
		t.Error("the silent member has outlived its session")
	}
}

func TestMemberThatTakesInstanceIDKeepsItsMetadata(t *testing.T) {
	b := newBroker(t, Defaults())
	c := newConsumer(b, "g", "one", "alpha")
	first, second := c.request(), c.request()
	first.RackID, second.InstanceID = new("rack"), new("i")
	before := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, first).MemberEpoch
	after := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, second).MemberEpoch
	if m := b.shard.groups["g"].consumer.member("one"); after != before || text(m.rack) != "rack" {
		t.Errorf("the epoch went from %d to %d, and the rack is %q", before, after, text(m.rack))
	}
}

func TestMemberThatReplacesStaticMemberLeavesNoPartitionUnassigned(t *testing.T) {
	b := newBroker(t, Defaults())
	one, two := newConsumer(b, "g", "one", "alpha"), newConsumer(b, "g", "two", "alpha")
	two.instance = new("i")
	settle(t, one, two)
	two.leave(-2)
	successor := newConsumer(b, "g", "one", "alpha")
	successor.instance = two.instance
	if settle(t, successor); len(successor.owned) != 4 {
		t.Errorf("the only member owns %v", successor.owned)
	}
}

func TestClassicMemberOfConsumerGroup(t *testing.T) {
	b := newBroker(t, Defaults())
	settle(t, newConsumer(b, "g", "one", "alpha"))
	joined := ask[*kmsg.JoinGroupResponse](b, with(join("g", ""), static("i")))
	id := joined.MemberID
	for name, c := range map[string]struct {
		request kmsg.Request
		want    errcode.Code
	}{
		"unknown instance ID": {with(heartbeat("g", id, joined.Generation),
			func(q *kmsg.HeartbeatRequest) { q.Version, q.InstanceID = 4, new("j") }), unknownMemberID},
		"no protocol": {with(sync("g", "stranger", 1),
			func(q *kmsg.SyncGroupRequest) { q.Protocol = nil }), inconsistentGroupProtocol},
		"other protocol": {with(join("g", id),
			func(q *kmsg.JoinGroupRequest) { q.Protocols[0].Name = "other" }), inconsistentGroupProtocol},
	} {
		if got := b.code(b.send(c.request)); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
	if b.send(join("g", id)); b.shard.groups["g"].consumer.byInstance["i"] == nil {
		t.Error("a JoinGroup request without the instance ID has removed it")
	}
}

func TestDescribeConsumerGroupWithoutID(t *testing.T) {
	r := ask[*kmsg.ConsumerGroupDescribeResponse](newBroker(t, Defaults()),
		&kmsg.ConsumerGroupDescribeRequest{Groups: []string{""}})
	if code := errcode.Code(r.Groups[0].ErrorCode); code != invalidGroupID {
		t.Errorf("got %v", code)
	}
}

// KAFKA-20442: an empty group has no pending assignment.
func TestEmptyConsumerGroupHasEqualEpochs(t *testing.T) {
	b := newBroker(t, Defaults())
	c := newConsumer(b, "g", "one", "alpha")
	settle(t, c)
	c.leave(-1)
	r := ask[*kmsg.ConsumerGroupDescribeResponse](b, &kmsg.ConsumerGroupDescribeRequest{Groups: []string{"g"}})
	if d := r.Groups[0]; d.AssignmentEpoch != d.Epoch {
		t.Errorf("the assignment epoch is %d, and the group epoch is %d", d.AssignmentEpoch, d.Epoch)
	}
}
