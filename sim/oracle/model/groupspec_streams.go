package model

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/group/records"
	"odradek/core/streams"
)

// streamsHeartbeat models the membership of a streams group (KIP-1071). It assumes a valid topology and valid tasks.
// The coordinator chooses the assignment, and checkMembers verifies that no task has two owners.
func (r *groupRequest) streamsHeartbeat(q *kmsg.StreamsGroupHeartbeatRequest) {
	c, g, a, joins := r.c, r.g, r.g.as(streamsType), q.MemberEpoch == 0
	if r.rejectIf(a == nil && (!joins || len(g.modern) > 0 || !g.empty()), errcode.GroupIDNotFound) ||
		r.rejectIf(a != nil && joins && q.Topology.Epoch >= a.topology.Epoch &&
			!a.topology.Equal(streams.TopologyOf(q.Topology)), errcode.InvalidRequest) {
		return
	}
	resp := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	if resp.MemberID, resp.MemberEpoch = q.MemberID, q.MemberEpoch; q.MemberEpoch < 0 {
		r.leave(q.MemberID, q.InstanceID, q.MemberEpoch, resp)
		return
	}
	reported := streams.Assignment{Active: streams.TasksOf(q.ActiveTasks), Standby: streams.TasksOf(q.StandbyTasks),
		Warmup: streams.TasksOf(q.WarmupTasks)}
	m, code := g.sender(q.MemberID, q.InstanceID, joins)
	succeeds := joins && g.static(q.InstanceID) != nil && m.id != q.MemberID
	if r.reject(code) ||
		r.rejectIf(succeeds && (m.epoch != -2 || g.member(q.MemberID) != nil), errcode.UnreleasedInstanceID) ||
		r.rejectIf(m == nil && len(g.members()) >= c.Config.Streams.MaxSize, errcode.GroupMaxSizeReached) ||
		r.rejectIf(!joins && m.fenced(q.MemberEpoch, q.ActiveTasks != nil && reported.Within(m.tasks.Assigned)),
			errcode.FencedMemberEpoch) {
		return
	}
	old := cmp.Or(m, &modernMember{}).streams
	next := streamsMetadata(old, q)
	next.ClientID, next.ClientHost = r.from.ClientID, r.from.ClientHost()
	if c.Refuses && (succeeds || !bytes.Equal(records.Encode(&next), records.Encode(&old))) && r.cannotWrite() {
		return
	}
	was := r.admit(q.MemberID, m, succeeds)
	if m = r.stored(was.id, &next, func(m *modernMember) records.Value { return &m.streams }); m == nil {
		return
	}
	tasks := m.tasks.Assigned
	_, interval := c.Intervals(r.image, streamsType, r.id)
	resp.MemberEpoch, r.choose = m.epoch, func(actual kmsg.Response) {
		got := actual.(*kmsg.StreamsGroupHeartbeatResponse)
		resp.HeartbeatIntervalMillis = chosenInterval(got.HeartbeatIntervalMillis, interval)
		// Odradek repeats an assignment that may have been lost.
		repeats := got.ActiveTasks != nil && (q.ActiveTasks == nil || !reported.Equal(tasks))
		if joins || repeats || !tasks.Equal(was.tasks.Assigned) {
			resp.ActiveTasks, resp.StandbyTasks, resp.WarmupTasks = tasks.Active.IDs(), tasks.Standby.IDs(),
				tasks.Warmup.IDs()
		}
	}
	r.accept(resp)
}

// streamsMetadata applies the fields of a heartbeat to a member. A null field is unchanged.
func streamsMetadata(m records.StreamsMember, q *kmsg.StreamsGroupHeartbeatRequest) records.StreamsMember {
	m.InstanceID, m.RackID = cmp.Or(q.InstanceID, m.InstanceID), cmp.Or(q.RackID, m.RackID)
	if m.ProcessID = *cmp.Or(q.ProcessID, &m.ProcessID); q.RebalanceTimeoutMillis != -1 {
		m.RebalanceTimeoutMs = q.RebalanceTimeoutMillis
	}
	if q.Topology != nil {
		m.TopologyEpoch, m.Endpoint = q.Topology.Epoch, nil
	}
	if e := q.UserEndpoint; e != nil {
		m.Endpoint = &records.Endpoint{Host: e.Host, Port: e.Port}
	}
	if q.ClientTags != nil {
		m.Tags = nil
		for _, tag := range q.ClientTags {
			m.Tags = append(m.Tags, streams.KeyValue{Key: tag.Key, Value: tag.Value})
		}
		slices.SortFunc(m.Tags, func(a, b streams.KeyValue) int { return cmp.Compare(a.Key, b.Key) })
	}
	return m
}
