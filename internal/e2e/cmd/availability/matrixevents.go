package availability

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/internal/e2e/harness"
	"odradek/internal/e2e/ledger"
)

// event is a column of the matrix.
type event struct {
	name, summary string
	settings      []string
	metadataAge   time.Duration // the interval of the producers' metadata refresh; 0 keeps their defaults
	happen        func(*round, context.Context) error
	// coordinatorOnly keeps the topics off the coordinator's node, so that records keep arriving when it fails.
	coordinatorOnly bool
	// reached fails until the event has reached an application. It is nil if any later write proves that.
	reached func(*round, context.Context, *application) error
	// sampled events have no failover, so their results do not depend on timing. withKafka holds the anomalies that a
	// variant has with Kafka in such an event. The sample accepts them.
	sampled   bool
	withKafka map[string]ledger.Result
}

// pauseLength exceeds the default broker.session.timeout.ms of both brokers.
const pauseLength = 10 * time.Second

// clientTimers exceeds the 5 seconds for which franz-go postpones a metadata refresh, and for which kafkajs pauses
// after a broker has left or joined. Kafka takes longer than that to start. The changes of a cluster are this far
// apart, because they would otherwise fall into one such timer only with Odradek, which is a different event.
const clientTimers = 6 * time.Second

var events = []event{
	// A periodic refresh would let a random client see that the topic is missing.
	{name: "recreated-topic", summary: "one of the two topics is deleted and created again between two writes",
		happen: (*round).recreateTopics, metadataAge: time.Hour, sampled: true,
		// franz-go keeps the ID of the deleted topic.
		withKafka: map[string]ledger.Result{"franz-go-default": {Failed: []string{"UNKNOWN_TOPIC_ID"}}}},
	// By default, most clients would need five minutes to find the new partitions.
	{name: "added-partitions", summary: "one of the two topics gets twice as many partitions",
		happen: (*round).addPartitions, reached: (*round).checkNewPartitions, metadataAge: 2 * time.Second},
	{name: "rolling-restart", summary: "each node shuts down gracefully and starts again",
		happen: (*round).restartNodes},
	{name: "killed-leader", summary: "the leader of half of the partitions is killed",
		happen: func(r *round, _ context.Context) error { return r.kill(r.leader) }},
	{name: "killed-coordinator", summary: "the coordinator of all consumer groups is killed",
		happen:  func(r *round, _ context.Context) error { return r.kill(r.coordinator) },
		reached: (*round).checkNewCommit, coordinatorOnly: true},
	{name: "idle-producer", summary: "the producers are idle until the brokers have expired their IDs",
		settings: []string{"producer.id.expiration.ms=3000", "producer.id.expiration.check.interval.ms=500"},
		happen:   (*round).expireProducers, sampled: true},
	{name: "paused-cluster", summary: fmt.Sprint("all nodes are suspended for ", pauseLength),
		happen: (*round).pauseNodes},
}

func listEvents() (text string) {
	for _, e := range events {
		text += fmt.Sprintf("  %-19s %s\n", e.name, e.summary)
	}
	return text
}

func selectEvents(names []string, sample bool) ([]event, error) {
	selected := slices.DeleteFunc(slices.Clone(events), func(e event) bool {
		return sample && !e.sampled || len(names) > 0 && !slices.Contains(names, e.name)
	})
	for _, name := range names {
		if !slices.ContainsFunc(selected, func(e event) bool { return e.name == name }) {
			return nil, harness.Usagef("%q is not an event, or is not part of the sample", name)
		}
	}
	return selected, nil
}

// recreateTopics lets no write overlap with the deletion, so that every acknowledged record can be accounted for.
func (r *round) recreateTopics(ctx context.Context) error {
	topics := r.topics(changedTopic)
	if err := errors.Join(r.stopTraffic(ctx), r.readTopics(ctx, topics)); err != nil {
		return err
	}
	err := r.await(ctx, pollInterval, func(ctx context.Context) error {
		deleted, err := r.admin.DeleteTopics(ctx, topics...)
		for _, result := range deleted {
			if !errors.Is(result.Err, kerr.UnknownTopicOrPartition) {
				err = errors.Join(err, result.Err)
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := r.awaitPartitions(ctx, topics, 0); err != nil {
		return err
	}
	if err := r.createTopics(ctx, topics); err != nil {
		return err
	}
	// A batch with the old topic ID is rejected. If the next batch overtakes its retry, both brokers reject the first
	// batch until it expires. A single tick lets each client find the new ID without that race.
	r.mu.Lock()
	r.tick()
	r.mu.Unlock()
	return r.stopTraffic(ctx)
}

func (r *round) addPartitions(ctx context.Context) error {
	topics := r.topics(changedTopic)
	added, err := r.admin.UpdatePartitions(ctx, 2*matrixPartitions, topics...)
	if err := errors.Join(err, added.Error()); err != nil {
		return err
	}
	return r.awaitPartitions(ctx, topics, 2*matrixPartitions)
}

func (r *round) checkNewPartitions(ctx context.Context, a *application) error {
	ends, err := r.admin.ListEndOffsets(ctx, a.topics[changedTopic])
	for p, end := range ends[a.topics[changedTopic]] {
		if p >= matrixPartitions && end.Offset > 0 {
			return nil
		}
	}
	return errors.Join(errors.New("the producer has not written to a new partition"), err)
}

// restartNodes restarts the active controller last, as operators do.
func (r *round) restartNodes(ctx context.Context) error {
	for _, n := range []*node{r.leader, r.coordinator, r.controller} {
		if err := errors.Join(n.Stop(hangTimeout), sleep(ctx, clientTimers)); err != nil {
			return err
		}
		if err := n.start(); err != nil {
			return err
		}
		if err := errors.Join(r.restoreLeaders(ctx), sleep(ctx, clientTimers)); err != nil {
			return err
		}
	}
	return nil
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// kill removes a node for the rest of the round.
func (r *round) kill(victim *node) error {
	r.nodes = slices.DeleteFunc(r.nodes, func(n *node) bool { return n == victim })
	return victim.Kill()
}

// checkNewCommit fails until the group has committed a record that was sent after the event.
func (r *round) checkNewCommit(ctx context.Context, a *application) error {
	offsets, err := r.admin.FetchOffsets(ctx, a.String())
	var consumed int64
	offsets.Each(func(o kadm.OffsetResponse) { consumed += max(0, o.At) })
	if consumed <= int64(r.firstAfterEvent) {
		return errors.Join(errors.New("the consumer has not committed to the new coordinator"), err)
	}
	return nil
}

func (r *round) expireProducers(ctx context.Context) error {
	for _, a := range r.applications {
		if err := r.awaitProducerState(ctx, a.topics[:], a.idempotent); err != nil {
			return err
		}
	}
	if err := r.stopTraffic(ctx); err != nil {
		return err
	}
	return r.awaitProducerState(ctx, r.topics(keptTopic, changedTopic), false)
}

// awaitProducerState waits until the leaders of the topics have the state of an idempotent producer, or have none.
func (r *round) awaitProducerState(ctx context.Context, topics []string, wanted bool) error {
	var all kadm.TopicsSet
	for _, topic := range topics {
		for p := range int32(matrixPartitions) {
			all.Add(topic, p)
		}
	}
	return r.await(ctx, pollInterval, func(ctx context.Context) error {
		described, err := r.admin.DescribeProducers(ctx, all)
		described.EachPartition(func(p kadm.DescribedProducersPartition) { err = errors.Join(err, p.Err) })
		if count := len(described.SortedProducers()); err == nil && count > 0 != wanted {
			return fmt.Errorf("the partitions of %v have %d idempotent producers", topics, count)
		}
		return err
	})
}

func (r *round) pauseNodes(ctx context.Context) (err error) {
	for _, n := range r.nodes {
		err = errors.Join(err, n.Hold())
	}
	err = errors.Join(err, sleep(ctx, pauseLength))
	for _, n := range r.nodes {
		err = errors.Join(err, n.Release())
	}
	return err
}
