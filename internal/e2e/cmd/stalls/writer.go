package stalls

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// measuredTopic is the topic whose latency is measured. No disturbance touches it.
const measuredTopic = "old"

// writer sends one record at a time, and waits for all replicas to acknowledge each.
type writer struct {
	client *kgo.Client
	stop   context.CancelFunc
	done   chan struct{}

	mu   sync.Mutex
	took []time.Duration
	err  error
}

func newWriter(ctx context.Context, s *scenario) (*writer, error) {
	if _, err := s.admin.CreateTopic(ctx, 1, int16(min(s.nodes, 2)),
		map[string]*string{"min.insync.replicas": new("1")}, measuredTopic); err != nil {
		return nil, err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(s.cluster.Bootstrap()...), kgo.ProducerLinger(0),
		kgo.MetadataMinAge(20*time.Millisecond), kgo.DefaultProduceTopic(measuredTopic))
	if err != nil {
		return nil, err
	}
	w := &writer{client: client, done: make(chan struct{})}
	if err := client.ProduceSync(ctx, kgo.StringRecord("first")).FirstErr(); err != nil {
		client.Close()
		return nil, err
	}
	ctx, w.stop = context.WithCancel(ctx)
	go w.write(ctx)
	return w, nil
}

func (w *writer) write(ctx context.Context) {
	defer close(w.done)
	for ctx.Err() == nil {
		start := time.Now()
		err := w.client.ProduceSync(ctx, kgo.StringRecord("x")).FirstErr()
		w.mu.Lock()
		if w.took = append(w.took, time.Since(start)); err != nil && ctx.Err() == nil {
			w.err = fmt.Errorf("a record was not acknowledged: %w", err)
		}
		w.mu.Unlock()
		time.Sleep(time.Millisecond)
	}
}

func (w *writer) end() {
	w.stop()
	<-w.done
	w.client.Close()
}

func (w *writer) count() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.took)
}

// latencyStats summarizes the records produced during one operation.
type latencyStats struct {
	longest, median, took time.Duration
	records               int
}

// settleTime is how long the measurement continues after an operation has returned, because much of its work happens
// asynchronously.
const settleTime = 2 * time.Second

// during measures the records produced while do runs, and for settleTime afterwards.
func (w *writer) during(ctx context.Context, do func() error) (latencyStats, error) {
	w.mu.Lock()
	w.took = nil
	w.mu.Unlock()
	start := time.Now()
	err := do()
	f := latencyStats{took: time.Since(start)}
	if err == nil {
		err = pause(ctx, settleTime)
	}
	if err != nil {
		return f, err
	}
	for seen := w.count(); w.count() == seen; { // the record in flight may be the slowest
		if err := pause(ctx, time.Millisecond); err != nil {
			return f, err
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	slices.Sort(w.took)
	f.records, f.longest, f.median = len(w.took), w.took[len(w.took)-1], w.took[len(w.took)/2]
	return f, w.err
}

func (f latencyStats) print(out io.Writer, name string) {
	fmt.Fprintf(out, "%s\t%v\t%v\t%d\t%v\t\n", name, f.longest.Round(100*time.Microsecond), f.median.Round(100*time.Microsecond), f.records, f.took.Round(10*time.Millisecond))
}
