package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"
)

// verification checks that the simulator detects some bugs. It searches --jobs groups of them at a time.
type verification struct {
	flags      *flags
	simulators *simulators
	recorded   map[string]int // seeds by the name of their bug

	mu            sync.Mutex // also held during a build
	out           io.Writer
	total, failed int
}

// verifyAll verifies the selected bugs. A simulator that is kept contains all bugs, so that it suits any selection.
func verifyAll(ctx context.Context, out io.Writer, t *tree, all, selected []bug, f *flags) (err error) {
	start, x := time.Now(), &verification{flags: f, out: out}
	if f.keep == "" {
		all = selected
	}
	x.simulators, err = newSimulators(t, all, cmp.Or(f.keep, t.root))
	if err != nil {
		return err
	}
	x.recorded, err = readPage(t.from)
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var workers sync.WaitGroup
	slots := make(chan struct{}, max(f.jobs, 1))
	for _, group := range groups(selected) {
		slots <- struct{}{}
		workers.Go(func() {
			if err := x.verify(ctx, group); err != nil {
				stop(err)
			}
			<-slots
		})
	}
	if workers.Wait(); ctx.Err() != nil {
		return context.Cause(ctx)
	}
	fmt.Fprintf(out, "%d bugs planted, %d with unexpected results, %.0f s\n", x.total, x.failed,
		time.Since(start).Seconds())
	if x.failed > 0 {
		return fmt.Errorf("%d of %d bugs were missed, or detected only by oracles that their files do not list",
			x.failed, x.total)
	}
	return nil
}

// verify tries the recorded seed of each bug in a group, and then searches for the others.
func (x *verification) verify(ctx context.Context, group []*bug) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	x.mu.Lock()
	binary, err := x.simulators.binaryFor(ctx, group[0])
	x.mu.Unlock()
	if err != nil {
		return err
	}
	r := runner{binary, group[0]}
	s := &search{functions: x.simulators.functions, baseline: map[int]*finding{},
		report: func(v *verdict) error { return x.report(ctx, r, v) }}
	s.run = func(active []*verdict, first, last int) (*finding, error) {
		found, err := r.firstFailure(ctx, active, first, last)
		if found != nil && len(active) == 0 {
			x.mu.Lock()
			defer x.mu.Unlock()
			fmt.Fprintf(x.out, "seed %d of profile %s fails without a bug, and does not count: oracle %s: %s\n",
				found.seed, r.like.profile, found.oracle, found.text)
		}
		return found, err
	}
	for _, b := range group {
		v := &verdict{bug: b, next: x.flags.from, limit: x.flags.from + cmp.Or(x.flags.seeds, seedsOf[b.class])}
		s.open = append(s.open, v)
		if seed, ok := x.recorded[b.name]; ok {
			if err := s.tryRecorded(v, seed); err != nil {
				return err
			}
		}
	}
	return s.sweep(ctx, x.flags.patience)
}

// report prints and saves a verdict at once, so that an interrupted search keeps its results.
func (x *verification) report(ctx context.Context, r runner, v *verdict) error {
	var errShare, errAlone error
	if x.flags.share > 0 && v.caught != nil {
		v.share, errShare = r.measureDetectionRate(ctx, v, x.flags.share)
	}
	if x.flags.alone && v.caught != nil {
		v.alone, errAlone = r.sweepSilenced(ctx, v, x.flags)
	}
	if err := errors.Join(errShare, errAlone); err != nil {
		return err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.total++; !v.fine() {
		x.failed++
	}
	fmt.Fprintln(x.out, v.line())
	if x.flags.page == nil {
		return nil
	}
	return x.flags.page(v)
}
