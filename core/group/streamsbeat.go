package group

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/records"
	"odradek/core/group/streamsgroup"
)

// streamsHeartbeatContext holds one StreamsGroupHeartbeat request, with the group, member and settings that apply to
// it.
type streamsHeartbeatContext struct {
	*kmsg.StreamsGroupHeartbeatRequest
	from     *coordinator.Request
	reported *streamsgroup.Assignment // nil if the heartbeat has no task lists
	settings config.StreamsGroup
	group    *streamsGroup
	view     *streamsView
	sender   *streamsMember // see streamsGroup.admit
}

func (s *Shard) streamsHeartbeat(in *coordinator.In, r *coordinator.Request, q *kmsg.StreamsGroupHeartbeatRequest,
	out *coordinator.Out) {
	resp := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	resp.Version, resp.Status = q.Version, []kmsg.StreamsGroupHeartbeatResponseStatus{}
	b, why := s.admitStreamsHeartbeat(in, r, q)
	switch {
	case why != nil:
	case q.MemberEpoch < 0:
		if why = b.leave(in, out); why == nil {
			resp.MemberID, resp.MemberEpoch = q.MemberID, q.MemberEpoch
		}
	default:
		why = s.handleStreamsHeartbeat(in, b, resp, out)
	}
	resp.ErrorCode, resp.ErrorMessage = why.fields()
	reply(out, r.Token, coordinator.ScopeOf(q.Group), resp)
}

// admitStreamsHeartbeat validates a heartbeat and finds its group and member. It writes no records.
func (s *Shard) admitStreamsHeartbeat(in *coordinator.In, r *coordinator.Request,
	q *kmsg.StreamsGroupHeartbeatRequest) (b *streamsHeartbeatContext, why *rejection) {
	if why = checkStreamsHeartbeat(q); why != nil {
		return nil, why
	}
	b = &streamsHeartbeatContext{StreamsGroupHeartbeatRequest: q, from: r,
		settings: config.StreamsGroupOf(in.Config, in.Image, q.Group)}
	if q.ActiveTasks != nil {
		b.reported = &streamsgroup.Assignment{Active: streamsgroup.TasksOf(q.ActiveTasks),
			Standby: streamsgroup.TasksOf(q.StandbyTasks), Warmup: streamsgroup.TasksOf(q.WarmupTasks)}
	}
	if b.group, why = s.admitStreamsGroup(in, q); why != nil {
		return nil, why
	}
	if b.sender, why = b.group.admit(q, in.Config.Streams.MaxSize); why != nil || q.MemberEpoch < 0 {
		return b, why
	}
	if q.MemberEpoch > 0 {
		why = b.sender.checkEpoch(q.MemberEpoch, b.reported)
	}
	b.view = b.group.viewAt(in.Image)
	return b, cmp.Or(why, checkTasks(b.view.layout, b.reported))
}

// handleStreamsHeartbeat updates a member and advances its assignment. It renews the member's session even while the
// log rejects writes.
func (s *Shard) handleStreamsHeartbeat(in *coordinator.In, b *streamsHeartbeatContext,
	resp *kmsg.StreamsGroupHeartbeatResponse,
	out *coordinator.Out) *rejection {
	first := b.group.empty()
	if why := s.storeStreamsMember(in, b, out); why != nil {
		return why
	}
	g := s.groups[b.Group]
	sg := g.streams
	m := sg.member(b.MemberID)
	if first {
		sg.view, sg.shutdownBy, g.members = b.view, "", nil
		sg.delayUntil = in.Mono + int64(b.settings.InitialDelayMs)*millisecond
	}
	if b.ShutdownApplication {
		sg.shutdownBy = cmp.Or(sg.shutdownBy, m.id)
	}
	m.offsets, m.endOffsets = taskOffsets(b.TaskOffsets, m.offsets), taskOffsets(b.TaskEndOffsets, m.endOffsets)
	before := m.Assigned
	if in.Refused == errcode.None {
		s.rebalanceStreams(in, g, &b.settings, out)
		m.reconcile(in, g, b.reported, out)
	}
	s.createInternalTopics(in, g, b.from, out)
	m.deadline = in.Mono + int64(b.settings.SessionMs)*millisecond
	s.scheduleTimer(g, m.nextDeadline(), out)

	resp.MemberID, resp.MemberEpoch = m.id, m.Epoch
	resp.HeartbeatIntervalMillis = sg.heartbeatInterval(in, m, b.settings.HeartbeatMs)
	resp.TaskOffsetIntervalMillis, resp.AcceptableRecoveryLag = b.settings.TaskOffsetMs, b.settings.RecoveryLag
	resp.Status = sg.statuses(in, []*streamsMember{m}, b.settings.RackTags, b.Version)
	// Kafka sends an assignment only once, but a response can be lost without the member noticing, because the
	// heartbeat may have arrived on a connection that the member has already closed. This coordinator repeats the
	// assignment until the member confirms it.
	if b.reported != nil {
		m.confirmed = b.reported.Equal(m.Assigned)
	}
	if a := &m.Assigned; !m.confirmed || b.MemberEpoch == 0 || !a.Equal(before) {
		resp.ActiveTasks, resp.StandbyTasks, resp.WarmupTasks = a.Active.IDs(), a.Standby.IDs(), a.Warmup.IDs()
	}
	resp.EndpointInformationEpoch = sg.endpointsEpoch(in.Image)
	if resp.EndpointInformationEpoch != b.EndpointInformationEpoch {
		resp.PartitionsByUserEndpoint = sg.endpoints(in.Image)
	}
	return nil
}

// taskOffsets returns the task offsets in a heartbeat, sorted by task. If the heartbeat omits them, it returns last.
func taskOffsets(reported []kmsg.TaskOffset, last []streamsgroup.Offset) (list []streamsgroup.Offset) {
	if reported == nil {
		return last
	}
	for _, o := range reported {
		task := streamsgroup.Task{Subtopology: strings.Clone(o.SubtopologyID), Partition: o.Partition}
		list = append(list, streamsgroup.Offset{Task: task, Sum: o.Offset})
	}
	slices.SortStableFunc(list, func(a, b streamsgroup.Offset) int { return a.Compare(b.Task) })
	return slices.CompactFunc(list, func(a, b streamsgroup.Offset) bool { return a.Task == b.Task })
}

// metadata returns the member's metadata after the heartbeat. A null field is unchanged.
func (b *streamsHeartbeatContext) metadata(m records.StreamsMember) *records.StreamsMember {
	m.ClientID, m.ClientHost = b.from.ClientID, b.from.ClientHost()
	m.InstanceID, m.RackID = cmp.Or(b.InstanceID, m.InstanceID), cmp.Or(b.RackID, m.RackID)
	m.ProcessID = *cmp.Or(b.ProcessID, &m.ProcessID)
	if b.RebalanceTimeoutMillis != -1 {
		m.RebalanceTimeoutMs = b.RebalanceTimeoutMillis
	}
	if b.Topology != nil { // the member is joining, and may no longer have an endpoint or a rack
		m.TopologyEpoch, m.Endpoint, m.RackID = b.Topology.Epoch, nil, b.RackID
	}
	if e := b.UserEndpoint; e != nil {
		m.Endpoint = &records.Endpoint{Host: e.Host, Port: e.Port}
	}
	if b.ClientTags != nil {
		m.Tags = nil
		for _, tag := range b.ClientTags {
			m.Tags = append(m.Tags, streamsgroup.KeyValue{Key: tag.Key, Value: tag.Value})
		}
		m.Tags = sortedTags(m.Tags)
	}
	return &m
}

// storeStreamsMember writes the member changes that a heartbeat causes, and also the group's records if the group is
// new. It writes one batch, because Kafka cannot load a member without an assignment record or a group without a
// topology.
func (s *Shard) storeStreamsMember(in *coordinator.In, b *streamsHeartbeatContext, out *coordinator.Out) *rejection {
	sg, previous := b.group, b.sender
	if previous == nil {
		previous = newStreamsMember(b.MemberID)
	}
	next, replaces := b.metadata(previous.StreamsMember), previous.id != b.MemberID
	member := recordPair(records.TypeStreamsMember, next, b.Group, b.MemberID)
	if b.sender != nil && !replaces && bytes.Equal(member.Value, records.Encode(&previous.StreamsMember)) {
		return nil
	}
	var pairs []coordinator.Pair
	if g := s.groups[b.Group]; g.shareOrStreamsType() != streamsType {
		if g != nil { // an empty classic group changes its type, and keeps its offsets
			pairs = append(pairs, coordinator.Pair{Key: groupKey(b.Group)})
		}
		pairs = append(pairs, recordPair(records.TypeStreamsTopology,
			&records.StreamsTopology{Topology: *sg.topology}, b.Group))
	}
	if replaces {
		pairs = append(pairs, streamsMemberTombstones(b.Group, previous.id)...)
	}
	pairs = append(pairs, member)
	if replaces {
		pairs = append(pairs, streamsTargetPair(b.Group, b.MemberID, previous.target))
	}
	if b.MemberEpoch == 0 {
		pairs = append(pairs,
			streamsAssignmentPair(b.Group, b.MemberID, sg.assignmentOnJoin(previous, next.ProcessID, replaces)))
	}
	// A static member restarts without a rebalance, unless a field that affects the assignment has changed.
	if b.sender == nil || next.InstanceID == nil || next.ProcessID != previous.ProcessID ||
		next.TopologyEpoch != previous.TopologyEpoch || text(next.RackID) != text(previous.RackID) ||
		!slices.Equal(next.Tags, previous.Tags) {
		pairs = append(pairs, recordPair(records.TypeStreamsGroup, sg.nextEpochAt(b.view, &b.settings), b.Group))
	}
	return writeBatch(in, b.Group, out, pairs...)
}

// assignmentOnJoin returns the tasks that a joining member starts with. The member keeps its previous tasks, except
// those that another member of the same process holds. That can happen if the member has moved to a different process.
func (sg *streamsGroup) assignmentOnJoin(m *streamsMember, process string, replaced bool) streamsgroup.Current {
	c := m.Current
	if replaced {
		c.Epoch, c.PreviousEpoch = 0, 0
	}
	for _, tasks := range []*streamsgroup.Tasks{&c.Assigned.Active, &c.Assigned.Standby, &c.Assigned.Warmup} {
		_, *tasks = tasks.Split(func(t streamsgroup.Task) bool { return sg.heldInProcess(t, process, m) })
	}
	return c
}
