package toolscheck

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	groupsTool = "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"
	// standing is a group, and the client id of its only member; modern is one by the consumer protocol.
	standing, modern = "standing", "modern"
)

// stand begins a group with a member, and waits until the member has its partition: a group that is described has an end then, too. Earlier commands must not see the topic that groups make.
func (s *side) stand(group string, more ...kgo.Opt) error {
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
		return errors.New("the member of the group " + group + " is not assigned anything")
	}
}

// byConsumerProtocol has a member use the protocol in which the coordinator assigns.
func byConsumerProtocol() kgo.Opt {
	//lint:ignore SA1029 the client looks for this very string
	return kgo.WithContext(context.WithValue(context.Background(), "opt_in_kafka_next_gen_balancer_beta", true))
}
