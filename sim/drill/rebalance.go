package drill

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// checkRebalance forms a classic group of two members. It verifies that the group rebalances when the protocol requires
// it, and at no other time.
func checkRebalance(d *Drill) {
	d.awaitStable()
	first := d.newMember()
	if first == nil {
		return
	}
	second, delay := *first, Time(d.config().Groups.InitialDelayMs)*millisecond
	members := []*member{first, &second}
	for _, m := range members {
		m.id = d.do(step{to: m.to, req: m.join(d.mainTopic.name, "range"), want: errcode.MemberIDRequired,
			why: "no member ID"}).(*kmsg.JoinGroupResponse).MemberID
	}
	if delay <= latencyBound { // the first member does not wait for the second, and has to join again
		d.do(step{to: first.to, req: first.join(d.mainTopic.name, "range"), allowedWait: delay})
		members = []*member{&second, first}
	}
	began := d.w.Now
	leader, follower := d.joinTogether(members, 2*delay)
	if took := d.w.Now - began; delay > latencyBound && took < 2*delay-latencyBound {
		d.fail("precondition", "the first rebalance of %s ended after %s, although a second member joined within "+
			"group.initial.rebalance.delay.ms, which is %s", first.group, took, delay)
	}
	d.syncTogether(leader, follower)

	rejoined := call[*kmsg.JoinGroupResponse](d, follower.to, follower.join(d.mainTopic.name, "range"))
	d.expectEqual("generation after a follower has repeated its JoinGroup", rejoined.Generation, follower.generation)
	d.do(step{to: leader.to, req: leader.heartbeat()})
	before := leader.generation
	leader, follower = d.joinTogether([]*member{leader, follower}, 0)
	d.expectEqual("generation after the leader has joined again", leader.generation, before+1)
	d.syncTogether(leader, follower)

	left := call[*kmsg.LeaveGroupResponse](d, leader.to, &kmsg.LeaveGroupRequest{Version: 3, Group: leader.group,
		Members: []kmsg.LeaveGroupRequestMember{{MemberID: leader.id}, {MemberID: follower.id}}})
	d.expectEqual("members in the LeaveGroup response", sortedStrings(left.Members,
		func(m kmsg.LeaveGroupResponseMember) string { return m.MemberID }),
		sortedStrings(members, func(m *member) string { return m.id }))
	d.describeTogether(first.group)
}

// joinTogether sends the JoinGroup requests of two members, in their order, before it awaits a response.
func (d *Drill) joinTogether(members []*member, waits Time) (leader, follower *member) {
	const gap = latencyBound / 8
	steps, conns := make([]step, len(members)), make([]*conn, len(members))
	for i, m := range members {
		steps[i] = step{to: m.to, req: m.join(d.mainTopic.name, "range"), allowedWait: waits + 2*gap}
		d.pickVersion(steps[i].req)
		conns[i] = d.send(m.to(), steps[i].req)
		d.sleep(gap)
	}
	for i, m := range members {
		resp, problem := d.awaitResponse(conns[i], steps[i])
		if problem != "" {
			d.fail("no-cause", "%s failed although the coordinator is healthy: %s", describe(steps[i].req), problem)
		}
		joined := resp.(*kmsg.JoinGroupResponse)
		if m.generation = joined.Generation; joined.LeaderID == m.id {
			leader, follower = m, members[1-i]
			d.expectEqual("members in the leader's JoinGroup response", len(joined.Members), len(members))
		}
	}
	d.expectEqual("one member is the group's leader", leader != nil, true)
	d.expectEqual("generation of the follower", follower.generation, leader.generation)
	return leader, follower
}

// syncTogether gives each member its own partition.
func (d *Drill) syncTogether(leader, follower *member) {
	var assignments []kmsg.SyncGroupRequestGroupAssignment
	for i, m := range []*member{leader, follower} {
		own := kmsg.ConsumerMemberAssignment{
			Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: d.mainTopic.name, Partitions: []int32{int32(i)}}}}
		assignments = append(assignments,
			kmsg.SyncGroupRequestGroupAssignment{MemberID: m.id, MemberAssignment: own.AppendTo(nil)})
	}
	for i, m := range []*member{leader, follower} {
		req := &kmsg.SyncGroupRequest{Group: m.group, MemberID: m.id, Generation: m.generation}
		if m == leader {
			req.GroupAssignment = assignments
		}
		d.expectEqual("assignment in SyncGroup", call[*kmsg.SyncGroupResponse](d, m.to, req).MemberAssignment,
			assignments[i].MemberAssignment)
	}
}

// describeTogether verifies that a DescribeGroups request for several groups of one coordinator returns exactly one
// result for each.
func (d *Drill) describeTogether(group string) {
	first, names := d.groupCoordinator(group), []string{group}
	for i := range 8 {
		if name := fmt.Sprint(group, "-", i); d.groupCoordinator(name) != nil && d.groupCoordinator(name)() == first() {
			names = append(names, name)
		}
	}
	described := call[*kmsg.DescribeGroupsResponse](d, first, &kmsg.DescribeGroupsRequest{Groups: names})
	d.expectEqual("groups in DescribeGroups", sortedStrings(described.Groups,
		func(g kmsg.DescribeGroupsResponseGroup) string { return g.Group }), names)
}
