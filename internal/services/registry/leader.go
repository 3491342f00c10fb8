package registry

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

const (
	transferTimeout = 2 * time.Minute // of one request, which may carry megabytes over a slow link
	pollWait        = time.Minute
	leaderCheck     = 500 * time.Millisecond
	peerTimeout     = 2 * time.Second
	fetchByName     = 12 // the last Fetch version with topic names
)

var errMalformedResponse = errors.New("the leader's response does not describe the partition")

// leadership is the leader of the schemas partition, according to this node's metadata.
type leadership struct{ broker, epoch int32 }

func (s *Store) leader() (leadership, error) {
	topic, exists := s.node.Image().Topic(s.cfg.Topic)
	if !exists || len(topic.Partitions) == 0 || topic.Partitions[0].Leader < 0 {
		return leadership{}, fmt.Errorf("partition 0 of %s has no leader", s.cfg.Topic)
	}
	return leadership{int32(topic.Partitions[0].Leader), int32(topic.Partitions[0].LeaderEpoch)}, nil
}

// send sends a request to the leader once, without retries. It cancels the request if the leader changes, because the
// old leader may never respond.
func (s *Store) send(
	ctx context.Context, client *clientlib.Client, to leadership, request kmsg.Request, maxVersion int16,
) (kmsg.Response, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watch := time.AfterFunc(leaderCheck, func() {
		for ok := true; ok; ok = sleep(ctx, leaderCheck) {
			if current, err := s.leader(); err != nil || current != to {
				cancel(errors.New("the leader changed"))
			}
		}
	})
	defer watch.Stop()
	response, err := client.Do(ctx, clientlib.Operation{Request: request, Target: proto.Broker(to.broker),
		MaxVersion: maxVersion, OneTry: true})
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("broker %d did not respond: %w", to.broker, context.Cause(ctx))
	}
	return response, err
}

func (s *Store) partitionError(request string, code int16, message *string) error {
	if code == 0 {
		return nil
	}
	err := &proto.Error{Op: request, Topic: s.cfg.Topic, Code: errcode.Code(code)}
	if message != nil {
		err.Message = *message
	}
	if err.Code == errcode.TopicAuthorizationFailed {
		err.Hint = "add the node's own principal to super.users"
	}
	return err
}

// listOffset returns the earliest or the latest offset. Unlike a fetch, ListOffsets fails while the high watermark of a
// new leader is still behind that of its predecessor.
func (s *Store) listOffset(ctx context.Context, to leadership, which clientlib.OffsetSpec) (int64, error) {
	ctx, cancel := s.reads.WithTimeout(ctx, 3*s.catchUpTimeout) // a small response needs less time
	defer cancel()
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: s.cfg.Topic,
		Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: to.epoch, Timestamp: int64(which)}}}}
	response, err := s.send(ctx, s.reads, to, request, 7)
	if err != nil {
		return 0, err
	}
	topics := response.(*kmsg.ListOffsetsResponse).Topics
	if len(topics) != 1 || len(topics[0].Partitions) != 1 {
		return 0, errMalformedResponse
	}
	return topics[0].Partitions[0].Offset, s.partitionError("ListOffsets", topics[0].Partitions[0].ErrorCode, nil)
}

// fetch returns committed batches. The first one is complete even if it exceeds maxBytes.
func (s *Store) fetch(
	ctx context.Context, client *clientlib.Client, offset int64, maxBytes int32, wait time.Duration,
) ([]byte, error) {
	to, err := s.leader()
	if err != nil {
		return nil, err
	}
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.FetchOffset, partition.PartitionMaxBytes, partition.CurrentLeaderEpoch = offset, maxBytes, to.epoch
	request := kmsg.NewPtrFetchRequest()
	request.MinBytes, request.MaxWaitMillis = 1, int32(wait.Milliseconds())
	request.Topics = []kmsg.FetchRequestTopic{{Topic: s.cfg.Topic,
		Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	response, err := s.send(ctx, client, to, request, fetchByName)
	if err != nil {
		return nil, err
	}
	topics := response.(*kmsg.FetchResponse).Topics
	if len(topics) != 1 || len(topics[0].Partitions) != 1 {
		return nil, errMalformedResponse
	}
	return topics[0].Partitions[0].RecordBatches, s.partitionError("Fetch", topics[0].Partitions[0].ErrorCode, nil)
}

// confirmAbsent checks that the schemas topic does not exist according to the other brokers either. This node's
// metadata may not include a topic that was just created.
func (s *Store) confirmAbsent(ctx context.Context) error {
	ctx, cancel := s.reads.WithTimeout(ctx, peerTimeout)
	defer cancel()
	type result struct {
		exists bool
		err    error
	}
	results, peers := make(chan result), 0
	for broker := range s.node.Image().Brokers() {
		if broker.Fenced || int32(broker.ID) == s.nodeID {
			continue
		}
		peers++
		go func() {
			known, err := s.partitionAt(ctx, int32(broker.ID))
			results <- result{known != nil, err}
		}()
	}
	var failures []error
	exists := false
	for range peers {
		r := <-results
		if exists = exists || r.exists; r.err != nil {
			failures = append(failures, r.err)
		}
	}
	switch {
	case exists:
		return fmt.Errorf("this node has not received the metadata of %s yet", s.cfg.Topic)
	case peers > 0 && len(failures) == peers:
		return fmt.Errorf("no other broker is reachable: %w", failures[0])
	}
	return nil
}
