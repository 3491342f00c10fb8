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

	"odradek/internal/testkit/need"
)

// TestOutsideStreamsOnce runs a Kafka Streams application that counts records by key with exactly-once semantics, and
// kills the application and the node. The counts for each key must be 1, 2, 3 and so on, without gaps or duplicates.
// The test takes about a minute, and scripts/e2e streams-check runs it.
func TestOutsideStreamsOnce(t *testing.T) {
	need.Long(t)
	withBothProtocols(t, testExactlyOnceCounts)
}

func testExactlyOnceCounts(t *testing.T, properties string) {
	program := javaProgram(t, "JavaOnce")
	n := start(t, append(fastStreamsGroupSettings(), "group.initial.rebalance.delay.ms=0",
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
	var output bytes.Buffer
	run := func() *exec.Cmd {
		cmd := program.command(t, n.address, state, properties)
		cmd.Stderr = &output
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		return cmd
	}
	end := func(cmd *exec.Cmd) {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
	counts := readCounts(t, []string{n.address}, func() string { return output.String() })
	streams := run()
	defer func() { end(streams) }()
	write(0, records/2)
	counts.await(ctx, records/8)
	end(streams)
	t.Logf("the application was killed after %d counts", counts.total)
	streams = run()
	counts.await(ctx, records/4)
	n.kill()
	n.run()
	t.Logf("the node was killed after %d counts", counts.total)
	write(records/2, records)
	counts.await(ctx, records)
}

// countReader tracks the counts that a read_committed consumer receives for each key.
type countReader struct {
	t         *testing.T
	reader    *kgo.Client
	byKey     map[string]int
	total     int
	appOutput func() string // returns the application's output
}

func readCounts(t *testing.T, brokers []string, output func() string) *countReader {
	t.Helper()
	reader, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumeTopics("out"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(reader.Close)
	return &countReader{t: t, reader: reader, byKey: map[string]int{}, appOutput: output}
}

// await consumes until sum counts have arrived. Each count must be one more than the previous count of its key.
func (c *countReader) await(ctx context.Context, sum int) {
	c.t.Helper()
	for c.total < sum {
		fetches := c.reader.PollFetches(ctx)
		if ctx.Err() != nil {
			c.t.Fatalf("got %d of %d counts: %v\n%s", c.total, sum, c.byKey, tail(c.appOutput(), 4000))
		}
		fetches.EachRecord(func(r *kgo.Record) {
			key := string(r.Key)
			if got, _ := strconv.Atoi(string(r.Value)); got != c.byKey[key]+1 {
				c.t.Fatalf("count %d of key %s is followed by %s, at offset %d of partition %d", c.byKey[key], key,
					r.Value, r.Offset, r.Partition)
			}
			c.byKey[key]++
			c.total++
		})
	}
}
