// Package compaction measures log compaction: its duration, its resource usage, and its effect on the latency of
// producers to another topic. Start reading at Measure.
package compaction

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"odradek/bench/kafka"
	"odradek/bench/measure"
	"odradek/bench/steady"
	"odradek/bench/target"
)

// Broker is a broker that this package starts and whose files it can inspect.
type Broker interface {
	target.Target
	// Data returns the broker's log directory.
	Data() string
}

// Plan holds the parameters of the benchmark.
type Plan struct {
	Records int // number of records in the log to compact
	Keys    int // number of distinct keys, uniformly distributed
	Size    int // size of a key plus its value, in bytes
	Segment int // size of a segment in bytes
	Begun   time.Time
	Quiet   time.Duration // how long to measure produce latency before and after compaction
	Every   time.Duration // interval between produce requests
}

// Result holds the measurements of one compaction.
type Result struct {
	Took     time.Duration
	CPU      time.Duration
	Resident int64 // resident bytes before compaction
	Peak     int64 // peak resident bytes during compaction
	Written  int64 // bytes written to disk
	Before   int64 // log size before compaction, in bytes
	Left     int64 // log size after compaction, in bytes

	Quiet, Busy *steady.Produces // produce latencies without and during compaction
	Steps       []Step           // file operations of the compaction
}

const (
	compactedTopic = "keys"
	latencyTopic   = "beside"
	neverFlush     = "9223372036854775807"
)

// Settings returns the properties for both brokers: a deduplication buffer of mapBytes, and a short cleaner backoff.
func Settings(mapBytes int64) []string {
	return []string{"log.cleaner.backoff.ms=100", fmt.Sprint("log.cleaner.dedupe.buffer.size=", mapBytes)}
}

// Measure fills a log on the broker and measures its compaction.
func Measure(ctx context.Context, b Broker, p *Plan) (r Result, err error) {
	addresses, err := b.Bootstrap(ctx)
	if err != nil {
		return r, err
	}
	conn, err := kafka.Dial(addresses[0], callTimeout)
	if err != nil {
		return r, err
	}
	defer conn.Close()
	// Only the topic that measures latency calls fsync for every write.
	if err := conn.CreateTopic(compactedTopic, 1, 1, map[string]string{"cleanup.policy": "compact",
		"segment.bytes": fmt.Sprint(p.Segment), "min.cleanable.dirty.ratio": "1",
		"flush.messages": neverFlush}); err != nil {
		return r, err
	}
	if err := conn.CreateTopic(latencyTopic, 1, 1, map[string]string{"flush.messages": "1"}); err != nil {
		return r, err
	}
	for _, topic := range []string{compactedTopic, latencyTopic} {
		if _, err := conn.Leaders(topic, 1); err != nil {
			return r, err
		}
	}
	if err := fill(ctx, conn, p); err != nil {
		return r, err
	}
	unix.Sync() // Flush the filled log so that its writeback does not disturb the measurement.
	if r.Quiet, err = steady.Produce(ctx, addresses[0], latencyTopic, p.Every, steady.For(p.Quiet)); err != nil {
		return r, err
	}
	if err := r.compact(ctx, b, conn, addresses[0], p); err != nil {
		return r, err
	}
	after, err := steady.Produce(ctx, addresses[0], latencyTopic, p.Every, steady.For(p.Quiet))
	if err == nil {
		r.Quiet.Merge(after)
	}
	return r, err
}

// compact triggers compaction and measures produce latency until it ends.
func (r *Result) compact(ctx context.Context, b Broker, conn *kafka.Conn, address string, p *Plan) error {
	r.Before = b.DiskBytes(compactedTopic)
	before, err := b.Usage()
	if err != nil {
		return err
	}
	written := measure.Written(b.Process())
	if r.Resident, err = measure.ResetPeak(b.Process()); err != nil {
		return err
	}
	w, err := watch(filepath.Join(b.Data(), compactedTopic+"-0"))
	if err != nil {
		return err
	}
	start := time.Now()
	if err := conn.SetTopicConfig(compactedTopic, "min.cleanable.dirty.ratio", "0.01"); err != nil {
		w.end()
		return err
	}
	r.Busy, err = steady.Produce(ctx, address, latencyTopic, p.Every, func() bool { return !isCompacted(b.Data()) })
	r.Took = time.Since(start)
	r.Steps = w.end()
	if err != nil {
		return err
	}
	after, err := b.Usage()
	r.CPU, r.Written, r.Left = after.Sub(before).CPU, measure.Written(b.Process())-written, b.DiskBytes(compactedTopic)
	_, r.Peak = measure.Memory(b.Process())
	return err
}

// isCompacted reports whether the broker has written a cleaner checkpoint for the compacted topic.
func isCompacted(data string) (found bool) {
	_ = filepath.WalkDir(data, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.IsDir() && strings.HasSuffix(path, "-0") {
			return fs.SkipDir
		}
		if err == nil && filepath.Base(path) == "cleaner-offset-checkpoint" {
			text, _ := os.ReadFile(path)
			found = found || strings.Contains(string(text), "\n"+compactedTopic+" 0 ")
		}
		return nil
	})
	return found
}
