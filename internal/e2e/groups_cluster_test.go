package e2e

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
)

// TestGroupsOutliveCoordinators kills a group's coordinator three times while members of several client libraries
// consume. All must continue, and no acknowledged commit may be lost.
func TestGroupsOutliveCoordinators(t *testing.T) {
	testCoordinatorFailovers(t, "franz-go", "sarama", "franz-go")
}

func TestOutsideGroupsOutliveCoordinators(t *testing.T) {
	need.Long(t)
	testCoordinatorFailovers(t, "java", "kafka-python", "confluent-kafka-go")
}

func testCoordinatorFailovers(t *testing.T, clients ...string) {
	t.Helper()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	c, err := brokers.StartCluster(path, dir, brokers.Loopback(3, dir), map[string]string{"group.min.session.timeout.ms": "1000", "group.initial.rebalance.delay.ms": "100"})
	t.Cleanup(func() {
		c.End()
		if t.Failed() {
			for _, m := range c.Nodes {
				t.Logf("%s:\n%s", m.Name, tail(m.Said(), 3000))
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	observer, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(observer.Close)
	const topic, group = "shared", "readers"
	createWhole(t, c, observer, topic)
	stopWriting := startWriting(t, c.Bootstrap(), topic, partitions)
	g := newGroupChecker(t, c.Bootstrap(), topic, group)
	for _, client := range clients {
		g.join(client)
	}
	g.awaitReads(g.members...)
	for range 3 {
		if _, err := c.AwaitInSync(deadline(t, time.Minute), observer, topic, "__consumer_offsets"); err != nil {
			t.Fatal(err)
		}
		coordinator := c.Node(coordinatorOf(t, observer, group))
		coordinator.End()
		killed := time.Now()
		g.awaitCommits(partitions)
		t.Logf("%s, the coordinator, was killed; all partitions had new commits after %d ms", coordinator.Name,
			time.Since(killed).Milliseconds())
		g.awaitReads(g.members...)
		if err := coordinator.Again(); err != nil {
			t.Fatal(err)
		}
	}
	stopWriting()
	g.finish(observer, true)
}

// coordinatorOf polls until the group has a coordinator, and returns its ID.
func coordinatorOf(t *testing.T, c *kgo.Client, group string) int32 {
	t.Helper()
	for ctx := deadline(t, time.Minute); ; time.Sleep(10 * time.Millisecond) {
		found := kadm.NewClient(c).FindGroupCoordinators(context.WithoutCancel(ctx), group)[group]
		if found.Err == nil && found.NodeID > 0 {
			return found.NodeID
		}
		if ctx.Err() != nil {
			t.Fatal(found.Err)
		}
	}
}
