package group

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// The first rebalance waits while members keep joining, up to the rebalance timeout.
func TestInitialRebalanceDelay(t *testing.T) {
	b := newBroker(t, Defaults())
	old := func(q *joinRequest) { q.Version, q.RebalanceTimeoutMillis = 3, 10_000 }
	first := b.send(with(join("g", ""), old))
	for _, step := range []struct {
		pass  int64
		joins bool
		done  bool
	}{{2_999, true, false}, {3_000, true, false}, {2_999, true, false}, {1_001, false, false}, {1, false, true}} {
		b.advance(step.pass)
		if b.isPending(first) == step.done {
			t.Fatalf("after %d ms the join phase is over: %v", b.in.Mono/millisecond, !step.done)
		}
		if step.joins {
			b.send(with(join("g", ""), old))
		}
	}
	if r := responseTo[*kmsg.JoinGroupResponse](b, first); len(r.Members) != 4 {
		t.Fatalf("%d members are in the first generation", len(r.Members))
	}
}

// A client obtains a member ID and never returns. The join phase waits for it until its session expires.
func TestJoinPhaseWaitsForPendingMember(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.stableGroup("g", 1)
	b.newID("g")
	j := b.send(join("g", ids[0]))
	b.advance(9_999)
	if !b.isPending(j) {
		t.Fatal("the join phase ended without the pending member")
	}
	b.advance(1)
	if r := responseTo[*kmsg.JoinGroupResponse](b, j); r.Generation != 2 || len(r.Members) != 1 {
		t.Fatalf("joined with %+v", r)
	}
}

// Dynamic members that do not rejoin in time are removed, but static members stay.
func TestJoinTimeoutRemovesOnlyDynamicMembers(t *testing.T) {
	b := newBroker(t, Defaults())
	longSession := func(q *joinRequest) { q.SessionTimeoutMillis = 100_000 }
	old := func(q *joinRequest) { q.Version = 3 }
	tokens := []uint64{b.send(with(with(join("g", ""), longSession), old)),
		b.send(with(with(join("g", ""), longSession), old)),
		b.send(with(with(join("g", ""), longSession), static("s")))}
	b.advance(6_000)
	var ids []string
	for _, token := range tokens {
		ids = append(ids, responseTo[*kmsg.JoinGroupResponse](b, token).MemberID)
	}
	for i := range ids {
		b.send(sync("g", ids[2-i], 1, ids...))
	}
	b.wantState("g", Stable)
	j := b.send(with(join("g", ids[0]), longSession))
	b.advance(59_999)
	if !b.isPending(j) {
		t.Fatal("the join phase ended early")
	}
	b.advance(1)
	r := responseTo[*kmsg.JoinGroupResponse](b, j)
	if len(r.Members) != 2 || r.Members[1].MemberID != ids[2] {
		t.Fatalf("members are %+v", r.Members)
	}
}

// If the only member is static and does not rejoin, the group keeps waiting until its session expires.
func TestJoinPhaseWaitsForOnlyStaticMember(t *testing.T) {
	b := newBroker(t, Defaults())
	j := b.send(with(join("g", ""), static("s")))
	b.advance(6_000)
	id := responseTo[*kmsg.JoinGroupResponse](b, j).MemberID
	b.send(sync("g", id, 1, id))
	b.config.MaxSize = 0
	b.failover() // the limit makes the group rebalance
	b.wantState("g", PreparingRebalance)
	for range 7 {
		b.advance(9_000)
		if code := b.code(b.send(heartbeat("g", id, 1))); code != rebalanceInProgress {
			t.Fatalf("a heartbeat got %v", code)
		}
	}
	b.wantState("g", PreparingRebalance)
	b.advance(10_000)
	b.wantState("g", Empty)
}

// A member that joins but never syncs is removed, whether it is the leader or a follower.
func TestSyncTimeoutRemovesMember(t *testing.T) {
	for _, silent := range []int{0, 1} {
		b := newBroker(t, Defaults())
		ids := b.joinedGroup("g", 2)
		s := b.send(sync("g", ids[1-silent], 1, ids...))
		for range 9 {
			b.advance(6_000)
			for _, id := range ids {
				b.send(heartbeat("g", id, 1))
			}
		}
		if b.wantState("g", []State{CompletingRebalance, Stable}[silent]); b.isPending(s) != (silent == 0) {
			t.Fatalf("the other one's response is %+v", b.responses[s])
		}
		b.advance(6_000)
		b.wantState("g", PreparingRebalance)
		if silent == 0 && b.code(s) != rebalanceInProgress {
			t.Fatalf("the waiting follower got %v", b.code(s))
		}
		if r := ask[*kmsg.JoinGroupResponse](b, join("g", ids[1-silent])); r.Generation != 2 || len(r.Members) != 1 {
			t.Fatalf("the other one joined with %+v", r)
		}
	}
}

// Valid heartbeats, commits and syncs renew a session. Other requests do not.
func TestRequestsThatRenewSession(t *testing.T) {
	for name, c := range map[string]struct {
		renew func(b *broker, id string)
		state State
	}{
		"heartbeat":         {func(b *broker, id string) { b.send(heartbeat("g", id, 1)) }, Stable},
		"commit":            {func(b *broker, id string) { b.send(commit("g", id, 1, "alpha", 0, 1)) }, Stable},
		"sync":              {func(b *broker, id string) { b.send(sync("g", id, 1)) }, Stable},
		"fetch":             {func(b *broker, _ string) { b.committed("g", "alpha", 0) }, Empty},
		"refused heartbeat": {func(b *broker, id string) { b.send(heartbeat("g", id, 7)) }, Empty},
	} {
		b := newBroker(t, Defaults())
		ids := b.stableGroup("g", 1)
		for range 3 {
			b.advance(6_000)
			c.renew(b, ids[0])
		}
		if got := b.shard.groups["g"].state(); got != c.state {
			t.Errorf("%s: the group is %v, want %v", name, got, c.state)
		}
	}
}

// Sessions are suspended while members wait for a slow one to join and sync. Each response restarts the session.
func TestWaitingSuspendsSessions(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.stableGroup("g", 2)
	slow := func() {
		b.advance(9_000)
		b.send(heartbeat("g", ids[0], b.shard.groups["g"].members.generation))
		b.advance(9_000)
	}
	j := b.send(with(join("g", ids[1]), func(q *joinRequest) { q.Protocols[0].Metadata = subscription("beta") }))
	slow()
	b.send(join("g", ids[0]))
	if r := responseTo[*kmsg.JoinGroupResponse](b, j); r.Generation != 2 {
		t.Fatalf("the member waiting in JoinGroup got %+v", r)
	}
	b.advance(9_000)
	b.send(heartbeat("g", ids[0], 2))
	s := b.send(sync("g", ids[1], 2))
	slow()
	b.send(sync("g", ids[0], 2, ids...))
	if code := b.code(s); code != 0 || b.isPending(s) {
		t.Fatalf("the member waiting in SyncGroup got %v", code)
	}
	b.advance(9_000)
	if code := b.code(b.send(heartbeat("g", ids[1], 2))); code != 0 {
		t.Fatalf("within its session it got %v", code)
	}
}

// A member is removed if it does not sync in the current generation, even if it synced in the previous one.
func TestSyncInEachGeneration(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.stableGroup("g", 2)
	b.send(join("g", ids[0]))
	b.send(join("g", ids[1]))
	b.send(sync("g", ids[0], 2, ids...))
	b.wantState("g", Stable)
	for range 10 {
		b.advance(6_000)
		b.send(heartbeat("g", ids[0], 2))
		b.send(heartbeat("g", ids[1], 2))
	}
	if r := ask[*kmsg.JoinGroupResponse](b, join("g", ids[0])); r.Generation != 3 || len(r.Members) != 1 {
		t.Fatalf("after the sync phase the other one joined with %+v", r)
	}
}

// A new member cannot send heartbeats yet, so its first join may take longer than its session timeout. The wait is
// still bounded.
func TestNewMemberOutlivesSessionWhileJoining(t *testing.T) {
	b := newBroker(t, Defaults())
	slow := func(q *joinRequest) {
		q.RebalanceTimeoutMillis, q.SessionTimeoutMillis, q.Version = 1_000_000, 1_800_000, 3
	}
	j := b.send(with(join("g", ""), slow))
	b.advance(6_000)
	id := responseTo[*kmsg.JoinGroupResponse](b, j).MemberID
	b.send(sync("g", id, 1, id))
	waiting := b.send(with(join("g", ""), func(q *joinRequest) { q.Version = 3 }))
	b.advance(299_999)
	if !b.isPending(waiting) {
		t.Fatalf("a new member got %+v", b.responses[waiting])
	}
	b.advance(1)
	if b.code(waiting) != unknownMemberID {
		t.Fatal("a new member waits forever")
	}
}

// After the node pauses for an hour, no member is removed until a full session has passed, because heartbeats may be
// unread.
func TestNodePauseDoesNotExpireSessions(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.stableGroup("g", 2)
	b.setClock(b.in.Mono + 3_600_000*millisecond)
	b.advance(0)
	b.wantState("g", Stable)
	b.advance(9_000)
	if code := b.code(b.send(heartbeat("g", ids[0], 1))); code != errcode.None {
		t.Fatalf("after a pause a heartbeat got %v", code)
	}
	b.advance(1_000)
	b.wantState("g", PreparingRebalance)
}

// If the node pauses during the join phase, the members that have not rejoined yet get more time.
func TestPauseWhileJoining(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.stableGroup("g", 2)
	first := b.send(join("g", ids[0]))
	b.setClock(b.in.Mono + 3_600_000*millisecond)
	b.advance(5_000)
	second := b.send(join("g", ids[1]))
	if r := responseTo[*kmsg.JoinGroupResponse](b, first); len(r.Members) != 2 || b.isPending(second) {
		t.Fatalf("after the pause the first joined with %+v", r)
	}
}

// The last member leaves while the log rejects writes, so the coordinator stores the empty group later.
func TestEmptyStateIsWrittenAfterRetry(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.stableGroup("g", 1)
	b.in.Refused = errcode.NotEnoughReplicas
	if code := b.code(b.send(leave("g", ids[0]))); code != 0 {
		t.Fatalf("leaving got %v", code)
	}
	b.advance(5_000)
	b.wantState("g", PreparingRebalance)
	b.in.Refused = errcode.None
	b.advance(500)
	b.wantState("g", Empty)
	if d := b.load().groups["g"].metadata; d.generation != 2 || len(d.members) != 0 {
		t.Fatalf("the stored state is %+v", d)
	}
}

// Heartbeats set no timers. The group has a single timer, which checks all sessions when it fires.
func TestHeartbeatSetsNoTimer(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.stableGroup("g", 3)
	for range 100 {
		b.advance(100)
		for _, id := range ids {
			b.send(heartbeat("g", id, 1))
			if len(b.out.Timers) != 0 {
				t.Fatalf("a heartbeat set %+v", b.out.Timers)
			}
		}
	}
	if n := b.timers.Len(); n != 2 {
		t.Fatalf("a group and the search for expired offsets have %d timers", n)
	}
}

// A group whose only member is static and has a rebalance timeout of zero is rechecked periodically.
func TestStaticMemberWithZeroRebalanceTimeout(t *testing.T) {
	config := Defaults()
	config.InitialDelayMs = 0
	b := newBroker(t, config)
	s, other := "s", "other"
	joins := func(instance, id string, waits int32) uint64 {
		return b.send(with(with(join("g", id), static(instance)),
			func(q *kmsg.JoinGroupRequest) { q.RebalanceTimeoutMillis = waits }))
	}
	first := joins(s, "", 60_000)
	b.advance(0)
	id := responseTo[*kmsg.JoinGroupResponse](b, first).MemberID
	for generation := range int32(2) {
		b.send(with(sync("g", id, generation+1, id), func(q *kmsg.SyncGroupRequest) { q.InstanceID = &s }))
		b.wantState("g", Stable)
		if generation == 0 {
			joins(s, id, 0)
		}
	}
	joins(other, "", 0)
	b.send(with(leave("g", ""), func(q *kmsg.LeaveGroupRequest) { q.Members[0].InstanceID = &other }))
	b.wantState("g", PreparingRebalance)
	b.advance(9_000)
}
