package host

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/image"
	"odradek/internal/services/iceberg/manage"
)

// A deletion first pauses the writes to its topic, or the table would lack the last records (design record 149).

const (
	// pauseTime outlasts a deletion. The pause then ends by itself, in case this broker has failed meanwhile.
	pauseTime = time.Minute
	// pausePollInterval is the time between two checks of a leader.
	pausePollInterval = 20 * time.Millisecond
)

// canPause reports whether all running brokers and the controllers know config.WritesPausedKey.
func (s *service) canPause() bool { return !config.IsMixed(s.broker.Image()) }

// pauseWrites returns when the topic accepts no further record, and all of its records are committed.
func (s *service) pauseWrites(ctx context.Context, topic string) error {
	if !s.canPause() {
		return nil
	}
	until := s.nowMs() + pauseTime.Milliseconds()
	if err := s.client.Admin().AlterConfigs(ctx, clientlib.TopicResource(topic), false,
		clientlib.ConfigChange{Name: config.WritesPausedKey, Value: strconv.FormatInt(until, 10)}); err != nil {
		return err
	}
	for !s.isQuiet(ctx, topic, until) {
		if !manage.Sleep(ctx, pausePollInterval) {
			return errors.New("a partition has no reachable leader, or has records that are not replicated yet")
		}
	}
	return nil
}

// isQuiet reports whether each leader of a topic knows of a pause, and has committed all of its records.
func (s *service) isQuiet(ctx context.Context, topic string, until int64) bool {
	t, exists := s.broker.Image().Topic(topic)
	if !exists {
		return true
	}
	var asked []int32
	for _, p := range t.Partitions {
		leader := int32(p.Leader)
		if slices.Contains(asked, leader) {
			continue
		}
		if asked = append(asked, leader); leader < 0 || !s.knowsPause(ctx, leader, topic, until) {
			return false
		}
		ends, committed := s.ends(ctx, leader, t, logEnds), s.ends(ctx, leader, t, highWatermarks)
		if ends == nil || !slices.Equal(ends, committed) {
			return false
		}
	}
	return true
}

func (s *service) knowsPause(ctx context.Context, broker int32, topic string, until int64) bool {
	req := &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
		ConfigNames: []string{config.WritesPausedKey}}}}
	resp, err := s.client.Do(ctx, clientlib.Operation{Request: req, Target: proto.Broker(broker), OneTry: true})
	if err != nil {
		return false
	}
	for _, r := range resp.(*kmsg.DescribeConfigsResponse).Resources {
		if len(r.Configs) == 1 && r.Configs[0].Value != nil {
			known, _ := strconv.ParseInt(*r.Configs[0].Value, 10, 64)
			return known > until-completionWait.Milliseconds() // a concurrent deletion sets a similar time
		}
	}
	return false
}

// The replica IDs of ListOffsets that select the kind of the latest offset.
const (
	highWatermarks = -1
	logEnds        = -2
)

// ends returns an offset for each partition that a broker leads, or nil after an error.
func (s *service) ends(ctx context.Context, broker int32, t *image.Topic, kind int32) (offsets []int64) {
	topic := kmsg.ListOffsetsRequestTopic{Topic: t.Name}
	for i, p := range t.Partitions {
		if int32(p.Leader) == broker {
			topic.Partitions = append(topic.Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: int32(i),
				CurrentLeaderEpoch: int32(p.LeaderEpoch), Timestamp: -1})
		}
	}
	resp, err := s.client.Do(ctx, clientlib.Operation{Target: proto.Broker(broker), OneTry: true,
		Request: &kmsg.ListOffsetsRequest{ReplicaID: kind, Topics: []kmsg.ListOffsetsRequestTopic{topic}}})
	if err != nil {
		return nil
	}
	for _, result := range resp.(*kmsg.ListOffsetsResponse).Topics {
		for _, p := range result.Partitions {
			if p.ErrorCode != 0 {
				return nil
			}
			offsets = append(offsets, p.Offset)
		}
	}
	return offsets
}

// ResumeWrites implements runtime.Tables.
func (s *service) ResumeWrites(topic string) {
	go func() {
		if len(s.writtenTables([]string{topic})) == 0 || !s.canPause() {
			return
		}
		ctx, cancel := s.client.WithTimeout(s.lifetime, pauseTime) // the pause is over by then in any case
		defer cancel()
		_ = s.client.Admin().AlterConfigs(ctx, clientlib.TopicResource(topic), false,
			clientlib.ConfigChange{Name: config.WritesPausedKey, Op: clientlib.ConfigDelete})
	}()
}
