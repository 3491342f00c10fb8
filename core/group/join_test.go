package group

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

type joinRequest = kmsg.JoinGroupRequest

// TestJoinGroupErrorPrecedence violates several rules at once, and expects the error that Kafka checks first.
func TestJoinGroupErrorPrecedence(t *testing.T) {
	config := Defaults()
	config.MaxSize = 2
	b := newBroker(t, config)
	b.stableGroup("full", 2)
	b.stableGroup("g", 1)
	b.send(with(join("g", ""), static("taken")))
	unknown := func(q *joinRequest) { q.MemberID = "nobody" }
	fenced := func(q *joinRequest) { q.MemberID = "nobody"; static("taken")(q) }
	foreign := func(q *joinRequest) { q.ProtocolType = "connect" }
	noneKnown := func(q *joinRequest) { q.Protocols[0].Name = "sticky" }
	full := func(q *joinRequest) { q.Group = "full" }
	missing := func(q *joinRequest) { q.Group = "missing" }
	short := func(q *joinRequest) { q.SessionTimeoutMillis = 5_999 }
	long := func(q *joinRequest) { q.SessionTimeoutMillis = 1_800_001 }
	unnamed := func(q *joinRequest) { q.Group = "" }
	for _, c := range []struct {
		name   string
		change []func(*joinRequest)
		want   errcode.Code
		member string
	}{
		{"unknown member", []func(*joinRequest){unknown}, unknownMemberID, "nobody"},
		{"instance of another member", []func(*joinRequest){fenced}, fencedInstanceID, "nobody"},
		{"another protocol type", []func(*joinRequest){fenced, foreign}, inconsistentGroupProtocol, "nobody"},
		{"no common protocol", []func(*joinRequest){fenced, noneKnown}, inconsistentGroupProtocol, "nobody"},
		{"no protocol at all", []func(*joinRequest){func(q *joinRequest) { q.Group, q.Protocols = "new", nil }},
			inconsistentGroupProtocol, ""},
		{"full", []func(*joinRequest){unknown, foreign, full}, groupMaxSizeReached, ""},
		{"unknown group", []func(*joinRequest){unknown, foreign, missing}, unknownMemberID, "nobody"},
		{"short session", []func(*joinRequest){unknown, missing, short}, invalidSessionTimeout, "nobody"},
		{"long session", []func(*joinRequest){unknown, missing, long}, invalidSessionTimeout, "nobody"},
		{"no group", []func(*joinRequest){unknown, short, unnamed}, invalidGroupID, "nobody"},
	} {
		q := join("g", "")
		for _, change := range c.change {
			change(q)
		}
		before := len(b.log)
		r := ask[*kmsg.JoinGroupResponse](b, q)
		if errcode.Code(r.ErrorCode) != c.want || r.MemberID != c.member || r.Generation != -1 {
			t.Errorf("%s: %v for member %q, generation %d", c.name, errcode.Code(r.ErrorCode), r.MemberID, r.Generation)
		}
		if len(b.log) != before {
			t.Errorf("%s: it was rejected, but a record was written", c.name)
		}
	}
}

// Each type of member joins a group in each state.
func TestJoinGroupInEveryState(t *testing.T) {
	type outcome struct {
		waits bool
		code  errcode.Code
		state State
	}
	waits := func(s State) outcome { return outcome{waits: true, state: s} }
	responded := func(code errcode.Code, s State) outcome { return outcome{code: code, state: s} }
	for name, c := range map[string]struct {
		request                              func(b *broker, ids []string) *joinRequest
		empty, preparing, completing, stable outcome
	}{
		"new": {func(*broker, []string) *joinRequest { return join("g", "") },
			responded(memberIDRequired, Empty), responded(memberIDRequired,
				PreparingRebalance), responded(memberIDRequired, CompletingRebalance),
			responded(memberIDRequired, Stable)},
		"new, old client": {func(*broker, []string) *joinRequest {
			return with(join("g", ""), func(q *joinRequest) { q.Version = 3 })
		},
			waits(PreparingRebalance), waits(PreparingRebalance), waits(PreparingRebalance), waits(PreparingRebalance)},
		"with the id it was given": {func(b *broker, _ []string) *joinRequest { return join("g", b.newID("g")) },
			waits(PreparingRebalance), waits(PreparingRebalance), waits(PreparingRebalance), waits(PreparingRebalance)},
		"new instance": {func(*broker, []string) *joinRequest { return with(join("g", ""), static("new")) },
			waits(PreparingRebalance), waits(PreparingRebalance), waits(PreparingRebalance), waits(PreparingRebalance)},
		"the leader": {func(_ *broker, ids []string) *joinRequest { return join("g", ids[0]) },
			responded(unknownMemberID, Empty), waits(PreparingRebalance), responded(0,
				CompletingRebalance), waits(PreparingRebalance)},
		"a follower": {func(_ *broker, ids []string) *joinRequest { return join("g", ids[1]) },
			responded(unknownMemberID, Empty), waits(PreparingRebalance), responded(0, CompletingRebalance),
			responded(0,
				Stable)},
		"a follower with a new subscription": {func(_ *broker, ids []string) *joinRequest {
			return with(join("g", ids[1]), func(q *joinRequest) { q.Protocols[0].Metadata = subscription("beta") })
		}, responded(unknownMemberID, Empty), waits(PreparingRebalance), waits(PreparingRebalance),
			waits(PreparingRebalance)},
	} {
		t.Run(name, func(t *testing.T) {
			for state, want := range map[State]outcome{Empty: c.empty, PreparingRebalance: c.preparing,
				CompletingRebalance: c.completing, Stable: c.stable} {
				b := newBroker(t, Defaults())
				ids := b.inState("g", state)
				token := b.send(c.request(b, ids))
				got := outcome{b.isPending(token), b.code(token), b.shard.groups["g"].state()}
				if got != want {
					t.Errorf("in %v: %+v, want %+v", state, got, want)
				}
				if !got.waits && got.code == 0 {
					r := responseTo[*kmsg.JoinGroupResponse](b, token)
					if r.Generation != 1 || r.LeaderID != ids[0] || (len(r.Members) == 3) != (r.MemberID == ids[0]) {
						t.Errorf("in %v: it got %+v", state, r)
					}
				}
			}
		})
	}
}

// inState creates a group of three members in the given state. In PreparingRebalance, the third member has rejoined.
func (b *broker) inState(group string, state State) []string {
	b.t.Helper()
	if state == CompletingRebalance {
		return b.joinedGroup(group, 3)
	}
	ids := b.stableGroup(group, 3)
	switch state {
	case Empty:
		for _, id := range ids {
			b.send(leave(group, id))
		}
	case PreparingRebalance:
		b.send(with(join(group, ids[2]), func(q *joinRequest) { q.Protocols[0].Metadata = subscription("beta") }))
	}
	b.wantState(group, state)
	return ids
}

func leave(group, member string) *kmsg.LeaveGroupRequest {
	return &kmsg.LeaveGroupRequest{Version: 5, Group: group,
		Members: []kmsg.LeaveGroupRequestMember{{MemberID: member}}}
}

// A static member restarts in a stable group without a rebalance, and its new ID is persisted.
func TestStaticMemberRejoinsWithoutRebalance(t *testing.T) {
	for _, version := range []int16{5, 8, 9} {
		b := newBroker(t, Defaults())
		j1 := b.send(with(join("g", ""), static("one")))
		j2 := b.send(with(join("g", ""), static("two")))
		b.advance(6_000)
		old := []string{responseTo[*kmsg.JoinGroupResponse](b, j1).MemberID,
			responseTo[*kmsg.JoinGroupResponse](b, j2).MemberID}
		if !strings.HasPrefix(old[0], "one-") || len(old[0]) != len("one-")+36 {
			t.Fatalf("a static member has the id %q", old[0])
		}
		for i := range old {
			b.send(sync("g", old[1-i], 1, old...))
		}
		b.wantState("g", Stable)
		r := ask[*kmsg.JoinGroupResponse](b, with(with(join("g", ""), static("one")),
			func(q *joinRequest) { q.Version = version }))
		if r.ErrorCode != 0 || r.Generation != 1 || r.MemberID == old[0] {
			t.Fatalf("version %d: the rejoining member got %+v", version, r)
		}
		if version >= 9 && (r.LeaderID != r.MemberID || !r.SkipAssignment || len(r.Members) != 2) || version < 9 &&
			(r.LeaderID != old[0] || r.SkipAssignment || len(r.Members) != 0) {
			t.Errorf("version %d: a leader that came back got %+v", version, r)
		}
		if s := ask[*kmsg.SyncGroupResponse](b, sync("g", r.MemberID, 1)); string(s.MemberAssignment) != "for "+old[0] {
			t.Errorf("version %d: it has the assignment %q", version, s.MemberAssignment)
		}
		fenced := heartbeat("g", old[0], 1)
		fenced.InstanceID = &[]string{"one"}[0]
		if code := b.code(b.send(fenced)); code != fencedInstanceID {
			t.Errorf("version %d: its old member ID got %v", version, code)
		}
		b.failover()
		if code := b.code(b.send(heartbeat("g", r.MemberID, 1))); code != 0 {
			t.Errorf("version %d: the next coordinator returned %v", version, code)
		}
	}
}

// If a static member restarts with a pending revocation, the group rebalances. Otherwise the partition would stay
// unassigned.
func TestStaticMemberWithPendingRevocationRebalances(t *testing.T) {
	for _, c := range []struct {
		assigned []int32
		state    State
	}{{[]int32{0, 1}, Stable}, {[]int32{0}, PreparingRebalance}} {
		b := newBroker(t, Defaults())
		had := kmsg.ConsumerMemberMetadata{Version: 1, Topics: []string{"alpha"}, OwnedPartitions: []kmsg.ConsumerMemberMetadataOwnedPartition{{Topic: "alpha", Partitions: []int32{0, 1}}}}
		one := b.send(with(with(join("g", ""), static("one")), func(q *joinRequest) { q.Protocols[0].Metadata = had.AppendTo(nil) }))
		two := b.send(with(join("g", ""), static("two")))
		b.advance(6_000)
		ids := []string{responseTo[*kmsg.JoinGroupResponse](b, one).MemberID,
			responseTo[*kmsg.JoinGroupResponse](b, two).MemberID}
		plan := sync("g", ids[0], 1, ids...)
		plan.GroupAssignment[0].MemberAssignment = (&kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: "alpha", Partitions: c.assigned}}}).AppendTo(nil)
		b.send(plan)
		b.wantState("g", Stable)
		b.send(with(join("g", ""), static("one")))
		b.wantState("g", c.state)
	}
}

// The request with the old ID is fenced, and the member joins with its new ID.
func TestStaticMemberRejoinsDuringRebalance(t *testing.T) {
	config := Defaults()
	config.InitialDelayMs = 14_000
	b := newBroker(t, config)
	first := b.send(with(join("g", ""), static("one")))
	second := b.send(with(join("g", ""), static("one")))
	if b.code(first) != fencedInstanceID || !b.isPending(second) {
		t.Fatalf("the first got %v", b.responses[first])
	}
	b.advance(15_000) // longer than the session, which is suspended while the member waits
	id := responseTo[*kmsg.JoinGroupResponse](b, second).MemberID
	third := b.send(with(join("g", ""), static("one")))
	// In CompletingRebalance, the leader may already be assigning to the old ID.
	r := responseTo[*kmsg.JoinGroupResponse](b, third)
	if r.Generation != 2 || r.MemberID == id || len(r.Members) != 1 {
		t.Fatalf("the third got %+v", r)
	}
	if code := b.code(b.send(sync("g", id, 1, id))); code != unknownMemberID {
		t.Fatalf("the second could still assign: %v", code)
	}
}

// A static member that restarts with a different preferred protocol triggers a rebalance.
func TestChangedProtocolRebalances(t *testing.T) {
	b := newBroker(t, Defaults())
	both := func(first, second string) func(*joinRequest) {
		return func(q *joinRequest) {
			q.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: first, Metadata: subscription("alpha")},
				{Name: second, Metadata: subscription("alpha")}}
		}
	}
	j := b.send(with(with(join("g", ""), static("one")), both("range", "sticky")))
	b.advance(6_000)
	id := responseTo[*kmsg.JoinGroupResponse](b, j).MemberID
	b.send(sync("g", id, 1, id))
	r := ask[*kmsg.JoinGroupResponse](b, with(with(join("g", ""), static("one")), both("sticky", "range")))
	if r.Generation != 2 || *r.Protocol != "sticky" {
		t.Fatalf("the rejoining member got %+v", r)
	}
}

// JoinGroup v0 has no rebalance timeout, so the session timeout takes its place.
func TestJoinGroupV0UsesSessionTimeoutForRebalance(t *testing.T) {
	b := newBroker(t, Defaults())
	b.send(with(join("g", ""), func(q *joinRequest) { q.Version, q.RebalanceTimeoutMillis = 0, -1 }))
	if got := b.shard.groups["g"].members.joinOrder[0].rebalanceMs; got != 10_000 {
		t.Fatalf("its rebalance timeout is %d", got)
	}
}

// A group rejects new members while too many member IDs are pending.
func TestPendingMemberIDsAreLimited(t *testing.T) {
	b := newBroker(t, Defaults())
	for range maxPending {
		b.newID("g")
	}
	if code := b.code(b.send(join("g", ""))); code != errcode.CoordinatorLoadInProgress {
		t.Fatalf("one too many got %v", code)
	}
	b.advance(10_000)
	b.newID("g")
}

// The members vote among the protocols that all of them support.
func TestProtocolSelection(t *testing.T) {
	for want, members := range map[string][][]string{
		"a": {{"a", "b"}, {"b", "a"}},                  // a tie is broken by the leader's order
		"b": {{"a", "b"}, {"b", "a"}, {"b", "a"}},      // most votes
		"c": {{"a", "b", "c"}, {"b", "c"}, {"a", "c"}}, // the only protocol that all members support
		"d": {{"x", "d"}, {"y", "d", "x"}, {"d", "x"}}, // all support d and x, and two prefer d
		"e": {{"e", "e"}, {"f", "e"}},                  // a duplicate name counts once
	} {
		b := newBroker(t, Defaults())
		var last uint64
		for _, names := range members {
			q := with(join("g", ""), func(q *joinRequest) { q.Version, q.Protocols = 3, nil })
			for _, name := range names {
				q.Protocols = append(q.Protocols, kmsg.JoinGroupRequestProtocol{Name: name})
			}
			last = b.send(q)
		}
		b.advance(9_000)
		if r := responseTo[*kmsg.JoinGroupResponse](b, last); *r.Protocol != want {
			t.Errorf("%v chose %q, want %q", members, *r.Protocol, want)
		}
	}
}

// If group.max.size is lowered, the first members to rejoin stay in the group.
func TestShrinksToMaxSize(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.stableGroup("g", 3)
	b.config.MaxSize = 2
	b.failover()
	b.wantState("g", PreparingRebalance)
	one, two := b.send(join("g", ids[2])), b.send(join("g", ids[1]))
	if code := b.code(b.send(join("g", ids[0]))); code != groupMaxSizeReached {
		t.Fatalf("the third of two got %v", code)
	}
	if r := responseTo[*kmsg.JoinGroupResponse](b, one); r.Generation != 2 || r.LeaderID != ids[1] &&
		r.LeaderID != ids[2] || b.isPending(two) {
		t.Fatalf("the others got %+v", r)
	}
}
