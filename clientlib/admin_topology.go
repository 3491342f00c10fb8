package clientlib

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
)

// TopologyTopic is a topic that a subtopology of a streams group uses.
type TopologyTopic struct {
	Subtopology string `json:"subtopology"`
	Role        string `json:"role"` // source, repartition-source, repartition-sink or changelog
	Topic       string `json:"topic"`
}

// StreamsTopology lists the topics of each subtopology of a streams group.
func (a *Admin) StreamsTopology(ctx context.Context, id string) ([]TopologyTopic, error) {
	described := perCoordinator(ctx, a, proto.GroupCoordinator, []string{id},
		func(ids []string, to proto.Target) (map[string]outcomeOf[[]TopologyTopic], error) {
			req := &kmsg.StreamsGroupDescribeRequest{Groups: ids}
			resp, broker, err := askOnce[*kmsg.StreamsGroupDescribeResponse](ctx, a, req, to)
			if err != nil {
				return nil, err
			}
			out := map[string]outcomeOf[[]TopologyTopic]{}
			for i := range resp.Groups {
				g := &resp.Groups[i]
				out[g.Group] = outcomeOf[[]TopologyTopic]{topologyTopics(g),
					refusal("StreamsGroupDescribe "+g.Group, "", -1, broker, g.ErrorCode, g.ErrorMessage)}
			}
			return out, nil
		})
	return described[id].value, described[id].err
}

func topologyTopics(g *kmsg.StreamsGroupDescribeResponseGroup) (topics []TopologyTopic) {
	if g.Topology == nil {
		return nil
	}
	for _, s := range g.Topology.Subtopologies {
		add := func(role string, names ...string) {
			for _, name := range names {
				topics = append(topics, TopologyTopic{s.SubtopologyID, role, name})
			}
		}
		add("source", s.SourceTopics...)
		for _, t := range s.RepartitionSourceTopics {
			add("repartition-source", t.Topic)
		}
		add("repartition-sink", s.RepartitionSinkTopics...)
		for _, t := range s.StateChangelogTopics {
			add("changelog", t.Topic)
		}
	}
	return topics
}
