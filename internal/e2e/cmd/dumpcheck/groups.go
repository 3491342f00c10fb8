package dumpcheck

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	groupName             = "readers"   // consumes from both brokers in turn
	consumerProtocolGroup = "newcomers" // uses KIP-848, and is created on Kafka
	odradekGroup          = "ours"      // is created on Odradek
	readTopic             = "transactional"
)

// committedOffsets returns the offsets of all groups, keyed by "GROUP TOPIC-PARTITION".
func committedOffsets(ctx context.Context, admin *kadm.Client) (map[string]int64, error) {
	out := map[string]int64{}
	for _, group := range []string{groupName, consumerProtocolGroup, odradekGroup} {
		offsets, err := admin.FetchOffsets(ctx, group)
		if err == nil {
			err = offsets.Error()
		}
		if err != nil {
			return nil, fmt.Errorf("fetching the offsets of group %s: %w", group, err)
		}
		offsets.Each(func(o kadm.OffsetResponse) { out[fmt.Sprintf("%s %s-%d", group, o.Topic, o.Partition)] = o.At })
	}
	return out, nil
}

// consumeSome joins a group, reads a few records and commits. Each partition must resume at the group's previous
// offset.
func consumeSome(ctx context.Context, address, group, topic string, before map[string]int64) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return err
	}
	defer client.Close()
	seen := map[int32]bool{}
	fetches := client.PollRecords(ctx, 50)
	if err := fetches.Err(); err != nil {
		return fmt.Errorf("group %s: %w", group, err)
	}
	for _, r := range fetches.Records() {
		if at := before[fmt.Sprintf("%s %s-%d", group, topic, r.Partition)]; !seen[r.Partition] && r.Offset < at {
			return fmt.Errorf("group %s resumed partition %d at %d, before its committed offset %d", group, r.Partition,
				r.Offset, at)
		}
		seen[r.Partition] = true
	}
	return client.CommitUncommittedOffsets(ctx)
}

// writeConsumerProtocolGroup writes the records of a KIP-848 group: a member joins, commits and leaves. It does nothing
// on older releases, which lack that protocol.
func writeConsumerProtocolGroup(ctx context.Context, address string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	if err != nil {
		return err
	}
	defer client.Close()
	beat := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	beat.Group, beat.MemberID, beat.RebalanceTimeoutMillis = consumerProtocolGroup, "AAAAAAAAAAAAAAAAAAAAAQ", 10_000
	beat.SubscribedTopicNames, beat.Topics = []string{"plain"}, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	joined, err := joinWhenAvailable(ctx, client, beat)
	if errors.Is(err, kerr.UnsupportedVersion) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("joining with the consumer protocol: %w", err)
	}
	topics, err := kadm.NewClient(client).ListTopics(ctx, "plain")
	if err != nil {
		return err
	}
	commit := kmsg.NewPtrOffsetCommitRequest()
	commit.Group, commit.Generation, commit.MemberID = consumerProtocolGroup, joined.MemberEpoch, *joined.MemberID
	commit.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: "plain", TopicID: topics["plain"].ID, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: 1, Offset: 321, LeaderEpoch: -1}}}}
	resp, err := commit.RequestWith(ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("committing with the consumer protocol: %w", err)
	}
	leave := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	leave.Group, leave.MemberID, leave.MemberEpoch = consumerProtocolGroup, *joined.MemberID, -1
	left, err := leave.RequestWith(ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(left.ErrorCode)
	}
	return err
}

// joinWhenAvailable repeats a first heartbeat while the coordinator starts, because franz-go does not retry it.
func joinWhenAvailable(ctx context.Context, client *kgo.Client,
	beat *kmsg.ConsumerGroupHeartbeatRequest) (*kmsg.ConsumerGroupHeartbeatResponse, error) {
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
		joined, err := beat.RequestWith(ctx, client)
		if err == nil {
			err = kerr.ErrorForCode(joined.ErrorCode)
		}
		if !kerr.IsRetriable(err) || time.Now().After(deadline) {
			return joined, err
		}
	}
}
