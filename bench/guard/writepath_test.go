//go:build !portable

package guard

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"odradek/bench/kafka"
	"odradek/bench/measure"
	"odradek/bench/target"
	"odradek/core/record"
	"odradek/internal/testkit/need"
)

// The limits of the write path with fsync and one request in flight (design record 89).
const (
	maxWritesPerWideRequest = 100 // a wide request has one record for each of 1,000 partitions
	maxSyncsPerWideRequest  = 12
	maxWritesPerFourBatches = 2.5 // without io_submit
	maxReadsPerTailFetch    = 15
	maxMiBAboveIdle         = 192
)

// maxCommitsPerFourBatches limits the calls of io_submit, by GOMAXPROCS. On the parallel path, the batches go to
// different workers, and the first of them begins a commit before the others have appended.
var maxCommitsPerFourBatches = map[int]float64{2: 1.1, 4: 2.5}

// client sends one request at a time to a node.
type client struct {
	*testing.T
	procs int
	node  *target.Node
	conn  *kafka.Conn
}

func build(t *testing.T) string {
	need.Long(t)
	binary, err := target.Build(t.Context(), t.TempDir())
	must(t, err)
	return binary
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startNode(t *testing.T, binary string, procs int, set ...string) *client {
	n := target.NewNode(binary, t.TempDir(), append(withoutCheckpoints(), set...))
	n.SetProcs(procs)
	t.Cleanup(func() { _ = n.Close() })
	addresses, err := n.Bootstrap(t.Context())
	must(t, err)
	conn, err := kafka.DialAny(addresses)
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return &client{t, procs, n, conn}
}

// batchOf returns a batch with records of 1 KB.
func batchOf(t *testing.T, records int) []byte {
	var b record.Builder
	b.Reset(record.PlainSpec(0))
	for range records {
		b.Append(record.UnixMillis(time.Now().UnixMilli()), nil, bytes.Repeat([]byte("x"), 1000), nil)
	}
	batch, err := b.Build(nil)
	must(t, err)
	return batch.Data
}

// producer creates the topic, and returns a function that sends one batch to each partition in a single request.
func (c *client) producer(partitions, records int) func() {
	_, err := topic([]string{c.node.Address()}, partitions)
	must(c.T, err)
	frame := kafka.Spread(topicName, partitions, -1, batchOf(c.T, records))
	return func() { exchange(c.T, c.conn, frame, partitions) }
}

func exchange(t *testing.T, conn *kafka.Conn, frame []byte, partitions int) {
	reply, err := conn.Exchange(frame, time.Minute)
	must(t, err)
	must(t, kafka.Check(reply, partitions))
}

// fetch reads all partitions from one offset, and returns the number of bytes.
func (c *client) fetch(partitions int, offset int64) (size int64) {
	offsets := map[int32]int64{}
	for p := range int32(partitions) {
		offsets[p] = offset
	}
	resp, err := c.conn.Fetch(topicName, offsets, time.Second, 1<<20)
	must(c.T, err)
	for _, p := range resp.Topics[0].Partitions {
		size += int64(len(p.RecordBatches))
	}
	return size
}

// calls are the system calls of one repetition, on average.
type calls struct{ reads, writes, commits, syncs float64 }

func (c calls) String() string {
	return fmt.Sprintf("%.2f reads, %.2f writes, %.2f group commits, %.2f syncs", c.reads, c.writes, c.commits, c.syncs)
}

// allWrites is an upper bound. Large commits use io_submit, which /proc/PID/io does not count, so it adds one write for
// each group commit.
func (c calls) allWrites() float64 { return c.writes + c.commits }

// count repeats do 2n times, and measures the second half.
func (c *client) count(n int, do func()) calls {
	var used [2]measure.Usage
	var commits [2]int64
	for half := range 2 {
		for range n {
			do()
		}
		var err error
		used[half], err = c.node.Usage()
		must(c.T, err)
		commits[half], err = c.node.GroupCommits()
		must(c.T, err)
	}
	u, each := used[1].Sub(used[0]), float64(n)
	got := calls{float64(u.Reads) / each, float64(u.Writes) / each, float64(commits[1]-commits[0]) / each,
		float64(u.Fsyncs) / each}
	c.Log(got)
	return got
}

func (c *client) atMost(what string, got, limit float64) {
	c.Helper()
	if got > limit || got <= 0 {
		c.Errorf("%s: %.2f, want more than 0 and at most %v", what, got, limit)
	}
}

func TestCostOfTheWritePath(t *testing.T) {
	binary := build(t)
	for _, load := range []struct {
		name  string
		check func(*client)
	}{{"1000 partitions", checkWideRequests}, {"four 16K batches", checkFourBatches},
		{"tail fetch", checkTailFetches}, {"large tail fetch", checkLargeTailFetches}} {
		t.Run(load.name, func(t *testing.T) {
			onBothPaths(t, limits{}, func(t *testing.T, procs int, _ cost) { load.check(startNode(t, binary, procs)) })
		})
	}
}

func checkWideRequests(c *client) {
	idle, err := measure.ResetPeak(c.node.Process())
	must(c.T, err)
	got := c.count(400, c.producer(1000, 1)) // each half fills the largest journal more than once
	c.atMost("write calls per request", got.allWrites(), maxWritesPerWideRequest)
	c.atMost("syncs per request", got.syncs, maxSyncsPerWideRequest)
	_, peak := measure.Memory(c.node.Process())
	c.Logf("%d MiB above idle", (peak-idle)>>20)
	c.atMost("MiB above idle", float64(peak-idle)/(1<<20), maxMiBAboveIdle)
}

func checkFourBatches(c *client) {
	const partitions, records, n = 4, 16, 1200 // each half fills the journal once
	got := c.count(n, c.producer(partitions, records))
	c.atMost("write calls per request", got.writes, maxWritesPerFourBatches)
	c.atMost("group commits per request", got.commits, maxCommitsPerFourBatches[c.procs])
}

// checkTailFetches also counts the reads for the produce request before each fetch.
func checkTailFetches(c *client) {
	const partitions = 100
	produce, size, offset := c.producer(partitions, 1), int64(partitions*len(batchOf(c.T, 1))), int64(0)
	got := c.count(300, func() {
		produce()
		if fetched := c.fetch(partitions, offset); fetched != size {
			c.Fatalf("fetched %d bytes at offset %d, want %d", fetched, offset, size)
		}
		offset++
	})
	c.atMost("read calls per fetch", got.reads, maxReadsPerTailFetch)
}

// A large response with new records is sent from the tail's pages or by the kernel, and is never copied.
func checkLargeTailFetches(c *client) {
	const records = 100
	produce, size := c.producer(1, records), int64(0)
	for i := range int64(100) {
		produce()
		size += c.fetch(1, i*records)
	}
	c.fetch(1, 0) // the counters of the previous response are final once the node has sent another one
	e, err := c.node.Extents()
	must(c.T, err)
	c.Logf("%+v", e)
	if e.Tail == 0 || e.Tail+e.Kernel < size || e.Small+e.Large > 0 {
		c.Errorf("fetched %d bytes, and the node reports %+v", size, e)
	}
}
