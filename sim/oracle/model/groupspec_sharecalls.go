package model

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/group/records"
	"odradek/core/record"
	"odradek/core/stream"
)

// This file follows the requests that a group coordinator sends for share groups (design record 63). The coordinator
// may store or return only what other brokers have confirmed.

// shareRetryMs is how long a coordinator repeats those requests for a client.
const shareRetryMs = 10_000

// shareResult is another broker's response for one partition.
type shareResult struct {
	key   kmsg.Key
	group string // empty for ListOffsets
	id    stream.ID
	at    int64
	code  int16

	offset                 int64 // the start offset, or the end offset for ListOffsets
	leaderEpoch, completed int32
}

// shareIntent is the start of an initialization or a deletion of a topic's state. Earlier confirmations do not count.
type shareIntent struct {
	at         int64
	partitions int32 // of the topic at that time
}

// followShareCalls records the results that the broker receives in this step.
func (s *GroupState) followShareCalls() {
	step := &s.step
	if len(s.open) > 0 {
		if _, ok := step.Image.Topic(coordinatorTopics[2]); !ok {
			s.statelessAt = step.Now
		}
	}
	for i := range step.Calls {
		switch call := &step.Calls[i]; kmsg.Key(call.Body.Key()) {
		case kmsg.InitializeShareGroupState, kmsg.DeleteShareGroupState, kmsg.ReadShareGroupStateSummary,
			kmsg.ListOffsets:
			s.calls = append(s.calls, *call)
		}
	}
	i := slices.IndexFunc(s.calls, func(c contract.Call) bool { return c.ID == step.Event.Call })
	if step.Event.Kind != contract.EvAnswered || i < 0 {
		return
	}
	request := s.calls[i].Body
	s.calls = slices.Delete(s.calls, i, i+1)
	add := func(group string, topic record.UUID, number int32, r shareResult) {
		r.key, r.at = kmsg.Key(request.Key()), step.Now
		r.group, r.id = group, stream.ID{Topic: topic, Partition: number}
		s.results = append(s.results, r)
	}
	switch resp := step.Event.Answer.(type) {
	case *kmsg.InitializeShareGroupStateResponse:
		type partition = kmsg.InitializeShareGroupStateRequestTopicPartition
		q := request.(*kmsg.InitializeShareGroupStateRequest)
		for _, t := range resp.Topics {
			topic := firstWhere(q.Topics,
				func(asked kmsg.InitializeShareGroupStateRequestTopic) bool { return asked.TopicID == t.TopicID })
			for _, p := range t.Partitions {
				asked := firstWhere(topic.Partitions, func(a partition) bool { return a.Partition == p.Partition })
				add(q.GroupID, t.TopicID, p.Partition, shareResult{code: p.ErrorCode, offset: asked.StartOffset})
			}
		}
	case *kmsg.DeleteShareGroupStateResponse:
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				add(request.(*kmsg.DeleteShareGroupStateRequest).GroupID, t.TopicID, p.Partition,
					shareResult{code: p.ErrorCode})
			}
		}
	case *kmsg.ReadShareGroupStateSummaryResponse:
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				add(request.(*kmsg.ReadShareGroupStateSummaryRequest).GroupID, t.TopicID, p.Partition, shareResult{
					code: p.ErrorCode, offset: p.StartOffset, leaderEpoch: p.LeaderEpoch,
					completed: p.DeliveryCompleteCount})
			}
		}
	case *kmsg.ListOffsetsResponse:
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				if topic, ok := step.Image.Topic(t.Topic); ok {
					add("", topic.ID, p.Partition, shareResult{code: p.ErrorCode, offset: p.Offset})
				}
			}
		}
	}
}

// received returns the results for a partition that have arrived since a time with an error code.
func (s *GroupState) received(key kmsg.Key, group string, id stream.ID, since int64, code int16) (list []shareResult) {
	for _, r := range s.results {
		if r.key == key && r.group == group && r.id == id && r.at >= since && r.code == code {
			list = append(list, r)
		}
	}
	return list
}

// confirmed requires that a share coordinator has initialized or deleted the state of a partition, unless the topic has
// been deleted. A deletion also needs no request if there is no state topic.
func (s *GroupState) confirmed(key kmsg.Key, group string, id stream.ID, since int64, start ...int64) {
	_, exists := s.step.Image.TopicByID(id.Topic)
	done := slices.ContainsFunc(s.received(key, group, id, since, 0),
		func(r shareResult) bool { return start == nil || r.offset == start[0] })
	s.require(done || !exists || key == kmsg.DeleteShareGroupState && since <= s.statelessAt, group,
		"no share coordinator has confirmed %s of %v (start offset %v)", key.Name(), id, start)
}

func (a *modernGroup) shareTopics() []records.ShareTopic {
	return slices.Concat(a.shares.Initializing, a.shares.Initialized, a.shares.Deleting)
}

// initialized returns the partitions that the members of a share group may be assigned.
func initialized(shares *records.SharePartitions) (list []groupPartition) {
	for _, t := range shares.Initialized {
		for _, number := range t.Partitions {
			list = append(list, groupPartition{string(t.ID[:]), number})
		}
	}
	return list
}

// checkShareRecords checks how a batch has changed the partition lists of a share group, which were those of was.
func (c *groupCoordinator) checkShareRecords(g *storedGroup, was *modernGroup) {
	a := g.as(shareType)
	if a == nil {
		a = &modernGroup{}
		c.require(c.changing(g, nil), g.id, "the share group was deleted without a request")
	}
	for _, p := range partitionsOutside(initialized(&a.shares), initialized(&was.shares)) {
		id := stream.ID{Topic: record.UUID([]byte(p.of)), Partition: p.number}
		c.confirmed(kmsg.InitializeShareGroupState, g.id, id, was.intents[id.Topic].at)
		a.initializing = false
	}
	for _, p := range partitionsOutside(initialized(&was.shares), initialized(&a.shares)) {
		_, exists := c.step.Image.TopicByID(record.UUID([]byte(p.of)))
		c.require(!exists || c.changing(g, nil), g.id, "%q is no longer initialized, without a request", p)
	}
	for _, t := range was.shareTopics() {
		if listsTopic(a.shareTopics(), t.ID) {
			continue
		}
		intent := cmp.Or(was.intents[t.ID], shareIntent{c.step.Now, 1})
		for number := range intent.partitions {
			c.confirmed(kmsg.DeleteShareGroupState, g.id, stream.ID{Topic: t.ID, Partition: number}, intent.at)
		}
	}
	c.trackIntents(a, &was.shares)
}

// trackIntents notes when a topic enters the list Initializing or Deleting. After a load, the coordinator resumes a
// change by writing the lists again.
func (c *groupCoordinator) trackIntents(a *modernGroup, was *records.SharePartitions) {
	if a.intents == nil {
		a.intents = map[record.UUID]shareIntent{}
	}
	for _, t := range a.shareTopics() {
		if _, known := a.intents[t.ID]; !known ||
			listsTopic(a.shares.Initializing, t.ID) && !listsTopic(was.Initializing, t.ID) ||
			listsTopic(a.shares.Deleting, t.ID) && !listsTopic(was.Deleting, t.ID) {
			a.intents[t.ID] = shareIntent{c.step.Now, partitionCount(c.step.Image, t.Name)}
		}
	}
}

func listsTopic(list []records.ShareTopic, id record.UUID) bool {
	return slices.ContainsFunc(list, func(t records.ShareTopic) bool { return t.ID == id })
}

// changing reports whether a request, other than the given one, is altering or deleting the offsets of a share group.
func (c *groupCoordinator) changing(g *storedGroup, except *groupRequest) bool {
	return slices.ContainsFunc(c.open, func(t *groupTurn) bool {
		return slices.ContainsFunc(t.parts,
			func(r *groupRequest) bool { return r.changesShares && r.g == g && r != except })
	})
}

type shareOffset = kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition

// shareOffsets returns the results that a description of a partition may have (KIP-1226). code is the actual error.
func (r *groupRequest) shareOffsets(id stream.ID, code int16) (list []shareOffset) {
	s, since := r.c.GroupState, r.decidedAt
	_, exists := s.step.Image.TopicByID(id.Topic)
	failed := func(key kmsg.Key, group string) bool {
		return code != 0 && (len(s.received(key, group, id, since, code)) > 0 || s.step.Now >= since+shareRetryMs-1)
	}
	for _, state := range s.received(kmsg.ReadShareGroupStateSummary, r.id, id, since, 0) {
		p := shareOffset{Partition: id.Partition, StartOffset: state.offset, LeaderEpoch: state.leaderEpoch, Lag: -1}
		if state.offset < 0 || state.completed < 0 || !exists {
			list = append(list, p)
			continue
		}
		for _, end := range s.received(kmsg.ListOffsets, "", id, state.at, 0) {
			list = append(list, p)
			list[len(list)-1].Lag = max(end.offset-state.offset-int64(state.completed), 0)
		}
		if p.ErrorCode = code; failed(kmsg.ListOffsets, "") {
			list = append(list, p)
		}
	}
	none := shareOffset{Partition: id.Partition, StartOffset: -1, Lag: -1}
	if !exists || since <= s.statelessAt {
		list = append(list, none)
	}
	if none.ErrorCode = code; failed(kmsg.ReadShareGroupStateSummary, r.id) {
		list = append(list, none)
	}
	return list
}
