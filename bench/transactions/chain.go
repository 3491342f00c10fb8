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
	// chainWarm is how long records go through the chain before they count: its transactional id is new.
	chainWarm = 500 * time.Millisecond
	// chainMax is how long the last records may take after they were sent.
	chainMax = time.Minute
)

// chain sends records at a steady rate into one topic, has a member of a group write an outcome of each to another one, in transactions with its offsets, and reads those that are committed. Each run
// has topics and a group of its own.
func (e *Entrant) chain(ctx context.Context, p *Plan, length time.Duration) (f Figures, err error) {
	ctx, cancel := context.WithTimeout(ctx, chainWarm+length+chainMax)
	defer cancel()
	running, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	e.chains++
	c := &chain{rate: p.Rate, size: max(p.Size, 8), source: fmt.Sprint("source-", e.chains), outcomes: fmt.Sprint("outcomes-", e.chains),
		warm: int(float64(p.Rate) * chainWarm.Seconds()), count: int(float64(p.Rate) * (chainWarm + length).Seconds())}
	if err := makeTopics(ctx, e.address, clientlib.NewTopic{Name: c.source, Partitions: 1}, clientlib.NewTopic{Name: c.outcomes, Partitions: 1}); err != nil {
		return f, err
	}
	feeding, feeder, err := newProducer(e.address, clientlib.ProducerConfig{Linger: -1})
	if err != nil {
		return f, err
	}
	defer feeding.Close()
	working, worker, err := newProducer(e.address,
		clientlib.ProducerConfig{TransactionalID: fmt.Sprint("chain-", e.chains)})
	if err != nil {
		return f, err
	}
	defer working.Close()
	owned := make(chan struct{})
	group, err := working.Group(clientlib.GroupConfig{ID: fmt.Sprint("chain-", e.chains), Topics: []string{c.source},
		Fetch:    clientlib.ConsumerConfig{Reset: proto.ResetEarliest},
		Assigned: func(context.Context, []clientlib.TopicPartition) { close(owned) }})
	if err != nil {
		return f, err
	}
	reading, err := clientlib.New(clientlib.Config{Bootstrap: e.address})
	if err != nil {
		return f, err
	}
	defer reading.Close()
	reader, err := reading.NewConsumer(clientlib.ConsumerConfig{ReadCommitted: true})
	if err != nil {
		return f, err
	}
	reader.Assign(c.outcomes, 0, proto.Earliest())
	go func() {
		if err := group.Process(running, worker, c.pass); err != nil {
			fail(fmt.Errorf("the consume-transform-produce loop failed: %w", err))
		}
	}()
	go func() {
		select {
		case <-owned:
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

// chain is the load: record i is due at the i-th slot of the schedule, and says when that was.
type chain struct {
	source, outcomes  string // topics
	rate, count, size int
	warm              int // so many of the first ones do not count
}

func (c *chain) feed(ctx context.Context, p *clientlib.Producer) error {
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

// pass writes an outcome of each record.
func (c *chain) pass(ctx context.Context, t *clientlib.Txn, records []clientlib.Consumed) error {
	for i := range records {
		if err := t.Produce(ctx,
			&clientlib.Message{Topic: c.outcomes, Partition: new(int32(0)), Value: records[i].Value}, nil); err != nil {
			return err
		}
	}
	return nil
}

// read takes all outcomes. Each comes once, in the order in which the records were due: anything else is no exactly-once processing, and its speed is of no interest.
func (c *chain) read(ctx context.Context, k *clientlib.Consumer) (*measure.Histogram, error) {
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
