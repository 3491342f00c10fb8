package dumpcheck

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	groupName = "readers"   // subscribes on both brokers in turn
	newGroup  = "newcomers" // of the protocol of KIP-848, which Kafka alone serves
	ourGroup  = "ours"      // begins on our node
	readTopic = "transactional"
)

// committed returns the offsets of all groups, as GROUP TOPIC-PARTITION.
func committed(ctx context.Context, admin *kadm.Client) (map[string]int64, error) {
	out := map[string]int64{}
	for _, group := range []string{groupName, newGroup, ourGroup} {
		offsets, err := admin.FetchOffsets(ctx, group)
		if err == nil {
			err = offsets.Error()
		}
		if err != nil {
			return nil, fmt.Errorf("the offsets of group %s: %w", group, err)
		}
		offsets.Each(func(o kadm.OffsetResponse) { out[fmt.Sprintf("%s %s-%d", group, o.Topic, o.Partition)] = o.At })
	}
	return out, nil
}

// consumeSome has a member subscribe, read a few records of each partition and commit. Each partition must begin where the group was.
func consumeSome(ctx context.Context, address, group, topic string, was map[string]int64) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return err
	}
	defer client.Close()
	begun := map[int32]bool{}
	fetches := client.PollRecords(ctx, 50)
	if err := fetches.Err(); err != nil {
		return fmt.Errorf("group %s: %w", group, err)
	}
	for _, r := range fetches.Records() {
		if at := was[fmt.Sprintf("%s %s-%d", group, topic, r.Partition)]; !begun[r.Partition] && r.Offset < at {
			return fmt.Errorf("group %s begins partition %d at %d, and was at %d", group, r.Partition, r.Offset, at)
		}
		begun[r.Partition] = true
	}
	return client.CommitUncommittedOffsets(ctx)
}

// newProtocol leaves a group of the new protocol, whose records are others: a member joins, commits and leaves. Older releases do not serve it.
func newProtocol(ctx context.Context, address string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	if err != nil {
		return err
	}
	defer client.Close()
	beat := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	beat.Group, beat.MemberID, beat.RebalanceTimeoutMillis = newGroup, "AAAAAAAAAAAAAAAAAAAAAQ", 10_000
	beat.SubscribedTopicNames, beat.Topics = []string{"plain"}, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	joined, err := beat.RequestWith(ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(joined.ErrorCode)
	}
	if errors.Is(err, kerr.UnsupportedVersion) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("a member of the new protocol: %w", err)
	}
	topics, err := kadm.NewClient(client).ListTopics(ctx, "plain")
	if err != nil {
		return err
	}
	commit := kmsg.NewPtrOffsetCommitRequest()
	commit.Group, commit.Generation, commit.MemberID = newGroup, joined.MemberEpoch, *joined.MemberID
	commit.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: "plain", TopicID: topics["plain"].ID, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: 1, Offset: 321, LeaderEpoch: -1}}}}
	said, err := commit.RequestWith(ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(said.Topics[0].Partitions[0].ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("a commit in the new protocol: %w", err)
	}
	leave := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	leave.Group, leave.MemberID, leave.MemberEpoch = newGroup, *joined.MemberID, -1
	left, err := leave.RequestWith(ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(left.ErrorCode)
	}
	return err
}
