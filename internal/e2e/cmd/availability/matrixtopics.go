package availability

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/ledger"
)

// The indexes of an application's topics.
const (
	keptTopic    = iota // no event changes it, and the application consumes it
	changedTopic        // is recreated, or gets more partitions
)

const matrixPartitions = 4

// endMarker is the value of the record with which readTopics finds the end of a partition.
const endMarker = "end"

func (r *round) topics(indexes ...int) (names []string) {
	for _, a := range r.applications {
		for _, i := range indexes {
			names = append(names, a.topics[i])
		}
	}
	return names
}

func nodeIDs(nodes ...*node) (ids []int32) {
	for _, n := range nodes {
		ids = append(ids, int32(n.ID))
	}
	return ids
}

// assignRoles gives each role a node of its own, so that a killed node has the same role with both brokers.
func (r *round) assignRoles(ctx context.Context) error {
	err := r.await(ctx, pollInterval, func(ctx context.Context) error {
		id, err := brokers.Active(ctx, r.kgo)
		if err != nil || id < 1 {
			return errors.Join(errors.New("the cluster has no active controller"), err)
		}
		r.controller, r.leader, r.coordinator = r.nodes[id-1], r.nodes[id%3], r.nodes[(id+1)%3]
		// The lookup creates the offsets topic.
		if err := r.admin.FindGroupCoordinators(ctx, "any").Error(); err != nil {
			return err
		}
		var order kadm.AlterPartitionAssignmentsReq
		order.Assign("__consumer_offsets", 0, nodeIDs(r.coordinator, r.controller, r.leader))
		assigned, err := r.admin.AlterPartitionAssignments(ctx, order)
		return errors.Join(err, assigned.Error())
	})
	if err != nil {
		return err
	}
	return r.await(ctx, pollInterval, func(ctx context.Context) error {
		if err := r.restoreLeaders(ctx); err != nil {
			return err
		}
		described, err := r.admin.Metadata(ctx, "__consumer_offsets")
		if id := described.Topics["__consumer_offsets"].Partitions[0].Leader; int(id) != r.coordinator.ID {
			return errors.Join(fmt.Errorf("node %d is the coordinator instead of %s", id, r.coordinator.Name), err)
		}
		return nil
	})
}

// createTopics always chooses the same leaders, so that chance does not decide whether a client's metadata is stale.
func (r *round) createTopics(ctx context.Context, names []string) error {
	replicas := [][]int32{nodeIDs(r.leader, r.controller, r.coordinator),
		nodeIDs(r.controller, r.leader, r.coordinator)}
	if r.event.coordinatorOnly {
		replicas = [][]int32{nodeIDs(r.leader, r.controller), nodeIDs(r.controller, r.leader)}
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	for _, name := range names {
		topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: -1, ReplicationFactor: -1}
		for p := range int32(matrixPartitions) {
			topic.ReplicaAssignment = append(topic.ReplicaAssignment,
				kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: p, Replicas: replicas[p%2]})
		}
		req.Topics = append(req.Topics, topic)
	}
	err := r.await(ctx, pollInterval, func(ctx context.Context) error {
		resp, err := req.RequestWith(ctx, r.kgo)
		if err != nil {
			return err
		}
		for _, t := range resp.Topics {
			if t.ErrorCode != kerr.TopicAlreadyExists.Code {
				err = errors.Join(err, kerr.ErrorForCode(t.ErrorCode))
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := r.awaitPartitions(ctx, names, matrixPartitions); err != nil {
		return err
	}
	return r.await(ctx, pollInterval, func(ctx context.Context) error { return r.checkLeadersServe(ctx, names) })
}

// awaitPartitions waits until each node reports this many partitions for each topic. A deleted topic has none.
func (r *round) awaitPartitions(ctx context.Context, names []string, count int) error {
	return r.await(ctx, pollInterval, func(ctx context.Context) error {
		for _, seed := range r.kgo.SeedBrokers() {
			resp, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, seed)
			if err != nil {
				return err
			}
			partitions := map[string]int{}
			for _, t := range resp.Topics {
				partitions[*t.Topic] = len(t.Partitions)
			}
			if i := slices.IndexFunc(names, func(name string) bool { return partitions[name] != count }); i >= 0 {
				return fmt.Errorf("%s has %d partitions instead of %d", names[i], partitions[names[i]], count)
			}
		}
		return nil
	})
}

// checkLeadersServe fails until the leaders have opened the logs, which can be later than the metadata shows them.
func (r *round) checkLeadersServe(ctx context.Context, names []string) error {
	ends, err := r.admin.ListEndOffsets(ctx, names...)
	return errors.Join(err, ends.Error())
}

// readTopics enters all records of the topics into the ledgers. Stop the traffic first, and read a topic only once.
func (r *round) readTopics(ctx context.Context, names []string) error {
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	reader, err := kgo.NewClient(kgo.SeedBrokers(r.addresses()...), kgo.ConsumeTopics(names...),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableIdempotentWrite(), kgo.FetchMaxWait(pollInterval),
		kgo.MetadataMinAge(pollInterval))
	if err != nil {
		return err
	}
	defer reader.Close()
	topics, err := kadm.NewClient(reader).ListTopics(ctx, names...)
	if err := errors.Join(err, topics.Error()); err != nil {
		return err
	}
	var markers []*kgo.Record
	topics.EachPartition(func(p kadm.PartitionDetail) {
		markers = append(markers, &kgo.Record{Topic: p.Topic, Partition: p.Partition, Value: []byte(endMarker)})
	})
	if err := reader.ProduceSync(ctx, markers...).FirstErr(); err != nil {
		return fmt.Errorf("cannot mark the ends of the topics: %w", err)
	}
	for open := topics.TopicsSet(); len(open) > 0; {
		fetches := reader.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("cannot read the topics to their ends: %w", err)
		}
		for _, record := range fetches.Records() {
			if string(record.Value) == endMarker {
				open.Delete(record.Topic, record.Partition)
			} else if err := r.store(record); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *round) store(record *kgo.Record) (err error) {
	owner := slices.IndexFunc(r.applications, func(a *application) bool {
		return slices.Contains(a.topics[:], record.Topic)
	})
	r.applications[owner].account(func(l *ledger.Ledger) {
		if id, sent := identify(l, record.Topic, string(record.Value)); sent {
			l.Store(id, record.Partition)
		} else {
			err = fmt.Errorf("no client has sent offset %d of %s-%d", record.Offset, record.Topic, record.Partition)
		}
	})
	return err
}
