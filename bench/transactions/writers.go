package transactions

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"odradek/bench/measure"
	"odradek/bench/target"
	"odradek/clientlib"
)

// writers is a set of producers that only commit transactions.
type writers struct {
	clients   []*clientlib.Client
	producers []*clientlib.Producer
	value     []byte
	plain     *clientlib.Producer // the non-transactional producer
}

// writersTopic has one partition for each writer.
const writersTopic = "written"

// newWriters creates the producers. They connect with their first transaction, which waits until the coordinators are
// available.
func newWriters(ctx context.Context, address string, p *Plan) (*writers, error) {
	w := &writers{value: make([]byte, p.Size)}
	if err := createTopics(ctx, address,
		clientlib.NewTopic{Name: writersTopic, Partitions: int32(p.Producers)}); err != nil {
		return w, err
	}
	for i := range p.Producers {
		c, producer, err := newProducer(address, clientlib.ProducerConfig{TransactionalID: fmt.Sprintf("writer-%d", i)})
		if err != nil {
			return w, err
		}
		w.clients, w.producers = append(w.clients, c), append(w.producers, producer)
	}
	c, plain, err := newProducer(address, clientlib.ProducerConfig{Linger: -1})
	if err != nil {
		return w, err
	}
	w.clients, w.plain = append(w.clients, c), plain
	return w, nil
}

func (w *writers) close() {
	for _, c := range w.clients {
		c.Close()
	}
	w.clients = nil
}

// write commits one transaction of producer i to that producer's own partition. If records is 0, it sends one
// non-transactional record instead.
func (w *writers) write(ctx context.Context, i, records int) error {
	if records == 0 {
		_, err := w.plain.ProduceWait(ctx,
			&clientlib.Message{Topic: writersTopic, Partition: new(int32(0)), Value: w.value})
		return err
	}
	txn, err := w.producers[i].Begin(ctx)
	if err != nil {
		return err
	}
	for range records {
		if err := txn.Produce(ctx, &clientlib.Message{Topic: writersTopic, Partition: new(int32(i)), Value: w.value},
			nil); err != nil {
			return err
		}
	}
	return txn.Commit(ctx)
}

// minTransactions is how many transactions each producer commits however slow they are, so that there is a median.
const minTransactions = 10

// run lets the producers of a benchmark case commit transactions back to back for the given time.
func (w *writers) run(ctx context.Context, b target.Target, c Cell, length time.Duration) (f Figures, err error) {
	times, errs := make([]*measure.Histogram, c.Producers), make([]error, c.Producers)
	before, err := b.Usage()
	if err != nil {
		return f, err
	}
	began := time.Now()
	var all sync.WaitGroup
	for i := range c.Producers {
		times[i] = measure.NewHistogram()
		all.Go(func() {
			for from, n := began, 0; (from.Sub(began) < length || n < minTransactions) &&
				errs[i] == nil; from, n = time.Now(), n+1 {
				errs[i] = w.write(ctx, i, c.Records)
				times[i].Record(int64(time.Since(from)))
			}
		})
	}
	all.Wait()
	took := time.Since(began)
	after, err := b.Usage()
	if err := errors.Join(append(errs, err)...); err != nil {
		return f, err
	}
	times[0].Merge(times[1:]...)
	count := times[0].Count()
	f.PerSecond, f.CPU = float64(count)/took.Seconds(), after.Sub(before).CPU/time.Duration(count)
	f.P50, f.P99 = percentiles(times[0])
	return f, nil
}

func createTopics(ctx context.Context, address string, topics ...clientlib.NewTopic) error {
	c, err := clientlib.New(clientlib.Config{Bootstrap: address})
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Admin().CreateTopics(ctx, false, topics...)
	return err
}

// newProducer creates a client and a producer on it. On an error, it returns neither.
func newProducer(address string, cfg clientlib.ProducerConfig) (*clientlib.Client, *clientlib.Producer, error) {
	c, err := clientlib.New(clientlib.Config{Bootstrap: address})
	if err != nil {
		return nil, nil, err
	}
	producer, err := c.NewProducer(cfg)
	if err != nil {
		c.Close()
		return nil, nil, err
	}
	return c, producer, nil
}
