package rig

import (
	"context"
	"fmt"
	"slices"

	"odradek/clientlib"
	"odradek/core/coordinator"
	"odradek/core/image"
	"odradek/core/record"
)

// offsetsTopic stores the groups. The leader of one of its partitions coordinates the groups in that partition.
const offsetsTopic = "__consumer_offsets"

// Leader returns the leader of a partition, or -1 if there is none.
func (c *Cluster) Leader(ctx context.Context, topic string, partition int32) (leader int32, err error) {
	err = c.withClient(func(client *clientlib.Client) error {
		p, err := describePartition(ctx, client.Admin(), topic, partition)
		leader = p.Leader
		return err
	})
	return leader, err
}

func describePartition(ctx context.Context, admin *clientlib.Admin, topic string, partition int32,
) (p clientlib.Partition, err error) {
	found, err := admin.Topics(ctx, topic)
	if err != nil {
		return p, err
	}
	if n := len(found[0].Partitions); partition < 0 || int(partition) >= n {
		return p, fmt.Errorf("topic %s has no partition %d: valid partitions are 0 to %d", topic, partition, n-1)
	}
	return found[0].Partitions[partition], nil
}

// MoveLeader moves the leadership of a partition to another broker, and returns that broker.
func (c *Cluster) MoveLeader(ctx context.Context, topic string, partition int32) (to int32, err error) {
	if c.options.External != "" {
		return 0, ErrExternal
	}
	err = c.withClient(func(client *clientlib.Client) error {
		p, err := describePartition(ctx, client.Admin(), topic, partition)
		if err != nil {
			return err
		}
		replicas := c.replicasWithNextLeader(&p)
		if replicas == nil {
			return fmt.Errorf("no other running broker can lead %s-%d: start the test broker with several nodes", topic,
				partition)
		}
		to = replicas[0]
		c.log.add("node %d  is chosen to lead %s-%d", to, topic, partition)
		return c.transferLeadership(ctx, client.Admin(), clientlib.TopicPartition{Topic: topic, Partition: partition},
			replicas)
	})
	return to, err
}

// replicasWithNextLeader returns a replica list that starts with the next leader, or nil if no other broker is
// available.
func (c *Cluster) replicasWithNextLeader(p *clientlib.Partition) []int32 {
	fit := func(id int32) bool { return id != p.Leader && c.nodes[id-1].serving() != nil }
	if i := slices.IndexFunc(p.Replicas, fit); i >= 0 {
		return slices.Concat(p.Replicas[i:], p.Replicas[:i])
	}
	for _, n := range c.brokers() {
		if fit(n.id) {
			return append([]int32{n.id}, p.Replicas[1:]...)
		}
	}
	return nil
}

func (c *Cluster) transferLeadership(ctx context.Context, admin *clientlib.Admin, tp clientlib.TopicPartition,
	replicas []int32) error {
	to := record.NodeID(replicas[0])
	until := func(what string, is func(*image.Partition) bool) error {
		return c.awaitMetadata(ctx, func(img *image.Image) string {
			if t, ok := img.Topic(tp.Topic); !ok || !is(t.Partitions[tp.Partition]) {
				return fmt.Sprintf("node %d %s %s-%d", to, what, tp.Topic, tp.Partition)
			}
			return ""
		})
	}
	if _, err := admin.Reassign(ctx, true, clientlib.Assignment{TopicPartition: tp, Replicas: replicas}); err != nil {
		return err
	}
	if err := until("has not caught up with", func(p *image.Partition) bool {
		return !p.Moving() && p.Replicas[0] == to && slices.Contains(p.Isr, to)
	}); err != nil {
		return err
	}
	if err := admin.ElectPreferred(ctx, tp); err != nil {
		return err
	}
	return until("is not yet the leader of", func(p *image.Partition) bool { return p.Leader == to })
}

// MoveCoordinator moves a group to another coordinator, and returns that broker.
func (c *Cluster) MoveCoordinator(ctx context.Context, group string) (int32, error) {
	if c.options.External != "" {
		return 0, ErrExternal
	}
	var found []clientlib.Topic
	if err := c.withClient(func(client *clientlib.Client) (err error) {
		if _, err := client.Admin().GroupOffsets(ctx, group); err != nil { // the first request creates the topic
			return err
		}
		found, err = client.Admin().Topics(ctx, offsetsTopic)
		return err
	}); err != nil {
		return 0, err
	}
	return c.MoveLeader(ctx, offsetsTopic, coordinator.PartitionFor(group, int32(len(found[0].Partitions))))
}
