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
	"odradek/internal/checks/need"
	"odradek/internal/e2e/brokers"
)

// TestGroupsOfOurClient runs clientlib's group consumer against Odradek.
func TestGroupsOfOurClient(t *testing.T) {
	t.Parallel()
	n := start(t, "auto.create.topics.enable=false", "group.initial.rebalance.delay.ms=0")
	runGroupTests(t, n.address)
	t.Run("restart", func(t *testing.T) {
		groupRestart(t, n.address, func() {
			n.kill()
			n.run()
		})
	})
}

// TestOutsideKafkaGroups runs clientlib's group consumer against Apache Kafka.
func TestOutsideKafkaGroups(t *testing.T) {
	need.Long(t)
	at, kafka := kafkaForGroups(t)
	runGroupTests(t, at)
	t.Run("with Java", func(t *testing.T) { shareGroup(t, at, javaMember) })
	t.Run("beside KIP-848", func(t *testing.T) { groupNextGen(t, at) })
	t.Run("restart", func(t *testing.T) {
		if kafka == nil {
			t.Skip("an external broker cannot be restarted")
		}
		groupRestart(t, at, func() {
			if err := kafka.Restart(0); err != nil {
				t.Fatal(err)
			}
		})
	})
}

// runGroupTests runs the group tests that must pass on any broker.
func runGroupTests(t *testing.T, at string) {
	t.Run("rebalances", func(t *testing.T) { groupRebalances(t, at) })
	t.Run("commits", func(t *testing.T) { groupCommits(t, at) })
	t.Run("static", func(t *testing.T) { groupStatic(t, at) })
	t.Run("pattern", func(t *testing.T) { groupPattern(t, at) })
	t.Run("admin", func(t *testing.T) { groupAdmin(t, at) })
	t.Run("closed early", func(t *testing.T) { groupClosedEarly(t, at) })
	t.Run("crash", func(t *testing.T) { groupCrash(t, at) })
	t.Run("with franz-go", func(t *testing.T) { shareGroup(t, at, franzGroupMember) })
	t.Run("with librdkafka", func(t *testing.T) { shareGroup(t, at, kcatMember) })
}

// kafkaForGroups returns the address of the Apache Kafka broker in $KAFKA. If that is unset, it starts one for the test
// and also returns it.
func kafkaForGroups(t *testing.T) (address string, own *brokers.Broker) {
	t.Helper()
	if at := os.Getenv("KAFKA"); at != "" {
		return at, nil
	}
	kafka, err := brokers.StartKafka(java(t), t.TempDir(), map[string]string{"auto.create.topics.enable": "false"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(kafka.End)
	return kafka.Address, kafka
}

// ownClient returns a clientlib client that is closed when the test ends.
func ownClient(t *testing.T, at string) *clientlib.Client {
	t.Helper()
	c, err := clientlib.New(clientlib.Config{Bootstrap: at})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// filledTopic creates a topic with the given number of distinct records, and returns its unique name.
func filledTopic(t *testing.T, at, name string, partitions int32, records int) string {
	t.Helper()
	ctx := deadline(t, time.Minute)
	c := ownClient(t, at)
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

// ourMember is a clientlib group member that consumes until it is stopped.
type ourMember struct {
	t       *testing.T
	g       *clientlib.Group
	cancel  context.CancelFunc
	stopped chan struct{}

	mu     sync.Mutex
	read   []string
	events []string
}

func joinGroup(t *testing.T, at string, cfg clientlib.GroupConfig) *ourMember {
	t.Helper()
	return joinGroupOf(t, ownClient(t, at), cfg)
}

func joinGroupOf(t *testing.T, c *clientlib.Client, cfg clientlib.GroupConfig) *ourMember {
	t.Helper()
	m := &ourMember{t: t, stopped: make(chan struct{})}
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

func (m *ourMember) run(ctx context.Context) {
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
func (m *ourMember) leave() []string {
	m.t.Helper()
	m.cancel()
	<-m.stopped
	if err := m.g.Close(deadline(m.t, time.Minute)); err != nil {
		m.t.Error(err)
	}
	return m.events
}

// seen returns the member's assignment events so far.
func (m *ourMember) seen() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.events)
}

func (m *ourMember) values() []string {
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

// groupRebalances checks, for each assignor, that every record is read once while members join and leave.
func groupRebalances(t *testing.T, at string) {
	for _, a := range []proto.Assignor{proto.AssignRange, proto.AssignRoundRobin, proto.AssignSticky,
		proto.AssignCooperativeSticky} {
		t.Run(a.String(), func(t *testing.T) {
			const partitions, records = 6, 600
			topic := filledTopic(t, at, "rebalances", partitions, records)
			cfg := clientlib.GroupConfig{ID: "of-" + topic, Topics: []string{topic}, Assignors: []proto.Assignor{a}}
			first := joinGroup(t, at, cfg)
			until(t, "the first member reads all", func() bool { return len(first.values()) >= records })
			second := joinGroup(t, at, cfg)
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
