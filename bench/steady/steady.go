// Package steady produces small records at a constant rate and records the latency of each. Start reading at Produce.
package steady

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"odradek/bench/kafka"
	"odradek/core/errcode"
	"odradek/core/record"
)

// Answered is a completed produce request.
type Answered struct {
	At   time.Time // when it was sent
	Took time.Duration
}

// Produces holds the completed produce requests of a period.
type Produces struct {
	All []Answered // sorted by send time
}

// Merge appends the measurements of another period.
func (p *Produces) Merge(o *Produces) { p.All = append(p.All, o.All...) }

// Percentile returns the latency at a quantile from 0 to 1. If there are too few samples for that quantile, it returns
// the maximum.
func (p *Produces) Percentile(quantile float64) time.Duration {
	if len(p.All) == 0 {
		return 0
	}
	took := make([]time.Duration, len(p.All))
	for i := range p.All {
		took[i] = p.All[i].Took
	}
	slices.Sort(took)
	return took[min(int(float64(len(took))*quantile), len(took)-1)]
}

// For returns a function that reports true until d has elapsed.
func For(d time.Duration) func() bool {
	end := time.Now().Add(d)
	return func() bool { return time.Now().Before(end) }
}

// callTimeout limits the wait for a response.
const callTimeout = time.Minute

// Requests are spread over this many connections, so that a slow one delays few others.
const connections = 32

// Produce sends small records on a fixed schedule to a topic with one partition, for as long as keepRunning returns
// true. If a record's connection is still busy, its latency counts from its scheduled send time.
func Produce(
	ctx context.Context, address, topic string, every time.Duration, keepRunning func() bool,
) (*Produces, error) {
	frame, err := smallBatch(topic)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	start := time.Now()
	found, errs := make([][]Answered, connections), make([]error, connections)
	var all sync.WaitGroup
	for i := range connections {
		all.Go(func() {
			due := start.Add(every * time.Duration(i))
			if found[i], errs[i] = produceLoop(ctx, address, topic, frame, due, every*connections); errs[i] != nil {
				stop()
			}
		})
	}
	for ctx.Err() == nil && keepRunning() {
		time.Sleep(10 * time.Millisecond)
	}
	early := ctx.Err()
	stop()
	all.Wait()
	out := &Produces{All: slices.Concat(found...)}
	slices.SortFunc(out.All, func(a, b Answered) int { return a.At.Compare(b.At) })
	if err := errors.Join(errs...); err != nil {
		return out, err
	}
	return out, early
}

// produceLoop sends the requests of one connection.
func produceLoop(
	ctx context.Context, address, topic string, frame []byte, due time.Time, every time.Duration,
) (out []Answered, err error) {
	conn, err := kafka.Dial(address, callTimeout)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	for ; ; due = due.Add(every) {
		from := due
		if wait := time.Until(due); wait > 0 {
			select {
			case <-time.After(wait):
			case <-ctx.Done():
				return out, nil
			}
			from = time.Now() // Do not charge this program's timer delay to the broker.
		}
		if ctx.Err() != nil {
			return out, nil
		}
		reply, err := conn.Exchange(frame, callTimeout)
		if err != nil {
			return out, err
		}
		if _, code, err := kafka.Produced(reply, topic); err != nil || code != errcode.None {
			return out, errors.Join(err, fmt.Errorf("produce to %s: %v", topic, code))
		}
		out = append(out, Answered{from, time.Since(from)})
	}
}

func smallBatch(topic string) ([]byte, error) {
	var b record.Builder
	b.Reset(record.PlainSpec(0))
	b.Append(record.UnixMillis(time.Now().UnixMilli()), nil, []byte("at its time"), nil)
	batch, err := b.Build(nil)
	if err != nil {
		return nil, err
	}
	frame := kafka.ProduceHead(topic, 0, -1)
	kafka.SetLength(frame, len(batch.Data))
	return append(frame, batch.Data...), nil
}
