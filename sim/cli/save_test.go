package cli

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"odradek/core/record"
	"odradek/internal/testkit/need"
	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

func briefOptions(seed uint64) scenario.Options {
	return scenario.Draw(seed, scenario.Profile{Name: scenario.Brief, Rate: scenario.Usual})
}

// checkReplays requires that all recordings in a directory replay completely, and returns the number of processes.
func checkReplays(t *testing.T, dir string) int {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(dir, "node-*.odr"))
	output, code := execute(Replay(), "", files...)
	processes := strings.Count(output, "all replayed, no divergence")
	if code != 0 || processes != len(regexp.MustCompile(`(?m)^node \d+: \d+ events? from`).FindAllString(output, -1)) {
		t.Fatalf("replay of %s: exit code %d:\n%s", dir, code, output)
	}
	return processes
}

// savedRecords counts the records in the segments of the clients' topics, on the first node.
func savedRecords(t *testing.T, dir string) (count int) {
	t.Helper()
	for _, pattern := range []string{"node-1/t*/*.log", "node-1/d?/t*/*.log"} {
		files, _ := filepath.Glob(filepath.Join(dir, pattern))
		for _, file := range files {
			data, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for it := record.Batches(data); it.Next(); {
				count += int(it.Batch.Count)
			}
		}
	}
	return count
}

func TestSaveKeepsTheDigestAndEveryProcess(t *testing.T) {
	starts := 0
	plain := sim.Run(sim.Config{Options: briefOptions(3), Trace: func(line []byte) {
		starts += bytes.Count(line, []byte(" > Boot "))
	}})
	final, early := t.TempDir(), t.TempDir()
	for _, args := range [][]string{{"--save", final}, {"--save", early, "--disks-at", "1ms", "--shadow=false"}} {
		out, err := run(append([]string{"--seed", "3", "--profile", "brief"}, args...)...)
		if err != nil || !strings.Contains(out, "digest="+plain.Digest.String()) {
			t.Fatalf("%v: %v; want the digest %v:\n%s", args, err, plain.Digest, out)
		}
		if got := checkReplays(t, args[1]); got != starts || starts < 2 {
			t.Errorf("%v: %d processes were saved, and %d have started", args, got, starts)
		}
	}
	if atEnd, atStart := savedRecords(t, final), savedRecords(t, early); atEnd == 0 || atStart != 0 {
		t.Errorf("the disk has %d records at the end, and %d after 1 ms", atEnd, atStart)
	}
}

func TestSaveOfAMirrorHasBothClusters(t *testing.T) {
	need.Slow(t)
	dir := t.TempDir()
	if out, err := run("--seed", "3", "--profile", "mirror", "--shadow=false", "--save", dir); err != nil {
		t.Fatal(err, out)
	}
	for _, dir := range []string{dir, filepath.Join(dir, sim.PeerName)} {
		if _, err := os.Stat(filepath.Join(dir, "node-1")); err != nil || checkReplays(t, dir) == 0 {
			t.Errorf("%s has no disk or no recording: %v", dir, err)
		}
	}
}

func TestSaveRejectsBadInput(t *testing.T) {
	empty, used := t.TempDir(), t.TempDir()
	file := filepath.Join(used, "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		want string
		args []string
	}{
		{"is not empty", []string{"--save", used}},
		{"cannot create the directory", []string{"--save", file}},
		{"apply to a single run", []string{"--save", empty, "--seeds", "0-9"}},
		{"apply to a single run", []string{"--save", empty, "--for", "1s"}},
		{"specify one with --save", []string{"--disks-at", "1s"}},
		{"invalid --disks-at", []string{"--save", empty, "--disks-at", "-1s"}},
		{"is after the end of the run at", []string{"--save", empty, "--disks-at", "100h", "--shadow=false"}},
	} {
		_, err := run(append(c.args, "--profile", "brief")...)
		if !errors.As(err, new(UsageError)) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: got %v, want %q", c.args, err, c.want)
		}
	}
	if left, _ := os.ReadDir(empty); len(left) > 0 {
		t.Errorf("a rejected command has saved %v, so it cannot be repeated", left)
	}
}

// The debugger must stop at the very event at which the run has failed, after any number of restarts.
func TestPrintedPositionIsTheFailedEvent(t *testing.T) {
	f := &flags{seed: 3, save: saveFlags{dir: t.TempDir()}}
	var boots int
	var failed string
	cfg := sim.Config{Options: briefOptions(f.seed), Capture: f.save.capture(), Trace: func(line []byte) {
		boots += bytes.Count(line, []byte(" > Boot "))
		if _, event, ok := strings.Cut(string(line), " n0 > "); ok {
			failed = strings.TrimSpace(event)
		} else if boots > 2 && strings.HasPrefix(failed, "Durable ") && bytes.Contains(line, []byte("\nReply ")) {
			boots = 0
			panic("the test ends the run")
		}
	}}
	r := sim.Run(cfg)
	if err := f.save.write(cfg.Capture, &r); err != nil || r.Outcome == sim.OK {
		t.Fatal(err, r.Outcome)
	}
	var printed bytes.Buffer
	f.printDebugCommands(&printed, &r)
	position := regexp.MustCompile(`replay \S+ (--node 1 --event \d+)`).FindStringSubmatch(printed.String())
	if position == nil {
		t.Fatal(printed.String())
	}
	file := filepath.Join(f.save.dir, "node-1.odr")
	output, _ := execute(Replay(), "show quorum\nstep\n", append(strings.Fields(position[1]), file)...)
	want := `(?s)^> Durable \S+` + regexp.QuoteMeta(failed[strings.Index(failed, " gen="):]) +
		`\n.*< Reply .*= voter, leader in quorum epoch.*end of this node's recording`
	if !regexp.MustCompile(want).MatchString(output) {
		t.Errorf("the run failed at %s, but the debugger prints:\n%s", failed, output)
	}
	for want, args := range map[string]string{"needs --node": "--event 1", "needs --at or --event": "--node 1",
		"no recording of that node":                     "--node 2 --event 1",
		fmt.Sprintf("only %d events", r.Position.Event): fmt.Sprint("--node 1 --event ", r.Position.Event+1)} {
		if output, code := execute(Replay(), "", append(strings.Fields(args), file)...); code != 2 ||
			!strings.Contains(output, want) {
			t.Errorf("%s: exit code %d, want %q:\n%s", args, code, want, output)
		}
	}
}

func TestFailurePrintsTheDebugCommands(t *testing.T) {
	f := &flags{seed: 7, edit: "my run.json", drawn: scenario.Standard}
	var out bytes.Buffer
	f.printDebugCommands(&out, &sim.Result{Outcome: sim.Correctness, Virtual: 2500 * sim.Millisecond,
		Position: cluster.Position{Cluster: sim.PeerName, Node: 2, Event: 31}})
	want := `debug: the run failed at 2.500 s, at event 31 of node 2 (n1)
  PROGRAM sim --seed 7 --edit 'my run.json' --save shrunk-7
  PROGRAM replay shrunk-7/west/node-*.odr
  PROGRAM replay shrunk-7/west/node-*.odr --node 2 --event 31
  odradek dump shrunk-7/west/node-2
`
	if got := strings.ReplaceAll(filepath.ToSlash(out.String()), filepath.ToSlash(programName(os.Args[0])),
		"PROGRAM"); got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}
