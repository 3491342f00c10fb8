package drill

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/sim/scenario"
)

// checkAssignors verifies that an assignor gives each partition to exactly one subscriber, whatever the subscriptions
// are. With the uniform assignor, no member may have two partitions more than another member that could take one of
// them.
func checkAssignors(d *Drill) {
	d.awaitStable()
	m, groups := d.newMember(), &d.config().Groups
	if m == nil || !d.hasConsumerProtocol() || groups.LargeAbove < 3 || groups.ConsumerMaxSize < 3 ||
		d.w.Opt.Limits > 0 { // assignment is delayed in large groups, and slow metadata can make a session expire
		return
	}
	other := d.createTopic(int32(1+d.rng.IntN(4)), 1)
	d.awaitStable()
	both, assignor := []string{d.mainTopic.name, other.name}, scenario.Pick(&d.rng, "uniform", "uniform", "range")
	subscriptions := map[string][]string{"a": both, "b": both[d.rng.IntN(2):], "c": both[:1+d.rng.IntN(2)]}
	if d.rng.IntN(2) == 0 {
		subscriptions["b"], subscriptions["c"] = both[1:], both[:1]
	}
	ids := []string{"a", "b", "c"}
	for _, id := range ids {
		req := m.consumerHeartbeat("", id, 0)
		req.SubscribedTopicNames, req.ServerAssignor = subscriptions[id], &assignor
		d.do(step{to: m.to, req: req})
	}
	members := call[*kmsg.ConsumerGroupDescribeResponse](d, m.to,
		&kmsg.ConsumerGroupDescribeRequest{Groups: []string{m.group}}).Groups[0].Members
	if len(members) == len(ids) { // otherwise a session has expired
		checkTargets(d, members, subscriptions, assignor == "uniform", len(d.mainTopic.values)+len(other.values))
	}
}

func checkTargets(d *Drill, members []kmsg.ConsumerGroupDescribeResponseGroupMember, subscriptions map[string][]string,
	uniform bool, total int) {
	var assigned []string
	counts := map[string]int{}
	for _, m := range members {
		for _, t := range m.TargetAssignment.TopicPartitions {
			d.expectEqual("member "+m.MemberID+" subscribes to its assigned topic "+t.Topic,
				slices.Contains(subscriptions[m.MemberID], t.Topic), true)
			for _, p := range t.Partitions {
				assigned = append(assigned, fmt.Sprint(t.Topic, "-", p))
				counts[m.MemberID]++
			}
		}
	}
	slices.Sort(assigned)
	d.expectEqual("all and distinct partitions in the target assignment",
		[]int{len(assigned), len(slices.Compact(assigned))}, []int{total, total})
	for _, m := range members {
		for _, t := range m.TargetAssignment.TopicPartitions {
			for _, other := range members {
				if uniform && len(t.Partitions) > 0 && slices.Contains(subscriptions[other.MemberID], t.Topic) &&
					counts[m.MemberID] > counts[other.MemberID]+1 {
					d.fail("content", "the uniform assignor gives the members %v partitions, although member %s "+
						"subscribes to topic %s of member %s", counts, other.MemberID, t.Topic, m.MemberID)
				}
			}
		}
	}
}
