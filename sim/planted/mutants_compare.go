package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	seedsearch "odradek/sim/cli/search"
	"odradek/sim/scenario"
)

// This file measures how soon a plain sweep and the guided search kill the same mutants. Each strategy first runs with
// no active mutant. A mutant's time is then the CPU time that the strategy had used at the end of the killing seed, so
// the seeds that do not reach the mutant need not run again.

var strategies = [...]string{"plain", "guided"}

// firstComparedSeed keeps the compared seeds apart from those that have found the mutants killable.
const firstComparedSeed = 1_000_000

// runStrategy implements the subcommand that runs a strategy's seeds for a number of CPU seconds.
func runStrategy(args []string) error {
	var strategy string
	var seconds float64
	if _, err := fmt.Sscan(strings.Join(args, " "), &strategy, &seconds); err != nil {
		return fmt.Errorf("expected a strategy and a number of seconds: %w", err)
	}
	all, seeds := scenario.Profile{Name: scenario.All, Rate: scenario.Usual},
		&seedsearch.Range{First: firstComparedSeed, Last: math.MaxUint64}
	guided, next := seedsearch.New(seedsearch.NewCoverage(), all, seeds), seeds.Next
	if strategy == "guided" {
		next = guided.Next
	}
	runner, out := newSeedRunner(), json.NewEncoder(os.Stdout)
	for cpuSeconds() < seconds {
		seed, _ := next()
		r := seedRun{Profile: all.Of(seed).Name, Seed: int(seed)}
		guided.Add(runner.run(&r))
		r.Elapsed = cpuSeconds()
		if err := out.Encode(&r); err != nil {
			return err
		}
	}
	return nil
}

// strategySeeds returns the seeds that a strategy runs, without those that fail with no active mutant.
func (t *tree) strategySeeds(ctx context.Context, strategy string, length time.Duration) (seeds []seedRun, _ error) {
	cmd := exec.CommandContext(ctx, filepath.Join(t.root, simulator), "strategy", strategy,
		fmt.Sprint(length.Seconds()))
	cmd.Env, cmd.Stderr = append(os.Environ(), "GOMAXPROCS=1"), os.Stderr
	out, err := cmd.Output()
	for line := range bytes.Lines(out) {
		var r seedRun
		err = errors.Join(err, json.Unmarshal(line, &r))
		seeds = append(seeds, r)
	}
	return withoutFailures(seeds), err
}

// compared returns the mutants that each build must include, because the comparison uses the last build.
func (s *mutantSweep) compared() map[int]*mutant {
	batch := map[int]*mutant{}
	for _, r := range s.log.inOrder() {
		if r.fate == fateDead && s.f.compare > 0 {
			batch[r.id] = &s.all[r.id]
		}
	}
	return batch
}

// compare prints when each strategy kills each of the dead mutants of the current build, and then a summary.
func (s *mutantSweep) compare(ctx context.Context, t tree) (err error) {
	if s.pool == nil { // a resumed sweep had nothing left to build
		if _, err := t.buildBatch(ctx, s.compared()); err != nil {
			return err
		}
	}
	var seeds [len(strategies)][]seedRun
	for i, name := range strategies {
		if seeds[i], err = t.strategySeeds(ctx, name, s.f.compare); err != nil {
			return err
		}
		fmt.Printf("%s: %d seeds in %s of CPU time\n", name, len(seeds[i]), s.f.compare)
	}
	var times [len(strategies)][]float64
	for _, r := range s.log.inOrder() {
		if r.fate != fateDead {
			continue
		}
		t.env, t.memory = []string{fmt.Sprint(mutantVariable, "=", r.id)}, s.f.memory
		line := fmt.Sprint("mutant ", r.id)
		for i, name := range strategies {
			at, err := t.killTime(ctx, reaching(seeds[i], r.id), s.f.limit())
			if err != nil {
				return err
			}
			times[i], line = append(times[i], at), line+fmt.Sprintf("\t%s %.1f s", name, at)
		}
		fmt.Println(line)
	}
	fmt.Print(killTable(times[0], times[1]))
	return nil
}

// killTime returns the elapsed time of the first seed that fails, or infinity.
func (t *tree) killTime(ctx context.Context, seeds []seedRun, limit time.Duration) (float64, error) {
	at, ran := math.Inf(1), 0
	err := t.runSeeds(ctx, seeds, limit, func(r seedRun) bool {
		if r.Oracle != "" {
			at = seeds[ran].Elapsed
		}
		ran++
		return r.Oracle == ""
	})
	return at, err
}

// killTable compares the times at which the two strategies have killed the same number of mutants.
func killTable(plain, guided []float64) string {
	killed := func(times []float64) []float64 {
		return slices.DeleteFunc(slices.Sorted(slices.Values(times)), func(t float64) bool { return math.IsInf(t, 1) })
	}
	a, b := killed(plain), killed(guided)
	text := fmt.Sprintf("of %d mutants, plain kills %d and guided %d\n", len(plain), len(a), len(b))
	for _, percent := range []int{50, 70, 80, 90, 100} {
		if n := min(len(a), len(b)) * percent / 100; n > 0 {
			text += fmt.Sprintf("%d kills: plain %.1f s, guided %.1f s, ratio %.2f\n", n, a[n-1], b[n-1], b[n-1]/a[n-1])
		}
	}
	return text
}
