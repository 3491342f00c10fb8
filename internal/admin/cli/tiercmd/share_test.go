package tiercmd_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"odradek/clientlib"
)

func TestShareGroupReadsTieredRecords(t *testing.T) {
	c := start(t, 1, t.TempDir(), "share.coordinator.state.topic.num.partitions=1")
	c.run("topic create jobs" + tiered)
	c.run("topic create dlq.jobs -c errors.deadletterqueue.group.enable=true")
	c.produce("jobs", 0, 8)
	c.waitUntilTiered("jobs")
	want := c.records("jobs")
	for i, reset := range []string{"earliest", "by_duration:PT1H"} {
		group := fmt.Sprint("workers", i)
		c.run("config alter --group " + group + " share.auto.offset.reset=" + reset +
			" errors.deadletterqueue.topic.name=dlq.jobs errors.deadletterqueue.copy.record.enable=true")
		if got := c.consumeShared(group, "jobs", len(want)); !slices.Equal(got, want) {
			t.Fatalf("%s: got %v, want %v", reset, got, want)
		}
	}
	c.waitUntil("the dead letters", func() bool { return len(c.records("dlq.jobs")) == 2 })
	for _, letter := range c.records("dlq.jobs") {
		if value := letter[len("0/0/"):]; "0/0/"+value != want[0] {
			t.Errorf("a dead letter has the value %q, want that of %q", value, want[0])
		}
	}
}

// consumeShared returns the first n records that a share group receives, in the same format as cluster.records. It
// rejects the record at offset 0.
func (c *cluster) consumeShared(group, topic string, n int) (lines []string) {
	client, err := clientlib.New(clientlib.Config{Bootstrap: c.nodes.Node(1).Address()})
	if err != nil {
		c.t.Fatal(err)
	}
	defer client.Close()
	queue, err := client.Share(clientlib.ShareConfig{ID: group, Topics: []string{topic}})
	if err != nil {
		c.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(c.t.Context(), waitTimeout)
	defer cancel()
	var mu sync.Mutex
	err = queue.Process(ctx, 1, func(_ context.Context, d *clientlib.Delivery) error {
		mu.Lock()
		defer mu.Unlock()
		if lines = append(lines, fmt.Sprintf("0/%d/%s", d.Record.Offset, d.Record.Value)); len(lines) == n {
			cancel()
		}
		if d.Record.Offset == 0 {
			return clientlib.ErrReject
		}
		return nil
	})
	if closed := queue.Close(c.t.Context()); !errors.Is(err, context.Canceled) || closed != nil {
		c.t.Fatalf("after %d records: %v; closing: %v", len(lines), err, closed)
	}
	slices.Sort(lines)
	return lines
}
