package group

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/streamsgroup"
	"odradek/core/image"
	"odradek/core/request"
)

// maxClientTags limits the tags of a member. Kafka Streams itself allows five for rack awareness.
const maxClientTags = 100

// checkStreamsHeartbeat performs the checks that do not depend on the state of the group.
func checkStreamsHeartbeat(q *kmsg.StreamsGroupHeartbeatRequest) *rejection {
	if q.Topology != nil {
		if why := request.ForbiddenTopics(streamsgroup.TopologyOf(q.Topology).Topics()); why != "" {
			return reject(errcode.StreamsInvalidTopology, "%s", why)
		}
	}
	blank := func(s *string) bool { return s != nil && strings.TrimSpace(*s) == "" }
	lists, isJoining := [][]kmsg.TaskIDs{q.ActiveTasks, q.StandbyTasks, q.WarmupTasks}, q.MemberEpoch == 0
	someNull := slices.ContainsFunc(lists, func(l []kmsg.TaskIDs) bool { return l == nil })
	somePresent := slices.ContainsFunc(lists, func(l []kmsg.TaskIDs) bool { return l != nil })
	tasks := 0
	for _, id := range slices.Concat(lists...) {
		tasks += max(len(id.Partitions), 1)
	}
	for _, rule := range []struct {
		broken bool
		why    string
	}{
		{q.Topology != nil && slices.ContainsFunc(q.Topology.Subtopologies, hasSourcePattern),
			"Regular expressions for source topics are not supported yet."},
		{blank(&q.MemberID), "MemberId can't be empty."},
		{blank(&q.Group), "GroupId can't be empty."},
		{blank(q.InstanceID), "InstanceId can't be empty."},
		{blank(q.RackID), "RackId can't be empty."},
		{isJoining && q.RebalanceTimeoutMillis == -1, "RebalanceTimeoutMs must be provided in first request."},
		{isJoining && (someNull || tasks > 0), "The three task lists must be empty when (re-)joining."},
		{isJoining && q.Topology == nil, "Topology must be non-null when (re-)joining."},
		{q.MemberEpoch == epochStaticLeave && q.InstanceID == nil, "InstanceId can't be null."},
		{q.MemberEpoch < epochStaticLeave, "MemberEpoch must be -2 or greater."},
		{someNull && somePresent, "If one task-type is non-null, all must be non-null."},
		{!isJoining && q.Topology != nil, "Topology can only be provided when (re-)joining."},
	} {
		if rule.broken {
			return reject(errcode.InvalidRequest, "%s", rule.why)
		}
	}
	if max(tasks, len(q.TaskOffsets), len(q.TaskEndOffsets)) > streamsgroup.MaxTasks ||
		len(q.ClientTags) > maxClientTags {
		return reject(errcode.InvalidRequest, "A member can report at most %d tasks and %d client tags.",
			streamsgroup.MaxTasks, maxClientTags)
	}
	return nil
}

func hasSourcePattern(s kmsg.StreamsGroupHeartbeatRequestTopologySubtopology) bool {
	return len(s.SourceTopicRegex) > 0
}

// admitStreamsGroup returns the group of a heartbeat. A new group is not yet part of the coordinator.
func (s *Shard) admitStreamsGroup(
	in *coordinator.In, q *kmsg.StreamsGroupHeartbeatRequest,
) (*streamsGroup, *rejection) {
	g := s.groups[q.Group]
	isUnused := g == nil || g.shareOrStreamsType() == "" && g.consumer == nil && g.state() == Empty
	if q.MemberEpoch == 0 && isUnused {
		if why := config.FeatureBlocked(in.Image, image.StreamsVersion, 1); why != "" {
			return nil, reject(errcode.UnsupportedVersion, "%s", why)
		}
		sg := newStreamsGroup()
		sg.topology = streamsgroup.TopologyOf(q.Topology)
		return sg, nil
	}
	g, why := s.findStreams(q.Group)
	if why != nil {
		return nil, why
	}
	sg := g.streams
	if q.Topology != nil && q.Topology.Epoch >= sg.topology.Epoch &&
		!sg.topology.Equal(streamsgroup.TopologyOf(q.Topology)) {
		code := errcode.InvalidRequest
		if q.Topology.Epoch == sg.topology.Epoch {
			code = errcode.StreamsInvalidTopologyEpoch
		}
		return nil, reject(code, "Topology updates are not supported yet. Use a new application.id, "+
			"or stop all instances and run the new topology once with group.protocol=classic.")
	}
	return sg, nil
}

// admit returns the member that sent a heartbeat. It returns nil for a new member. For a static member that rejoins, it
// returns the previous owner of the instance ID.
func (sg *streamsGroup) admit(q *kmsg.StreamsGroupHeartbeatRequest, maxSize int) (*streamsMember, *rejection) {
	m, isJoining := sg.member(q.MemberID), q.MemberEpoch == 0
	if q.InstanceID != nil && (m == nil || text(m.InstanceID) != *q.InstanceID) {
		i := slices.IndexFunc(sg.members, func(m *streamsMember) bool { return text(m.InstanceID) == *q.InstanceID })
		switch {
		case i < 0 && !isJoining:
			return nil, reject(unknownMemberID, "Instance id %s is unknown.", *q.InstanceID)
		case i < 0:
		case !isJoining:
			return nil, reject(fencedInstanceID, "Member %s has replaced member %s as instance %s.", sg.members[i].id,
				q.MemberID, *q.InstanceID)
		case sg.members[i].Epoch != epochStaticLeave || m != nil:
			return nil, reject(unreleasedInstanceID, "Member %s still uses the instance id %s. Stop that instance, "+
				"or wait until its session expires.", sg.members[i].id, *q.InstanceID)
		default:
			return sg.members[i], nil
		}
	}
	switch {
	case m == nil && !isJoining:
		return nil, reject(unknownMemberID, "Member %s is not a member of group %s.", q.MemberID, q.Group)
	case m == nil && len(sg.members) >= maxSize:
		return nil, reject(groupMaxSizeReached, "The streams group has reached group.streams.max.size, which is %d.",
			maxSize)
	}
	return m, nil
}

// checkEpoch fences a member with the wrong epoch. A member that has only missed the response with its latest epoch may
// continue, unless it runs a task that is no longer assigned to it.
func (m *streamsMember) checkEpoch(epoch int32, reported *streamsgroup.Assignment) *rejection {
	missed := epoch < m.Epoch && epoch == m.PreviousEpoch
	if epoch == m.Epoch || missed && reported != nil && reported.Within(m.Assigned) {
		return nil
	}
	relation := "smaller"
	if epoch > m.Epoch {
		relation = "greater"
	}
	return reject(fencedMemberEpoch, "The streams group member has a %s member epoch (%d) than the one known by the "+
		"group coordinator (%d). The member must abandon all its partitions and rejoin.", relation, epoch, m.Epoch)
}

// checkTasks rejects a topology that cannot run, and reported tasks that the topology does not have.
func checkTasks(l *streamsgroup.Layout, reported *streamsgroup.Assignment) *rejection {
	if l.Invalid != "" {
		return reject(errcode.StreamsInvalidTopology, "%s", l.Invalid)
	}
	if reported == nil || !l.Ready() {
		return nil
	}
	for _, t := range reported.All() {
		if sub := l.Subtopology(t.Subtopology); sub == nil {
			return reject(errcode.InvalidRequest, "Subtopology %s does not exist in the topology.", t.Subtopology)
		} else if t.Partition < 0 || t.Partition >= sub.Tasks {
			return reject(errcode.InvalidRequest, "Subtopology %s has %d tasks, so it has no task %d.", t.Subtopology,
				sub.Tasks, t.Partition)
		}
	}
	return nil
}
