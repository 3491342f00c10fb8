package group

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Two consumers join, sync, commit and leave, with a coordinator failover in between.
func TestClassicGroupLifecycle(t *testing.T) {
	b := newBroker(t, Defaults())
	one, two := b.newID("g"), b.newID("g")
	j1, j2 := b.send(join("g", one)), b.send(join("g", two))
	if !b.isPending(j1) || !b.isPending(j2) {
		t.Fatal("a first rebalance did not wait for more members")
	}
	b.advance(6_000)
	r1, r2 := responseTo[*kmsg.JoinGroupResponse](b, j1), responseTo[*kmsg.JoinGroupResponse](b, j2)
	if r1.Generation != 1 || r2.Generation != 1 || r1.LeaderID != one || len(r1.Members) != 2 || len(r2.Members) != 0 {
		t.Fatalf("joined with %+v and %+v", r1, r2)
	}
	s2 := b.send(sync("g", two, 1))
	if !b.isPending(s2) {
		t.Fatal("a follower did not wait for its assignment")
	}
	s1 := ask[*kmsg.SyncGroupResponse](b, sync("g", one, 1, one, two))
	if string(s1.MemberAssignment) != "for "+one || string(responseTo[*kmsg.SyncGroupResponse](b,
		s2).MemberAssignment) != "for "+two {
		t.Fatalf("assigned %q and %+v", s1.MemberAssignment, b.responses[s2])
	}
	if r := ask[*kmsg.OffsetCommitResponse](b, commit("g", one, 1, "alpha", 2,
		42)); r.Topics[0].Partitions[0].ErrorCode != 0 {
		t.Fatalf("committing got %+v", r)
	}
	b.failover()
	if r := ask[*kmsg.HeartbeatResponse](b, heartbeat("g", two, 1)); r.ErrorCode != 0 {
		t.Fatalf("the new coordinator responded to a heartbeat with %+v", r)
	}
	if at := b.committed("g", "alpha", 2); at != 42 {
		t.Fatalf("the new coordinator has offset %d", at)
	}
	if r := ask[*kmsg.LeaveGroupResponse](b, &kmsg.LeaveGroupRequest{Version: 5, Group: "g",
		Members: []kmsg.LeaveGroupRequestMember{{MemberID: one}}}); r.Members[0].ErrorCode != 0 {
		t.Fatalf("leaving got %+v", r)
	}
	if r := ask[*kmsg.HeartbeatResponse](b, heartbeat("g", two, 1)); r.ErrorCode != int16(rebalanceInProgress) {
		t.Fatalf("a heartbeat after the other left got %+v", r)
	}
	r2 = ask[*kmsg.JoinGroupResponse](b, join("g", two))
	if r2.Generation != 2 || r2.LeaderID != two || len(r2.Members) != 1 {
		t.Fatalf("alone, the second joined with %+v", r2)
	}
	b.advance(10_000)
	if b.shard.groups["g"].members != nil || b.committed("g", "alpha", 2) != 42 {
		t.Fatal("the session of the last member did not end, or its offset was deleted")
	}
}
