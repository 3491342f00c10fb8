// Package kafkalog reads a topic for the Iceberg writer over the Kafka protocol, with isolation level read_committed.
// It is sequential and deterministic, so brokers and the simulator share it.
package kafkalog

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/internal/services/iceberg/writer"
)

const (
	requestTimeout = 15_000_000_000 // in nanoseconds
	readCommitted  = 1
	earliest       = -2
	latest         = -1
)

// Config connects a Log with a cluster.
type Config struct {
	Topic     string
	Compacted bool
	Codec     record.Codec
	// Do sends a request and waits for its response.
	Do func(context.Context, proto.Operation) (kmsg.Response, error)
	// Sleep waits for some nanoseconds.
	Sleep func(context.Context, int64)
}

// Log implements writer.Log. It is not safe for concurrent use.
type Log struct {
	cfg     Config
	id      [16]byte
	leaders []int32 // by partition, as of the last Describe
}

// New returns a Log without making a request.
func New(cfg Config) *Log { return &Log{cfg: cfg} }

func (l *Log) send(ctx context.Context, to proto.Target, req kmsg.Request) (kmsg.Response, error) {
	return l.cfg.Do(ctx, proto.Operation{Request: req, Target: to, MaxVersion: -1, OneTry: to != proto.Any(),
		Timeout: requestTimeout})
}

// failure converts the error code of a response.
func (l *Log) failure(op string, partition int32, code errcode.Code) error {
	err := &proto.Error{Op: op, Topic: l.cfg.Topic, Partition: partition, Code: code}
	switch code {
	case errcode.OffsetOutOfRange:
		return fmt.Errorf("%w: %w", writer.ErrOutOfRange, err)
	case errcode.FencedLeaderEpoch, errcode.UnknownLeaderEpoch, errcode.NotLeaderOrFollower:
		return fmt.Errorf("%w: %w", writer.ErrLeaderChanged, err)
	case errcode.TopicAuthorizationFailed, errcode.ClusterAuthorizationFailed:
		err.Hint = "add the brokers' principals to super.users, or allow them to read the topic and to describe " +
			"the cluster"
	}
	return err
}

// Describe implements writer.Log.
func (l *Log) Describe(ctx context.Context) (writer.Topic, error) {
	if _, err := l.findLeaders(ctx, proto.Any()); err != nil {
		return writer.Topic{}, err
	}
	if err := l.awaitMetadata(ctx, l.leaders[0]); err != nil {
		return writer.Topic{}, err
	}
	partitions, err := l.findLeaders(ctx, proto.Broker(l.leaders[0]))
	if err != nil {
		return writer.Topic{}, err
	}
	// The offsets only rise within a leader epoch, so this order guarantees Start <= Stable <= End.
	queries := []offsetQuery{
		{earliest, 0, func(p *writer.Partition, offset int64) { p.Start = offset }},
		{latest, readCommitted, func(p *writer.Partition, offset int64) { p.Stable = offset }},
		{latest, 0, func(p *writer.Partition, offset int64) { p.End = offset }},
	}
	for _, leader := range slices.Compact(slices.Sorted(slices.Values(l.leaders))) {
		for _, q := range queries {
			if err := l.listOffsets(ctx, leader, q, partitions); err != nil {
				return writer.Topic{}, err
			}
		}
	}
	return writer.Topic{ID: l.id, Compacted: l.cfg.Compacted, Partitions: partitions}, nil
}

// findLeaders updates the topic ID and the leaders, and returns the partitions with their leader epochs.
func (l *Log) findLeaders(ctx context.Context, from proto.Target) ([]writer.Partition, error) {
	resp, err := l.send(ctx, from, &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &l.cfg.Topic}}})
	if err != nil {
		return nil, err
	}
	topics := resp.(*kmsg.MetadataResponse).Topics
	if len(topics) != 1 {
		return nil, l.failure("Metadata", -1, errcode.UnknownTopicOrPartition)
	}
	t := &topics[0]
	if t.ErrorCode != 0 || len(t.Partitions) == 0 {
		return nil, l.failure("Metadata", -1, errcode.Code(t.ErrorCode))
	}
	partitions, leaders := make([]writer.Partition, len(t.Partitions)), make([]int32, len(t.Partitions))
	for _, p := range t.Partitions {
		if p.Leader < 0 || uint(p.Partition) >= uint(len(leaders)) {
			return nil, l.failure("Metadata", p.Partition, errcode.LeaderNotAvailable)
		}
		partitions[p.Partition].LeaderEpoch, leaders[p.Partition] = p.LeaderEpoch, p.Leader
	}
	l.id, l.leaders = t.TopicID, leaders
	return partitions, nil
}

type offsetQuery struct {
	timestamp int64
	isolation int8
	store     func(*writer.Partition, int64)
}

func (l *Log) listOffsets(ctx context.Context, leader int32, q offsetQuery, partitions []writer.Partition) error {
	topic := kmsg.ListOffsetsRequestTopic{Topic: l.cfg.Topic}
	for i, p := range partitions {
		if l.leaders[i] == leader {
			topic.Partitions = append(topic.Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: int32(i),
				CurrentLeaderEpoch: p.LeaderEpoch, Timestamp: q.timestamp})
		}
	}
	req := kmsg.NewPtrListOffsetsRequest()
	req.ReplicaID, req.IsolationLevel, req.Topics = -1, q.isolation, []kmsg.ListOffsetsRequestTopic{topic}
	resp, err := l.send(ctx, proto.Broker(leader), req)
	if err != nil {
		return err
	}
	missing := len(topic.Partitions)
	for _, t := range resp.(*kmsg.ListOffsetsResponse).Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 {
				return l.failure("ListOffsets", p.Partition, errcode.Code(p.ErrorCode))
			}
			if uint(p.Partition) < uint(len(partitions)) && p.Offset >= 0 {
				q.store(&partitions[p.Partition], p.Offset)
				missing--
			}
		}
	}
	if missing != 0 {
		return l.failure("ListOffsets", -1, errcode.OffsetNotAvailable)
	}
	return nil
}
