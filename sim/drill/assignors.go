package drill

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/sim/scenario"
)

// checkAssignors: whatever the subscriptions, an assignor gives each partition to exactly one subscriber. The uniform
// assignor leaves no member with two partitions more than another member that could take one of them.
func checkAssignors(d *Drill) {
	d.settle()
	m, groups := d.newMember(), &d.config().Groups
	if m == nil || !d.hasConsumerProtocol() || groups.LargeAbove < 3 || groups.ConsumerMaxSize < 3 ||
		d.w.Opt.Limits > 0 { // large groups assign with a delay, and slow metadata can outlast a session
		return
	}
	other := d.createTopic(int32(1+d.rng.IntN(4)), 1)
	d.settle()
	both, assignor := []string{d.orders.name, other.name}, scenario.Pick(&d.rng, "uniform", "uniform", "range")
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
	if len(members) == len(ids) { // else a session has expired
		checkTargets(d, members, subscriptions, assignor == "uniform", len(d.orders.values)+len(other.values))
	}
}

func checkTargets(d *Drill, members []kmsg.ConsumerGroupDescribeResponseGroupMember, subscriptions map[string][]string,
	uniform bool, total int) {
	var assigned []string
	counts := map[string]int{}
	for _, m := range members {
		for _, t := range m.TargetAssignment.TopicPartitions {
			d.equal("member "+m.MemberID+" subscribes to its assigned topic "+t.Topic,
				slices.Contains(subscriptions[m.MemberID], t.Topic), true)
			for _, p := range t.Partitions {
				assigned = append(assigned, fmt.Sprint(t.Topic, "-", p))
				counts[m.MemberID]++
			}
		}
	}
	slices.Sort(assigned)
	d.equal("all and distinct partitions in the target assignment",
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
