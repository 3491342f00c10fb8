package group

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
)

// The requests violate several rules at once, in each group state, to check which error takes precedence.
func TestSyncAndHeartbeatErrorPrecedence(t *testing.T) {
	taken, free := "taken", "free"
	type request struct {
		group, member string
		instance      *string
		generation    int32
		protocol      string
	}
	for _, c := range []struct {
		name            string
		state           State
		change          func(q *request)
		sync, heartbeat errcode.Code
	}{
		{"no group", Stable, func(q *request) { q.group = "" }, invalidGroupID, invalidGroupID},
		{"unknown group", Stable, func(q *request) { q.group = "missing" }, unknownMemberID, unknownMemberID},
		{"Empty", Empty, func(*request) {}, unknownMemberID, unknownMemberID},
		{"instance unknown", Stable, func(q *request) { q.instance, q.generation = &free, 9 }, unknownMemberID,
			unknownMemberID},
		{"instance of another", Stable, func(q *request) { q.instance, q.member, q.generation = &taken, "nobody", 9 },
			fencedInstanceID, fencedInstanceID},
		{"unknown member", Stable, func(q *request) { q.member, q.generation = "nobody", 9 }, unknownMemberID,
			unknownMemberID},
		{"another generation", PreparingRebalance, func(q *request) { q.generation, q.protocol = 9, "sticky" },
			illegalGeneration, illegalGeneration},
		{"another protocol", PreparingRebalance, func(q *request) { q.protocol = "sticky" }, inconsistentGroupProtocol,
			rebalanceInProgress},
		{"Preparing", PreparingRebalance, func(*request) {}, rebalanceInProgress, rebalanceInProgress},
		{"Completing", CompletingRebalance, func(*request) {}, 0, 0},
		{"Stable", Stable, func(*request) {}, 0, 0},
	} {
		b := newBroker(t, Defaults())
		ids := b.inState("g", c.state)
		if g := b.shard.groups["g"]; g.members != nil {
			g.members.byInstance = map[string]*member{taken: g.members.byID[ids[2]]}
		}
		q := request{group: "g", member: ids[1], generation: 1, protocol: "range"}
		c.change(&q)
		s := sync(q.group, q.member, q.generation)
		s.InstanceID, s.Protocol = q.instance, &q.protocol
		h := heartbeat(q.group, q.member, q.generation)
		h.InstanceID = q.instance
		if gotS, gotH := b.code(b.send(s)), b.code(b.send(h)); gotS != c.sync || gotH != c.heartbeat {
			t.Errorf("%s: sync %v, heartbeat %v, want %v and %v", c.name, gotS, gotH, c.sync, c.heartbeat)
		}
	}
	b := newBroker(t, Defaults())
	if code := b.code(b.send(&kmsg.SyncGroupRequest{Version: 5, Group: "g"})); code != inconsistentGroupProtocol {
		t.Errorf("a sync of version 5 without a protocol: %v", code)
	}
}

// If the assignment cannot be written, the leader gets a retriable error and the followers keep waiting. If it is too
// large, all members get an error.
func TestSyncGroupWhileLogRejectsWrites(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.joinedGroup("g", 2)
	follower := b.send(sync("g", ids[1], 1))
	b.in.Refused = errcode.NotEnoughReplicas
	if code := b.code(b.send(sync("g", ids[0], 1, ids...))); code != errcode.CoordinatorNotAvailable ||
		!b.isPending(follower) {
		t.Fatalf("the leader got %v, the other %+v", code, b.responses[follower])
	}
	b.in.Refused = errcode.None
	r := ask[*kmsg.JoinGroupResponse](b, join("g", ids[0]))
	if r.Generation != 1 || len(r.Members) != 2 {
		t.Fatalf("joining again, the leader got %+v", r)
	}
	b.in.MaxBatch = 200
	if code := b.code(b.send(sync("g", ids[0], 1, ids...))); code != errcode.UnknownServerError ||
		b.code(follower) != errcode.UnknownServerError {
		t.Fatalf("of an assignment that is too large the leader got %v, the other %v", code, b.code(follower))
	}
	b.wantState("g", PreparingRebalance)
}

// Members leave by member ID, by instance ID, and while their ID is pending.
func TestLeaveGroup(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.stableGroup("g", 2)
	s := b.send(with(join("g", ""), static("s")))
	pending := b.newID("g")
	instance, other := "s", "other"
	r := ask[*kmsg.LeaveGroupResponse](b, &kmsg.LeaveGroupRequest{Version: 5, Group: "g",
		Members: []kmsg.LeaveGroupRequestMember{
			{MemberID: "nobody"}, {MemberID: ids[0],
				InstanceID: &instance}, {MemberID: ids[0]}, {InstanceID: &other}, {InstanceID: &instance}, {MemberID: pending}, {MemberID: ids[0]}}})
	want := []errcode.Code{unknownMemberID, fencedInstanceID, 0, unknownMemberID, 0, 0, unknownMemberID}
	for i, code := range want {
		if got := errcode.Code(r.Members[i].ErrorCode); got != code {
			t.Errorf("member %d: %v, want %v", i, got, code)
		}
	}
	if b.code(s) != unknownMemberID {
		t.Errorf("the removed static member got %v", b.code(s))
	}
	if r := ask[*kmsg.JoinGroupResponse](b, join("g", ids[1])); len(r.Members) != 1 {
		t.Errorf("the last one joined with %+v", r)
	}
	for group, want := range map[string]errcode.Code{"": invalidGroupID, "missing": unknownMemberID,
		"g": unknownMemberID} {
		for _, version := range []int16{2, 3} {
			q := leave(group, "nobody")
			q.Version, q.MemberID = version, "nobody"
			if r := ask[*kmsg.LeaveGroupResponse](b, q); b.code(b.token) != want ||
				(r.ErrorCode == 0) != (version == 3 && group != "") {
				t.Errorf("version %d, group %q: returned %+v", version, group, r)
			}
		}
	}
}

func TestLeaveGroupFailsPendingSync(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.joinedGroup("g", 2)
	s := b.send(sync("g", ids[1], 1))
	b.send(leave("g", ids[1]))
	if b.code(s) != unknownMemberID {
		t.Fatalf("its Sync got %+v", b.responses[s])
	}
}

// Cooperative consumers revoke partitions first, so the group rebalances twice. They report their owned partitions in
// the subscription.
func TestCooperativeRebalanceTakesTwoGenerations(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.stableGroup("g", 1)
	second := b.newID("g")
	j := b.send(join("g", second))
	owns := func(q *joinRequest) {
		q.Protocols[0].Metadata = (&kmsg.ConsumerMemberMetadata{Version: 1, Topics: []string{"alpha"},
			OwnedPartitions: []kmsg.ConsumerMemberMetadataOwnedPartition{{Topic: "alpha",
				Partitions: []int32{0, 1}}}}).AppendTo(nil)
	}
	b.send(with(join("g", ids[0]), owns))
	if r := responseTo[*kmsg.JoinGroupResponse](b, j); r.Generation != 2 {
		t.Fatalf("the new one joined with %+v", r)
	}
	s := b.send(sync("g", second, 2))
	b.send(sync("g", ids[0], 2, ids[0]))
	if r := responseTo[*kmsg.SyncGroupResponse](b, s); r.ErrorCode != 0 || len(r.MemberAssignment) != 0 {
		t.Fatalf("the member without partitions got %+v", r)
	}
	b.send(join("g", ids[0])) // the member has revoked a partition
	if code := b.code(b.send(heartbeat("g", second, 2))); code != rebalanceInProgress {
		t.Fatalf("there was no second rebalance: %v", code)
	}
}

// A coordinator that resigns responds exactly once to each pending request.
func TestResignationFailsPendingRequests(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.joinedGroup("g", 2)
	s := b.send(sync("g", ids[1], 1))
	j := b.send(with(join("h", ""), static("s")))
	b.do(func() { b.shard.Resigned(b.out) })
	for _, r := range b.out.Replies {
		if r.Scope != coordinator.NoWait {
			t.Errorf("a response waits for a commit that will not come: %+v", r)
		}
	}
	if b.code(s) != errcode.NotCoordinator || b.code(j) != errcode.NotCoordinator || len(b.out.Replies) != 2 {
		t.Fatalf("the responses are %+v", b.out.Replies)
	}
}
