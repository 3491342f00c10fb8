package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"odradek/internal/testkit/generated"
)

const (
	// turnLength is about how long a test runs with one seed, and therefore how long it takes to repeat a failure.
	turnLength = 2 * time.Second
	// hangTimeout ends a turn that hangs.
	hangTimeout = 10 * time.Minute
	// shownLines limits the output of a failed test. The command that repeats it prints all.
	shownLines = 60
)

// leastCases is the size of a test's first turn. Some tests fail if fewer cases do not reach all of their operations.
var leastCases = map[generated.Kind]int{generated.Property: 100, generated.Seeded: 10, generated.Exhaustive: 1}

type outcome int

const (
	notRun outcome = iota
	passed
	failed
	skipped
)

// progress is what one test has done.
type progress struct {
	generated.Test
	outcome outcome
	running int // the number of turns in progress
	cases   int
	spent   time.Duration
}

// session gives the tests turns, until the time is over.
type session struct {
	root, binaries string
	out            io.Writer

	mu    sync.Mutex // guards tests and out
	tests []*progress
}

func (s *session) run(ctx context.Context, tests []generated.Test, duration time.Duration, jobs int) (err error) {
	if s.binaries, err = os.MkdirTemp("", "properties"); err != nil {
		return err
	}
	defer os.RemoveAll(s.binaries)
	fmt.Fprintf(s.out, "Compiling %d generated tests...\n", len(tests))
	for i, t := range tests {
		if s.tests = append(s.tests, &progress{Test: t}); i > 0 && tests[i-1].Dir == t.Dir {
			continue
		}
		build := exec.CommandContext(ctx, "go", "test", "-c", "-vet=off", "-o", s.binary(t), "./"+t.Dir)
		build.Dir = s.root
		if output, err := build.CombinedOutput(); err != nil {
			return fmt.Errorf("cannot compile the tests of %s: %w\n%s", t.Dir, err, output)
		}
	}
	fmt.Fprintf(s.out, "Running them for %v...\n", duration)
	end := time.Now().Add(duration)
	var workers sync.WaitGroup
	for range jobs {
		workers.Go(func() {
			for p, cases := s.next(end); p != nil && ctx.Err() == nil; p, cases = s.next(end) {
				s.takeTurn(ctx, p, cases)
			}
		})
	}
	workers.Wait()
	s.report()
	switch {
	case ctx.Err() != nil:
		return errors.New("the run was interrupted")
	case s.count(passed)+s.count(failed) == 0:
		return errors.New("every test was skipped")
	}
	fmt.Fprintf(s.out, "%d passed, %d failed, %d skipped\n", s.count(passed), s.count(failed),
		s.count(skipped)+s.count(notRun))
	return nil
}

func (s *session) binary(t generated.Test) string {
	return filepath.Join(s.binaries, filepath.FromSlash(t.Dir), "tests.exe") // Windows needs the suffix
}

// next returns the test that has had the least time, and the number of cases for its turn. It returns nil at the end.
func (s *session) next(end time.Time) (next *progress, cases int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	share := func(p *progress) time.Duration { return p.spent + time.Duration(p.running)*turnLength }
	for _, p := range s.tests {
		first := p.outcome == notRun && p.running == 0
		again := p.outcome <= passed && p.Kind != generated.Exhaustive && time.Now().Before(end)
		if (first || again) && (next == nil || share(p) < share(next)) {
			next = p
		}
	}
	if next == nil {
		return nil, 0
	}
	next.running++
	perTurn := float64(next.cases) * float64(turnLength) / float64(max(next.spent, 1))
	return next, max(leastCases[next.Kind], int(perTurn))
}

func (s *session) takeTurn(ctx context.Context, p *progress, cases int) {
	flags := p.Flags(1+rand.Uint64N(1<<62), cases) // for rapid, the seed 0 means a random one
	cmd := exec.CommandContext(ctx, s.binary(p.Test), slices.Concat(flags,
		[]string{"-test.run=^" + p.Name + "$", "-test.v", fmt.Sprint("-test.timeout=", hangTimeout)})...)
	if cmd.Dir = filepath.Join(s.root, p.Dir); p.Kind == generated.Property {
		cmd.Args = append(cmd.Args, "-rapid.nofailfile")
	}
	began := time.Now()
	output, err := cmd.CombinedOutput()
	s.mu.Lock()
	defer s.mu.Unlock()
	p.running--
	switch {
	case ctx.Err() != nil || p.outcome == failed:
	case err != nil:
		p.outcome = failed
		fmt.Fprintf(s.out, "\nFAILED: %v (%v)\n%s\nTo repeat it, run:\n  %s\n\n", p.Test, err, excerpt(output),
			strings.Join(append([]string{"go test ./" + p.Dir, "-run '^" + p.Name + "$'"}, flags...), " "))
	case bytes.Contains(output, []byte("--- PASS: "+p.Name+" ")):
		p.outcome, p.cases, p.spent = passed, p.cases+cases, p.spent+time.Since(began)
	default:
		p.outcome = skipped
	}
}

// excerpt keeps the beginning and the end of a long output.
func excerpt(output []byte) string {
	lines := strings.Split(strings.TrimSpace(string(output)), "\n")
	if len(lines) > shownLines {
		lines = slices.Replace(lines, shownLines/2, len(lines)-shownLines/2, "...")
	}
	return strings.Join(lines, "\n")
}

func (s *session) count(o outcome) (n int) {
	for _, p := range s.tests {
		if p.outcome == o {
			n++
		}
	}
	return n
}

func (s *session) report() {
	for _, p := range s.tests {
		result := [...]string{notRun: "not run", passed: fmt.Sprint(p.cases, " cases"), failed: "FAILED",
			skipped: "skipped"}[p.outcome]
		if p.outcome == passed && p.Kind == generated.Exhaustive {
			result = "all states"
		}
		fmt.Fprintf(s.out, "%15s  %v\n", result, p.Test)
	}
}
