package toolscheck

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	shareGroupsTool = "org.apache.kafka.tools.consumer.group.ShareGroupCommand"
	// activeShareGroup is the ID of a share group and of its only member.
	activeShareGroup = "busy"
)

// joinShareGroup adds a member that never fetches, and waits for its assignment. Its session outlasts the script.
func (s *side) joinShareGroup() error {
	ctx, cancel := context.WithTimeout(context.Background(), barrierTime)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(s.broker.Address), kgo.ClientID(activeShareGroup))
	if err != nil {
		return err
	}
	defer client.Close()
	req := &kmsg.ShareGroupHeartbeatRequest{GroupID: activeShareGroup, MemberID: activeShareGroup,
		SubscribedTopicNames: []string{barrier}}
	for ; !s.sharing; time.Sleep(50 * time.Millisecond) {
		resp, err := req.RequestWith(ctx, client)
		if err != nil {
			return fmt.Errorf("the member of share group %s has no assignment: %w", activeShareGroup, err)
		}
		s.sharing = resp.Assignment != nil && len(resp.Assignment.TopicPartitions) > 0
	}
	return nil
}
