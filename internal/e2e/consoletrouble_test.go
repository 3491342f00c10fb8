package e2e

import (
	"context"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/browser"
)

// TestConsoleReportsProblems checks that the overview reports a lost broker as one problem, and that the page of a
// stuck group shows the member that it is waiting for.
func TestConsoleReportsProblems(t *testing.T) {
	t.Parallel()
	needBrowser(t)
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	c, err := brokers.StartCluster(path, dir, brokers.Loopback(3, dir), map[string]string{"group.initial.rebalance.delay.ms": "0"})
	t.Cleanup(c.End)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	client := newClientlibClient(t, c.Bootstrap()[0])
	if _, err := client.Admin().CreateTopics(ctx, false, clientlib.NewTopic{Name: "orders", Partitions: 100,
		ReplicationFactor: 3}); err != nil {
		t.Fatal(err)
	}
	stallRebalance(ctx, t, c.Bootstrap()[0])

	p, err := browser.Open(ctx, browser.Find())
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	h := &keyboardBrowser{t, ctx, p}
	console := startConsoleProcess(t, c.Bootstrap()[0])
	h.must(p.Visit(ctx, console))
	h.awaitText("The cluster is healthy")
	h.awaitText("3 of 3 online")
	h.tabTo("Groups")
	h.enter("fraud")
	h.tabTo("fraud")
	h.enter("The group is waiting for")
	h.tabTo("Odradek")
	h.enter("3 of 3 online")

	c.Nodes[2].End()
	h.awaitText("is offline (fenced)")
	h.awaitText("2 of 3 online")
	h.awaitText("no data for broker 3")
	h.must(h.Until(ctx, `document.title.startsWith("(1)") && document.querySelectorAll(".troubles .soon, .troubles .now").length == 1`))

	c.Nodes[1].End() // no quorum is left, so this broker is never fenced
	for _, path := range []string{"/groups", "/transactions"} {
		h.must(p.Visit(ctx, console+path))
		h.awaitText("Some brokers are not responding")
	}
	h.must(p.Visit(ctx, console+"/cluster?broker=1"))
	h.awaitText("num.partitions")
}

// stallRebalance leaves a group stuck in a rebalance. One member keeps its partitions and sends heartbeats, but never
// polls again.
func stallRebalance(ctx context.Context, t *testing.T, address string) {
	t.Helper()
	join := func() *clientlib.Group {
		g, err := newClientlibClient(t, address).Group(clientlib.GroupConfig{ID: "fraud", Topics: []string{"orders"},
			Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest}, HeartbeatInterval: 100 * time.Millisecond})
		if err != nil {
			t.Fatal(err)
		}
		return g
	}
	pollFor := func(g *clientlib.Group, within time.Duration) {
		ctx, cancel := context.WithTimeout(ctx, within)
		defer cancel()
		_, _ = g.Poll(ctx) // the topic is empty
	}
	first, second := join(), join()
	admin := newClientlibClient(t, address).Admin()
	state := func(want string) bool {
		list, err := admin.DescribeGroups(ctx, "fraud")
		return err == nil && list[0].State == want
	}
	for !state("Stable") && ctx.Err() == nil {
		pollFor(first, 100*time.Millisecond)
	}
	for !state("PreparingRebalance") && ctx.Err() == nil {
		pollFor(second, 100*time.Millisecond)
	}
}
