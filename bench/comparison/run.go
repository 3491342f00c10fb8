package comparison

import (
	"context"
	"errors"
	"fmt"
	"time"

	"odradek/bench/clouddisk"
	"odradek/bench/measure"
)

// Run carries out the turns that are left. A run that fails is kept with its error, and the next one begins.
func Run(ctx context.Context, a *Arena, cells []*Cell, rounds int, s *Store, done func(n, total int, r *Record)) error {
	turns := a.turns(cells, rounds, s)
	failed := 0
	for i, t := range turns {
		if begins := i == 0 || turns[i-1].cell != t.cell; begins && !a.Until.IsZero() && time.Now().After(a.Until) {
			fmt.Fprintf(a.Says,
				"reached the --within time limit after %d of %d runs; run the same command again to resume\n",
				i, len(turns))
			break
		}
		if ctx.Err() != nil {
			return fmt.Errorf("interrupted after %d of %d runs; run the same command again to resume", i, len(turns))
		}
		r := a.one(ctx, t.cell, t.entrant, t.round)
		err := a.calibrate(r)
		if i+1 == len(turns) || turns[i+1].cell != t.cell {
			err = errors.Join(err, a.deleteKept(ctx, t.cell))
		}
		r.Took = time.Since(r.Begun)
		if err != nil && !r.Failed() {
			r.Error = err.Error()
		}
		if err := s.Add(*r); err != nil {
			return err
		}
		if r.Error != "" {
			failed++
		}
		done(i+1, len(turns), r)
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d runs failed", failed, len(turns))
	}
	return nil
}

// one runs a cell once on one side.
func (a *Arena) one(ctx context.Context, c *Cell, e Entrant, round int) *Record {
	r := &Record{Cell: c.Name, Entrant: e.String(), Round: round, Begun: time.Now().UTC()}
	var err error
	r.Values, err = a.measure(ctx, c, e)
	if c.Client != nil && err == nil {
		r.Client = a.producers[c.Client.Client].Greeting
	}
	if c.Cloud {
		r.Cloud = a.cloudSpeed
	}
	var unable Unable
	if errors.As(err, &unable) {
		r.Unable = unable.Why
	} else if err != nil {
		r.Error = err.Error()
	}
	r.Took = time.Since(r.Begun)
	r.Warmup, a.warmed = a.warmed, nil
	return r
}

func (a *Arena) measure(ctx context.Context, c *Cell, e Entrant) (Values, error) {
	if err := a.able(c); err != nil {
		return nil, err
	}
	a.reported = a.reported && c.hasFixedRate()
	switch {
	case e == diskAlone:
		return a.writeTwice(c)
	case c.Load != nil:
		return a.load(ctx, c, e)
	}
	return c.Do(ctx, a, c, e)
}

// calibrationInterval is how long a measurement of the machine remains valid.
const calibrationInterval = time.Minute

// calibrate adds a recent measurement of the machine to a record. It does not disturb a series of latency measurements.
func (a *Arena) calibrate(r *Record) (err error) {
	if a.calibrated.IsZero() || time.Since(a.calibrated) > calibrationInterval && !a.reported {
		if a.machine, err = measure.Calibrate(a.Dir); err != nil {
			return err
		}
		a.calibrated = time.Now()
	}
	m := a.machine
	r.Machine = m
	if v := r.Values; v != nil {
		v["fdatasync_p50"], v["fdatasync_p99"] = m.FsyncP50.Seconds()*1e3, m.FsyncP99.Seconds()*1e3
		v["disk_write"], v["loopback"], v["memory_copy"] = m.WriteMBs, m.LoopMBs, m.MemoryGBs
	}
	return nil
}

// repeated is how often a cell is measured on each side; 0: as often as it says itself.
func (c *Cell) repeated(rounds int) int {
	if rounds > 0 {
		return rounds
	}
	return c.Rounds
}

func mostRounds(cells []*Cell, rounds int) (most int) {
	for _, c := range cells {
		most = max(most, c.repeated(rounds))
	}
	return most
}

// length is how long a cell is measured.
func (a *Arena) length(c *Cell) time.Duration { return a.Plan.LengthOf(c) }

// LengthOf is how long a cell is measured by this plan.
func (p *Plan) LengthOf(c *Cell) time.Duration {
	if p.Quick {
		return p.Length
	}
	return max(p.Length, c.Length)
}

// able reports Unable where the machine has not what a cell needs.
func (a *Arena) able(c *Cell) error {
	if c.Pinned && !measure.CanPart() {
		return Unable{"this workload requires a machine with at least two CPUs"}
	}
	if c.Cloud {
		if err := clouddisk.Available(); err != nil {
			return Unable{err.Error()}
		}
	}
	if c.Client != nil {
		return a.hasProducer(c.Client.Client)
	}
	return nil
}
