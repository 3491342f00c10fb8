// Package seeded runs concurrent code in a testing/synctest bubble, which has a fake clock. A random seed determines
// the workload, the faults and the delay of every I/O call, so you can repeat a failed run with the same seed (design
// record 51). Only tests import it.
package seeded

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/cespare/xxhash/v2"
)

var (
	seedsFlag = flag.String("seeds", "", "seed N or range N-M of the seeded tests (default: a short range)")
	procsFlag = flag.Int("seed-procs", 1, "GOMAXPROCS of the seeded tests; seeds rarely repeat above 1")
	traceFlag = flag.Bool("seed-trace", false, "print every I/O call and log line of the seeded tests")
)

const (
	// deadlockTimeout is the real time after which a run counts as deadlocked. The fake clock stops while a goroutine
	// waits for a mutex, so a timeout on that clock cannot detect a deadlock.
	deadlockTimeout = 3 * time.Minute
	// logLinesOnFailure is the number of final log lines that a failed run prints.
	logLinesOnFailure = 60
)

// Suite is one seeded test.
type Suite struct {
	Package  string     // the package path for go test, printed in the replay command
	Short    int        // number of seeds that run without -seeds
	Scenario func(*Run) // returns when all that it started has ended
	// Reaches lists counters that the default seeds must increment, so that the test cannot pass without exercising
	// anything.
	Reaches []string
}

// Run is one run of a Suite with one seed. Any goroutine of the bubble may call its methods, except where noted.
type Run struct {
	Seed uint64
	t    *testing.T
	scheduler

	mu     sync.Mutex
	draws  map[string]uint64
	counts map[string]int
	log    []string
	errors int
}

// Test runs the seeds one after another, and stops at the first that fails.
func (s Suite) Test(t *testing.T) {
	first, last, err := parseSeeds(*seedsFlag, s.Short)
	if err != nil {
		t.Fatal(err)
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(*procsFlag))
	t.Setenv("GODEBUG", os.Getenv("GODEBUG")+",tracebacklabels=1") // a panic prints the replay command
	counts := map[string]int{}
	for seed := first; seed <= last; seed++ {
		r := &Run{Seed: seed, draws: map[string]uint64{}, counts: counts}
		replay := fmt.Sprintf("go test %s -run %s -seeds %d -count 20 -failfast", s.Package, t.Name(), seed)
		if *procsFlag != 1 {
			replay += fmt.Sprint(" -seed-procs ", *procsFlag)
		}
		if !t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { r.bubble(t, s.Scenario, replay) }) {
			return
		}
	}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%9d %s", counts[name], name)
	}
	for _, name := range s.Reaches {
		if *seedsFlag == "" && counts[name] == 0 {
			t.Errorf("no seed reached %q", name)
		}
	}
}

func parseSeeds(text string, short int) (first, last uint64, err error) {
	if text == "" {
		return 0, uint64(short - 1), nil
	}
	from, to, isRange := strings.Cut(text, "-")
	if !isRange {
		to = from
	}
	if first, err = strconv.ParseUint(from, 10, 63); err == nil {
		last, err = strconv.ParseUint(to, 10, 63)
	}
	if err != nil || last < first {
		return 0, 0, fmt.Errorf("invalid -seeds %q: expected a number or a rising range, such as 0-999", text)
	}
	return first, last, nil
}

func (r *Run) bubble(t *testing.T, scenario func(*Run), replay string) {
	cryptotest.SetGlobalRandom(t, r.Seed)
	hang := time.AfterFunc(deadlockTimeout, func() {
		panic(fmt.Sprintf("seed %d hangs; repeat it with: %s\n%s", r.Seed, replay, stacks()))
	})
	defer hang.Stop()
	defer func() {
		// synctest panics if goroutines outlive the scenario.
		if cause := recover(); cause != nil && !t.Failed() {
			t.Errorf("goroutine leak: %v\n%s", cause, stacks())
		}
		t.Logf("schedule %016x, %d steps", r.digest, r.steps)
		if t.Failed() {
			t.Logf("last log lines:\n%s", strings.Join(r.log[max(0, len(r.log)-logLinesOnFailure):], "\n"))
			t.Logf("seed %d failed; repeat it with: %s", r.Seed, replay)
		}
	}()
	pprof.Do(context.Background(), pprof.Labels("replay", replay), func(context.Context) {
		synctest.Test(t, func(t *testing.T) {
			r.t = t
			defer r.startScheduler()()
			scenario(r)
		})
	})
}

// stacks returns the stack traces of the goroutines in the bubble.
func stacks() string {
	buf := make([]byte, 4<<20)
	all := strings.Split(string(buf[:runtime.Stack(buf, true)]), "\n\n")
	outside := func(stack string) bool { return !strings.Contains(stack, "synctest bubble") }
	return strings.Join(slices.DeleteFunc(all, outside), "\n\n")
}

// Rand returns a generator for one goroutine at a time. It depends only on the seed and the name.
func (r *Run) Rand(name string) *rand.Rand {
	return rand.New(rand.NewPCG(r.Seed, xxhash.Sum64String(name)))
}

// IntN returns the next random number in [0, n) from the named sequence. Each I/O call site has its own sequence, so an
// additional call at one site does not change the numbers at the others.
func (r *Run) IntN(name string, n int) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	state, ok := r.draws[name]
	if !ok {
		state = xxhash.Sum64String(fmt.Sprint(r.Seed, " ", name))
	}
	state += 0x9e3779b97f4a7c15 // SplitMix64
	r.draws[name] = state
	state = (state ^ state>>30) * 0xbf58476d1ce4e5b9
	state = (state ^ state>>27) * 0x94d049bb133111eb
	return int((state ^ state>>31) % uint64(n))
}

// Pick returns one of the choices.
func Pick[T any](rng *rand.Rand, choices ...T) T { return choices[rng.IntN(len(choices))] }

// Count increments a counter. go test -v prints its total over all seeds.
func (r *Run) Count(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts[name]++
}

// Logf adds a line to the log that is printed if the run fails.
func (r *Run) Logf(format string, args ...any) {
	line := time.Now().Format("04:05.000000 ") + fmt.Sprintf(format, args...)
	if *traceFlag {
		fmt.Println(line)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.errors == 0 {
		r.log = append(r.log, line)
	}
}

// LogWriter returns a writer for the logger of the code under test. The scheduler delays each write like other I/O.
func (r *Run) LogWriter(name string) io.Writer { return logWriter{r, name} }

type logWriter struct {
	run  *Run
	name string
}

func (w logWriter) Write(line []byte) (int, error) {
	w.run.Logf("%s: %s", w.name, bytes.TrimSpace(line))
	w.run.DelayLocked(w.name + " log")
	return len(line), nil
}

// Errorf marks the run as failed. It prints only the first few errors, because later ones are usually consequences.
func (r *Run) Errorf(format string, args ...any) {
	r.t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.errors++; r.errors <= 5 {
		r.t.Errorf(format, args...)
	}
}

// Must aborts the run if err is not nil. Only the scenario's own goroutine may call it.
func (r *Run) Must(what string, err error) {
	r.t.Helper()
	if err != nil {
		r.Errorf("%s: %v", what, err)
		r.t.FailNow()
	}
}

// Within aborts the run if do takes longer than bound on the fake clock. Only the scenario's own goroutine may call it.
func (r *Run) Within(bound time.Duration, what string, do func()) {
	r.t.Helper()
	done := make(chan struct{})
	go func() {
		defer close(done)
		do()
	}()
	select {
	case <-done:
	case <-time.After(bound):
		r.Must(what, fmt.Errorf("not finished after %v\n%s", bound, stacks()))
	}
}

// Await aborts the run if check still returns an error after bound has passed on the fake clock. Only the scenario's
// own goroutine may call it.
func (r *Run) Await(bound time.Duration, what string, check func() error) {
	r.t.Helper()
	end := time.Now().Add(bound)
	for pause := time.Millisecond; ; pause = min(2*pause, time.Second) {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			r.Must(fmt.Sprintf("%s, after %v", what, bound), err)
		}
		r.Sleep(pause)
	}
}
