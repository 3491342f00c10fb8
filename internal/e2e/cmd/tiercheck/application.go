package tiercheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

const inputTopic, outputTopic, stateTopic = "input", "output", "state"

// application is the workload of the backup drill. A producer (the feeder) writes input records in transactions, and
// aborts some of them. Two processors copy each input to the output topic, and write the latest input of each partition
// to a compacted topic.
type application struct {
	input, output        *ledger
	committed, processed atomic.Int64 // the numbers of committed and of processed inputs
	committedValues      []string     // the committed inputs in order; only the feeder uses it while running

	endFeeding  atomic.Bool
	feederEnded chan struct{}
	cancel      context.CancelFunc
	running     sync.WaitGroup
	failure     atomic.Pointer[error]
}

func newApplication() *application {
	return &application{input: &ledger{topic: inputTopic}, output: &ledger{topic: outputTopic}, cancel: func() {}}
}

// uniqueValues returns unique values.
func uniqueValues(kind string, count, size int) (values []string) {
	for range count {
		values = append(values, kind+"-"+randomText(size))
	}
	return values
}

func (a *application) start(ctx context.Context, c *cluster) error {
	ctx, a.cancel = context.WithCancel(ctx)
	a.feederEnded = make(chan struct{})
	for id, role := range map[string]func(context.Context, *clientlib.Client, *clientlib.Producer) error{
		"feeder": a.feed, "processor-1": a.process, "processor-2": a.process} {
		client, err := c.connect()
		if err != nil {
			return err
		}
		producer, err := client.NewProducer(clientlib.ProducerConfig{TransactionalID: id})
		if err != nil {
			client.Close()
			return err
		}
		context.AfterFunc(ctx, client.Close)
		a.running.Go(func() {
			if err := role(ctx, client, producer); err != nil && ctx.Err() == nil {
				a.failure.CompareAndSwap(nil, new(fmt.Errorf("%s: %w", id, err)))
			}
		})
	}
	return nil
}

// stop ends the application as a crash would, and returns any earlier failure.
func (a *application) stop() error {
	a.cancel()
	a.running.Wait()
	if err := a.failure.Load(); err != nil {
		return *err
	}
	return nil
}

func (a *application) feed(ctx context.Context, _ *clientlib.Client, p *clientlib.Producer) error {
	defer close(a.feederEnded)
	pace := time.NewTicker(20 * time.Millisecond)
	defer pace.Stop()
	for i := 0; !a.endFeeding.Load(); i++ {
		<-pace.C
		kind := "input"
		if i%5 == 4 {
			kind = abortedPrefix
		}
		values := uniqueValues(kind, 6*partitions, 400)
		if err := a.input.transact(ctx, p, time.Now(), values); err != nil {
			return err
		}
		if kind != abortedPrefix {
			a.committedValues = append(a.committedValues, values...)
			a.committed.Store(int64(len(a.committedValues)))
		}
	}
	return nil
}

func (a *application) process(ctx context.Context, client *clientlib.Client, p *clientlib.Producer) error {
	group, err := client.Group(clientlib.GroupConfig{ID: "processors", Topics: []string{inputTopic},
		HeartbeatInterval: 200 * time.Millisecond,
		Fetch:             clientlib.ConsumerConfig{Reset: proto.ResetEarliest, ReadCommitted: true}})
	if err != nil {
		return err
	}
	return group.Process(ctx, p, func(ctx context.Context, txn *clientlib.Txn, inputs []clientlib.Consumed) error {
		var err error
		for i := 0; err == nil && i < len(inputs); i++ {
			in := &inputs[i]
			err = errors.Join(a.output.send(ctx, txn, int32(in.Offset%partitions), time.Now(), string(in.Value)),
				txn.Produce(ctx, &clientlib.Message{Topic: stateTopic, Key: fmt.Append(nil, in.Partition),
					Value: in.Value}, nil))
		}
		a.processed.Add(int64(len(inputs)))
		return err
	})
}

// awaitProgress waits until the given number of additional inputs has been processed.
func (a *application) awaitProgress(ctx context.Context, inputs int64) error {
	target := a.processed.Load() + inputs
	err := await(ctx, func() error {
		if left := target - a.processed.Load(); left > 0 && a.failure.Load() == nil {
			return fmt.Errorf("the application has not processed %d of %d inputs", left, inputs)
		}
		return nil
	})
	if failure := a.failure.Load(); failure != nil {
		return *failure
	}
	return err
}

// verifyRestore checks a restored cluster, and removes the records after the restore point from the ledgers. The
// cluster must have at least the first minInputs inputs and only complete transactions, and each record must be at its
// original offset.
func (a *application) verifyRestore(ctx context.Context, c *cluster, minInputs int64) (inputs, outputs int, err error) {
	for _, l := range []*ledger{a.input, a.output} {
		got, err := c.read(ctx, l.topic, readMode{committed: true})
		if err != nil {
			return 0, 0, err
		}
		original := l.expected(readMode{committed: true})
		for _, e := range got {
			if i, ok := slices.BinarySearchFunc(original, e, compareEntries); !ok || original[i] != e {
				return 0, 0, fmt.Errorf("%s has a record that was not acknowledged there: %v", l.topic, e)
			}
		}
		l.mu.Lock()
		l.entries = got
		l.mu.Unlock()
	}
	restored := valuesOf(a.input.entries)
	// The last transaction may have committed although the feeder received no response.
	known := min(len(restored), len(a.committedValues))
	if len(restored) < int(minInputs) || len(restored)%(6*partitions) != 0 {
		return 0, 0, fmt.Errorf("%d inputs were restored: expected whole transactions, and at least %d", len(restored),
			minInputs)
	}
	for _, value := range a.committedValues[:known] {
		if _, ok := slices.BinarySearch(restored, value); !ok {
			return 0, 0, fmt.Errorf("the input %.24q is missing, but later ones were restored", value)
		}
	}
	a.committedValues = restored
	a.committed.Store(int64(len(restored)))
	return len(restored), len(a.output.entries), nil
}

func valuesOf(entries []entry) (values []string) {
	for _, e := range entries {
		values = append(values, e.value)
	}
	slices.Sort(values)
	return values
}

// finish ends the input, waits until all of it is processed, and compares the topics. It returns the number of inputs.
func (a *application) finish(ctx context.Context, c *cluster) (int, error) {
	a.endFeeding.Store(true)
	<-a.feederEnded
	var outputs []entry
	err := await(ctx, func() (err error) {
		if outputs, err = c.read(ctx, outputTopic, readMode{committed: true}); err == nil &&
			len(outputs) < len(a.committedValues) {
			err = fmt.Errorf("%d inputs have only %d outputs", len(a.committedValues), len(outputs))
		}
		return err
	})
	if err = errors.Join(err, a.stop(),
		c.verify(ctx, a.input, []reader{goReader}, readMode{committed: true})); err != nil {
		return 0, err
	}
	inputs := a.input.expected(readMode{committed: true})
	if !slices.Equal(valuesOf(outputs), valuesOf(inputs)) {
		return 0, fmt.Errorf("the %d outputs are not the %d inputs", len(outputs), len(inputs))
	}
	return len(inputs), checkState(ctx, c, inputs)
}

// checkState expects the latest input of each partition in the compacted topic.
func checkState(ctx context.Context, c *cluster, inputs []entry) error {
	return await(ctx, func() error { // the last transaction's markers may still be in flight
		state, err := c.read(ctx, stateTopic, readMode{committed: true})
		values := valuesOf(state)
		for i, e := range inputs {
			last := i+1 == len(inputs) || inputs[i+1].partition != e.partition
			if _, ok := slices.BinarySearch(values, e.value); last && !ok {
				err = errors.Join(err, fmt.Errorf("the topic %s lacks the latest input, %v", stateTopic, e))
			}
		}
		return err
	})
}
