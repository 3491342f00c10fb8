package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"odradek/internal/checks/table"
	"odradek/internal/testkit/need"
)

// repository is a Git repository with a table of its own.
type repository struct {
	*runner
	t *testing.T
}

func newRepository(t *testing.T, rows ...table.Check) *repository {
	need.Tool(t, "bash")
	need.Tool(t, "git")
	t.Setenv("TMPDIR", t.TempDir()) // for the output of failed rows
	r := &repository{t: t, runner: &runner{root: t.TempDir(), rows: rows, build: `echo binary >"$ODRADEK"`, cores: 2,
		timeout: time.Minute, maxSilence: time.Minute}}
	r.sh("git init -q && mkdir -p internal/checks && touch " + passLogFile)
	r.commit()
	return r
}

func (r *repository) sh(command string) string {
	r.t.Helper()
	cmd := exec.Command("bash", "-c", command)
	cmd.Dir = r.root
	out, err := cmd.CombinedOutput()
	if err != nil {
		r.t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (r *repository) commit() string {
	r.t.Helper()
	return r.sh("git add -A && git -c user.name=test -c user.email=test@example.invalid -c commit.gpgsign=false " +
		"commit -q --no-verify --allow-empty -m test && git rev-parse --short=12 HEAD")
}

// expect runs the program, and checks its exit code and that its output matches each pattern.
func (r *repository) expect(args string, code int, patterns ...string) string {
	r.t.Helper()
	var out strings.Builder
	r.out = &out
	if got := r.main(r.t.Context(), strings.Fields(args), &out); got != code {
		r.t.Errorf("%q: exit code %d, want %d\n%s", args, got, code, &out)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?ms)" + pattern).MatchString(out.String()) {
			r.t.Errorf("%q: the output does not match %q\n%s", args, pattern, &out)
		}
	}
	return out.String()
}

func (r *repository) recorded() string { return r.sh("cut -f 1,2 " + passLogFile) }

func row(name string, tier table.Tier, command string) table.Check {
	return table.Check{Name: name, Tier: tier, Command: command}
}

// goTestEvents is a command that prints the events of a test with one message.
func goTestEvents(test, action, text string) string {
	return fmt.Sprintf(`echo '{"Action":"output","Package":"p","Test":%q,"Output":"    a_test.go:1: %s\n"}'; `+
		`echo '{"Action":%q,"Package":"p","Test":%[1]q}'; `, test, text, action)
}

func TestTiersAndEnvironment(t *testing.T) {
	quick := row("quick", table.Default, `test -s "$ODRADEK" && test -d "$SCRATCH" && test $CORES = 2`)
	quick.Quick, quick.Features = true, []string{"a", "b"}
	r := newRepository(t, quick, row("short", table.Default, `test $ODRADEK_LONG = 0`),
		row("long", table.Long, `test $ODRADEK_LONG = 1 && [[ $GOFLAGS = *-count=1 ]]`),
		row("full", table.Full, `test $CGO_ENABLED$ODRADEK_LONG$ODRADEK_SHORT = 000`),
		row("manual", table.Manual, "false"))
	r.expect("", 0, "^quick +ok", "^short +ok", "--all adds", `^2 passed, 0 failed, 0 skipped\n\z`)
	r.expect("--all", 0, "^short +ok", "^full +ok", "^3 passed")
	r.expect("--rest", 0, "^full +ok", "^1 passed")
	r.expect("--rest --list", 0, `\Afull\tall\t[^\n]*\n\z`)
	r.expect("--quick", 0, "^quick +ok", "^1 passed")
	r.expect("--long", 0, "^long +ok", "^1 passed")
	r.expect("manual short short", exitFailed, "^1 passed, 1 failed")
	r.expect("--list", 0, "^quick\tdefault\ta,b\ttest -s", "^manual\tmanual\t\tfalse$")
	r.expect("--help", 0, "^Usage")
	for _, args := range []string{"nonesuch", "--nonesuch", "--quick --long", "--long short", "--for 1m",
		"--long --for soon", "--long --record", "--jobs -1", "--all --rest", "--all --affected", "--since HEAD"} {
		r.expect(args, exitUsage, "^scripts/test: ")
	}
	r.build = "echo syntax error; false"
	r.expect("", exitFailed, "syntax error", `^0 passed, 1 failed, 0 skipped\n\z`)
}

func TestDefaultTierCompilesLikeAPlainBuild(t *testing.T) {
	t.Setenv("GOFLAGS", "")
	t.Setenv("CGO_ENABLED", "")
	newRepository(t, row("a", table.Default, `test "$GOFLAGS,$CGO_ENABLED" = -buildvcs=false,`)).expect("", 0)
}

// The row ends only when the runner has reported its progress.
func TestProgress(t *testing.T) {
	r := newRepository(t, row("a", table.Default, goTestEvents("TestA", "pass", "fine")+
		strings.Repeat(`echo '{"Action":"pass","Package":"p"}'; `, 2)+
		"until grep -q 'running: a .*(2 packages done)' report; do sleep 0.01; done"))
	report, err := os.Create(filepath.Join(r.root, "report"))
	if err != nil {
		t.Fatal(err)
	}
	defer report.Close()
	r.out, r.maxSilence = report, 20*time.Millisecond
	if code := r.main(t.Context(), nil, report); code != 0 {
		t.Errorf("exit code %d\n%s", code, r.sh("tail report"))
	}
}

func TestAffectedRows(t *testing.T) {
	disk, quotas := row("disk", table.Long, "true"), row("quotas", table.Long, "true")
	disk.Features, quotas.Features = []string{"power-loss"}, []string{"quotas"}
	r := newRepository(t, disk, quotas)
	r.sh("mkdir -p internal/compat disk/store core/security/quota && echo '" + r.commit() + "\t1' >" + releasesFile)
	r.expect("--affected", 0, "affect no long row")
	r.sh("echo code >disk/store/a.go")
	r.expect("--long --affected", 0, "^disk +ok", "^1 passed")
	r.commit()
	r.expect("--affected", 0, "^disk +ok", "^1 passed")
	r.expect("--affected --since HEAD", 0, "affect no long row")
	r.sh("git mv disk/store/a.go core/security/quota")
	r.expect("--affected --since HEAD", 0, "^2 passed")
	r.expect("--affected --since nonesuch", exitUsage, "needs a Git clone with the commit nonesuch", "--unshallow")
}

func TestFailedRowKeepsItsOutputAndRunsOnce(t *testing.T) {
	r := newRepository(t, row("bad", table.Default, "echo run >>runs; seq 1000; "+
		goTestEvents("TestA", "pass", "fine")+goTestEvents("TestB", "fail", "lost a record")+"false | cat"))
	out := r.expect("", exitFailed, "lost a record", "repeat it with: scripts/test bad$", "^1 passed, 1 failed")
	_, log, _ := strings.Cut(out, "whole output: ")
	whole, err := os.ReadFile(strings.Fields(log + " missing")[0])
	if err != nil || !strings.HasPrefix(string(whole), "1\n2\n") || strings.Contains(out, "fine") {
		t.Errorf("%v; the file has %.20q, and the report is:\n%s", err, whole, out)
	}
	if runs := r.sh("cat runs"); runs != "run" {
		t.Errorf("the row ran more than once: %q", runs)
	}
}

func TestRowFailsDespiteItsExitCode(t *testing.T) {
	dropped := row("dropped", table.Default, goTestEvents("TestA", "skip", need.LongReason))
	dropped.Tests = []string{"TestA"}
	r := newRepository(t, dropped, row("hidden", table.Default, goTestEvents("TestB", "fail", "wrong")))
	r.expect("", exitFailed, "must run these tests, but did not: TestA", "^0 passed, 2 failed, 1 skipped")
}

func TestRowThatSkipsItsWorkIsNotRecorded(t *testing.T) {
	const packagePasses = `echo '{"Action":"pass","Package":"p"}'`
	r := newRepository(t, row("no-tests", table.Long, packagePasses),
		row("all-skipped", table.Long, goTestEvents("TestA", "skip", "needs root")+packagePasses),
		row("step-skipped", table.Long, "echo "+need.MissingPrefix+"helm"))
	r.expect("--long", exitFailed, "go test ran no test", "^TestA not run: needs root", "^all-skipped +not run",
		"^a step not run: .*helm")
	if got := r.recorded(); got != "" {
		t.Errorf("recorded %q", got)
	}
}

func TestTemporaryDirectoryWithASpaceIsRejected(t *testing.T) {
	r := newRepository(t, row("a", table.Default, "true"))
	t.Setenv("TMPDIR", r.sh(`mkdir "$TMPDIR/a b" && echo "$TMPDIR/a b"`))
	r.expect("", exitFailed, "set TMPDIR to another directory")
}

func TestRelativeTemporaryDirectory(t *testing.T) {
	r := newRepository(t, row("a", table.Default, `cd internal && test -s $ODRADEK && test -d $TMPDIR`))
	r.sh("mkdir relative")
	t.Chdir(r.root)
	t.Setenv("TMPDIR", "relative")
	r.expect("", 0)
}

func TestSlowTestCountsAsSkippedUnlessARowRunsIt(t *testing.T) {
	r := newRepository(t, row("full", table.Full, goTestEvents("TestB", "pass", "fine")),
		row("short", table.Default, goTestEvents("TestA", "pass", "fine")+
			goTestEvents("TestB", "skip", need.SlowReason)))
	r.expect("short", 0, "^Slow tests, which scripts/test --all runs: 1$", "^1 passed, 0 failed, 1 skipped")
	r.expect("--all", 0, "^2 passed, 0 failed, 0 skipped")
}

func TestStalledDownloadTimesOut(t *testing.T) {
	r := newRepository(t, row("a", table.Manual, "true"))
	r.download, r.timeout = "exec sleep 600", 50*time.Millisecond
	r.expect("a", exitFailed, "^FAILED: download-modules.*timed out", "^0 passed, 1 failed")
}

func TestMissingPrerequisites(t *testing.T) {
	tool := &table.Tool{Name: "kcat", Probe: "echo probe >>probes; false", Install: "get kcat"}
	a, b, c := row("a", table.Default, "false"), row("b", table.Default, "false"), row("c", table.Default, "false")
	a.Needs, b.Needs = []*table.Tool{tool}, []*table.Tool{tool}
	c.Needs = []*table.Tool{{Name: "root", Probe: "false", Machine: true}}
	r := newRepository(t, a, b, c, row("d", table.Default, "echo helm is missing; exit 3"))
	r.expect("", 0, "^a not run: .*kcat; get it with: get kcat", "^d not run: helm is missing", "0 failed, 4 skipped")
	if probes := r.sh("cat probes"); probes != "probe" {
		t.Errorf("the probe ran more than once: %q", probes)
	}
	r.strict = true
	r.expect("", exitFailed, "^c not run", "^0 passed, 3 failed, 1 skipped")
}

func TestLongRowsTakeTurns(t *testing.T) {
	r := newRepository(t, row("a", table.Long, "true"), row("b", table.Long, "true"), row("bad", table.Long, "false"),
		row("partial", table.Long, goTestEvents("TestA", "skip", need.MissingPrefix+"kcat")))
	first := r.commit()
	r.expect("b", 0)
	second := r.commit()
	r.expect("a", 0)
	if got, want := r.recorded(), "a\t"+second+"\nb\t"+first; got != want {
		t.Errorf("recorded %q, want %q", got, want)
	}
	r.expect("--long --jobs 1", exitFailed, "^bad +FAIL.*^partial +ok.*^b +ok.*^a +ok")
	if got, want := r.recorded(), "a\t"+second+"\nb\t"+second; got != want {
		t.Errorf("recorded %q, want %q", got, want)
	}
}

func TestTimeLimitStartsNoFurtherRow(t *testing.T) {
	r := newRepository(t, row("a", table.Long, "sleep 1"), row("b", table.Long, "false"))
	r.expect("--long --jobs 1 --for 1s", 0, "before the time was up: [12]$")
}

func TestOnlyCleanTreesAreRecorded(t *testing.T) {
	r := newRepository(t, row("edits", table.Long, "touch new"), row("restores", table.Long, "rm new"),
		row(goTestRow, table.Default, "test ! -e fail"))
	r.expect("edits", 0, "edits is not recorded: the tree has uncommitted changes")
	r.expect("restores", 0, "restores is not recorded")
	r.expect("", 0)
	if got := r.recorded(); got != "" {
		t.Errorf("recorded %q", got)
	}
	commit := r.commit()
	r.expect("--record", 0)
	r.expect("--record go-test", 0)
	r.sh("touch fail")
	r.commit()
	r.expect("--record", exitFailed, "not recorded")
	if got, want := r.recorded(), "default\t"+commit+"\ngo-test\t"+commit; got != want {
		t.Errorf("recorded %q, want %q", got, want)
	}
}

// hangs starts a grandchild that writes its process id and then waits.
const hangs = `bash -c 'echo $$ >pid.part && mv pid.part pid && exec sleep 600' & wait`

func TestInterruptEndsAllProcesses(t *testing.T) {
	r := newRepository(t, row("bad", table.Default, "false"), row("hangs", table.Default, hangs))
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var out strings.Builder
	r.out = &out
	code := make(chan int, 1)
	go func() { code <- r.main(ctx, []string{"--jobs", "1"}, &out) }()
	pid := r.awaitHang()
	interrupt()
	if got := <-code; got != exitInterrupted || !strings.Contains(out.String(), "repeat it with: scripts/test bad") {
		t.Errorf("exit code %d\n%s", got, &out)
	}
	r.awaitEnd(pid)
}

// A runner that is killed runs no code, and only its end of the pipe closes.
func TestClosedPipeEndsAllProcesses(t *testing.T) {
	r := newRepository(t)
	for _, command := range []string{hangs, "trap '' TERM; " + hangs} {
		r.sh("rm -f pid")
		cmd := r.shell(t.Context(), command)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		watcher, alive, err := watch(cmd.Process.Pid, time.Second)
		if err != nil {
			t.Fatal(err)
		}
		pid := r.awaitHang()
		_ = alive.Close()
		r.awaitEnd(pid)
		_, _ = cmd.Wait(), watcher.Wait()
	}
}

// awaitHang returns the process id that the command hangs writes.
func (r *repository) awaitHang() (pid int) {
	need.Eventually(r.t, "the row starts", func() bool {
		text, _ := os.ReadFile(filepath.Join(r.root, "pid"))
		pid, _ = strconv.Atoi(strings.TrimSpace(string(text)))
		return pid > 0
	})
	return pid
}

func (r *repository) awaitEnd(pid int) {
	need.Eventually(r.t, "the row's processes end", func() bool {
		state, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		return syscall.Kill(pid, 0) != nil || strings.Contains(string(state), ") Z ")
	})
}

func TestTimeout(t *testing.T) {
	r := newRepository(t)
	r.dir, r.timeout = t.TempDir(), 50*time.Millisecond
	r.env = os.Environ()
	res := r.execute(t.Context(), row("hangs", table.Default, "exec sleep 600"))
	if res.status != statusFailed || res.reason != "timed out after 50ms" {
		t.Errorf("status %q, reason %q", res.status, res.reason)
	}
}
