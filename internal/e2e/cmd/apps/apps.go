// Package apps runs real applications with exactly-once delivery against a cluster whose brokers are killed.
package apps

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/harness"
	"odradek/internal/testkit/testcluster"
)

const (
	outputTopic = "output"
	partitions  = 3
	batchSize   = 500
	// hangTimeout limits every step, so that a step that hangs fails.
	hangTimeout = 5 * time.Minute
)

// application writes one record to outputTopic for each numbered input.
type application interface {
	// start runs the application as c.process.
	start(ctx context.Context, c *check) error
	// feed supplies the inputs from first up to, but not including, end.
	feed(ctx context.Context, first, end int) error
	// inputNumber returns the number of the input from which an output record was produced.
	inputNumber(value []byte) (int, error)
}

// check is one run of an application on three nodes.
type check struct {
	dir     string
	cluster *brokers.Cluster
	client  *kgo.Client
	process testcluster.Broker

	committed, written *reader // read the output with read_committed and read_uncommitted
	inputCount         int     // the number of inputs so far
}

// parseArguments returns the binary and the number of rounds.
func parseArguments(env *harness.Env) (binary string, rounds int, err error) {
	rounds = 3
	binary, args, err := env.ParseBinary(0, 1)
	if err == nil {
		err = harness.Numbers(args, &rounds)
	}
	return binary, rounds, err
}

func run(ctx context.Context, dir, binary string, rounds int, app application) (err error) {
	c := &check{dir: dir, process: testcluster.Broker{Name: "the application"}}
	c.cluster, err = brokers.StartCluster(binary, dir, brokers.Loopback(3, dir), map[string]string{
		"default.replication.factor": "3", "min.insync.replicas": "2", "group.initial.rebalance.delay.ms": "0",
		"offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "3"})
	defer c.cluster.End()
	if err != nil {
		return err
	}
	seeds := kgo.SeedBrokers(c.cluster.Bootstrap()...)
	if c.client, err = kgo.NewClient(seeds, kgo.RecordPartitioner(kgo.RoundRobinPartitioner())); err != nil {
		return err
	}
	defer c.client.Close()
	if err := c.createTopic(ctx, outputTopic); err != nil {
		return err
	}
	if c.committed, err = newReader(seeds, kgo.ReadCommitted(), app.inputNumber); err != nil {
		return err
	}
	defer c.committed.client.Close()
	if c.written, err = newReader(seeds, kgo.ReadUncommitted(), app.inputNumber); err != nil {
		return err
	}
	defer c.written.client.Close()
	defer func() { _ = c.process.Kill() }()
	if err = app.start(ctx, c); err == nil {
		err = c.killBrokers(ctx, app, rounds)
	}
	if err != nil {
		return fmt.Errorf("%w\nthe output of the application ends with:\n%s", err, c.process.Tail())
	}
	fmt.Printf("%d inputs were committed exactly once each, with %d brokers killed; %d records were aborted\n",
		c.inputCount, rounds, c.written.total-c.committed.total)
	return nil
}

// createTopic retries until all three brokers have registered.
func (c *check) createTopic(ctx context.Context, topic string) error {
	var err error
	return errors.Join(c.await(ctx, "topic "+topic+" is created", func(ctx context.Context) (bool, error) {
		_, err = kadm.NewClient(c.client).CreateTopic(ctx, partitions, 3, nil, topic)
		return err == nil, nil
	}), err)
}

// killBrokers kills one broker per round. It then sends a final batch without a fault, to detect duplicates that arrive
// late.
func (c *check) killBrokers(ctx context.Context, app application, rounds int) error {
	for round := range rounds {
		victim := c.cluster.Nodes[round%len(c.cluster.Nodes)]
		if err := c.runRound(ctx, app, victim); err != nil {
			return fmt.Errorf("round %d, with broker %d killed: %w", round+1, victim.ID, err)
		}
		fmt.Printf("round %d: killed broker %d, %d inputs committed\n", round+1, victim.ID, c.inputCount)
	}
	if err := c.feed(ctx, app); err != nil {
		return err
	}
	if err := c.awaitAll(ctx, c.committed); err != nil {
		return err
	}
	if err := c.awaitAll(ctx, c.written); err != nil {
		return err
	}
	return c.committed.checkExactlyOnce(c.inputCount)
}

// runRound kills a broker as soon as the application has begun to write a batch, so usually inside a transaction. The
// application must commit that batch and another one while the broker is down.
func (c *check) runRound(ctx context.Context, app application, victim *brokers.Member) error {
	before := c.inputCount
	if err := c.feed(ctx, app); err != nil {
		return err
	}
	err := c.await(ctx, "the application writes the batch", func(ctx context.Context) (bool, error) {
		err := c.written.poll(ctx)
		return len(c.written.counts) > before, err
	})
	if err != nil {
		return err
	}
	if err := victim.Kill(); err != nil {
		return err
	}
	if err := c.feed(ctx, app); err != nil {
		return err
	}
	if err := c.awaitAll(ctx, c.committed); err != nil {
		return err
	}
	if err := victim.Again(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	_, err = c.cluster.AwaitInSync(ctx, c.client, outputTopic, "__transaction_state")
	return err
}

func (c *check) feed(ctx context.Context, app application) error {
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	c.inputCount += batchSize
	return app.feed(ctx, c.inputCount-batchSize, c.inputCount)
}

func (c *check) awaitAll(ctx context.Context, r *reader) error {
	err := c.await(ctx, "every input has an output", func(ctx context.Context) (bool, error) {
		err := r.poll(ctx)
		return len(r.counts) >= c.inputCount, err
	})
	if err != nil {
		return fmt.Errorf("%w (%d of %d have one)", err, len(r.counts), c.inputCount)
	}
	return nil
}

// await repeats a step until it is done. It also ends if the step fails, the application exits, the time is up, or
// the check is interrupted.
func (c *check) await(ctx context.Context, what string, step func(context.Context) (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	for started := c.inputCount > 0 || c.process.Running(); ; {
		if done, err := step(ctx); done || err != nil {
			return err
		}
		if started && !c.process.Running() {
			return fmt.Errorf("waiting until %s: the application has exited", what)
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting until %s: %w", what, ctx.Err())
		case <-time.After(20 * time.Millisecond):
		}
	}
}
