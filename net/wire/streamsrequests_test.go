package wire

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
)

// streamsRequests returns a request for each key of streams groups, with every nested structure present.
func streamsRequests() []kmsg.Request {
	text, names := kmsg.StringPtr("x"), []string{"a", ""}
	topics := []kmsg.TopicInfo{{Topic: "c", Configs: []kmsg.TopicInfoConfig{{Key: "k", Value: "v"}}}, {}}
	tasks := []kmsg.TaskIDs{{SubtopologyID: "0", Partitions: []int32{1, 2}}, {}}
	offsets := []kmsg.TaskOffset{{SubtopologyID: "0", Offset: 9}}
	sub := kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{SubtopologyID: "0", SourceTopics: names,
		SourceTopicRegex: names, StateChangelogTopics: topics, RepartitionSinkTopics: names,
		RepartitionSourceTopics: topics,
		CopartitionGroups: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup{
			{SourceTopics: []int16{0}, SourceTopicRegex: []int16{1}, RepartitionSourceTopics: []int16{0, 1}}}}
	beat := &kmsg.StreamsGroupHeartbeatRequest{Group: "g", MemberID: "m", InstanceID: text, RackID: text,
		Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{
			Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{sub, {}}},
		ActiveTasks: tasks, StandbyTasks: tasks, WarmupTasks: tasks, ProcessID: text,
		UserEndpoint: &kmsg.StreamsGroupHeartbeatRequestUserEndpoint{Host: "h", Port: 80},
		ClientTags:   []kmsg.StreamsGroupHeartbeatRequestClientTag{{Key: "k", Value: "v"}},
		TaskOffsets:  offsets, TaskEndOffsets: offsets}
	node := kmsg.TopologyDescriptionNode{Name: "n", SourceTopics: names, SinkTopic: text, Stores: names,
		Successors: names}
	update := &kmsg.StreamsGroupTopologyDescriptionUpdateRequest{Group: "g", MemberID: "m"}
	update.TopologyDescription.Subtopologies = []kmsg.TopologyDescriptionSubtopology{
		{SubtopologyID: "0", Nodes: []kmsg.TopologyDescriptionNode{node, {}}}}
	update.TopologyDescription.GlobalStores = []kmsg.TopologyDescriptionGlobalStore{{Source: node}}
	return []kmsg.Request{beat, &kmsg.StreamsGroupDescribeRequest{Groups: names}, update}
}

func FuzzStreamsGroupHeartbeat(f *testing.F) { fuzzCold(f, api.StreamsGroupHeartbeat) }
func FuzzStreamsGroupDescribe(f *testing.F)  { fuzzCold(f, api.StreamsGroupDescribe) }
func FuzzStreamsGroupTopologyDescriptionUpdate(f *testing.F) {
	fuzzCold(f, api.StreamsGroupTopologyDescriptionUpdate)
}
