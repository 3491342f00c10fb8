package main

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"odradek/internal/checks/table"
	"odradek/internal/testkit/need"
)

// gateRow returns a row of the gate that notes each of its runs.
func gateRow(name, command string) table.Check {
	c := row(name, table.Long, "echo "+name+" >>out/runs; "+command)
	c.Gate = true
	return c
}

func newGate(t *testing.T, rows ...table.Check) (r *repository, commit string) {
	r = newRepository(t, rows...)
	r.sh("mkdir out && echo /out/ >.gitignore && touch out/runs")
	return r, r.commit()
}

// expectRuns checks which rows have started since the last call.
func (r *repository) expectRuns(want string) {
	r.t.Helper()
	if got := r.sh("xargs <out/runs && : >out/runs"); got != want {
		r.t.Errorf("the rows %q ran, want %q", got, want)
	}
}

func TestGateCountsOnlyItsOwnResultsOfTheCommit(t *testing.T) {
	r, first := newGate(t, gateRow("a", "true"), row("rotates", table.Long, "false"))
	r.expect("a", 0)
	r.expect("--gate", 0, "0 of 1$", "^The gate has passed on commit "+first+`\.\n\z`)
	r.expectRuns("a a")
	r.expect("--gate", 0, "1 of 1$", "^The gate has passed on commit "+first)
	r.expectRuns("")
	second := r.commit()
	r.expect("--gate", 0, "0 of 1$", "^The gate has passed on commit "+second)
	r.expectRuns("a")
	if got := r.recorded(); got != "a\t"+second {
		t.Errorf("the rotation has recorded %q", got)
	}
	r.expect("--gate --long", exitUsage)
}

func TestGateRejectsADirtyTree(t *testing.T) {
	r, _ := newGate(t, gateRow("a", "true"))
	r.expect("--gate", 0)
	r.sh("git config status.showUntrackedFiles no && touch new")
	r.expect("--gate", exitFailed, `\Ascripts/test: the gate tests one commit, but the tree has uncommitted changes`)
	r.expect("--gate --list", 0, `\Aa\tlong\t`)
	r.expectRuns("a")
}

func TestGateNeedsACompletePassOfEveryRow(t *testing.T) {
	const packagePasses = `echo '{"Action":"pass","Package":"p"}'`
	for name, command := range map[string]string{
		"failure":           "false",
		"missing tool":      "exit 3",
		"skipped step":      "echo " + need.MissingPrefix + "helm",
		"all tests skipped": goTestEvents("TestA", "skip", "needs root") + packagePasses,
		"one test lacks a tool": goTestEvents("TestA", "pass", "fine") +
			goTestEvents("TestB", "skip", need.MissingPrefix+"kcat"),
	} {
		t.Run(name, func(t *testing.T) {
			r, _ := newGate(t, gateRow("a", "true"), gateRow("b", "test -e out/fixed && exit; "+command))
			r.expect("--gate --jobs 1", exitFailed, `^The gate has not passed.*: \[b\]\n\z`)
			r.sh("touch out/fixed")
			r.expect("--gate", 0, "1 of 2$", "^The gate has passed")
			r.expectRuns("a b b")
		})
	}
}

func TestGateDoesNotPassWithRowsThatNeverStarted(t *testing.T) {
	a := gateRow("a", "true")
	a.Needs = []*table.Tool{{Name: "root", Probe: "false", Machine: true}}
	r, _ := newGate(t, a)
	r.expect("--gate", exitFailed, "^a not run", "^The gate has not passed")
	r.rows = []table.Check{gateRow("a", "true")}
	r.expect("--gate --for 1ns", exitFailed, "before the time was up: 1$", "^The gate has not passed")
	r.build = "false"
	r.expect("--gate", exitFailed, "^The gate has not passed")
	r.expectRuns("")
}

func TestGateResumesAfterAnInterruption(t *testing.T) {
	r, _ := newGate(t, gateRow("a", "true"), gateRow("b", "test -e pid && exit; "+hangs))
	r.sh("echo /pid >>.gitignore")
	r.commit()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var out strings.Builder
	r.out = &out
	code := make(chan int, 1)
	go func() { code <- r.main(ctx, []string{"--gate", "--jobs", "1"}, io.Discard) }()
	r.awaitHang()
	interrupt()
	if got := <-code; got != exitInterrupted || strings.Contains(out.String(), "The gate has passed") {
		t.Errorf("exit code %d\n%s", got, &out)
	}
	r.expect("--gate", 0, "1 of 2$", "^The gate has passed")
	r.expectRuns("a b b")
}

func TestGateStopsIfTheTreeChanges(t *testing.T) {
	for reason, change := range map[string]string{
		"uncommitted changes": "touch new; false",
		"commit has changed": "git -c user.name=test -c user.email=test@example.invalid -c commit.gpgsign=false " +
			"commit -q --no-verify --allow-empty -m other",
	} {
		r, _ := newGate(t, gateRow("changes", change), gateRow("reverts", "rm -f new"))
		r.expect("--gate --jobs 1", exitFailed, "the gate has stopped: .*"+reason)
		r.expectRuns("changes")
		if passes := r.gateLog().read(); len(passes) > 0 {
			t.Errorf("%s: the gate has recorded %v", reason, passes)
		}
	}
}

// The sum is an upper bound, because two rows usually run at the same time.
func TestGateTakesUnderThreeHours(t *testing.T) {
	const compilation = 15 * time.Minute // with empty caches
	passes := passLog{root: "../..", file: passLogFile}.read()
	var sum time.Duration
	for _, c := range table.All() {
		if last, recorded := passes[c.Name]; c.Gate && recorded {
			sum += last.wall
		} else if c.Gate {
			sum += c.Takes
		}
	}
	if t.Logf("the rows of the gate take %v", sum); sum == 0 || compilation+sum >= 3*time.Hour {
		t.Errorf("the gate takes %v according to %s; shorten a row, or remove one from table/gate.go",
			compilation+sum, passLogFile)
	}
}
