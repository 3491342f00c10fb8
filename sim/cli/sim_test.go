package cli

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
	"odradek/linearizability"
	"odradek/sim"
	"odradek/sim/scenario"
)

func run(args ...string) (string, error) {
	var out bytes.Buffer
	cmd := Command()
	cmd.SetArgs(args)
	cmd.SetOut(&out)
	cmd.SetErr(&out)
	cmd.SilenceUsage, cmd.SilenceErrors = true, true
	err := cmd.Execute()
	return out.String(), err
}

var lastLine = regexp.MustCompile(`^seed=42 outcome=ok digest=([0-9a-f]{32}) events=\d+ faults=\d+ virtual=[\d.]+s wall=[\d.]+s$`)

// everyLine of a trace says when, and who.
var everyLine = regexp.MustCompile(`^(\d+ \S+ \S.*\n)+$`)

func TestOneSeed(t *testing.T) {
	file := filepath.Join(t.TempDir(), "trace")
	out, err := run("--seed", "42", "--trace", file)
	if err != nil {
		t.Fatal(err, out)
	}
	lines := strings.Split(strings.TrimRight(out, "\n"), "\n")
	if !strings.HasPrefix(lines[0], "seed=42 ") || !lastLine.MatchString(lines[len(lines)-1]) {
		t.Fatalf("printed:\n%s", out)
	}
	trace, err := os.ReadFile(file)
	if err != nil || !bytes.Contains(trace, []byte("> Boot ")) || !regexp.MustCompile(`\n\d+ n0 < Reply `).Match(trace) || !everyLine.Match(trace) {
		t.Fatalf("trace of %d bytes: %v", len(trace), err)
	}
}

func TestSweep(t *testing.T) {
	need.Slow(t)
	out, err := run("--seeds", "0-19", "--jobs", "2")
	if err != nil || !strings.Contains(out, "\n20 seeds, 0 failed, 2 run twice, ") {
		t.Fatal(err, out)
	}
}

func TestUsage(t *testing.T) {
	for _, args := range [][]string{{"--seeds", "5"}, {"--seeds", "9-3"}, {"--seeds", "0-1", "--seed", "3"},
		{"--for", "-1d"}, {"--for", "0s"}, {"--for", "1s", "--seed", "3"}, {"--coverage-file", "x"},
		{"--for", "1h", "--coverage-file", "no/such/directory"},
		{"--seeds", "0-1", "--jobs", "0"}, {"--profile", "upgrade"}, {"shrink", "--seed", "1", "--profile", "upgrade"}} {
		_, err := run(args...)
		var usage UsageError
		if !errors.As(err, &usage) {
			t.Errorf("%v: %v", args, err)
		}
	}
}

// What a failing seed prints: the invariant, and the commands that run it again; then the faults and what touched the partition, in seconds; the options last.
func TestStory(t *testing.T) {
	f := &flags{seed: 3, drawn: scenario.Profile{Name: scenario.Brief, Rate: scenario.Usual}}
	var told telling
	sim.Run(sim.Config{Options: scenario.Draw(f.seed, f.drawn), Trace: told.keep})
	var out bytes.Buffer
	told.tell(&out, f, &sim.Config{Options: scenario.Draw(f.seed, f.drawn)},
		&sim.Result{Seed: 3, Oracle: "R4", Found: "t0-0: offset 7 was read as another record"})
	rest := out.String()
	for _, want := range []string{"oracle R4: t0-0: offset 7",
		"\nreproduce: " + quoted(os.Args[0]) + " sim --seed 3 --profile brief\n",
		"next: " + quoted(os.Args[0]) + " sim shrink",
		" s  n0      fault ", "last events that affected t0-0:", " > Durable ",
		"lines of the trace:\n", "\noptions:\nseed=3 "} {
		_, after, ok := strings.Cut(rest, want)
		if !ok {
			t.Fatalf("%q is missing, or stands too early:\n%s", want, out.String())
		}
		rest = after
	}
	if long := regexp.MustCompile(`(?m)^\d{6,} `).FindString(out.String()); long != "" {
		t.Errorf("%s is a time in nanoseconds", long)
	}
}

// Porcupine's pages have the story's names for clients and records; those of what groups have committed have other clients.
func TestPages(t *testing.T) {
	f, cfg := &flags{pages: t.TempDir()},
		sim.Config{Options: scenario.Draw(3, scenario.Profile{Name: scenario.Brief, Rate: scenario.Usual})}
	if _, err := f.setupOutputFiles(&cfg); err != nil {
		t.Fatal(err)
	}
	for part, named := range map[string]bool{"t0-1": true, "t0-1 of group g": false} {
		out, err := cfg.Draw(part)
		if err == nil {
			_, err = out.Write([]byte("<body>produce 0 [8589934593]</body>"))
		}
		if err := errors.Join(err, out.Close()); err != nil {
			t.Fatal(err)
		}
		page, err := os.ReadFile(filepath.Join(f.pages, part+".html"))
		if err != nil || strings.Contains(string(page), "[c1-000001]") != named || strings.Contains(string(page), `["c0","c1","reader"]`) != named {
			t.Errorf("%s: %v: %s", part, err, page)
		}
	}
}

// A run that ends with a wiped disk has no final read, but its history is still checked and saved.
func TestHistoryOfARunThatEnds(t *testing.T) {
	for seed := uint64(0); ; seed++ {
		o := scenario.Draw(seed, scenario.Standard)
		if o.Faults[scenario.Wipe] == 0 {
			continue
		}
		if r := sim.Run(sim.Config{Options: o}); r.Judged < 100 {
			t.Errorf("seed %d: the run has checked only %d operations", seed, r.Judged)
		}
		file := filepath.Join(t.TempDir(), "history")
		out, err := run("--seed", strconv.FormatUint(seed, 10), "--history", file, "--judges")
		if err != nil {
			t.Fatal(err, out)
		}
		text, err := os.Open(file)
		if err != nil {
			t.Fatal(err)
		}
		defer text.Close()
		h, err := linearizability.Read(text)
		if err != nil || len(h) < 100 {
			t.Fatalf("seed %d: %d operations: %v", seed, len(h), err)
		}
		if v, err := linearizability.Check(h, linearizability.Options{}); err != nil || !v.Good() {
			t.Errorf("seed %d: %v %v", seed, v.Findings, err)
		}
		return
	}
}
