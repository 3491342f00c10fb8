package group

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/group/records"
)

// withAssignors makes a JoinGroup request list the given assignors, in order of preference.
func withAssignors(names ...string) func(*kmsg.JoinGroupRequest) {
	return func(q *kmsg.JoinGroupRequest) {
		q.Protocols = nil
		for _, name := range names {
			q.Protocols = append(q.Protocols, kmsg.JoinGroupRequestProtocol{Name: name,
				Metadata: subscription("alpha")})
		}
	}
}

// joinAsClassic adds a classic member to a consumer-protocol group.
func (b *broker) joinAsClassic(t *testing.T, change func(*kmsg.JoinGroupRequest)) *kmsg.JoinGroupResponse {
	t.Helper()
	r := ask[*kmsg.JoinGroupResponse](b, with(join("g", ""), change))
	if errcode.Code(r.ErrorCode) == memberIDRequired {
		r = ask[*kmsg.JoinGroupResponse](b, with(join("g", r.MemberID), change))
	}
	if r.ErrorCode != 0 {
		t.Fatalf("the joining member got %v", errcode.Code(r.ErrorCode))
	}
	return r
}

// After a downgrade, members keep all of their assignors and vote for the preferred one.
func TestDowngradeKeepsAssignors(t *testing.T) {
	b := newBroker(t, Defaults())
	last := newConsumer(b, "g", "new", "alpha")
	last.sendHeartbeat()
	for _, names := range [][]string{{"range", "sticky"}, {"sticky", "range"}, {"sticky", "range"}} {
		b.joinAsClassic(t, withAssignors(names...))
	}
	last.leave(-1)
	g := b.shard.groups["g"]
	if g.consumer != nil || g.members.protocol != "sticky" {
		t.Fatalf("the downgraded group is %+v", g.members)
	}
	for _, name := range []string{"range", "sticky"} {
		if code := errcode.Code(ask[*kmsg.JoinGroupResponse](b, with(join("g", ""),
			withAssignors(name))).ErrorCode); code != memberIDRequired {
			t.Errorf("a member that joins with %s alone got %v", name, code)
		}
	}
}

// A removed static classic member gets an error for its old ID.
func TestRemovedStaticMemberGetsError(t *testing.T) {
	b := newBroker(t, Defaults())
	settle(t, newConsumer(b, "g", "new", "alpha"))
	if r := ask[*kmsg.JoinGroupResponse](b, with(join("g", "one of before"),
		static("one"))); errcode.Code(r.ErrorCode) != unknownMemberID {
		t.Errorf("it got %v", errcode.Code(r.ErrorCode))
	}
}

// The group is downgraded with the last static member, and all members keep their partitions.
func TestRollingDowngradeOfStaticMembers(t *testing.T) {
	b := newBroker(t, Defaults())
	names := []string{"one", "two"}
	one, two := newConsumer(b, "g", "1", "alpha"), newConsumer(b, "g", "2", "alpha")
	one.instance, two.instance = &names[0], &names[1]
	settle(t, one, two)
	had := [][]int32{}
	var back []*kmsg.JoinGroupResponse
	for i, m := range []*consumerClient{one, two} {
		had = append(had, nil)
		for _, p := range m.owned {
			had[i] = append(had[i], p.partition)
		}
		m.leave(epochStaticLeave)
		if b.shard.groups["g"].consumer == nil {
			t.Fatal("the group is a classic one, with a member of the consumer protocol")
		}
		back = append(back, b.joinAsClassic(t, static(names[i])))
	}
	if b.shard.groups["g"].consumer != nil {
		t.Fatal("all members are classic, but the group was not downgraded")
	}
	b.wantState("g", Stable)
	for i, r := range back {
		s := ask[*kmsg.SyncGroupResponse](b, with(sync("g", r.MemberID, back[1].Generation),
			func(q *kmsg.SyncGroupRequest) { q.InstanceID = &names[i] }))
		a := kmsg.NewConsumerMemberAssignment()
		if err := a.ReadFrom(s.MemberAssignment); s.ErrorCode != 0 || err != nil || len(a.Topics) != 1 ||
			!slices.Equal(a.Topics[0].Partitions, had[i]) {
			t.Errorf("%s got %v and the assignment %+v, want %v", names[i], errcode.Code(s.ErrorCode), a.Topics, had[i])
		}
	}
}

// An administrator can remove a consumer that has no instance ID.
func TestAdministratorRemovesAConsumer(t *testing.T) {
	b := newBroker(t, Defaults())
	settle(t, newConsumer(b, "g", "one", "alpha"), newConsumer(b, "g", "two", "alpha"))
	if code := b.code(b.send(leave("g", "one"))); code != errcode.None ||
		b.shard.groups["g"].consumer.member("one") != nil {
		t.Errorf("it got %v", code)
	}
}

// A static member that leaves temporarily keeps its place for the whole session, even with a pending revocation.
func TestStaticLeaveDuringRevocationKeepsMember(t *testing.T) {
	b := newBroker(t, Defaults())
	name := "machine"
	one, two := newConsumer(b, "g", "one", "alpha"), newConsumer(b, "g", "two", "alpha")
	one.instance, one.slow = &name, true
	settle(t, one)
	two.sendHeartbeat()
	one.sendHeartbeat()
	one.leave(epochStaticLeave)
	b.advance(31_000) // the rebalance timeout is 30 s
	if b.shard.groups["g"].consumer.member("one") == nil {
		t.Error("the member was removed at its rebalance timeout")
	}
	b.advance(15_000)
	if b.shard.groups["g"].consumer.member("one") != nil {
		t.Error("the member outlived its session")
	}
}

// A new member gets its ID before its subscription is parsed.
func TestMemberIDIsAssignedBeforeSubscriptionIsParsed(t *testing.T) {
	b := newBroker(t, Defaults())
	newConsumer(b, "g", "new", "alpha").sendHeartbeat()
	q := join("g", "")
	q.Protocols[0].Metadata = nil
	r := ask[*kmsg.JoinGroupResponse](b, q)
	if errcode.Code(r.ErrorCode) != memberIDRequired || r.MemberID == "" {
		t.Errorf("it got %v, and is %q", errcode.Code(r.ErrorCode), r.MemberID)
	}
}

// If the first batch of removals downgrades the group, the remaining members leave the classic group.
func TestBulkLeaveContinuesAfterDowngrade(t *testing.T) {
	b := newBroker(t, Defaults())
	newConsumer(b, "g", "new", "alpha").sendHeartbeat()
	q := leave("g", "new")
	stays := b.joinAsClassic(t, withAssignors("range")).MemberID
	for range maxRemovalsPerBatch + 10 {
		q.Members = append(q.Members, kmsg.LeaveGroupRequestMember{MemberID: b.joinAsClassic(t,
			withAssignors("range")).MemberID})
	}
	r := ask[*kmsg.LeaveGroupResponse](b, q)
	for _, m := range r.Members {
		if m.ErrorCode != 0 {
			t.Fatalf("%s got %v", m.MemberID, errcode.Code(m.ErrorCode))
		}
	}
	g := b.shard.groups["g"]
	if g.consumer != nil || len(g.members.joinOrder) != 1 || g.members.joinOrder[0].id != stays {
		t.Errorf("%d members are left", len(g.members.joinOrder))
	}
}

// Compaction can leave the tombstone of a consumer group directly before a much later record of a classic group.
func TestCompactionDoesNotImitateDowngrade(t *testing.T) {
	for removed, want := range []State{PreparingRebalance, Stable} {
		b := newBroker(t, Defaults())
		b.stableGroup("g", 2)
		classic := b.log[len(b.log)-1]
		tombstone, gap := classic, classic
		tombstone.key, tombstone.value, gap.key = records.Key(records.TypeGroupMetadata, "g"), nil, nil
		b.log = append(b.log[:0], tombstone)
		for range removed {
			b.log = append(b.log, gap)
		}
		b.log = append(b.log, classic)
		b.failover()
		b.wantState("g", want)
	}
}
