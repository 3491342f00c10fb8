// Package transactions races brokers by transactions: how many producers commit a second, and how long a record takes through a chain that reads, writes, and commits both together.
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

// Plan is what is measured.
type Plan struct {
	Producers int           // that commit at the same time, each with a transactional id of its own
	Records   []int         // of a transaction, by cell
	Size      int           // bytes of a record
	Rate      int           // records a second that go through the chain
	Rounds    int           // in which every broker is measured in every cell
	Warm      time.Duration // under load, before the first round
	Length    time.Duration // of a cell
}

// Cell is one load. Without producers it is the chain; with one and no records, plain records
// one after another.
type Cell struct{ Producers, Records int }

// Cells are those of a plan.
func (p *Plan) Cells() (out []Cell) {
	for _, records := range p.Records {
		out = append(out, Cell{1, records}, Cell{p.Producers, records})
	}
	return append(out, Cell{}, Cell{Producers: 1})
}

// Figures are what one run came to.
type Figures struct {
	PerSecond float64       // transactions
	P50, P99  time.Duration // of a transaction, from the first Send to the end of Commit; or of a record's way through the chain
	CPU       time.Duration // of the broker, for each transaction
}

// Entrant is a broker in the race.
type Entrant struct {
	Name   string
	Broker target.Broker

	address string
	writers *writers
	chains  int
}

// Race measures brokers by turns: in every round each of them in each cell, in the next one the other way round. Who is not measured stands still. It returns the figures by cell, broker and round.
func Race(ctx context.Context, entrants []*Entrant, p *Plan, say io.Writer) ([][][]Figures, error) {
	defer func() {
		for _, e := range entrants {
			e.close()
		}
	}()
	for _, e := range entrants {
		fmt.Fprintf(say, "%s: warming up for %v\n", e.Name, p.Warm)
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
		fmt.Fprintf(say, "round %d of %d\n", round+1, p.Rounds)
		for i, c := range cells {
			for turn := range entrants {
				if round%2 == 1 {
					turn = len(entrants) - 1 - turn
				}
				f, err := entrants[turn].measure(ctx, c, p)
				if err != nil {
					return nil, fmt.Errorf("%s, %d producers, %d records in each transaction: %w", entrants[turn].Name, c.Producers, c.Records, err)
				}
				out[i][turn] = append(out[i][turn], f)
			}
		}
	}
	return out, nil
}

// start starts a broker and puts both kinds of load on it: a virtual machine compiles what it sees often.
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
	_, err = e.chain(ctx, p, p.Warm/2)
	return err
}

func (e *Entrant) close() {
	if e.writers != nil {
		e.writers.close()
	}
	_ = e.Broker.Close()
}

// measure runs one cell.
func (e *Entrant) measure(ctx context.Context, c Cell, p *Plan) (f Figures, err error) {
	if err := e.Broker.Release(); err != nil {
		return f, err
	}
	if c.Producers == 0 {
		f, err = e.chain(ctx, p, p.Length)
	} else {
		f, err = e.writers.run(ctx, e.Broker, c, p.Length)
	}
	return f, errors.Join(err, e.Broker.Hold())
}

// percentiles are the median and the 99th; 0 where there are too few.
func percentiles(h *measure.Histogram) (p50, p99 time.Duration) {
	a, _ := h.Percentile(50)
	b, _ := h.Percentile(99)
	return time.Duration(a), time.Duration(b)
}
