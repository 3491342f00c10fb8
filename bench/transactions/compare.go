// Package transactions compares the transaction performance of brokers: commits per second, and the latency of a record
// through a consume-transform-produce pipeline. Start reading at Race.
package transactions

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"odradek/bench/measure"
	"odradek/bench/target"
)

// Plan holds the parameters of the benchmark.
type Plan struct {
	Producers int           // number of concurrent producers, each with its own transactional ID
	Records   []int         // records per transaction, one value per benchmark case
	Size      int           // record size in bytes
	Rate      int           // input rate of the pipeline, in records per second
	Rounds    int           // repetitions of every benchmark case on every broker
	Warm      time.Duration // warm-up load before the first repetition
	Length    time.Duration // duration of each benchmark case
}

// Cell is one benchmark case. Zero producers select the pipeline. One producer with zero records sends
// non-transactional records one at a time.
type Cell struct{ Producers, Records int }

// Cells returns the benchmark cases of the plan.
func (p *Plan) Cells() (out []Cell) {
	for _, records := range p.Records {
		out = append(out, Cell{1, records}, Cell{p.Producers, records})
	}
	return append(out, Cell{}, Cell{Producers: 1})
}

// Figures holds the measurements of one run.
type Figures struct {
	PerSecond float64       // transactions per second
	P50, P99  time.Duration // latency from the first Produce to the end of Commit, or through the pipeline
	CPU       time.Duration // broker CPU time per transaction
}

// Entrant is a broker that takes part in the comparison.
type Entrant struct {
	Name   string
	Broker target.Broker

	address      string
	writers      *writers
	pipelineRuns int
}

// Race runs every benchmark case on every broker, and reverses the order of the brokers in every other repetition. All
// brokers except the measured one are suspended. The result is indexed by case, broker and repetition.
func Race(ctx context.Context, entrants []*Entrant, p *Plan, progress io.Writer) ([][][]Figures, error) {
	defer func() {
		for _, e := range entrants {
			e.close()
		}
	}()
	for _, e := range entrants {
		fmt.Fprintf(progress, "%s: warming up for %v\n", e.Name, p.Warm)
		if err := errors.Join(e.start(ctx, p), e.Broker.Hold()); err != nil {
			return nil, fmt.Errorf("%s: %w", e.Name, err)
		}
	}
	cells := p.Cells()
	out := make([][][]Figures, len(cells))
	for i := range out {
		out[i] = make([][]Figures, len(entrants))
	}
	for round := range p.Rounds {
		fmt.Fprintf(progress, "round %d of %d\n", round+1, p.Rounds)
		for i, c := range cells {
			for brokerIndex := range entrants {
				if round%2 == 1 {
					brokerIndex = len(entrants) - 1 - brokerIndex
				}
				f, err := entrants[brokerIndex].measure(ctx, c, p)
				if err != nil {
					return nil, fmt.Errorf("%s, %d producers, %d records in each transaction: %w",
						entrants[brokerIndex].Name, c.Producers, c.Records, err)
				}
				out[i][brokerIndex] = append(out[i][brokerIndex], f)
			}
		}
	}
	return out, nil
}

// start starts the broker and warms it up with both kinds of load, so that a JVM has compiled its hot paths.
func (e *Entrant) start(ctx context.Context, p *Plan) error {
	addresses, err := e.Broker.Bootstrap(ctx)
	if err != nil {
		return err
	}
	e.address = addresses[0]
	if e.writers, err = newWriters(ctx, e.address, p); err != nil {
		return err
	}
	if _, err := e.writers.run(ctx, e.Broker, Cell{p.Producers, p.Records[0]}, p.Warm/2); err != nil {
		return err
	}
	_, err = e.runPipeline(ctx, p, p.Warm/2)
	return err
}

func (e *Entrant) close() {
	if e.writers != nil {
		e.writers.close()
	}
	_ = e.Broker.Close()
}

// measure resumes the broker, runs one benchmark case, and suspends the broker again.
func (e *Entrant) measure(ctx context.Context, c Cell, p *Plan) (f Figures, err error) {
	if err := e.Broker.Release(); err != nil {
		return f, err
	}
	if c.Producers == 0 {
		f, err = e.runPipeline(ctx, p, p.Length)
	} else {
		f, err = e.writers.run(ctx, e.Broker, c, p.Length)
	}
	return f, errors.Join(err, e.Broker.Hold())
}

// percentiles returns p50 and p99. Each is 0 if there are too few samples for it.
func percentiles(h *measure.Histogram) (p50, p99 time.Duration) {
	a, _ := h.Percentile(50)
	b, _ := h.Percentile(99)
	return time.Duration(a), time.Duration(b)
}
