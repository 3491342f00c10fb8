package proto

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"
)

// TestAssignors checks random subscriptions and ownership claims. Each partition must go to exactly one subscriber. The
// sticky assignor must be balanced, and must not move partitions needlessly.
func TestAssignors(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		counts := map[string]int32{"a": rapid.Int32Range(0, 7).Draw(t, "a"), "b": rapid.Int32Range(0, 7).Draw(t, "b"),
			"c": 3}
		same := rapid.Bool().Draw(t, "same subscriptions")
		var members []groupMember
		for i := range rapid.IntRange(1, 6).Draw(t, "members") {
			m := groupMember{id: fmt.Sprint("m", i), topics: []string{"a", "b", "c"},
				generation: rapid.Int32Range(1, 2).Draw(t, "generation")}
			if !same {
				m.topics = m.topics[rapid.IntRange(0, 2).Draw(t, "from"):]
			}
			for _, topic := range []string{"a", "b", "gone"} {
				if rapid.Bool().Draw(t, "owns") {
					m.own(topic, []int32{rapid.Int32Range(0, 8).Draw(t, "owned")})
				}
			}
			members = append(members, m)
		}
		for a := AssignRange; a <= AssignSticky; a++ {
			checkAssignment(t, a, members, counts, a.assign(members, counts))
		}
		shares := AssignSticky.assign(members, counts)
		for i := range members {
			members[i].owned, members[i].generation = shares[members[i].id], 3
		}
		again := AssignSticky.assign(members, counts)
		for _, m := range members {
			if !slices.Equal(again[m.id], m.owned) {
				t.Fatalf("%s had %v and now gets %v, although nothing changed", m.id, m.owned, again[m.id])
			}
		}
	})
}

func checkAssignment(t *rapid.T, a Assignor, members []groupMember, counts map[string]int32,
	shares map[string][]TopicPartition) {
	owner := map[TopicPartition]int{}
	for i, m := range members {
		for _, tp := range shares[m.id] {
			if _, twice := owner[tp]; twice || !slices.Contains(m.topics, tp.Topic) ||
				tp.Partition >= counts[tp.Topic] {
				t.Fatalf("%v: %v must not be assigned to %s: %v", a, tp, m.id, shares)
			}
			owner[tp] = i
		}
	}
	for _, topic := range subscribedTopics(members) {
		for p := range counts[topic] {
			i, ok := owner[TopicPartition{topic, p}]
			if !ok {
				t.Fatalf("%v: %s-%d is unassigned: %v", a, topic, p, shares)
			}
			for _, other := range members {
				if a == AssignSticky && slices.Contains(other.topics, topic) &&
					len(shares[other.id])+1 < len(shares[members[i].id]) {
					t.Fatalf("%s-%d should be assigned to %s: %v", topic, p, other.id, shares)
				}
			}
		}
	}
}

// TestStickyKeeps checks that a new member gets its share, and that no partition moves between the other members.
func TestStickyKeeps(t *testing.T) {
	members := []groupMember{{id: "a", topics: []string{"t"}, generation: 1},
		{id: "b", topics: []string{"t"}, generation: 1}}
	members[0].own("t", []int32{0, 2, 4, 6, 8})
	members[1].own("t", []int32{1, 3, 5, 7, 9})
	members = append(members, groupMember{id: "c", topics: []string{"t"}, generation: -1})
	shares := AssignSticky.assign(members, map[string]int32{"t": 10})
	for _, m := range members[:2] {
		if foreign := without(shares[m.id], m.owned); len(foreign) > 0 || len(shares[m.id]) < 3 {
			t.Errorf("%s had %v and has %v", m.id, m.owned, shares[m.id])
		}
	}
	first := AssignCooperativeSticky.assign(members, map[string]int32{"t": 10})
	if len(first["c"]) != 0 {
		t.Errorf("c is assigned %v while other members still own them", first["c"])
	}
}

// TestSubscription checks that member metadata survives a round trip for each assignor.
func TestSubscription(t *testing.T) {
	self := groupMember{topics: []string{"a", "b"}, generation: 7}
	self.own("a", []int32{0, 3})
	for a := AssignRange; a <= AssignCooperativeSticky; a++ {
		sent := self
		if a == AssignSticky {
			sent.owned = nil // an eager member has revoked everything
		}
		id := "i"
		got, err := a.member(&kmsg.JoinGroupResponseMember{MemberID: "m", InstanceID: &id,
			ProtocolMetadata: a.subscription(&sent, self.owned, "rack")})
		if err != nil || got.id != "m" || got.instance != "i" || !slices.Equal(got.topics, self.topics) ||
			!slices.Equal(got.owned, self.owned) || got.generation != 7 {
			t.Errorf("%v: %+v, %v", a, got, err)
		}
	}
}
