package e2e

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/checks/need"
)

// TestOutsideStreamsOnce has Kafka Streams count records by key, exactly once, while it and the node are killed: what it tells of each key is 1, 2, 3 and so on, without a gap or a repetition. It takes about a
// minute: scripts/e2e streams-check runs it.
func TestOutsideStreamsOnce(t *testing.T) {
	need.Long(t)
	withBothProtocols(t, countOnce)
}

func countOnce(t *testing.T, properties string) {
	program := javaProgram(t, "JavaOnce")
	n := start(t, append(quickStreamsGroups(), "group.initial.rebalance.delay.ms=0",
		"group.min.session.timeout.ms=1000")...)
	c := client(t, n)
	createTopic(t, c, "numbers", 2)
	createTopic(t, c, "out", 2)
	const keys, records = 4, 4000
	ctx, state := deadline(t, 5*time.Minute), t.TempDir()
	write := func(from, to int) {
		for i := from; i < to; i++ {
			c.Produce(ctx, &kgo.Record{Topic: "numbers", Partition: int32(i % 2), Key: fmt.Append(nil, i%keys), Value: []byte("x")}, func(_ *kgo.Record, err error) {
				if err != nil {
					t.Errorf("a record: %v", err)
				}
			})
		}
		if err := c.Flush(ctx); err != nil {
			t.Fatal(err)
		}
	}
	var said bytes.Buffer
	run := func() *exec.Cmd {
		cmd := program.command(t, n.address, state, properties)
		cmd.Stderr = &said
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		return cmd
	}
	end := func(cmd *exec.Cmd) {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
	counts := readCounts(t, []string{n.address}, func() string { return said.String() })
	streams := run()
	defer func() { end(streams) }()
	write(0, records/2)
	counts.reach(ctx, records/8)
	end(streams)
	t.Logf("the application was killed after %d counts", counts.told)
	streams = run()
	counts.reach(ctx, records/4)
	n.kill()
	n.run()
	t.Logf("the node was killed after %d counts", counts.told)
	write(records/2, records)
	counts.reach(ctx, records)
}

// counted is what a read_committed reader hears of each key.
type counted struct {
	t      *testing.T
	reader *kgo.Client
	of     map[string]int
	told   int
	said   func() string // by the application
}

func readCounts(t *testing.T, brokers []string, said func() string) *counted {
	t.Helper()
	reader, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumeTopics("out"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(reader.Close)
	return &counted{t: t, reader: reader, of: map[string]int{}, said: said}
}

// reach reads until so many counts have come. Each must be the next of its key.
func (c *counted) reach(ctx context.Context, sum int) {
	c.t.Helper()
	for c.told < sum {
		fetches := c.reader.PollFetches(ctx)
		if ctx.Err() != nil {
			c.t.Fatalf("%d of %d counts have come: %v\n%s", c.told, sum, c.of, tail(c.said(), 4000))
		}
		fetches.EachRecord(func(r *kgo.Record) {
			key := string(r.Key)
			if got, _ := strconv.Atoi(string(r.Value)); got != c.of[key]+1 {
				c.t.Fatalf("after %d of key %s comes %s, at offset %d of partition %d", c.of[key], key, r.Value, r.Offset, r.Partition)
			}
			c.of[key]++
			c.told++
		})
	}
}
