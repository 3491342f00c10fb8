package beside

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/clientlib"
	"odradek/core/config"
)

const (
	jobsTopic       = "jobs"
	deadLetterTopic = "dlq.jobs"
	// In each round, every partition gets jobsPerRound records. Each group releases one of them, rejects one and
	// accepts the others. The stored share state therefore has a gap, a delivery count, and both acknowledged and
	// archived records.
	jobsPerRound = 8
	releasedJob  = 2
	rejectedJob  = 5
)

// shareGroups are group IDs that hash to different partitions of __consumer_offsets.
var shareGroups = []string{"queue-0", "queue-1", "queue-2"}

// shareSettings make the brokers write snapshots and prune the state topic within a short run.
func shareSettings(replicas int) []string {
	return []string{"group.share.min.heartbeat.interval.ms=500", "group.share.heartbeat.interval.ms=500",
		"share.coordinator.state.topic.num.partitions=3", "share.coordinator.state.topic.prune.interval.ms=500",
		"share.coordinator.snapshot.update.records.per.snapshot=2",
		fmt.Sprint("share.coordinator.state.topic.replication.factor=", replicas),
		fmt.Sprint("share.coordinator.state.topic.min.isr=", min(replicas, 2))}
}

// queues runs rounds of share group traffic. Each round checks that the groups resume exactly where the previous round
// stopped.
type queues struct {
	bootstrap []string
	rounds    int64
}

// eventually retries until try succeeds or ctx ends.
func eventually(ctx context.Context, try func() error) (last error) {
	for ; ; time.Sleep(100 * time.Millisecond) {
		err := try()
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return errors.Join(last, err)
		}
		last = err
	}
}

// withClient runs a function with a new client and a time limit.
func (q *queues) withClient(ctx context.Context, use func(context.Context, *clientlib.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	client, err := clientlib.New(clientlib.Config{Bootstrap: strings.Join(q.bootstrap, ",")})
	if err != nil {
		return err
	}
	defer client.Close()
	return use(ctx, client)
}

func (q *queues) create(ctx context.Context, replicas int16) error {
	err := q.withClient(ctx, func(ctx context.Context, c *clientlib.Client) error {
		_, err := c.Admin().CreateTopics(ctx, false,
			clientlib.NewTopic{Name: jobsTopic, Partitions: partitions, ReplicationFactor: replicas},
			clientlib.NewTopic{Name: deadLetterTopic, Partitions: 3, ReplicationFactor: replicas,
				Configs: []clientlib.ConfigValue{{Name: "errors.deadletterqueue.group.enable", Value: "true"}}})
		return err
	})
	return errors.Join(err, q.configure(ctx, shareGroups, config.ShareOffsetReset, "earliest",
		config.ShareDeadLetterTopic, deadLetterTopic))
}

// configure sets group configs. pairs holds alternating names and values.
func (q *queues) configure(ctx context.Context, groups []string, pairs ...string) error {
	var changes []clientlib.ConfigChange
	for i := 0; i < len(pairs); i += 2 {
		changes = append(changes, clientlib.ConfigChange{Name: pairs[i], Value: pairs[i+1]})
	}
	return q.withClient(ctx, func(ctx context.Context, c *clientlib.Client) (err error) {
		for _, group := range groups {
			err = errors.Join(err, c.Admin().AlterConfigs(ctx, clientlib.GroupResource(group), false, changes...))
		}
		return err
	})
}

// setOdradekOnlyConfigs sets the group configs that Kafka does not support.
func (q *queues) setOdradekOnlyConfigs(ctx context.Context) error {
	return q.configure(ctx, shareGroups, config.ShareBackoff, "10", config.ShareBackoffMax, "20",
		config.ShareWindow, "unfinished", config.ShareDeadLetterRequired, "true", config.ShareDeliveryDelay, "1")
}

func (q *queues) runRound(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(q.bootstrap...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ConsumeTopics(deadLetterTopic), kgo.MetadataMinAge(50*time.Millisecond))
	if err != nil {
		return err
	}
	defer client.Close()
	var records []*kgo.Record
	for i := range int32(partitions * jobsPerRound) {
		records = append(records, &kgo.Record{Topic: jobsTopic, Partition: i % partitions, Value: []byte("job")})
	}
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	q.rounds++
	results := make(chan error)
	for _, group := range shareGroups {
		go func() {
			results <- q.withClient(ctx, func(ctx context.Context, c *clientlib.Client) error {
				if err := q.consumeRound(ctx, c, group); err != nil {
					return fmt.Errorf("round %d of share group %s: %w", q.rounds, group, err)
				}
				return q.checkAdminOperations(ctx, c.Admin(), "reset-"+group)
			})
		}()
	}
	for range shareGroups {
		err = errors.Join(err, <-results)
	}
	if err != nil {
		return err
	}
	return q.awaitDeadLetters(ctx, client)
}

// position is an offset in a partition.
type position struct {
	partition int32
	offset    int64
}

// consumeRound consumes one round as a share group. The group must receive exactly the new records and the records that
// it released in the previous round.
func (q *queues) consumeRound(ctx context.Context, c *clientlib.Client, group string) error {
	first, counts := (q.rounds-1)*jobsPerRound, map[position]int{}
	for p := range int32(partitions) {
		for i := range int64(jobsPerRound) {
			counts[position{p, first + i}] = 1
		}
		if first > 0 {
			counts[position{p, first - jobsPerRound + releasedJob}] = 2
		}
	}
	share, err := c.Share(clientlib.ShareConfig{ID: group, Topics: []string{jobsTopic}})
	if err != nil {
		return err
	}
	var held []*clientlib.Delivery
	for len(counts) > 0 {
		deliveries, err := share.Poll(ctx)
		if err != nil {
			return fmt.Errorf("%d records are missing: %w", len(counts), err)
		}
		for _, d := range deliveries {
			at := position{d.Record.Partition, d.Record.Offset}
			if d.Count != counts[at] {
				return fmt.Errorf("%+v has delivery count %d, want %d (0: no delivery)", at, d.Count, counts[at])
			}
			switch delete(counts, at); at.offset - first {
			case releasedJob:
				held = append(held, d)
			case rejectedJob:
				share.Reject(d)
			default:
				share.Accept(d)
			}
		}
		if err := share.Commit(ctx); err != nil {
			return err
		}
	}
	share.Release(held...)
	if err := share.Commit(ctx); err != nil {
		return err
	}
	// Kafka completes the dead-letter writes only while the group has a share session, so check the lag before closing.
	return errors.Join(eventually(ctx, func() error { return expectLag(ctx, c.Admin(), group, partitions, 1) }),
		share.Close(ctx))
}

func expectLag(ctx context.Context, admin *clientlib.Admin, group string, partitions int, lag int64) error {
	offsets, err := admin.ShareOffsets(ctx, group)
	ok := len(offsets) == partitions
	for _, o := range offsets {
		ok = ok && o.Lag == lag
	}
	if err == nil && !ok {
		err = fmt.Errorf("group %s has offsets %+v, want %d partitions with lag %d", group, offsets, partitions, lag)
	}
	return err
}

// checkAdminOperations checks the lag of the group from the previous round, and deletes the group or its offsets. It
// then creates the group again by altering its offsets.
func (q *queues) checkAdminOperations(ctx context.Context, admin *clientlib.Admin, group string) error {
	if q.rounds > 1 {
		err := eventually(ctx, func() error { return expectLag(ctx, admin, group, partitions, jobsPerRound+3) })
		if err == nil && q.rounds%2 == 0 {
			err = admin.DeleteShareOffsets(ctx, group, jobsTopic)
		} else if err == nil {
			_, err = admin.DeleteGroups(ctx, group)
		}
		if err = errors.Join(err, expectLag(ctx, admin, group, 0, 0)); err != nil {
			return err
		}
	}
	offsets := make([]clientlib.ShareOffset, partitions)
	for p := range offsets {
		offsets[p].Topic, offsets[p].Partition, offsets[p].StartOffset = jobsTopic, int32(p), q.rounds*jobsPerRound-3
	}
	if err := admin.AlterShareOffsets(ctx, group, offsets...); err != nil {
		return err
	}
	return eventually(ctx, func() error { return expectLag(ctx, admin, group, partitions, 3) })
}

func (q *queues) awaitDeadLetters(ctx context.Context, client *kgo.Client) error {
	missing := map[string]bool{}
	for _, group := range shareGroups {
		for i := range q.rounds * partitions {
			missing[fmt.Sprintf("%s %d %d", group, i%partitions, i/partitions*jobsPerRound+rejectedJob)] = true
		}
	}
	for len(missing) > 0 {
		if ctx.Err() != nil {
			return fmt.Errorf("these dead letters are missing: %v", missing)
		}
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			h := map[string]string{}
			for _, header := range r.Headers {
				h[header.Key] = string(header.Value)
			}
			delete(missing, h["__dlq.errors.group"]+" "+h["__dlq.errors.partition"]+" "+h["__dlq.errors.offset"])
		})
	}
	return nil
}
