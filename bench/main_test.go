package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/bench/restart"
	"odradek/bench/run"
	"odradek/bench/siege"
	"odradek/bench/target"
	"odradek/bench/transactions"
	"odradek/internal/testkit/need"
)

func TestSweepCommand(t *testing.T) {
	fake, err := target.NewFake(target.FakeOptions{Keep: true})
	if err != nil {
		t.Fatal(err)
	}
	defer fake.Close()
	dir := t.TempDir()
	f := &sweepFlags{out: dir, bootstrap: []string{fake.Address()}, cells: []string{"rate=50K", "batch=64K,codec=zstd"}, reps: 1, plan: run.Plan{
		Warmup: 20 * time.Millisecond, Length: 100 * time.Millisecond, Workers: 1}}
	var out, messages bytes.Buffer
	if err := sweep(context.Background(), f, &out, &messages); err != nil {
		t.Fatalf("%v\n%s", err, messages.String())
	}
	for _, name := range []string{"report.html", "results.json", "results.csv", "latency.hlog", "runs.jsonl"} {
		if info, err := os.Stat(filepath.Join(dir, name)); err != nil || info.Size() == 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
	if lines := strings.Split(strings.TrimSpace(out.String()), "\n"); len(lines) != 3 || !strings.HasPrefix(lines[1], "broker/16K/none/rate50K/") {
		t.Errorf("standard output is\n%s", out.String())
	}
	if left, _ := filepath.Glob(filepath.Join(dir, "node-*")); len(left) != 0 {
		t.Errorf("left behind: %v", left)
	}
	f.plan.Length = time.Second
	if err := sweep(context.Background(), f, &out, &messages); exitCode(err) != exitUsage {
		t.Errorf("another plan in the same directory ends with %d: %v", exitCode(err), err)
	}
}

func TestExitCodes(t *testing.T) {
	for _, c := range []struct {
		flags sweepFlags
		code  int
	}{
		{sweepFlags{cells: []string{"no such cell"}, plan: run.Plan{Workers: 1}}, exitUsage},
		{sweepFlags{reps: -1, plan: run.Plan{Workers: 1}}, exitUsage},
		{sweepFlags{bootstrap: []string{"127.0.0.1:1"}, set: []string{"a=b"}, plan: run.Plan{Workers: 1}}, exitUsage},
		{sweepFlags{bootstrap: []string{"127.0.0.1:1"}, plan: run.Plan{Workers: 1}}, exitUnreachable},
	} {
		c.flags.out = t.TempDir()
		var out bytes.Buffer
		if err := sweep(context.Background(), &c.flags, &out, &out); err == nil || exitCode(err) != c.code {
			t.Errorf("%+v ends with %d (%v), want %d", c.flags, exitCode(err), err, c.code)
		}
	}
	if exitCode(fmt.Errorf("two: %w", errors.New("things"))) != exitFailed {
		t.Error("a failure is not exit code 1")
	}
}

// TestTransactionsCommand races a node with itself alone: every load goes through, and each has its line.
func TestTransactionsCommand(t *testing.T) {
	need.Long(t)
	p := &transactions.Plan{Producers: 3, Records: []int{1, 5}, Size: 100, Rate: 200, Rounds: 1, Warm: 200 * time.Millisecond, Length: 200 * time.Millisecond}
	var out, messages bytes.Buffer
	if err := compareTransactions(t.Context(), t.TempDir(), "", p, &out, &messages); err != nil {
		t.Fatalf("%v\n%s", err, messages.String())
	}
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if len(lines) != 1+len(p.Cells()) {
		t.Fatalf("standard output is\n%s", out.String())
	}
	for i, begin := range []string{"1 × 1 ", "3 × 1 ", "1 × 5 ", "3 × 5 ", "pipeline, 200 records/s "} {
		if !strings.HasPrefix(lines[i+1], begin) || strings.Contains(lines[i+1], " 0.00 ms") {
			t.Errorf("line %d is %q, want figures of %s", i+1, lines[i+1], begin)
		}
	}
}

func TestNoTailOfTooFewTransactions(t *testing.T) {
	rounds := []transactions.Figures{{P99: 3 * time.Millisecond}, {P99: time.Millisecond}, {P99: 2 * time.Millisecond}}
	if got := medianP99(rounds); got != "2.00 ms" {
		t.Errorf("the tail of three rounds is %q, want 2.00 ms", got)
	}
	if got := medianP99(append(rounds, transactions.Figures{})); got != "too few samples" {
		t.Errorf("with a round that has none it is %q, want too few samples", got)
	}
}

// TestSiegeCommand besieges a node with a connection of each kind: the well-behaved clients are
// served meanwhile.
func TestSiegeCommand(t *testing.T) {
	need.Long(t)
	kinds, err := siege.Enemies("")
	if err != nil {
		t.Fatal(err)
	}
	p := &siege.Plan{Idle: 5, Enemies: len(kinds), Kinds: kinds, Pause: 10 * time.Millisecond,
		Every: 5 * time.Millisecond, Rounds: 1, Length: 300 * time.Millisecond}
	var out, messages bytes.Buffer
	if err := runSiege(t.Context(), t.TempDir(), "", p, &out, &messages); err != nil {
		t.Fatalf("%v\n%s", err, messages.String())
	}
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if len(lines) != 2 || !strings.HasPrefix(lines[1], "odradek ") || strings.Contains(lines[1], " 0.00 ms  0.00 ms") {
		t.Errorf("standard output is\n%s", out.String())
	}
	if _, err := siege.Enemies("friends"); err == nil {
		t.Error("there are hostile friends")
	}
}

// TestRestartCommand stops, kills and starts a node: each has its time.
func TestRestartCommand(t *testing.T) {
	need.Long(t)
	p := &restart.Plan{Partitions: 5, Bytes: 1 << 20, Again: 1 << 20, Rounds: 2}
	var out bytes.Buffer
	if err := compareRestarts(t.Context(), t.TempDir(), "", p, &out); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if len(lines) != 3 || strings.Count(out.String(), " ms (") != 6 || strings.Contains(out.String(), " 0 ms (") {
		t.Errorf("standard output is\n%s", out.String())
	}
}
