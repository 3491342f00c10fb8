package beside

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// awaitInSync waits until every broker sees all brokers and reports all replicas in sync, and every controller has
// caught up with the active one.
func (c *cluster) awaitInSync(ctx context.Context) error {
	started := time.Now()
	for last := ""; ; {
		for _, m := range c.members {
			if !m.Running() {
				return fmt.Errorf("node %d has exited\n%s", m.ID, m.Tail())
			}
			if !m.hasRole("broker") {
				continue
			}
			if last = c.metadataProblem(ctx, m); last != "" {
				break
			}
		}
		if last == "" {
			last = c.laggingController(ctx, started)
		}
		if last == "" {
			return nil
		}
		c.lastWaitReason = last
		select {
		case <-ctx.Done():
			return fmt.Errorf("not in sync: %s", last)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// metadataProblem describes a missing broker or an out-of-sync replica in a node's metadata, or returns "".
func (c *cluster) metadataProblem(ctx context.Context, m *member) string {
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

// laggingController describes a controller that has not caught up with the active one since the given time, or returns
// "".
func (c *cluster) laggingController(ctx context.Context, since time.Time) string {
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
