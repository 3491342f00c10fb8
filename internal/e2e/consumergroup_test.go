package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
)

// TestGroupsOfOurClient runs clientlib's group consumer against Odradek.
func TestGroupsOfOurClient(t *testing.T) {
	t.Parallel()
	n := start(t, "auto.create.topics.enable=false", "group.initial.rebalance.delay.ms=0")
	runGroupTests(t, n.address)
	t.Run("restart", func(t *testing.T) {
		testCoordinatorRestart(t, n.address, func() {
			n.kill()
			n.run()
		})
	})
}

// TestOutsideKafkaGroups runs clientlib's group consumer against Apache Kafka.
func TestOutsideKafkaGroups(t *testing.T) {
	need.Long(t)
	address, kafka := kafkaForGroups(t)
	runGroupTests(t, address)
	t.Run("with Java", func(t *testing.T) { testMixedClientGroup(t, address, javaMember) })
	t.Run("beside KIP-848", func(t *testing.T) { testClassicMemberInConsumerGroup(t, address) })
	t.Run("restart", func(t *testing.T) {
		if kafka == nil {
			t.Skip("an external broker cannot be restarted")
		}
		testCoordinatorRestart(t, address, func() {
			if err := kafka.Restart(0); err != nil {
				t.Fatal(err)
			}
		})
	})
}

// runGroupTests runs the group tests that must pass on any broker.
func runGroupTests(t *testing.T, address string) {
	t.Run("rebalances", func(t *testing.T) { testGroupRebalances(t, address) })
	t.Run("commits", func(t *testing.T) { testGroupCommits(t, address) })
	t.Run("static", func(t *testing.T) { testStaticMembership(t, address) })
	t.Run("pattern", func(t *testing.T) { testPatternSubscription(t, address) })
	t.Run("admin", func(t *testing.T) { testGroupAdmin(t, address) })
	t.Run("closed early", func(t *testing.T) { testCloseDuringJoin(t, address) })
	t.Run("crash", func(t *testing.T) { testMemberCrash(t, address) })
	t.Run("with franz-go", func(t *testing.T) { testMixedClientGroup(t, address, franzGroupMember) })
	t.Run("with librdkafka", func(t *testing.T) { testMixedClientGroup(t, address, kcatMember) })
}

// kafkaForGroups returns the address of the Apache Kafka broker in $KAFKA. If that is unset, it starts one for the test
// and also returns it.
func kafkaForGroups(t *testing.T) (address string, started *brokers.Broker) {
	t.Helper()
	if address := os.Getenv("KAFKA"); address != "" {
		return address, nil
	}
	kafka, err := brokers.StartKafka(java(t), t.TempDir(), map[string]string{"auto.create.topics.enable": "false"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(kafka.End)
	return kafka.Address, kafka
}

// newClientlibClient returns a clientlib client that is closed when the test ends.
func newClientlibClient(t *testing.T, address string) *clientlib.Client {
	t.Helper()
	c, err := clientlib.New(clientlib.Config{Bootstrap: address})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// createFilledTopic creates a topic with the given number of distinct records, and returns its unique name.
func createFilledTopic(t *testing.T, address, name string, partitions int32, records int) string {
	t.Helper()
	ctx := deadline(t, time.Minute)
	c := newClientlibClient(t, address)
	name = fmt.Sprintf("%s-%d", name, time.Now().UnixNano())
	if _, err := c.Admin().CreateTopics(ctx, false, clientlib.NewTopic{Name: name,
		Partitions: partitions}); err != nil {
		t.Fatal(err)
	}
	p, err := c.NewProducer(clientlib.ProducerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	for i := range records {
		err = errors.Join(err, p.Produce(ctx, &clientlib.Message{Topic: name, Partition: new(int32(i) % partitions),
			Value: fmt.Append(nil, i)}, nil))
	}
	if err := errors.Join(err, p.Flush(ctx)); err != nil {
		t.Fatal(err)
	}
	return name
}

// clientlibMember is a clientlib group member that consumes until it is stopped.
type clientlibMember struct {
	t       *testing.T
	g       *clientlib.Group
	cancel  context.CancelFunc
	stopped chan struct{}

	mu     sync.Mutex
	read   []string
	events []string
}

func joinGroup(t *testing.T, address string, cfg clientlib.GroupConfig) *clientlibMember {
	t.Helper()
	return joinGroupWithClient(t, newClientlibClient(t, address), cfg)
}

func joinGroupWithClient(t *testing.T, c *clientlib.Client, cfg clientlib.GroupConfig) *clientlibMember {
	t.Helper()
	m := &clientlibMember{t: t, stopped: make(chan struct{})}
	recordEvent := func(kind string) func(context.Context, []clientlib.TopicPartition) {
		return func(_ context.Context, list []clientlib.TopicPartition) {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.events = append(m.events, fmt.Sprint(kind, " ", len(list)))
		}
	}
	cfg.Assigned, cfg.Revoked, cfg.Lost = recordEvent("assigned"), recordEvent("revoked"), recordEvent("lost")
	cfg.Fetch.Reset = proto.ResetEarliest
	if cfg.HeartbeatInterval == 0 {
		cfg.HeartbeatInterval = 100 * time.Millisecond
	}
	var err error
	if m.g, err = c.Group(cfg); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	m.cancel = cancel
	go m.run(ctx)
	return m
}

func (m *clientlibMember) run(ctx context.Context) {
	defer close(m.stopped)
	for {
		records, err := m.g.Poll(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			m.t.Error(err)
			return
		}
		m.mu.Lock()
		for i := range records {
			m.read = append(m.read, string(records[i].Value))
		}
		m.mu.Unlock()
	}
}

// leave closes the member, and returns its assignment events.
func (m *clientlibMember) leave() []string {
	m.t.Helper()
	m.cancel()
	<-m.stopped
	if err := m.g.Close(deadline(m.t, time.Minute)); err != nil {
		m.t.Error(err)
	}
	return m.events
}

// eventsSoFar returns the member's assignment events so far.
func (m *clientlibMember) eventsSoFar() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.events)
}

func (m *clientlibMember) values() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.read)
}

// until polls until cond is true, and fails the test after a minute.
func until(t *testing.T, what string, cond func() bool) {
	t.Helper()
	for ctx := deadline(t, time.Minute); !cond(); {
		select {
		case <-ctx.Done():
			t.Fatalf("timed out after a minute waiting until %s", what)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// testGroupRebalances checks, for each assignor, that every record is read once while members join and leave.
func testGroupRebalances(t *testing.T, address string) {
	for _, a := range []proto.Assignor{proto.AssignRange, proto.AssignRoundRobin, proto.AssignSticky,
		proto.AssignCooperativeSticky} {
		t.Run(a.String(), func(t *testing.T) {
			const partitions, records = 6, 600
			topic := createFilledTopic(t, address, "rebalances", partitions, records)
			cfg := clientlib.GroupConfig{ID: "of-" + topic, Topics: []string{topic}, Assignors: []proto.Assignor{a}}
			first := joinGroup(t, address, cfg)
			until(t, "the first member reads all", func() bool { return len(first.values()) >= records })
			second := joinGroup(t, address, cfg)
			until(t, "both have half", func() bool {
				return len(first.g.Assignment()) == 3 &&
					len(second.g.Assignment()) == 3
			})
			events := first.leave()
			for n := len(events); n > 4 && slices.Equal(events[n-2:], events[n-4:n-2]); n = len(events) {
				events = events[:n-2] // a late member causes an extra rebalance with the same result
			}
			want := []string{"assigned 6", "revoked 6", "assigned 3", "revoked 3"}
			if a == proto.AssignCooperativeSticky {
				want = []string{"assigned 6", "revoked 3", "revoked 3"}
			}
			if !slices.Equal(events, want) {
				t.Errorf("the first member's events are %q, want %q", events, want)
			}
			until(t, "the second member has all", func() bool { return len(second.g.Assignment()) == partitions })
			second.leave()
			all := append(first.values(), second.values()...)
			slices.Sort(all)
			if n := len(slices.Compact(slices.Clone(all))); len(all) != records || n != records {
				t.Errorf("read %d records, %d of them distinct, want each of %d once", len(all), n, records)
			}
		})
	}
}
