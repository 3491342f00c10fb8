package availability

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/internal/e2e/harness"
)

// LeaderChanges is scripts/e2e leader-changes.
var LeaderChanges = harness.Command{
	Name:    "leader-changes",
	Usage:   "BINARY [ROUNDS] [INTERVAL-MS] [-kafka]",
	Summary: "Count the duplicates of idempotent producers while leaders change",
	Help: `Idempotent Java, librdkafka and franz-go producers each send one record to each of 24 partitions
every INTERVAL-MS (default 60). Each of the ROUNDS (default 2000) moves all 24 leaders with a
preferred leader election, and waits until every producer has written to every new leader.

For each producer, the check prints the lost, duplicate and reordered records, the producer epoch
bumps in the stored records, and the sequence gaps that the producer has logged.

Exit code 1: a write failed, or one of these counts, other than the gaps, is not zero.`,
	Run:           runLeaderChanges,
	Grace:         harness.Grace,
	KeepOnFailure: true,
}

const movingPartitions = 24

func runLeaderChanges(ctx context.Context, env *harness.Env) error {
	kafka := env.Flags.Bool("kafka", false, "run Apache Kafka instead of BINARY")
	binary, args, err := env.ParseBinary(0, 2)
	if err != nil {
		return err
	}
	rounds, intervalMs := 2000, 60
	if err := harness.Numbers(args, &rounds, &intervalMs); err != nil {
		return err
	}
	c := &cluster{programs: &programs{binary: binary, kafka: *kafka}, dir: env.Dir}
	defer c.close()
	if err := c.prepare(ctx, env); err != nil {
		return err
	}
	// With this minimum, NOT_ENOUGH_REPLICAS can only mean a sequence gap.
	if err := c.start(ctx, 3, append([]string{"min.insync.replicas=1"}, patientSettings...)); err != nil {
		return err
	}
	err = c.createTopic(ctx, writes, movingPartitions)
	for _, l := range c.libraries {
		err = errors.Join(err, c.startClient(l, movingPartitions, time.Duration(intervalMs)*time.Millisecond))
	}
	if err != nil {
		return err
	}
	began := time.Now()
	for round := range rounds + 1 { // round 0 places the leaders, and waits for the producers to start
		if err := c.rotateLeaders(ctx, round); err != nil {
			return fmt.Errorf("round %d: %w", round, err)
		}
		if round > 0 && round%100 == 0 || round == rounds {
			fmt.Printf("%d rounds in %.0f s\n", round, time.Since(began).Seconds())
		}
	}
	if err := c.stopClients(ctx); err != nil {
		return err
	}
	return c.reportProducers(ctx)
}

func (c *cluster) rotateLeaders(ctx context.Context, round int) error {
	var order kadm.AlterPartitionAssignmentsReq
	var all kadm.TopicsSet
	for p := range movingPartitions {
		order.Assign(writes, int32(p), c.replicas(p+round))
		all.Add(writes, int32(p))
	}
	err := c.await(ctx, pollInterval, func(ctx context.Context) error {
		assigned, err := c.admin.AlterPartitionAssignments(ctx, order)
		if err := errors.Join(err, assigned.Error()); err != nil {
			return err
		}
		elected, err := c.admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, all)
		for _, result := range elected[writes] {
			if !errors.Is(result.Err, kerr.ElectionNotNeeded) {
				err = errors.Join(err, result.Err)
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := c.await(ctx, 10*time.Millisecond, c.checkInSync); err != nil {
		return err
	}
	return c.awaitProgress(ctx, 1, writes)
}

func (c *cluster) reportProducers(ctx context.Context) error {
	audits, err := c.auditTopic(ctx, writes, movingPartitions)
	if err != nil {
		return err
	}
	const row = "%-10v %12v %6v %10v %9v %11v %6v\n"
	fmt.Printf(row, "producer", "acknowledged", "lost", "duplicates", "reordered", "epoch bumps", "gaps")
	for _, cl := range c.clients {
		a := audits[cl.name]
		fmt.Printf(row, cl.name, a.acknowledged, a.lost, a.duplicates, a.reordered, len(a.epochs)-1, cl.gaps)
		err = errors.Join(err, a.verdict(cl.name, writes))
		if len(a.epochs) > 1 {
			err = errors.Join(err, fmt.Errorf("%s has renumbered its batches", cl.name))
		}
	}
	return err
}
