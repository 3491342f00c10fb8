package availability

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// pollInterval is the time between two queries of the cluster's state.
const pollInterval = 250 * time.Millisecond

// replicas returns three consecutive brokers, beginning at an index.
func (c *cluster) replicas(first int) (ids []int32) {
	for i := range 3 {
		ids = append(ids, int32((first+i)%len(c.nodes)+1))
	}
	return ids
}

func (c *cluster) createTopic(ctx context.Context, name string, partitions int) error {
	return c.await(ctx, pollInterval, func(ctx context.Context) error {
		_, err := c.admin.CreateTopic(ctx, int32(partitions), 3, nil, name)
		if errors.Is(err, kerr.TopicAlreadyExists) {
			return nil
		}
		return err
	})
}

// checkInSync fails unless each node reports all brokers, complete ISRs and the preferred leaders.
func (c *cluster) checkInSync(ctx context.Context) error {
	for _, seed := range c.kgo.SeedBrokers() {
		resp, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, seed)
		if err != nil {
			return err
		}
		if len(resp.Brokers) != len(c.nodes) {
			return fmt.Errorf("%d of %d brokers are online", len(resp.Brokers), len(c.nodes))
		}
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				if len(p.ISR) != len(p.Replicas) || p.Leader != p.Replicas[0] {
					return fmt.Errorf("%s-%d has the leader %d, the ISR %v and the replicas %v",
						*t.Topic, p.Partition, p.Leader, p.ISR, p.Replicas)
				}
			}
		}
	}
	return nil
}

// restoreLeaders waits until all replicas are in sync, and the preferred ones lead.
func (c *cluster) restoreLeaders(ctx context.Context) error {
	return c.await(ctx, pollInterval, func(ctx context.Context) error {
		_, err := c.admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, nil)
		return errors.Join(err, c.checkInSync(ctx))
	})
}

type coordinatorLookup func(context.Context, ...string) kadm.FindCoordinatorResponses

// coordinatedBy returns a group or transactional ID whose coordinator is the node.
func (c *cluster) coordinatedBy(ctx context.Context, n *node, prefix string, find coordinatorLookup) (string, error) {
	var id string
	attempts := 0
	err := c.await(ctx, 20*time.Millisecond, func(ctx context.Context) error {
		attempts++
		id = fmt.Sprint(prefix, "-", attempts)
		if found := find(ctx, id)[id]; found.Err != nil || int(found.NodeID) != n.ID {
			return errors.Join(fmt.Errorf("%s is not a coordinator", n.Name), found.Err, c.restoreLeaders(ctx))
		}
		return nil
	})
	return id, err
}

// moveToLastDirectory moves all of a node's replicas out of the directory that holds its metadata log.
func (c *cluster) moveToLastDirectory(ctx context.Context, n *node) error {
	return c.await(ctx, pollInterval, func(ctx context.Context) error {
		dirs, err := c.admin.DescribeBrokerLogDirs(ctx, int32(n.ID), nil)
		var left kadm.TopicsSet
		dirs.EachPartition(func(p kadm.DescribedLogDirPartition) {
			if p.Dir != n.lastDirectory() {
				left.Add(p.Topic, p.Partition)
			}
		})
		if err != nil || len(left) == 0 {
			return err
		}
		moves := kadm.AlterReplicaLogDirsReq{n.lastDirectory(): left}
		_, err = c.admin.AlterBrokerReplicaLogDirs(ctx, int32(n.ID), moves)
		return errors.Join(fmt.Errorf("%v have not moved to %s", left, n.lastDirectory()), err)
	})
}

func (n *node) lastDirectory() string { return n.LogDirs[len(n.LogDirs)-1] }
