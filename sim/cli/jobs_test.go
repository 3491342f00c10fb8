package cli

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"odradek/sim"
	"odradek/sim/scenario"
)

var briefFlags = &flags{jobs: 1, drawn: scenario.Profile{Name: scenario.Brief, Rate: scenario.Usual}}

// countedPlan counts the calls of a plan.
type countedPlan struct {
	plan
	seeds, saves int
}

func (p *countedPlan) Next() (uint64, bool) {
	p.seeds++
	return p.plan.Next()
}

func (p *countedPlan) save() error {
	p.saves++
	return nil
}

// schedule runs a plan with two jobs, and returns the output and the verdict.
func schedule(ctx context.Context, p plan, simulate func(sim.Config) sim.Result) (string, error) {
	var out bytes.Buffer
	s := scheduler{flags: briefFlags, plan: p, sums: newSums(&out, &out), simulate: simulate,
		ticks: time.Tick(tickInterval)}
	s.run(ctx, 2)
	summarize(&out, briefFlags, s.sums.failures)
	return out.String(), s.sums.verdict()
}

func TestSweepNamesARunThatHangs(t *testing.T) {
	for want, interruptAfter := range map[string]time.Duration{"interrupted after 4 seeds": 2 * slowRun,
		"did not finish in 30 minutes": 2 * hungRun} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), interruptAfter)
			defer cancel()
			p := &countedPlan{plan: planRange(1, 5)}
			out, err := schedule(ctx, p, func(cfg sim.Config) sim.Result {
				if cfg.Options.Seed == 2 {
					<-t.Context().Done()
				}
				return sim.Result{}
			})
			if err == nil || !strings.Contains(err.Error(), want) || errors.As(err, new(Failure)) ||
				!strings.HasSuffix(err.Error(), briefFlags.again(2)) {
				t.Errorf("got %v, want %s", err, want)
			}
			if p.saves < 9 || strings.Count(out, "warning: seed 2 is") != 1 || !strings.Contains(out, "80%: 4 run") {
				t.Errorf("%d saves, and the output:\n%s", p.saves, out)
			}
		})
	}
}

func TestStackTraceNamesTheSeed(t *testing.T) {
	var stack string
	_, err := schedule(t.Context(), planRange(7, 7), func(sim.Config) sim.Result {
		stack = string(debug.Stack())
		return sim.Result{}
	})
	if err != nil || !strings.Contains(stack, "sim --seed 7 --profile brief") {
		t.Error(err, stack)
	}
}

func TestNondeterminismIsReproducedByASweep(t *testing.T) {
	var r sim.Result
	out, err := schedule(t.Context(), planRange(10, 10), func(sim.Config) sim.Result {
		r.Digest[0]++
		return r
	})
	if !errors.As(err, new(Failure)) || strings.Count(out, "sim --seeds 10-10 --profile brief\n") != 2 {
		t.Error(err, out)
	}
}

func TestJobsAreLimitedToTheCPUs(t *testing.T) {
	f, p := *briefFlags, &countedPlan{plan: planRange(1, 1)}
	f.jobs = runtime.GOMAXPROCS(0) + 3
	if runSeeds(t.Context(), io.Discard, io.Discard, &f, p); p.seeds > runtime.GOMAXPROCS(0)+1 {
		t.Errorf("the sweep has started %d jobs", p.seeds-1)
	}
}

type writerFunc func([]byte) (int, error)

func (w writerFunc) Write(text []byte) (int, error) { return w(text) }

func TestSweepSavesBeforeItsOutputFails(t *testing.T) {
	p := &countedPlan{plan: planRange(1, 1)}
	closed := writerFunc(func([]byte) (int, error) {
		if p.saves == 0 {
			t.Error("the summary precedes the save")
		}
		return 0, io.ErrClosedPipe
	})
	if err := sweep(t.Context(), closed, io.Discard, briefFlags, p); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("got %v, want the error of the write", err)
	}
}

func TestFullDiskDoesNotHideTheResult(t *testing.T) {
	if _, err := os.Stat("/dev/full"); err != nil {
		t.Skip(err)
	}
	for _, flag := range []string{"--trace", "--history"} {
		out, err := run("--seed=1", "--profile=brief", "--shadow=false", flag, "/dev/full")
		if err == nil || !strings.HasPrefix(err.Error(), flag) || !strings.Contains(out, "outcome=ok") {
			t.Errorf("%s: %v: %s", flag, err, out)
		}
	}
}
