package mirroring

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/mirror"
)

// ListGroups silently omits the groups of a coordinator that is down or is moving to another broker. A round would then
// store a recovery point without their offsets, and a promotion would not copy those offsets. This file detects
// incomplete lists.

// listAllGroups returns the coordinator of each group that matches patterns, excluding share groups. It fails if the
// list may be incomplete. That check needs the metadata of __consumer_offsets, which the source may not expose, so the
// result also includes every group that this session has seen before.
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
		// If __consumer_offsets was created during the listing, before is empty, and no earlier offsets can be missing.
		if l.broker < 0 || i < len(before) && before[i] != l {
			s.markMetadataStale(c.side)
			return nil, classifyError(c.side,
				&proto.Error{Op: "ListGroups", Topic: config.GroupsTopic, Partition: int32(i),
					Code: errcode.CoordinatorNotAvailable})
		}
	}
	for _, group := range sortedKeys(s.knownGroups[c.side]) {
		if _, listed := groups[group]; !listed && mirror.Matches(patterns, group) {
			groups[group] = proto.Coordinator(proto.GroupCoordinator, group)
		}
	}
	return groups, nil
}

// offsetLeaders asks all brokers for the partition leaders of __consumer_offsets. A broker counts as leader only if it
// reports itself as leader in the highest epoch that any broker knows. The result is empty if no broker returns the
// topic.
func (s *Session) offsetLeaders(c *cluster) (leaders []leader, _ error) {
	for i, r := range s.askBrokersAbout(c, config.GroupsTopic) {
		if r.Err != nil {
			s.markMetadataStale(c.side)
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
	return s.sendAll(calls)
}
