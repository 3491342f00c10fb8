package group

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/progress"
)

// protocolType returns the protocol type of the current or most recent members. A simple group has none.
func (g *group) protocolType() string {
	if g.consumer != nil {
		return consumerType
	}
	if kind := g.shareOrStreamsType(); kind != "" {
		return kind
	}
	if g.members != nil {
		return g.members.protocolType
	}
	return g.metadata.protocolType
}

// listGroups lists the groups of this coordinator. The caller merges the lists of all coordinators on the broker.
func (s *Shard) listGroups(token uint64, q *kmsg.ListGroupsRequest, out *coordinator.Out) {
	resp := &kmsg.ListGroupsResponse{Version: q.Version}
	wanted := func(filter []string, name string) bool {
		return len(filter) == 0 || slices.ContainsFunc(filter, func(f string) bool { return strings.EqualFold(strings.TrimSpace(f), name) })
	}
	for _, g := range s.order {
		kind, state := "classic", g.state().String()
		if g.consumer != nil {
			kind, state = consumerType, g.consumer.stateName()
		} else if g.shareOrStreamsType() == streamsType {
			kind, state = streamsType, g.streams.stateName()
		} else if other := g.shareOrStreamsType(); other != "" {
			kind = other
		}
		if wanted(q.TypesFilter, kind) && wanted(q.StatesFilter, state) {
			resp.Groups = append(resp.Groups, kmsg.ListGroupsResponseGroup{Group: g.id, ProtocolType: g.protocolType(),
				GroupState: state, GroupType: kind})
		}
	}
	slices.SortFunc(resp.Groups, func(a, b kmsg.ListGroupsResponseGroup) int {
		return strings.Compare(a.Group, b.Group)
	})
	reply(out, token, coordinator.AllScopes, resp)
}

func (s *Shard) describeGroups(in *coordinator.In, token uint64, q *kmsg.DescribeGroupsRequest, out *coordinator.Out) {
	resp := &kmsg.DescribeGroupsResponse{Version: q.Version}
	for _, id := range q.Groups {
		g := s.groups[id]
		if g != nil && g.consumer == nil && g.shareOrStreamsType() == "" {
			d := g.describe()
			_, asked := api.Tagged(&q.UnknownTags, progress.Tag)
			if p := g.progress(in); asked && p != nil {
				d.UnknownTags.Set(progress.Tag, p.Append(nil))
			}
			resp.Groups = append(resp.Groups, d)
			continue
		}
		dead := describedGroup(id, Dead)
		if q.Version >= 6 {
			message := "Group " + id + " not found."
			if g != nil {
				message = "Group " + id + " is not a classic group."
			}
			dead.ErrorCode, dead.ErrorMessage = int16(groupIDNotFound), &message
		}
		resp.Groups = append(resp.Groups, dead)
	}
	for i := range resp.Groups {
		if q.IncludeAuthorizedOperations && resp.Groups[i].ErrorCode == 0 {
			resp.Groups[i].AuthorizedOperations = allOperations
		}
	}
	reply(out, token, scopeOfAll(q.Groups), resp)
}

// allOperations is the bit field of all group operations: READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS and ALTER_CONFIGS.
const allOperations = 1<<3 | 1<<6 | 1<<8 | 1<<10 | 1<<11

// scopeOfAll returns the scope of a reply that covers the given groups.
func scopeOfAll(ids []string) uint64 {
	if len(ids) == 1 {
		return coordinator.ScopeOf(ids[0])
	}
	return coordinator.AllScopes
}

func describedGroup(id string, state State) kmsg.DescribeGroupsResponseGroup {
	return kmsg.DescribeGroupsResponseGroup{Group: id, State: state.String(), AuthorizedOperations: -1 << 31}
}

// describe describes a classic group. It includes the subscriptions and assignments only if the group is stable,
// because members revoke partitions during a rebalance.
func (g *group) describe() kmsg.DescribeGroupsResponseGroup {
	d := describedGroup(g.id, g.state())
	d.ProtocolType = g.protocolType()
	if g.members == nil {
		return d
	}
	stable := g.members.state == Stable
	if stable {
		d.Protocol = g.members.protocol
	}
	for _, m := range g.members.joinOrder {
		o := kmsg.DescribeGroupsResponseGroupMember{MemberID: m.id, InstanceID: m.instanceID, ClientID: m.clientID,
			ClientHost: m.clientHost}
		if stable {
			o.ProtocolMetadata, o.MemberAssignment = m.metadata(d.Protocol), m.assignment
		}
		d.Members = append(d.Members, o)
	}
	return d
}

func (s *Shard) deleteGroups(in *coordinator.In, token uint64, q *kmsg.DeleteGroupsRequest, out *coordinator.Out) {
	resp := &kmsg.DeleteGroupsResponse{Version: q.Version}
	named := make(map[string]bool, len(q.Groups))
	for _, id := range q.Groups {
		if named[id] {
			continue
		}
		named[id] = true
		in.Whose = id
		g := s.groups[id]
		code := errcode.None
		switch {
		case g.shareOrStreamsType() == shareType:
			code = shareUndecided
		case g == nil:
			code = groupIDNotFound
		case g.state() != Empty:
			code = nonEmptyGroup
		case in.Refused != errcode.None:
			code = coordinator.ClientError(in.Refused)
		default:
			pairs := g.tombstones()
			for _, t := range g.topics {
				s.totals.Deleted += int64(len(t.partitions))
			}
			writeInParts(in, g.scope, pairs, out)
		}
		resp.Groups = append(resp.Groups, kmsg.DeleteGroupsResponseGroup{Group: id, ErrorCode: int16(code)})
	}
	s.deleteNextShareGroup(in, newShareClient(in, token, q, resp), out)
}

// tombstones returns the records that delete a group. The offsets come first, because offsets without group metadata
// would load as a simple group.
func (g *group) tombstones() (pairs []coordinator.Pair) {
	for _, t := range g.topics {
		for _, o := range t.partitions {
			pairs = append(pairs, coordinator.Pair{Key: offsetKey(g.id, t.topic.name, o.partition)})
		}
	}
	if g.metadata.exists {
		pairs = append(pairs, coordinator.Pair{Key: groupKey(g.id)})
	}
	if g.consumer != nil {
		pairs = append(pairs, g.consumer.tombstones(g.id)...)
	}
	if g.shareOrStreamsType() == streamsType {
		pairs = append(pairs, g.streams.tombstones(g.id)...)
	}
	return pairs
}

func (s *Shard) deleteOffsets(in *coordinator.In, token uint64, q *kmsg.OffsetDeleteRequest, out *coordinator.Out) {
	resp := &kmsg.OffsetDeleteResponse{Version: q.Version}
	g := s.groups[q.Group]
	switch {
	case q.Group == "":
		resp.ErrorCode = int16(invalidGroupID)
	case g == nil || g.shareOrStreamsType() == shareType:
		resp.ErrorCode = int16(groupIDNotFound)
	case g.state() != Empty && g.protocolType() != consumerType && g.shareOrStreamsType() != streamsType:
		resp.ErrorCode = int16(nonEmptyGroup)
	case in.Refused != errcode.None:
		resp.ErrorCode = int16(coordinator.ClientError(in.Refused))
	default:
		pairs := g.deleteRequestedOffsets(in, q, resp)
		s.totals.Deleted += int64(len(pairs))
		writeInParts(in, g.scope, pairs, out)
	}
	reply(out, token, coordinator.ScopeOf(q.Group), resp)
}

// deleteRequestedOffsets fills in the result of each partition, and returns tombstones for the offsets to delete.
func (g *group) deleteRequestedOffsets(in *coordinator.In, q *kmsg.OffsetDeleteRequest,
	resp *kmsg.OffsetDeleteResponse) (pairs []coordinator.Pair) {
	subscribed, known := g.subscribed()
	for i := range q.Topics {
		t := &q.Topics[i]
		there, _ := in.Image.Topic(t.Topic)
		answer := kmsg.OffsetDeleteResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			code := errcode.None
			switch {
			case there == nil || p.Partition < 0 || int(p.Partition) >= len(there.Partitions):
				code = errcode.UnknownTopicOrPartition
			case !known || containsTopic(subscribed, t.Topic):
				code = groupSubscribedToTopic
			case g.offset(t.Topic, p.Partition) != nil:
				pairs = append(pairs, coordinator.Pair{Key: offsetKey(g.id, t.Topic, p.Partition)})
			}
			answer.Partitions = append(answer.Partitions,
				kmsg.OffsetDeleteResponseTopicPartition{Partition: p.Partition, ErrorCode: int16(code)})
		}
		resp.Topics = append(resp.Topics, answer)
	}
	return pairs
}
