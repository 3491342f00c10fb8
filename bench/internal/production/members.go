package production

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

const (
	largeGroup = "large"
	// membersPerClient members share the connections of one client, to stay within the benchmark's descriptors.
	membersPerClient = 10
	// heartbeatsPerCommit is the number of heartbeats after which a member commits an offset.
	heartbeatsPerCommit = 6
)

// member is a member of a group with the consumer protocol. It accepts its assignments and commits, but does not fetch.
type member struct {
	client    *clientlib.Client
	group, id string
	topics    []string
	stop      func()

	// These belong to the member's goroutine.
	epoch int32
	owned []kmsg.ConsumerGroupHeartbeatRequestTopic
	// unreported is owned until a heartbeat has reported it, and then nil.
	unreported []kmsg.ConsumerGroupHeartbeatRequestTopic

	partitions atomic.Int64 // the size of owned
}

// join starts a member.
func (s *site) join(group string, topics []string) *member {
	s.joins++
	m := &member{client: s.groupClients[s.joins%len(s.groupClients)], group: group, id: fmt.Sprint("member-", s.joins),
		topics: topics}
	m.stop = s.background(func(ctx context.Context) error { return s.runMember(ctx, m) })
	return m
}

func (m *member) leave(ctx context.Context) error {
	m.stop()
	m.epoch = -1
	_, err := m.heartbeat(ctx)
	return err
}

func (s *site) runMember(ctx context.Context, m *member) error {
	for beats := 1; ; beats++ {
		resp, err := m.heartbeat(ctx)
		if err != nil {
			return err
		}
		if resp.ErrorCode != 0 {
			if m.epoch == 0 {
				return fmt.Errorf("cannot join group %s: %s", m.group, errcode.Code(resp.ErrorCode))
			}
			s.dropped.Add(1)
			m.epoch = 0
			continue
		}
		m.epoch = resp.MemberEpoch
		if resp.Assignment != nil {
			m.accept(resp.Assignment)
			continue
		}
		if beats%heartbeatsPerCommit == 2 && m.group != largeGroup {
			err = m.commit(ctx, int64(beats))
		}
		if err != nil || !sleep(ctx, time.Duration(resp.HeartbeatIntervalMillis)*time.Millisecond) {
			return err
		}
	}
}

func (m *member) accept(a *kmsg.ConsumerGroupHeartbeatResponseAssignment) {
	count := 0
	m.owned = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for _, t := range a.Topics {
		m.owned = append(m.owned, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: t.TopicID, Partitions: t.Partitions})
		count += len(t.Partitions)
	}
	m.unreported = m.owned
	m.partitions.Store(int64(count))
}

func (m *member) heartbeat(ctx context.Context) (*kmsg.ConsumerGroupHeartbeatResponse, error) {
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	if m.epoch == 0 {
		m.accept(&kmsg.ConsumerGroupHeartbeatResponseAssignment{})
		q.RebalanceTimeoutMillis, q.SubscribedTopicNames = 300_000, m.topics
	}
	q.Group, q.MemberID, q.MemberEpoch, q.Topics = m.group, m.id, m.epoch, m.unreported
	for {
		answer, err := m.client.Do(ctx, clientlib.Operation{Request: q, Target: m.coordinator(),
			Refused: func(r kmsg.Response) errcode.Code {
				return errcode.Code(r.(*kmsg.ConsumerGroupHeartbeatResponse).ErrorCode)
			}})
		if err != nil {
			return nil, fmt.Errorf("heartbeat in group %s: %w", m.group, err)
		}
		resp := answer.(*kmsg.ConsumerGroupHeartbeatResponse)
		if resp.ErrorCode == 0 || q.Topics != nil {
			m.unreported = nil
			return resp, nil
		}
		q.Topics = m.owned // after a lost response, the coordinator accepts the old epoch only with the partitions
	}
}

// commit commits an offset. The next heartbeat detects the errors that concern the member.
func (m *member) commit(ctx context.Context, offset int64) error {
	q := kmsg.NewPtrOffsetCommitRequest()
	q.Group, q.MemberID, q.Generation = m.group, m.id, m.epoch
	q.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: m.topics[0],
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset, LeaderEpoch: -1}}}}
	_, err := m.client.Do(ctx, clientlib.Operation{Request: q, Target: m.coordinator(), MaxVersion: 9})
	return err
}

func (m *member) coordinator() proto.Target {
	return proto.Coordinator(proto.GroupCoordinator, m.group)
}

// awaitAssignment waits until each member has a partition, and together they have the given number.
func awaitAssignment(ctx context.Context, members []*member, partitions int) error {
	return await(ctx, "all partitions are assigned", func() (bool, error) {
		var sum int64
		for _, m := range members {
			if m.partitions.Load() == 0 {
				return false, fmt.Errorf("%s of group %s has no partition", m.id, m.group)
			}
			sum += m.partitions.Load()
		}
		return sum == int64(partitions), nil
	})
}
