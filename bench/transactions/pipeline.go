package transactions

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"odradek/bench/load"
	"odradek/bench/measure"
	"odradek/clientlib"
	"odradek/clientlib/proto"
)

const (
	// pipelineWarmup is how long records pass through the pipeline before they are measured. Each run has a new
	// transactional ID, which must be initialized first.
	pipelineWarmup = 500 * time.Millisecond
	// pipelineDrainTimeout is how long the last records may take after they were sent.
	pipelineDrainTimeout = time.Minute
)

// runPipeline measures a consume-transform-produce pipeline. It produces to a source topic at a constant rate. A group
// member copies each record to an output topic, in a transaction that includes its offsets, and a read_committed
// consumer reads the output. Each run has its own topics and group.
func (e *Entrant) runPipeline(ctx context.Context, p *Plan, length time.Duration) (f Figures, err error) {
	ctx, cancel := context.WithTimeout(ctx, pipelineWarmup+length+pipelineDrainTimeout)
	defer cancel()
	running, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	e.pipelineRuns++
	c := &pipeline{rate: p.Rate, size: max(p.Size, 8), source: fmt.Sprint("source-", e.pipelineRuns),
		output: fmt.Sprint("outcomes-", e.pipelineRuns),
		warm:   int(float64(p.Rate) * pipelineWarmup.Seconds()),
		count:  int(float64(p.Rate) * (pipelineWarmup + length).Seconds())}
	if err := createTopics(ctx, e.address, clientlib.NewTopic{Name: c.source, Partitions: 1},
		clientlib.NewTopic{Name: c.output, Partitions: 1}); err != nil {
		return f, err
	}
	feedClient, feeder, err := newProducer(e.address, clientlib.ProducerConfig{Linger: -1})
	if err != nil {
		return f, err
	}
	defer feedClient.Close()
	workClient, worker, err := newProducer(e.address,
		clientlib.ProducerConfig{TransactionalID: fmt.Sprint("chain-", e.pipelineRuns)})
	if err != nil {
		return f, err
	}
	defer workClient.Close()
	assigned := make(chan struct{})
	group, err := workClient.Group(clientlib.GroupConfig{ID: fmt.Sprint("chain-", e.pipelineRuns),
		Topics:   []string{c.source},
		Fetch:    clientlib.ConsumerConfig{Reset: proto.ResetEarliest},
		Assigned: func(context.Context, []clientlib.TopicPartition) { close(assigned) }})
	if err != nil {
		return f, err
	}
	readClient, err := clientlib.New(clientlib.Config{Bootstrap: e.address})
	if err != nil {
		return f, err
	}
	defer readClient.Close()
	reader, err := readClient.NewConsumer(clientlib.ConsumerConfig{ReadCommitted: true})
	if err != nil {
		return f, err
	}
	reader.Assign(c.output, 0, proto.Earliest())
	go func() {
		if err := group.Process(running, worker, c.transform); err != nil {
			fail(fmt.Errorf("the consume-transform-produce loop failed: %w", err))
		}
	}()
	go func() {
		select {
		case <-assigned:
		case <-running.Done():
			return
		}
		if err := c.feed(running, feeder); err != nil {
			fail(fmt.Errorf("producing input records failed: %w", err))
		}
	}()
	h, err := c.read(running, reader)
	if err != nil {
		return f, errors.Join(err, context.Cause(running))
	}
	f.P50, f.P99 = percentiles(h)
	return f, group.Close(ctx)
}

// pipeline describes the load of one run. Each record's value holds its scheduled send time.
type pipeline struct {
	source, output    string // topic names
	rate, count, size int
	warm              int // number of initial records that are not measured
}

func (c *pipeline) feed(ctx context.Context, p *clientlib.Producer) error {
	slots := load.Fixed(measure.Now(), float64(c.rate), 0, 1)
	value := make([]byte, c.size)
	for range c.count {
		time.Sleep(time.Duration(slots.Due() - measure.Now()))
		binary.BigEndian.PutUint64(value, uint64(slots.Due()))
		if err := p.Produce(ctx, &clientlib.Message{Topic: c.source, Partition: new(int32(0)), Value: value},
			nil); err != nil {
			return err
		}
		slots.Advance()
	}
	return p.Flush(ctx)
}

// transform writes one output record for each input record.
func (c *pipeline) transform(ctx context.Context, t *clientlib.Txn, records []clientlib.Consumed) error {
	for i := range records {
		if err := t.Produce(ctx,
			&clientlib.Message{Topic: c.output, Partition: new(int32(0)), Value: records[i].Value}, nil); err != nil {
			return err
		}
	}
	return nil
}

// read consumes all output records and returns their latencies. Each record must arrive once and in order. Anything
// else violates exactly-once processing, and then the speed is irrelevant.
func (c *pipeline) read(ctx context.Context, k *clientlib.Consumer) (*measure.Histogram, error) {
	h, last := measure.NewHistogram(), int64(0)
	for n := 0; n < c.count; {
		records, err := k.Poll(ctx)
		if err != nil {
			return nil, fmt.Errorf("consuming failed after %d of %d output records: %w", n, c.count, err)
		}
		now := measure.Now()
		for i := range records {
			due := int64(binary.BigEndian.Uint64(records[i].Value))
			if due <= last {
				return nil, fmt.Errorf("output record %d is a duplicate or out of order", n)
			}
			if last = due; n >= c.warm {
				h.Record(now - due)
			}
			n++
		}
	}
	return h, nil
}
