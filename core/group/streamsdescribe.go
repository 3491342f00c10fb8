package group

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/group/streamsgroup"
	"odradek/core/request"
)

// descriptionNotStored is the TopologyDescriptionStatus of a broker without a topology description plugin (KIP-1331).
const descriptionNotStored = 1

func (s *Shard) describeStreamsGroups(in *coordinator.In, token uint64, q *kmsg.StreamsGroupDescribeRequest,
	out *coordinator.Out) {
	resp := &kmsg.StreamsGroupDescribeResponse{Version: q.Version}
	withStatus := false
	q.UnknownTags.Each(func(tag uint32, _ []byte) { withStatus = withStatus || tag == api.TagStreamsStatus })
	for _, id := range q.Groups {
		d := request.EmptyStreamsGroup(id)
		g, why := s.findStreams(id)
		switch {
		case id == "":
			d.ErrorCode = int16(invalidGroupID)
		case why != nil:
			d.ErrorCode, d.ErrorMessage = why.fields()
		default:
			sg := g.streams
			sg.describe(in, &d)
			if q.IncludeAuthorizedOperations {
				d.AuthorizedOperations = allOperations
			}
			if q.IncludeTopologyDescription {
				d.TopologyDescriptionStatus = descriptionNotStored
			}
			if withStatus && !sg.empty() {
				list := sg.statuses(in, sg.members, config.StreamsGroupOf(in.Config, in.Image, id).RackTags, 1)
				beat := kmsg.StreamsGroupHeartbeatResponse{Status: list}
				d.UnknownTags.Set(api.TagStreamsStatus, beat.AppendTo(nil))
			}
		}
		resp.Groups = append(resp.Groups, d)
	}
	reply(out, token, scopeOfAll(q.Groups), resp)
}

func (sg *streamsGroup) describe(in *coordinator.In, d *kmsg.StreamsGroupDescribeResponseGroup) {
	d.State, d.Epoch, d.AssignmentEpoch = sg.stateName(), sg.Epoch, sg.targetEpoch
	d.AssignorName = kmsg.StringPtr(streamsgroup.StickyAssignor)
	d.Topology = &kmsg.StreamsGroupDescribeResponseGroupTopology{Epoch: sg.topology.Epoch,
		Subtopologies: []describedSubtopology{}}
	l := sg.viewAt(in.Image).layout
	for _, sub := range sg.topology.Subtopologies {
		if sized := l.Subtopology(sub.ID); sized != nil {
			sub = sized.Subtopology
		}
		d.Topology.Subtopologies = append(d.Topology.Subtopologies, describedSubtopology{SubtopologyID: sub.ID,
			SourceTopics: sortedNames(sub.Sources), RepartitionSinkTopics: sortedNames(sub.RepartitionSinks),
			StateChangelogTopics:    topicInfos(sub.Changelogs),
			RepartitionSourceTopics: topicInfos(sub.RepartitionSources)})
	}
	slices.SortFunc(d.Topology.Subtopologies, func(a, b describedSubtopology) int {
		return strings.Compare(a.SubtopologyID, b.SubtopologyID)
	})
	for _, m := range sg.members {
		d.Members = append(d.Members, m.describe())
	}
}

type describedSubtopology = kmsg.StreamsGroupDescribeResponseGroupTopologySubtopology

func topicInfos(topics []streamsgroup.InternalTopic) (list []kmsg.TopicInfo) {
	for _, t := range topics {
		info := kmsg.TopicInfo{Topic: t.Name, NumPartitions: t.Partitions, ReplicationFactor: t.Replicas}
		for _, e := range t.Configs {
			info.Configs = append(info.Configs, kmsg.TopicInfoConfig{Key: e.Key, Value: e.Value})
		}
		list = append(list, info)
	}
	slices.SortStableFunc(list, func(a, b kmsg.TopicInfo) int { return strings.Compare(a.Topic, b.Topic) })
	return list
}

func (m *streamsMember) describe() kmsg.StreamsGroupDescribeResponseGroupMember {
	tasks := func(a streamsgroup.Assignment) kmsg.StreamsAssignment {
		return kmsg.StreamsAssignment{ActiveTasks: a.Active.IDs(), StandbyTasks: a.Standby.IDs(),
			WarmupTasks: a.Warmup.IDs()}
	}
	offsets := func(from []streamsgroup.Offset) (list []kmsg.TaskOffset) {
		for _, o := range from {
			list = append(list, kmsg.TaskOffset{SubtopologyID: o.Subtopology, Partition: o.Partition, Offset: o.Sum})
		}
		return list
	}
	// A member owns the tasks that it is revoking until the revocation is complete.
	owned := streamsgroup.Assignment{Active: streamsgroup.Union(m.Assigned.Active, m.Revoking.Active),
		Standby: streamsgroup.Union(m.Assigned.Standby, m.Revoking.Standby),
		Warmup:  streamsgroup.Union(m.Assigned.Warmup, m.Revoking.Warmup)}
	d := kmsg.StreamsGroupDescribeResponseGroupMember{MemberID: m.id, MemberEpoch: m.Epoch, InstanceID: m.InstanceID,
		RackID: m.RackID, ClientID: m.ClientID, ClientHost: m.ClientHost, TopologyEpoch: m.TopologyEpoch,
		ProcessID: m.ProcessID, TaskOffsets: offsets(m.offsets), TaskEndOffsets: offsets(m.endOffsets),
		Assignment: tasks(owned), TargetAssignment: tasks(m.target)}
	if e := m.Endpoint; e != nil {
		d.UserEndpoint = &kmsg.StreamsGroupDescribeResponseGroupMemberUserEndpoint{Host: e.Host, Port: e.Port}
	}
	for _, tag := range m.Tags {
		d.ClientTags = append(d.ClientTags,
			kmsg.StreamsGroupDescribeResponseGroupMemberClientTag{Key: tag.Key, Value: tag.Value})
	}
	return d
}
