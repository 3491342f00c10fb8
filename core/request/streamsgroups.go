package request

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/group/streamsgroup"
)

// streamsGroupSpecs are the requests of streams groups (KIP-1071).
var streamsGroupSpecs = []*Spec{&streamsHeartbeatSpec, &streamsDescribeSpec, &topologyDescriptionSpec}

// StreamsProtocol is the Route.Protocol of the streams group requests.
const StreamsProtocol = "streams"

var processorNode = Shape{Text(), Fixed(1), List(Text()), Text().OrNull(0), List(Text()), List(Text())}

func streamsHeartbeatShape() Shape {
	keyValues := Array(Text(), Text())
	topics := Array(Text(), Fixed(4), Fixed(2), keyValues)
	subtopologies := Array(Text(), List(Text()), List(Text()), topics, List(Text()), topics,
		Array(List(Fixed(2)), List(Fixed(2)), List(Fixed(2))))
	tasks, offsets := Array(Text(), List(Fixed(4))).OrNull(0), Array(Text(), Fixed(4), Fixed(8)).OrNull(0)
	return Shape{Text(), Text(), Fixed(4), Fixed(4), Text().OrNull(0), Text().OrNull(0), Fixed(4),
		NullableStruct(Fixed(4), subtopologies), tasks, tasks, tasks, Text().OrNull(0),
		NullableStruct(Text(), Fixed(2)), keyValues.OrNull(0), offsets, offsets, Fixed(1)}
}

var streamsHeartbeatSpec = Spec{
	Key:   api.StreamsGroupHeartbeat,
	Shape: streamsHeartbeatShape(),
	Needs: []Need{
		{Always, []Right{{read, group}}, Whole, groupDenied},
		{Always, []Right{{describe, topic}}, Whole, topicDenied},
	},
	Authorize:  authorizeStreamsHeartbeat,
	LightBytes: memberLightBytes,
	Errors: singleError(func(r *kmsg.StreamsGroupHeartbeatResponse, v Visit) {
		if v(&r.ErrorCode, nil); r.Status == nil { // Kafka's error responses have an empty status list instead of null
			r.Status = []kmsg.StreamsGroupHeartbeatResponseStatus{}
		}
	}),
	Route: &Route{
		Kind:      config.GroupCoordinator,
		Split:     byName(func(q *kmsg.StreamsGroupHeartbeatRequest) string { return q.Group }),
		Protocol:  StreamsProtocol,
		Oversized: predicate(oversizedStreamsHeartbeat),
	},
}

func oversizedStreamsHeartbeat(q *kmsg.StreamsGroupHeartbeatRequest) bool {
	texts := []string{q.Group, q.MemberID, orEmpty(q.InstanceID), orEmpty(q.RackID), orEmpty(q.ProcessID)}
	if q.UserEndpoint != nil {
		texts = append(texts, q.UserEndpoint.Host)
	}
	for _, tag := range q.ClientTags {
		texts = append(texts, tag.Key, tag.Value)
	}
	for _, o := range slices.Concat(q.TaskOffsets, q.TaskEndOffsets) {
		texts = append(texts, o.SubtopologyID)
	}
	for i := 0; q.Topology != nil && i < len(q.Topology.Subtopologies); i++ {
		s := &q.Topology.Subtopologies[i]
		texts = append(texts, s.SubtopologyID)
		for _, t := range slices.Concat(s.StateChangelogTopics, s.RepartitionSourceTopics) {
			for _, c := range t.Configs {
				texts = append(texts, c.Key, c.Value)
			}
		}
	}
	return tooLong(texts...)
}

// ForbiddenTopics returns why a topology cannot use one of its topics, or "".
func ForbiddenTopics(names []string) string {
	for _, name := range names {
		if config.InternalTopic(name) {
			return fmt.Sprintf("A topology cannot use the internal topic %s.", name)
		}
		if config.CheckTopicName(name) != nil {
			return fmt.Sprintf("The topology has the invalid topic name %.300q. A name has 1 to 249 letters, digits, "+
				"periods, underscores and hyphens.", name)
		}
	}
	return ""
}

// authorizeStreamsHeartbeat does not authorize the topics of a topology that contains a forbidden topic, because the
// coordinator rejects that topology for every principal. The coordinator also checks the permission to create internal
// topics, because only the coordinator can determine which of them are missing.
func authorizeStreamsHeartbeat(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.StreamsGroupHeartbeatRequest)
	if denied := j.requireAll(s, s.Needs[:1], req, req.Group); denied != nil || req.Topology == nil {
		return denied, nil
	}
	names := streamsgroup.TopologyOf(req.Topology).Topics()
	if ForbiddenTopics(names) == "" && !j.permitsEach(&s.Needs[1], names) {
		return s.reject(req, topicDenied), nil
	}
	return nil, nil
}

func (j *Judge) permitsEach(n *Need, names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return !j.permits(n, name) })
}

// EmptyStreamsGroup returns the description of a group without any details.
func EmptyStreamsGroup(id string) kmsg.StreamsGroupDescribeResponseGroup {
	return kmsg.StreamsGroupDescribeResponseGroup{Group: id, AuthorizedOperations: notRequested}
}

var streamsDescribeSpec = Spec{
	Key:   api.StreamsGroupDescribe,
	Shape: Shape{List(Text()), Fixed(1), Fixed(1).Since(1)},
	Needs: []Need{
		{Always, []Right{{describe, group}}, Each, groupDenied},
		{Always, []Right{{describe, topic}}, Each, topicDenied},
	},
	Authorize: authorizeStreamsDescribe,
	Errors: errorPerItem(
		func(q *kmsg.StreamsGroupDescribeRequest, r *kmsg.StreamsGroupDescribeResponse) {
			for _, id := range q.Groups {
				r.Groups = append(r.Groups, EmptyStreamsGroup(id))
			}
		},
		func(r *kmsg.StreamsGroupDescribeResponse, visit Visit) {
			for i := range r.Groups {
				visit(&r.Groups[i].ErrorCode, nil)
			}
		},
		func(r *kmsg.StreamsGroupDescribeResponse) {
			for i, g := range r.Groups {
				r.Groups[i] = EmptyStreamsGroup(g.Group)
			}
		}),
	Route: &Route{
		Kind:  config.GroupCoordinator,
		Split: byGroups(func(q *kmsg.StreamsGroupDescribeRequest) *[]string { return &q.Groups }),
		Merge: merger(func(all, part *kmsg.StreamsGroupDescribeResponse) {
			all.Groups = append(all.Groups, part.Groups...)
		}),
		Protocol: StreamsProtocol,
		ReadOnly: true,
	},
}

// authorizeStreamsDescribe hides a group whose topology has a topic that the client may not describe.
func authorizeStreamsDescribe(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.StreamsGroupDescribeRequest)
	ofGroup, ofTopic := s.need(Always, group), s.need(Always, topic)
	denied := *req
	req.Groups, denied.Groups = splitAllowed(req.Groups, func(id *string) bool { return j.permits(ofGroup, *id) })
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.StreamsGroupDescribeResponse)
		all := s.reject(&denied, ofGroup.Code).(*kmsg.StreamsGroupDescribeResponse).Groups
		for _, g := range resp.Groups {
			if !j.permitsEach(ofTopic, describedTopics(g.Topology)) {
				g = EmptyStreamsGroup(g.Group)
				g.ErrorCode, g.ErrorMessage = denialError(ofTopic)
			} else if g.AuthorizedOperations != notRequested {
				g.AuthorizedOperations = j.authorizedOperations(group, g.Group)
			}
			all = append(all, g)
		}
		resp.Groups = all
	}
}

func describedTopics(t *kmsg.StreamsGroupDescribeResponseGroupTopology) (names []string) {
	if t == nil {
		return nil
	}
	for _, s := range t.Subtopologies {
		names = append(append(names, s.SourceTopics...), s.RepartitionSinkTopics...)
		for _, info := range slices.Concat(s.StateChangelogTopics, s.RepartitionSourceTopics) {
			names = append(names, info.Topic)
		}
	}
	return names
}

// topologyDescriptionSpec describes the request with which a member sends its topology to Kafka's topology description
// plugin (KIP-1331).
var topologyDescriptionSpec = Spec{
	Key: api.StreamsGroupTopologyDescriptionUpdate,
	Shape: Shape{Text(), Text(), Fixed(4), Struct(Array(Text(), Array(processorNode...)),
		Array(Struct(processorNode...), Struct(processorNode...)))},
	Needs:     []Need{{Always, []Right{{read, group}}, Whole, groupDenied}},
	Authorize: onResource(describedGroup),
	Errors: singleError(func(r *kmsg.StreamsGroupTopologyDescriptionUpdateResponse, v Visit) {
		v(&r.ErrorCode, &r.ErrorMessage)
	}),
	Route: &Route{Kind: config.GroupCoordinator, Split: byName(describedGroup), Protocol: StreamsProtocol,
		ReadOnly: true},
}

func describedGroup(q *kmsg.StreamsGroupTopologyDescriptionUpdateRequest) string { return q.Group }
