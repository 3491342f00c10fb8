package mirroring

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/mirror"
)

// ListGroups silently omits the groups of a coordinator that is down or is moving to another broker. A round would then
// store its recovery point without their offsets, and a promotion would leave them behind.

// listAllGroups returns the coordinators of the groups that match patterns, apart from share groups. It fails if the
// list may be incomplete. That proof needs the metadata of __consumer_offsets, which a source may hide. The groups that
// this session has seen before are therefore always included.
func (s *Session) listAllGroups(c *cluster, patterns []string) (map[string]proto.Target, error) {
	before, err := s.offsetLeaders(c)
	if err != nil {
		return nil, err
	}
	groups, err := s.listGroups(c, patterns, false)
	if err != nil {
		return nil, err
	}
	after, err := s.offsetLeaders(c)
	if err != nil {
		return nil, err
	}
	for i, l := range after {
		// A topic that is new has no offsets from before the listing.
		if l.broker < 0 || i < len(before) && before[i] != l {
			s.doubt(c.side)
			return nil, failure(c.side, &proto.Error{Op: "ListGroups", Topic: config.GroupsTopic, Partition: int32(i),
				Code: errcode.CoordinatorNotAvailable})
		}
	}
	for _, group := range s.knownGroups[c.side] {
		if _, listed := groups[group]; !listed && mirror.Matches(patterns, group) {
			groups[group] = proto.Coordinator(proto.GroupCoordinator, group)
		}
	}
	return groups, nil
}

// offsetLeaders asks all brokers for the leaders of __consumer_offsets. A partition has a leader only if that broker
// itself reports so, in the latest epoch that any of them knows. The list is empty if no broker shows the topic.
func (s *Session) offsetLeaders(c *cluster) (leaders []leader, _ error) {
	for i, r := range s.askBrokersAbout(c, config.GroupsTopic) {
		if r.Err != nil {
			s.doubt(c.side)
			return nil, r.Err
		}
		t := clusterOf(c.side, r.Response.(*kmsg.MetadataResponse)).topics[config.GroupsTopic]
		for p := 0; t != nil && p < len(t.leaders); p++ {
			l := t.leaders[p]
			if l.broker != c.brokers[i] {
				l.broker = -1
			}
			if p == len(leaders) {
				leaders = append(leaders, l)
			} else if l.epoch > leaders[p].epoch || l.epoch == leaders[p].epoch && l.broker >= 0 {
				leaders[p] = l
			}
		}
	}
	return leaders, nil
}

// askBrokersAbout requests the metadata of a topic from each broker of a cluster.
func (s *Session) askBrokersAbout(c *cluster, topic string) []Result {
	var calls []call
	for _, broker := range c.brokers {
		req := kmsg.NewPtrMetadataRequest()
		req.AllowAutoTopicCreation, req.Topics = false, []kmsg.MetadataRequestTopic{{Topic: &topic}}
		calls = append(calls, call{side: c.side, to: proto.Broker(broker), req: req, version: metadataVersion})
	}
	return s.all(calls)
}
