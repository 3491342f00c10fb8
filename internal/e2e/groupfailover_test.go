package e2e

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/internal/e2e/brokers"
)

// committingMember consumes in a group, commits after each poll, and records the time of its last successful commit.
type committingMember struct {
	mu   sync.Mutex
	last time.Time
}

func (c *committingMember) committedAfter(after time.Time) (time.Duration, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last.Sub(after), c.last.After(after)
}

func (c *committingMember) run(t *testing.T, g *clientlib.Group) {
	ctx := t.Context()
	for {
		_, err := g.Poll(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			t.Error(err)
			return
		}
		started := time.Now()
		if g.Commit(ctx) == nil {
			c.mu.Lock()
			c.last = started
			c.mu.Unlock()
		}
	}
}

// TestCoordinatorKilled kills the coordinator of a group whose three members commit continuously. It logs how long it
// takes until the group is served again, and until every member has committed again.
func TestCoordinatorKilled(t *testing.T) {
	const sessionTimeout = 1500 * time.Millisecond // broker.session.timeout.ms, which determines both measured times
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	c, err := brokers.StartCluster(path, dir, brokers.Loopback(3, dir), nil)
	t.Cleanup(c.End)
	if err != nil {
		t.Fatal(err)
	}
	observer, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(observer.Close)
	createWhole(t, c, observer, "t")
	stopWriting := startWriting(t, c.Bootstrap(), "t", partitions)
	var members []*committingMember
	for range 3 {
		memberClient, err := clientlib.New(clientlib.Config{Bootstrap: c.Bootstrap()[0] + "," + c.Bootstrap()[1] + "," +
			c.Bootstrap()[2]})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(memberClient.Close)
		g, err := memberClient.Group(clientlib.GroupConfig{ID: "g", Topics: []string{"t"}, AutoCommit: -1,
			Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest}})
		if err != nil {
			t.Fatal(err)
		}
		m := new(committingMember)
		members = append(members, m)
		go m.run(t, g)
	}
	allCommittedAfter := func(after time.Time) (slowest time.Duration, ok bool) {
		for _, m := range members {
			took, committed := m.committedAfter(after)
			if slowest = max(slowest, took); !committed {
				return 0, false
			}
		}
		return slowest, true
	}
	for range 4 {
		if _, err := c.AwaitInSync(deadline(t, time.Minute), observer, "t", "__consumer_offsets"); err != nil {
			t.Fatal(err)
		}
		beforeKill := time.Now()
		until(t, "all members commit", func() bool { _, ok := allCommittedAfter(beforeKill); return ok })
		coordinator := c.Node(coordinatorOf(t, observer, "g"))
		coordinator.End()
		killed := time.Now()
		served := make(chan string, 1)
		go func() { served <- timeUntilServed(t.Context(), c, coordinator, killed) }()
		took := time.Duration(0)
		until(t, "all members commit again", func() (ok bool) { took, ok = allCommittedAfter(killed); return ok })
		t.Logf("%s, the coordinator, was killed: the group was served after %s", coordinator.Name, <-served)
		wantWithin(t, "until all members had committed again", took, sessionTimeout+3*time.Second)
		if err := coordinator.Again(); err != nil {
			t.Fatal(err)
		}
	}
	stopWriting()
}

// timeUntilServed polls the surviving nodes for a group's offsets, each time with a new client, and returns the time
// since the kill.
func timeUntilServed(ctx context.Context, c *brokers.Cluster, dead *brokers.Member, killed time.Time) string {
	for ; ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
		for _, m := range c.Nodes {
			if m == dead {
				continue
			}
			probe, err := kgo.NewClient(kgo.SeedBrokers(m.Address), kgo.RequestRetries(0))
			if err != nil {
				return err.Error()
			}
			short, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
			_, err = kadm.NewClient(probe).FetchOffsets(short, "g")
			cancel()
			probe.Close()
			if err == nil {
				return fmt.Sprint(time.Since(killed).Milliseconds(), " ms")
			}
		}
	}
	return "never"
}
