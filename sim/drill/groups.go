package drill

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
)

const sessionMs = 30_000

// member is a member of a classic group.
type member struct {
	to         route
	group, id  string
	generation int32
}

func (m *member) join(topic, protocol string) *kmsg.JoinGroupRequest {
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{topic}}
	return &kmsg.JoinGroupRequest{Group: m.group, MemberID: m.id, SessionTimeoutMillis: sessionMs,
		RebalanceTimeoutMillis: sessionMs, ProtocolType: "consumer",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: protocol, Metadata: subscription.AppendTo(nil)}}}
}

func (m *member) commit(topic string, offset int64) *kmsg.OffsetCommitRequest {
	return &kmsg.OffsetCommitRequest{Group: m.group, MemberID: m.id, Generation: m.generation,
		Topics: []kmsg.OffsetCommitRequestTopic{{Topic: topic,
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset, LeaderEpoch: -1}}}}}
}

// newMember returns a member of a new group, or nil if the group has no coordinator that can store it.
func (d *Drill) newMember() *member {
	m := &member{group: d.newName(), generation: -1}
	if m.to = d.groupCoordinator(m.group); m.to == nil {
		return nil
	}
	return m
}

func (d *Drill) groupCoordinator(group string) route { return d.coordinator(config.GroupsTopic, group) }

// committed returns the offsets of all topics and partitions for which a group has one.
func (d *Drill) committed(m *member) (offsets []int64) {
	for _, t := range call[*kmsg.OffsetFetchResponse](d, m.to, &kmsg.OffsetFetchRequest{Group: m.group}).Topics {
		for _, p := range t.Partitions {
			offsets = append(offsets, p.Offset)
		}
	}
	return offsets
}

func (d *Drill) hasConsumerProtocol() bool { return d.image().Feature(image.GroupVersion) > 0 }

func (m *member) consumerHeartbeat(topic, id string, epoch int32) *kmsg.ConsumerGroupHeartbeatRequest {
	return &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: m.group, MemberID: id, MemberEpoch: epoch,
		RebalanceTimeoutMillis: sessionMs, SubscribedTopicNames: []string{topic},
		Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}}
}

// commitDuringFailure verifies that an offset commit completes although a node fails while it is in flight.
func (d *Drill) commitDuringFailure() {
	d.failSoon()
	m := d.newMember()
	if m == nil {
		return
	}
	d.do(step{to: m.to, req: m.commit(d.mainTopic.name, 1)})
	if d.awaitStable(); d.w.Opt.Groups.WallSpeed == 0 { // a fast wall clock expires the offset during the failover
		d.expectEqual("offsets after a failover", d.committed(m), []int64{1})
	}
}
