package group

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/group/records"
)

func TestLoadIndexAgreesWithAScan(t *testing.T) {
	const topics = 3
	rapid.Check(t, func(t *rapid.T) {
		members := make([]*assignorMember, rapid.IntRange(1, 150).Draw(t, "members"))
		for i := range members {
			members[i] = &assignorMember{topics: []int{0, rapid.IntRange(1, topics-1).Draw(t, "topic")},
				newTarget: make([]partitionID, rapid.IntRange(0, 40).Draw(t, "load"))}
		}
		index := newLoadIndex(members, topics)
		for range 50 {
			topic, want := rapid.SampledFrom(members[0].topics).Draw(t, "asked"), 0
			for i, m := range members {
				if m.subscribesTo(topic) && len(m.newTarget) < len(members[want].newTarget) {
					want = i
				}
			}
			if got := index.leastLoaded(topic); got != want {
				t.Fatalf("the least loaded subscriber of topic %d is %d, got %d", topic, want, got)
			}
			load := rapid.IntRange(0, 40).Draw(t, "new load")
			index.move(want, len(members[want].newTarget), load)
			members[want].newTarget = make([]partitionID, load)
		}
	})
}

func TestMembersShareTheirSubscriptions(t *testing.T) {
	g := &group{consumer: &consumerGroup{}}
	cg := g.consumer
	subscribe := func(member int, topics ...string) {
		cg.replayMember(cg.getOrCreateMember(fmt.Sprint(member)),
			&records.MemberMetadata{Subscriber: records.Subscriber{Topics: topics}})
	}
	expect := func(lists int, topics string) {
		t.Helper()
		if got := fmt.Sprint(cg.subscribed()); got != topics || len(cg.lists.byKey) != lists {
			t.Errorf("%d lists have the topics %s, expected %d with %s", len(cg.lists.byKey), got, lists, topics)
		}
	}
	for i := range 100 {
		subscribe(i, "b", "a")
	}
	subscribe(100, "ab")
	expect(2, "[a ab b]")
	for i := range 100 {
		subscribe(i, "b", "c")
	}
	expect(2, "[ab b c]")
	new(Shard).removeConsumer(g, records.TypeMemberMetadata, "100")
	expect(1, "[b c]")
}
