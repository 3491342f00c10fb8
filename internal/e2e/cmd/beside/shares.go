package beside

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/record"
)

// ledgerGroup is the share group that reads the ledger while nodes are replaced.
const ledgerGroup = "ledger-workers"

// shareLoad is the share group workload that the -share flag enables.
type shareLoad struct {
	queues
	on *cluster
	// seenRoles records which combinations have been tested. The three values state whether Odradek was the group
	// coordinator, the share coordinator and the partition leader.
	seenRoles map[[3]bool]bool
	cancel    context.CancelFunc

	mu        sync.Mutex
	delivered map[position]bool // true once the acknowledgement is committed
	failed    error
}

func startShareLoad(ctx context.Context, c *cluster) (*shareLoad, error) {
	s := &shareLoad{queues: queues{bootstrap: c.bootstrap()}, on: c, seenRoles: map[[3]bool]bool{{}: true},
		delivered: map[position]bool{}}
	ctx, s.cancel = context.WithCancel(ctx)
	err := errors.Join(s.configure(ctx, []string{ledgerGroup}, config.ShareOffsetReset, "earliest"), s.create(ctx, 3))
	if err == nil {
		err = s.runRound(ctx)
	}
	if err != nil {
		return s, err
	}
	go func() {
		err := s.consumeLedger(ctx)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.failed = err
	}()
	return s, nil
}

// runDoctor runs odradek doctor --join with the configuration of the node that is replaced next.
func (s *shareLoad) runDoctor(ctx context.Context, m *member) error {
	out, err := exec.CommandContext(ctx, s.on.binary, "doctor", "--join", m.Clients, m.Properties).CombinedOutput()
	if err != nil {
		return fmt.Errorf("doctor --join for node %d: %w\n%s", m.ID, err, out)
	}
	fmt.Printf("doctor --join accepts the cluster for node %d\n", m.ID)
	return nil
}

func (s *shareLoad) consumeLedger(ctx context.Context) error {
	client, err := clientlib.New(clientlib.Config{Bootstrap: strings.Join(s.bootstrap, ",")})
	if err != nil {
		return err
	}
	defer client.Close()
	share, err := client.Share(clientlib.ShareConfig{ID: ledgerGroup, Topics: []string{topic}})
	for err == nil {
		var deliveries []*clientlib.Delivery
		deliveries, err = share.Poll(ctx)
		share.Accept(deliveries...)
		committed := share.Commit(ctx) == nil
		s.mu.Lock()
		for _, d := range deliveries {
			at := position{d.Record.Partition, d.Record.Offset}
			if s.delivered[at] {
				err = fmt.Errorf("%+v was delivered after its acknowledgement was committed", at)
			}
			s.delivered[at] = committed
		}
		s.mu.Unlock()
	}
	return err
}

// rebalanceAndRunRound elects the preferred leaders, so that all brokers lead partitions, and then runs a round.
func (s *shareLoad) rebalanceAndRunRound(ctx context.Context) error {
	var topics kadm.TopicDetails
	err := s.withClient(ctx, func(ctx context.Context, c *clientlib.Client) error {
		return eventually(ctx, func() (err error) {
			topics, err = kadm.NewClient(s.on.client).ListTopicsWithInternal(ctx)
			var moved []clientlib.TopicPartition
			topics.EachPartition(func(p kadm.PartitionDetail) {
				if p.Leader != p.Replicas[0] {
					moved = append(moved, clientlib.TopicPartition{Topic: p.Topic, Partition: p.Partition})
				}
			})
			if len(moved) > 0 {
				return errors.Join(fmt.Errorf("%v lack their preferred leaders", moved),
					c.Admin().ElectPreferred(ctx, moved...))
			}
			return err
		})
	})
	if err == nil && !slices.ContainsFunc(s.on.members, func(m *member) bool { return !m.isOdradek }) {
		err = s.setOdradekOnlyConfigs(ctx)
	}
	if err != nil {
		return err
	}
	ours := func(topic string, p int32) bool { return s.on.members[topics[topic].Partitions[p].Leader-1].isOdradek }
	coordinates := func(topic, key string) bool {
		return ours(topic, coordinator.PartitionFor(key, int32(len(topics[topic].Partitions))))
	}
	for _, group := range shareGroups {
		for p := range int32(partitions) {
			key := coordinator.ShareKey(group, record.UUID(topics[jobsTopic].ID), p)
			s.seenRoles[[3]bool{coordinates(config.GroupsTopic, group), coordinates(config.ShareStateTopic, key),
				ours(jobsTopic, p)}] = true
		}
	}
	return s.runRound(ctx)
}

// check waits until the share group has received every acknowledged record. The ledger's producer must have stopped.
func (s *shareLoad) check(ctx context.Context, l *ledger) error {
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	return eventually(ctx, func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.failed != nil {
			cancel()
			return fmt.Errorf("share group %s: %w", ledgerGroup, s.failed)
		}
		for p, offsets := range l.acked {
			for _, offset := range offsets {
				if _, ok := s.delivered[position{int32(p), offset}]; !ok {
					return fmt.Errorf("share group %s has missed offset %d of %s-%d", ledgerGroup, offset, topic, p)
				}
			}
		}
		fmt.Printf("share groups: %d records under load, none lost, none redelivered after a commit; %d rounds with "+
			"%d of 8 combinations of Kafka and Odradek in the three roles\n", len(s.delivered), s.rounds,
			len(s.seenRoles))
		return nil
	})
}
