package beside

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// awaitInSync waits until every broker serves, and sees all of them and every replica in sync, and until
// every controller has what the active one has.
func (c *cluster) awaitInSync(ctx context.Context) error {
	begun := time.Now()
	for last := ""; ; {
		for _, m := range c.members {
			if !m.Running() {
				return fmt.Errorf("node %d has ended\n%s", m.ID, m.Tail())
			}
			if !m.serves("broker") {
				continue
			}
			if last = c.lacks(ctx, m); last != "" {
				break
			}
		}
		if last == "" {
			last = c.behind(ctx, begun)
		}
		if last == "" {
			return nil
		}
		c.waited = last
		select {
		case <-ctx.Done():
			return fmt.Errorf("not in sync: %s", last)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// lacks names what a node does not see: itself, another one, or a replica in sync.
func (c *cluster) lacks(ctx context.Context, m *member) string {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	all, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, c.client.Broker(int(m.ID)))
	if err != nil {
		return fmt.Sprintf("node %d: %v", m.ID, err)
	}
	if len(all.Brokers) != len(c.brokers()) || len(all.Topics) == 0 {
		return fmt.Sprintf("node %d knows %d brokers and %d topics", m.ID, len(all.Brokers), len(all.Topics))
	}
	for _, t := range all.Topics {
		for _, p := range t.Partitions {
			if p.Leader < 0 || len(p.ISR) != len(p.Replicas) {
				return fmt.Sprintf("node %d: %s-%d: leader %d, in sync %v of %v", m.ID, *t.Topic, p.Partition, p.Leader,
					p.ISR, p.Replicas)
			}
		}
	}
	return ""
}

// behind names a controller that has not caught up with the active one since a time.
func (c *cluster) behind(ctx context.Context, since time.Time) string {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	req := kmsg.NewPtrDescribeQuorumRequest()
	log := kmsg.NewDescribeQuorumRequestTopic()
	log.Topic = "__cluster_metadata"
	log.Partitions = append(log.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	req.Topics = append(req.Topics, log)
	resp, err := req.RequestWith(ctx, c.client)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err == nil {
		err = kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
	}
	if err != nil {
		return fmt.Sprintf("the quorum: %v", err)
	}
	quorum := &resp.Topics[0].Partitions[0]
	for _, v := range quorum.CurrentVoters {
		if v.ReplicaID != quorum.LeaderID && v.LastCaughtUpTimestamp < since.UnixMilli() {
			return fmt.Sprintf("controller %d is behind: %+v", v.ReplicaID, v)
		}
	}
	return ""
}
