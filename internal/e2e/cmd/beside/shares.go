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

// shares is the load of -share.
type shares struct {
	queues
	on *cluster
	// roles has the combinations that rounds have used: whether Odradek was the group coordinator, the share
	// coordinator and the partition leader.
	roles map[[3]bool]bool
	end   context.CancelFunc

	mu        sync.Mutex
	delivered map[position]bool // true once the acknowledgement is committed
	failed    error
}

func startShares(ctx context.Context, c *cluster) (*shares, error) {
	s := &shares{queues: queues{bootstrap: c.bootstrap()}, on: c, roles: map[[3]bool]bool{{}: true},
		delivered: map[position]bool{}}
	ctx, s.end = context.WithCancel(ctx)
	err := errors.Join(s.configure(ctx, []string{ledgerGroup}, config.ShareOffsetReset, "earliest"), s.create(ctx, 3))
	if err == nil {
		err = s.round(ctx)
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

// doctor runs odradek doctor --join with the configuration of the node that is replaced next.
func (s *shares) doctor(ctx context.Context, m *member) error {
	out, err := exec.CommandContext(ctx, s.on.binary, "doctor", "--join", m.Clients, m.Properties).CombinedOutput()
	if err != nil {
		return fmt.Errorf("doctor --join for node %d: %w\n%s", m.ID, err, out)
	}
	fmt.Printf("doctor --join accepts the cluster for node %d\n", m.ID)
	return nil
}

func (s *shares) consumeLedger(ctx context.Context) error {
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

// follow spreads the leaderships over all brokers and runs a round.
func (s *shares) follow(ctx context.Context) error {
	var topics kadm.TopicDetails
	err := s.with(ctx, func(ctx context.Context, c *clientlib.Client) error {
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
		err = s.extend(ctx)
	}
	if err != nil {
		return err
	}
	ours := func(topic string, p int32) bool { return s.on.members[topics[topic].Partitions[p].Leader-1].isOdradek }
	coordinates := func(topic, key string) bool {
		return ours(topic, coordinator.PartitionFor(key, int32(len(topics[topic].Partitions))))
	}
	for _, group := range queueGroups {
		for p := range int32(partitions) {
			key := coordinator.ShareKey(group, record.UUID(topics[jobs].ID), p)
			s.roles[[3]bool{coordinates(config.GroupsTopic, group), coordinates(config.ShareStateTopic, key),
				ours(jobs, p)}] = true
		}
	}
	return s.round(ctx)
}

// check waits until the group has received every record of the stopped ledger.
func (s *shares) check(ctx context.Context, l *ledger) error {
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
			"%d of 8 combinations of Kafka and Odradek in the three roles\n", len(s.delivered), s.rounds, len(s.roles))
		return nil
	})
}
