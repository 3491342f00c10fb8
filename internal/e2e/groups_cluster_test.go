package e2e

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/checks/need"
	"odradek/internal/e2e/brokers"
)

// TestGroupsOutliveCoordinators kills the node that coordinates a group, three times, while members of several makes consume: all go on, and no acknowledged commit is lost.
func TestGroupsOutliveCoordinators(t *testing.T) {
	outliveCoordinators(t, "franz-go", "sarama", "franz-go")
}

func TestOutsideGroupsOutliveCoordinators(t *testing.T) {
	need.Long(t)
	outliveCoordinators(t, "java", "kafka-python", "confluent-kafka-go")
}

func outliveCoordinators(t *testing.T, clients ...string) {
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
	looks, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(looks.Close)
	const topic, group = "shared", "readers"
	createWhole(t, c, looks, topic)
	enough := writeOn(t, c.Bootstrap(), topic, partitions)
	g := newMembership(t, c.Bootstrap(), topic, group)
	for _, client := range clients {
		g.join(client)
	}
	g.reads(g.members...)
	for range 3 {
		if _, err := c.AwaitInSync(deadline(t, time.Minute), looks, topic, "__consumer_offsets"); err != nil {
			t.Fatal(err)
		}
		coordinator := c.Node(coordinatorOf(t, looks, group))
		coordinator.End()
		killed := time.Now()
		g.commits(partitions)
		t.Logf("%s, the coordinator, was killed; everything was committed to again after %d ms", coordinator.Name, time.Since(killed).Milliseconds())
		g.reads(g.members...)
		if err := coordinator.Again(); err != nil {
			t.Fatal(err)
		}
	}
	enough()
	g.ends(looks, true)
}

// coordinatorOf asks until the group has a coordinator.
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
