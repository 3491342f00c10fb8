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

// written is the topic that is written to; nothing else has to do with it.
const written = "old"

// writer sends one record after another, each when the last one is acknowledged by all replicas.
type writer struct {
	client *kgo.Client
	stop   context.CancelFunc
	done   chan struct{}

	mu   sync.Mutex
	took []time.Duration
	err  error
}

func newWriter(ctx context.Context, s *stage) (*writer, error) {
	if _, err := s.admin.CreateTopic(ctx, 1, int16(min(s.nodes, 2)), map[string]*string{"min.insync.replicas": new("1")}, written); err != nil {
		return nil, err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(s.cluster.Bootstrap()...), kgo.ProducerLinger(0), kgo.MetadataMinAge(20*time.Millisecond), kgo.DefaultProduceTopic(written))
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
		began := time.Now()
		err := w.client.ProduceSync(ctx, kgo.StringRecord("x")).FirstErr()
		w.mu.Lock()
		if w.took = append(w.took, time.Since(began)); err != nil && ctx.Err() == nil {
			w.err = fmt.Errorf("a record was not taken: %w", err)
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

// figures are of the records that were under way while something went on.
type figures struct {
	longest, median, took time.Duration
	records               int
}

// settles is how long a disturbance is watched after it has been answered: much of it is done behind the answer.
const settles = 2 * time.Second

// during measures the records written while do runs, and a while longer.
func (w *writer) during(ctx context.Context, do func() error) (figures, error) {
	w.mu.Lock()
	w.took = nil
	w.mu.Unlock()
	began := time.Now()
	err := do()
	f := figures{took: time.Since(began)}
	if err == nil {
		err = pause(ctx, settles)
	}
	if err != nil {
		return f, err
	}
	for seen := w.count(); w.count() == seen; { // the record under way may be the longest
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

func (f figures) print(out io.Writer, name string) {
	fmt.Fprintf(out, "%s\t%v\t%v\t%d\t%v\t\n", name, f.longest.Round(100*time.Microsecond), f.median.Round(100*time.Microsecond), f.records, f.took.Round(10*time.Millisecond))
}
