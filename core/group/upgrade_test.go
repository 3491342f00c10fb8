package group

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// syncAlpha sends the assignment of a leader, which gives partitions of alpha to each member.
func (b *broker) syncAlpha(ids []string, partitions ...[]int32) {
	q := sync("g", ids[0], b.shard.groups["g"].members.generation, ids...)
	for i := range ids {
		q.GroupAssignment[i].MemberAssignment = (&kmsg.ConsumerMemberAssignment{
			Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: "alpha", Partitions: partitions[i]}}}).AppendTo(nil)
	}
	b.wantCode("the leader's SyncGroup", q, errcode.None)
}

// KAFKA-21645: cooperative members keep their partitions while a rebalance starts over.
func TestUpgradeDuringRepeatedRebalanceKeepsOwners(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.joinedGroup("g", 1)
	b.syncAlpha(ids, []int32{0, 1, 2, 3})
	b.send(join("g", ids[0]))
	b.wantState("g", CompletingRebalance)
	b.send(join("g", b.newID("g")))
	b.wantState("g", PreparingRebalance)
	c := newConsumer(b, "g", "new", "alpha")
	if c.sendHeartbeat(); len(c.owned) > 0 {
		t.Errorf("the new member got %v before their owner has revoked them", c.owned)
	}
}

// KAFKA-21684: the consumer protocol allows only one owner, so the second one must rejoin without the partition.
func TestUpgradeResolvesOverlappingAssignments(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.joinedGroup("g", 2)
	b.syncAlpha(ids, []int32{0, 1}, []int32{1, 2, 3})
	newConsumer(b, "g", "new", "alpha").sendHeartbeat()
	b.failover()
	for _, id := range ids {
		if got := b.shard.groups["g"].consumer.member(id).assigned.partitions; len(got) != 2 {
			t.Errorf("a classic member has %v, want two partitions", got)
		}
		b.wantCode("its heartbeat", heartbeat("g", id, 1), rebalanceInProgress)
	}
}

// KAFKA-21647: a partition that a cooperative rebalance moves is in no assignment until its owner has rejoined.
func TestUpgradeWaitsForCooperativeRevocation(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.joinedGroup("g", 1)
	rejoin := func(owned ...int32) {
		q := join("g", ids[0])
		q.Protocols[0].Metadata = (&kmsg.ConsumerMemberMetadata{Version: 1, Topics: []string{"alpha"},
			OwnedPartitions: []kmsg.ConsumerMemberMetadataOwnedPartition{{Topic: "alpha", Partitions: owned}},
		}).AppendTo(nil)
		b.wantCode("JoinGroup", q, errcode.None)
	}
	rejoin(0, 1, 2, 3)
	b.syncAlpha(ids, []int32{0, 1})
	c := newConsumer(b, "g", "new", "alpha")
	if c.sendHeartbeat(); len(c.owned) > 0 {
		t.Fatalf("the new member got %v before their owner has revoked them", c.owned)
	}
	rejoin(0, 1)
	if c.sendHeartbeat(); len(c.owned) != 2 {
		t.Errorf("after the revocation, the new member has %v", c.owned)
	}
}

// KAFKA-21719: the SyncGroup request names the protocol of the classic group, which need not be the member's first.
func TestSyncAfterUpgradeNamesSelectedProtocol(t *testing.T) {
	b := newBroker(t, Defaults())
	one, two := b.newID("g"), b.newID("g")
	b.send(with(join("g", one), withAssignors("sticky", "range")))
	b.send(with(join("g", two), withAssignors("range")))
	b.advance(2 * int64(b.config.InitialDelayMs))
	newConsumer(b, "g", "new", "alpha").sendHeartbeat()
	b.wantCode("SyncGroup", sync("g", one, 1), rebalanceInProgress)
}
