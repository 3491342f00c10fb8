package toolscheck

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	groupsTool = "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"
	// classicGroup is the ID of a classic group, and the client ID of its only member. consumerProtocolGroup is the
	// same for a group that uses the consumer protocol.
	classicGroup, consumerProtocolGroup = "standing", "modern"
)

// startStableGroup starts a group with one member, and waits until the member has its partition, so that its
// description is stable. Call it late, because earlier commands must not see the offsets topic that it creates.
func (s *side) startStableGroup(group string, more ...kgo.Opt) error {
	ctx, cancel := context.WithTimeout(context.Background(), barrierTime)
	defer cancel()
	assigned := make(chan struct{}, 1)
	member, err := kgo.NewClient(append(more, kgo.SeedBrokers(s.broker.Address), kgo.ClientID(group), kgo.ConsumerGroup(group), kgo.ConsumeTopics(barrier),
		kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) {
			select {
			case assigned <- struct{}{}:
			default:
			}
		}))...)
	if err != nil {
		return err
	}
	s.members = append(s.members, member)
	select {
	case <-assigned:
		return nil
	case <-ctx.Done():
		return errors.New("the member of the group " + group + " has no assignment")
	}
}

// byConsumerProtocol makes a member use the consumer protocol (KIP-848).
func byConsumerProtocol() kgo.Opt {
	//lint:ignore SA1029 franz-go looks up this exact string
	return kgo.WithContext(context.WithValue(context.Background(), "opt_in_kafka_next_gen_balancer_beta", true))
}
