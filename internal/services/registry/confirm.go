package registry

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/image"
	"odradek/internal/services/registry/state"
)

// confirmLeader checks with the in-sync followers that no newer leader has been elected; see state.Confirmations.
func (s *Store) confirmLeader(ctx context.Context, leader leadership) error {
	img := s.node.Image()
	topic, exists := img.Topic(s.cfg.Topic)
	if !exists || len(topic.Partitions) == 0 || int32(topic.Partitions[0].LeaderEpoch) != leader.epoch {
		return errors.New("the leader changed")
	}
	p := topic.Partitions[0]
	needed := state.Confirmations(len(p.Replicas), len(p.Isr), minISR(img, s.cfg.Topic, p))
	if needed == 0 {
		return nil
	}
	ctx, cancel := s.reads.WithTimeout(ctx, peerTimeout)
	defer cancel()
	results := make(chan error, len(p.Isr))
	for _, id := range p.Isr {
		if id != p.Leader {
			go func() { results <- s.confirmEpoch(ctx, int32(id), leader.epoch) }()
		}
	}
	var failure error
	for range len(p.Isr) - 1 {
		if err := <-results; err != nil {
			failure = err
		} else if needed--; needed == 0 {
			return nil
		}
	}
	return fmt.Errorf("cannot confirm that broker %d still leads %s: %w", leader.broker, s.cfg.Topic, failure)
}

func (s *Store) confirmEpoch(ctx context.Context, broker, epoch int32) error {
	known, err := s.partitionAt(ctx, broker)
	if known != nil && known.LeaderEpoch > epoch {
		return fmt.Errorf("broker %d knows of a later leader", broker)
	}
	return err
}

// partitionAt returns the schemas partition according to a broker's metadata, or nil if the broker does not know it.
func (s *Store) partitionAt(ctx context.Context, broker int32) (*kmsg.MetadataResponseTopicPartition, error) {
	request := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &s.cfg.Topic}}}
	response, err := s.reads.Do(ctx, clientlib.Operation{Request: request, Target: proto.Broker(broker), OneTry: true})
	if err != nil {
		return nil, err
	}
	if topics := response.(*kmsg.MetadataResponse).Topics; len(topics) == 1 && len(topics[0].Partitions) > 0 {
		return &topics[0].Partitions[0], nil
	}
	return nil, nil
}

// minISR returns the value of min.insync.replicas that applies on every broker. It returns 0 if the value is set only
// in the brokers' configuration files.
func minISR(img *image.Image, topic string, p *image.Partition) int {
	const key = "min.insync.replicas"
	value, ok := img.ConfigValue(image.ResourceTopic, topic, key)
	if !ok && img.Feature(image.EligibleLeaders) > 0 { // this feature forbids per-broker values
		if value, ok = img.ConfigValue(image.ResourceBroker, "", key); !ok {
			return config.DefaultMinInsync(len(p.Replicas) - len(p.Adding))
		}
	}
	n, _ := strconv.Atoi(value)
	return n
}
