package group

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

type joinRequest = kmsg.JoinGroupRequest

// TestJoinRefusals violates several rules at once, and expects the error that Kafka checks first.
func TestJoinRefusals(t *testing.T) {
	config := Defaults()
	config.MaxSize = 2
	b := newBroker(t, config)
	b.stable("full", 2)
	b.stable("g", 1)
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
			t.Errorf("%s: it was refused, and something stored", c.name)
		}
	}
}

// TestWhoJoins has every kind of member join a group in every state.
func TestWhoJoins(t *testing.T) {
	type outcome struct {
		waits bool
		code  errcode.Code
		state State
	}
	waits := func(s State) outcome { return outcome{waits: true, state: s} }
	answered := func(code errcode.Code, s State) outcome { return outcome{code: code, state: s} }
	for name, c := range map[string]struct {
		request                              func(b *broker, ids []string) *joinRequest
		empty, preparing, completing, stable outcome
	}{
		"new": {func(*broker, []string) *joinRequest { return join("g", "") },
			answered(memberIDRequired, Empty), answered(memberIDRequired,
				PreparingRebalance), answered(memberIDRequired, CompletingRebalance), answered(memberIDRequired, Stable)},
		"new, old client": {func(*broker, []string) *joinRequest {
			return with(join("g", ""), func(q *joinRequest) { q.Version = 3 })
		},
			waits(PreparingRebalance), waits(PreparingRebalance), waits(PreparingRebalance), waits(PreparingRebalance)},
		"with the id it was given": {func(b *broker, _ []string) *joinRequest { return join("g", b.newID("g")) },
			waits(PreparingRebalance), waits(PreparingRebalance), waits(PreparingRebalance), waits(PreparingRebalance)},
		"new instance": {func(*broker, []string) *joinRequest { return with(join("g", ""), static("new")) },
			waits(PreparingRebalance), waits(PreparingRebalance), waits(PreparingRebalance), waits(PreparingRebalance)},
		"the leader": {func(_ *broker, ids []string) *joinRequest { return join("g", ids[0]) },
			answered(unknownMemberID, Empty), waits(PreparingRebalance), answered(0,
				CompletingRebalance), waits(PreparingRebalance)},
		"a follower": {func(_ *broker, ids []string) *joinRequest { return join("g", ids[1]) },
			answered(unknownMemberID, Empty), waits(PreparingRebalance), answered(0, CompletingRebalance), answered(0,
				Stable)},
		"a follower with a new subscription": {func(_ *broker, ids []string) *joinRequest {
			return with(join("g", ids[1]), func(q *joinRequest) { q.Protocols[0].Metadata = subscription("beta") })
		}, answered(unknownMemberID, Empty), waits(PreparingRebalance), waits(PreparingRebalance), waits(PreparingRebalance)},
	} {
		t.Run(name, func(t *testing.T) {
			for state, want := range map[State]outcome{Empty: c.empty, PreparingRebalance: c.preparing,
				CompletingRebalance: c.completing, Stable: c.stable} {
				b := newBroker(t, Defaults())
				ids := b.inState("g", state)
				token := b.send(c.request(b, ids))
				got := outcome{b.waits(token), b.code(token), b.shard.groups["g"].state()}
				if got != want {
					t.Errorf("in %v: %+v, want %+v", state, got, want)
				}
				if !got.waits && got.code == 0 {
					r := answer[*kmsg.JoinGroupResponse](b, token)
					if r.Generation != 1 || r.LeaderID != ids[0] || (len(r.Members) == 3) != (r.MemberID == ids[0]) {
						t.Errorf("in %v: it was told %+v", state, r)
					}
				}
			}
		})
	}
}

// inState brings a group of three into a state. In PreparingRebalance the third has joined again.
func (b *broker) inState(group string, state State) []string {
	b.t.Helper()
	if state == CompletingRebalance {
		return b.joined(group, 3)
	}
	ids := b.stable(group, 3)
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
func TestStaticMemberComesBack(t *testing.T) {
	for _, version := range []int16{5, 8, 9} {
		b := newBroker(t, Defaults())
		j1 := b.send(with(join("g", ""), static("one")))
		j2 := b.send(with(join("g", ""), static("two")))
		b.pass(6_000)
		old := []string{answer[*kmsg.JoinGroupResponse](b, j1).MemberID,
			answer[*kmsg.JoinGroupResponse](b, j2).MemberID}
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
			t.Fatalf("version %d: it came back to %+v", version, r)
		}
		if version >= 9 && (r.LeaderID != r.MemberID || !r.SkipAssignment || len(r.Members) != 2) || version < 9 &&
			(r.LeaderID != old[0] || r.SkipAssignment || len(r.Members) != 0) {
			t.Errorf("version %d: a leader that came back was told %+v", version, r)
		}
		if s := ask[*kmsg.SyncGroupResponse](b, sync("g", r.MemberID, 1)); string(s.MemberAssignment) != "for "+old[0] {
			t.Errorf("version %d: it has the assignment %q", version, s.MemberAssignment)
		}
		fenced := heartbeat("g", old[0], 1)
		fenced.InstanceID = &[]string{"one"}[0]
		if code := b.code(b.send(fenced)); code != fencedInstanceID {
			t.Errorf("version %d: its former self heard %v", version, code)
		}
		b.failover()
		if code := b.code(b.send(heartbeat("g", r.MemberID, 1))); code != 0 {
			t.Errorf("version %d: the next coordinator answered %v", version, code)
		}
	}
}

// If a static member restarts with a pending revocation, the group rebalances. Otherwise the partition would stay
// unassigned.
func TestStaticMemberOwesPartitions(t *testing.T) {
	for _, c := range []struct {
		assigned []int32
		state    State
	}{{[]int32{0, 1}, Stable}, {[]int32{0}, PreparingRebalance}} {
		b := newBroker(t, Defaults())
		had := kmsg.ConsumerMemberMetadata{Version: 1, Topics: []string{"alpha"}, OwnedPartitions: []kmsg.ConsumerMemberMetadataOwnedPartition{{Topic: "alpha", Partitions: []int32{0, 1}}}}
		one := b.send(with(with(join("g", ""), static("one")), func(q *joinRequest) { q.Protocols[0].Metadata = had.AppendTo(nil) }))
		two := b.send(with(join("g", ""), static("two")))
		b.pass(6_000)
		ids := []string{answer[*kmsg.JoinGroupResponse](b, one).MemberID, answer[*kmsg.JoinGroupResponse](b, two).MemberID}
		plan := sync("g", ids[0], 1, ids...)
		plan.GroupAssignment[0].MemberAssignment = (&kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: "alpha", Partitions: c.assigned}}}).AppendTo(nil)
		b.send(plan)
		b.wantState("g", Stable)
		b.send(with(join("g", ""), static("one")))
		b.wantState("g", c.state)
	}
}

// The request with the old ID is fenced, and the member joins with its new ID.
func TestStaticMemberComesBackDuringRebalance(t *testing.T) {
	config := Defaults()
	config.InitialDelayMs = 14_000
	b := newBroker(t, config)
	first := b.send(with(join("g", ""), static("one")))
	second := b.send(with(join("g", ""), static("one")))
	if b.code(first) != fencedInstanceID || !b.waits(second) {
		t.Fatalf("the first was answered %v", b.answers[first])
	}
	b.pass(15_000) // longer than its session: it knows its id from the first answer, and waits as any member does
	id := answer[*kmsg.JoinGroupResponse](b, second).MemberID
	third := b.send(with(join("g", ""), static("one")))
	r := answer[*kmsg.JoinGroupResponse](b, third) // from CompletingRebalance, where the leader may already assign to the old id
	if r.Generation != 2 || r.MemberID == id || len(r.Members) != 1 {
		t.Fatalf("the third was answered %+v", r)
	}
	if code := b.code(b.send(sync("g", id, 1, id))); code != unknownMemberID {
		t.Fatalf("the second could still assign: %v", code)
	}
}

// TestChangedProtocolRebalances has an instance come back that prefers another protocol than the
// group has chosen.
func TestChangedProtocolRebalances(t *testing.T) {
	b := newBroker(t, Defaults())
	both := func(first, second string) func(*joinRequest) {
		return func(q *joinRequest) {
			q.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: first, Metadata: subscription("alpha")},
				{Name: second, Metadata: subscription("alpha")}}
		}
	}
	j := b.send(with(with(join("g", ""), static("one")), both("range", "sticky")))
	b.pass(6_000)
	id := answer[*kmsg.JoinGroupResponse](b, j).MemberID
	b.send(sync("g", id, 1, id))
	r := ask[*kmsg.JoinGroupResponse](b, with(with(join("g", ""), static("one")), both("sticky", "range")))
	if r.Generation != 2 || *r.Protocol != "sticky" {
		t.Fatalf("it came back to %+v", r)
	}
}

// TestFirstVersion joins as the first clients did: without an id beforehand, and with the session
// for a rebalance timeout.
func TestFirstVersion(t *testing.T) {
	b := newBroker(t, Defaults())
	b.send(with(join("g", ""), func(q *joinRequest) { q.Version, q.RebalanceTimeoutMillis = 0, -1 }))
	if got := b.shard.groups["g"].members.order[0].rebalanceMs; got != 10_000 {
		t.Fatalf("its rebalance timeout is %d", got)
	}
}

// TestPendingLimit asks for more member ids than a group gives out at a time.
func TestPendingLimit(t *testing.T) {
	b := newBroker(t, Defaults())
	for range maxPending {
		b.newID("g")
	}
	if code := b.code(b.send(join("g", ""))); code != errcode.CoordinatorLoadInProgress {
		t.Fatalf("one too many was answered %v", code)
	}
	b.pass(10_000)
	b.newID("g")
}

// TestVotes lets members choose among the protocols that all of them know.
func TestVotes(t *testing.T) {
	for want, members := range map[string][][]string{
		"a": {{"a", "b"}, {"b", "a"}},                  // as many votes: the leader's order
		"b": {{"a", "b"}, {"b", "a"}, {"b", "a"}},      // most votes
		"c": {{"a", "b", "c"}, {"b", "c"}, {"a", "c"}}, // the only one that all know
		"d": {{"x", "d"}, {"y", "d", "x"}, {"d", "x"}}, // d and x are known to all; two are for d
		"e": {{"e", "e"}, {"f", "e"}},                  // a name that stands there twice has one vote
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
		b.pass(9_000)
		if r := answer[*kmsg.JoinGroupResponse](b, last); *r.Protocol != want {
			t.Errorf("%v chose %q, want %q", members, *r.Protocol, want)
		}
	}
}

// If group.max.size is lowered, the first members to rejoin stay in the group.
func TestShrinksToMaxSize(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.stable("g", 3)
	b.config.MaxSize = 2
	b.failover()
	b.wantState("g", PreparingRebalance)
	one, two := b.send(join("g", ids[2])), b.send(join("g", ids[1]))
	if code := b.code(b.send(join("g", ids[0]))); code != groupMaxSizeReached {
		t.Fatalf("the third of two heard %v", code)
	}
	if r := answer[*kmsg.JoinGroupResponse](b, one); r.Generation != 2 || r.LeaderID != ids[1] &&
		r.LeaderID != ids[2] || b.waits(two) {
		t.Fatalf("the others were told %+v", r)
	}
}
