package e2e

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// watchOwners polls the assignment of a group. The returned function stops it, and returns the longest time for which a
// partition had no owner.
func watchOwners(t *testing.T, c *kgo.Client, topic, group string) func() time.Duration {
	ctx, stop := context.WithCancel(context.Background())
	t.Cleanup(stop)
	longest := make(chan time.Duration, 1)
	go func() {
		lastOwned, maxGap := map[int32]time.Time{}, time.Duration(0)
		for started := time.Now(); ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
			owned, ok := owners(ctx, c, topic, group)
			if !ok {
				continue
			}
			now := time.Now()
			for p := range int32(groupPartitions) {
				last, seen := lastOwned[p]
				if !seen {
					last = started
				}
				if maxGap = max(maxGap, now.Sub(last)); owned[p] {
					lastOwned[p] = now
				}
			}
		}
		longest <- maxGap
	}()
	return func() time.Duration {
		stop()
		return <-longest
	}
}

// owners returns the assigned partitions of a group of either protocol. The second result is false if the coordinator
// does not report them.
func owners(ctx context.Context, c *kgo.Client, topic, group string) (map[int32]bool, bool) {
	owned := map[int32]bool{}
	next := kmsg.NewPtrConsumerGroupDescribeRequest()
	next.Groups = []string{group}
	if resp, err := next.RequestWith(ctx, c); err == nil && resp.Groups[0].ErrorCode == 0 {
		for _, m := range resp.Groups[0].Members {
			for _, a := range m.Assignment.TopicPartitions {
				for _, p := range a.Partitions {
					owned[p] = true
				}
			}
		}
		return owned, true
	}
	classic := kmsg.NewPtrDescribeGroupsRequest()
	classic.Groups = []string{group}
	resp, err := classic.RequestWith(ctx, c)
	// During a rebalance, the assignments are not meaningful.
	if err != nil || resp.Groups[0].ErrorCode != 0 || resp.Groups[0].State != "Stable" {
		return nil, false
	}
	for _, m := range resp.Groups[0].Members {
		a := kmsg.NewConsumerMemberAssignment()
		if a.ReadFrom(m.MemberAssignment) != nil {
			continue
		}
		for _, t := range a.Topics {
			for _, p := range t.Partitions {
				owned[p] = owned[p] || t.Topic == topic
			}
		}
	}
	return owned, true
}
