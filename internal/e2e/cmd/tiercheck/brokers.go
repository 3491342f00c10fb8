package tiercheck

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/disk/object/storetest"
	"odradek/internal/testkit/testcluster"
)

// replaceBroker starts the last broker with an empty disk, and counts the bytes that it replicates. The broker then
// leads all partitions, and must serve all records.
func (c *check) replaceBroker(ctx context.Context) error {
	const tieredPartitions = 2 * partitions
	n := c.nodes[len(c.nodes)-1]
	_, err := c.awaitStatus(ctx, c.live.topic, func(s *tierStatus) bool { return s.PendingBytes <= segmentBytes })
	if err = errors.Join(err, n.Stop(hangTimeout), os.RemoveAll(n.Data)); err != nil {
		return err
	}
	if err := errors.Join(start(ctx, n), c.awaitInSync(ctx), c.moveLeadersTo(ctx, int32(n.ID))); err != nil {
		return err
	}
	// The total includes the internal topics, which are not tiered.
	copied, err := metric(ctx, n, "kafka_server_brokertopicmetrics_replicationbytesin_total")
	if err != nil {
		return err
	}
	segments := copied / segmentBytes / tieredPartitions
	if segments > 2 {
		return fmt.Errorf("the new broker copied %.2f segments per tiered partition, expected at most 2", segments)
	}
	if err := errors.Join(c.verify(ctx, c.history, []reader{goReader}, c.passes...),
		c.verify(ctx, c.live, []reader{goReader}, readMode{})); err != nil {
		return fmt.Errorf("after replacing a broker: %w", err)
	}
	report("replaced broker %d: it copied %.2f segments per tiered partition, and serves all records", n.ID, segments)
	return nil
}

func (c *check) moveLeadersTo(ctx context.Context, id int32) error {
	all := append(partitionsOf(c.history.topic), partitionsOf(c.live.topic)...)
	var assignments []clientlib.Assignment
	for _, p := range all {
		assignments = append(assignments, clientlib.Assignment{TopicPartition: p,
			Replicas: []int32{id, id%3 + 1, (id+1)%3 + 1}})
	}
	admin := c.client.Admin()
	if _, err := admin.Reassign(ctx, true, assignments...); err != nil {
		return err
	}
	return await(ctx, func() error {
		election := admin.ElectPreferred(ctx, all...)
		topics, err := admin.Topics(ctx, c.history.topic, c.live.topic)
		for _, t := range topics {
			for _, p := range t.Partitions {
				if p.Leader != id {
					return errors.Join(fmt.Errorf("broker %d leads %s-%d", p.Leader, t.Name, p.Partition), election)
				}
			}
		}
		return err
	})
}

// metric returns the value of a series.
func metric(ctx context.Context, n *testcluster.Node, series string) (float64, error) {
	_, page, err := n.Get(ctx, "/metrics")
	_, rest, found := strings.Cut(page, "\n"+series+" ")
	if !found {
		return 0, errors.Join(err, fmt.Errorf("node %d does not report %s", n.ID, series))
	}
	value, _, _ := strings.Cut(rest, "\n")
	return strconv.ParseFloat(value, 64)
}

// checkShutdown stops a broker while a consumer waits for a store that hangs.
func (c *check) checkShutdown(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	n := c.nodes[len(c.nodes)-1]
	n.Settings = append(n.Settings, fmt.Sprint("tier.request.timeout.ms=", time.Hour.Milliseconds()))
	if err := errors.Join(n.Stop(hangTimeout), c.store.injectFault(storetest.Hanging), start(ctx, n),
		c.awaitInSync(ctx),
		c.moveLeadersTo(ctx, int32(n.ID))); err != nil {
		return err
	}
	go c.read(ctx, c.live.topic, readMode{})
	if _, err := c.measureLocalTraffic(ctx); err != nil {
		return err
	}
	stopping := time.Now()
	if err := n.Stop(hangTimeout); err != nil {
		return fmt.Errorf("stopping a broker while the store hangs: %w", err)
	}
	report("hanging store: broker %d started, and shut down gracefully in %v", n.ID,
		time.Since(stopping).Round(time.Millisecond))
	return nil
}
