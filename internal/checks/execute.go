package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"odradek/internal/checks/need"
	"odradek/internal/checks/table"
)

type status string

const (
	statusOK     status = "ok"
	statusFailed status = "FAIL"
	statusNotRun status = "not run"
)

// result is the outcome of one check (one row of the table in package table).
type result struct {
	check     table.Check
	status    status
	reason    string // why the row failed or did not run
	log       string // the file with the whole output of a failed row
	wall, cpu time.Duration
	output    *output
}

// complete reports whether the check passed, did not skip all its tests, and skipped nothing because of a missing tool.
func (res *result) complete() bool {
	return res.status == statusOK && !res.output.lacksTool() && !res.output.passedNoTest()
}

// killDelay is how long a command may clean up after SIGTERM.
const killDelay = time.Minute

// environment returns the variables of every command.
func environment(root, binary string, uncached bool) []string {
	// With -trimpath, all checkouts share the build cache, including the copies used for mutation testing. Releases are
	// built without cgo, so the tests are too.
	flags := strings.TrimSpace(os.Getenv("GOFLAGS") + " -trimpath -buildvcs=false")
	if uncached {
		flags += " -count=1"
	}
	path := os.Getenv("PATH")
	installed, _ := filepath.Abs(filepath.Join(root, ".clients"))
	for _, dir := range table.ProgramDirs() {
		path += string(os.PathListSeparator) + filepath.Join(installed, dir, "bin")
	}
	return append(os.Environ(), "GOFLAGS="+flags, "CGO_ENABLED=0", "ODRADEK="+binary, "PATH="+path)
}

// execute runs one check. It never retries.
func (r *runner) execute(ctx context.Context, c table.Check) *result {
	res := &result{check: c, status: statusOK, output: &output{}}
	for _, tool := range c.Needs {
		if reason := r.probe(ctx, tool); reason != "" {
			res.status, res.reason = r.missingStatus(tool.Machine), reason
			return res
		}
	}
	base := filepath.Join(r.dir, c.Name)
	raw, log, scratch := base+".raw", base+".log", base+".scratch"
	err := r.runCommand(ctx, res, raw, scratch)
	if readErr := decodeOutput(res, raw, log); err == nil {
		err = readErr
	}
	r.judge(res, err)
	if res.status == statusFailed && ctx.Err() == nil {
		res.log = log
		_ = os.Remove(scratch) // fails, and keeps the directory, if it is not empty
		return res
	}
	_, _ = os.Remove(log), os.RemoveAll(scratch)
	return res
}

// decodeOutput sets the output of the result, and replaces the file raw with the readable file log.
func decodeOutput(res *result, raw, log string) error {
	defer os.Remove(raw)
	in, err := os.Open(raw)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.Create(log)
	if err != nil {
		return err
	}
	res.output, err = readOutput(in, out)
	return errors.Join(err, out.Close())
}

// judge sets the status of a check whose command has returned err.
func (r *runner) judge(res *result, err error) {
	o := res.output
	exit, exited := errors.AsType[*exec.ExitError](err)
	switch absent := o.missingTests(res.check.Tests); {
	case exited && exit.ExitCode() == exitMissing && o.failed == 0:
		res.status, res.reason = r.missingStatus(false), o.lastLine
	case err != nil:
		res.status, res.reason = statusFailed, err.Error()
	case o.failed > 0:
		res.status, res.reason = statusFailed, "a test failed, although the command succeeded"
	case len(absent) > 0:
		res.status, res.reason = statusFailed, "the row must run these tests, but did not: "+strings.Join(absent, ", ")
	case o.passedNoTest() && len(o.skips) == 0:
		res.status, res.reason = statusFailed, "go test ran no test; check the row's pattern and your GOFLAGS"
	}
}

func (r *runner) missingStatus(machine bool) status {
	if r.strict && !machine {
		return statusFailed
	}
	return statusNotRun
}

// watchRunner precedes the command of each check. It starts a process that terminates the check's process group when
// descriptor 3 reaches its end, which happens even if the runner is killed.
const watchRunner = "( (read -ru 3; kill 0) & ) </dev/null >/dev/null 2>&1; exec 3<&-; "

func (r *runner) runCommand(ctx context.Context, res *result, log, scratch string) error {
	if res.check.Tier != table.Manual {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.timeout)
		defer cancel()
	}
	file, err := os.Create(log)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := os.Mkdir(scratch, 0o755); err != nil {
		return err
	}
	watched, alive, err := os.Pipe()
	if err != nil {
		return err
	}
	defer watched.Close()
	defer alive.Close()
	cmd := r.shell(ctx, watchRunner+res.check.Command)
	cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = file, file, []*os.File{watched}
	cmd.Env = append(cmd.Env, "SCRATCH="+scratch, need.LongVariable+"=0")
	if res.check.Tier == table.Long { // a cached result would be recorded as a new pass
		cmd.Env = append(cmd.Env, need.LongVariable+"=1", "GOFLAGS="+lookupEnv(r.env, "GOFLAGS")+" -count=1")
	}
	start := time.Now()
	err = cmd.Run()
	if res.wall = time.Since(start); cmd.ProcessState != nil {
		res.cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		killProcessGroup(cmd.Process.Pid, ctx.Err() != nil)
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("timed out after %v", r.timeout)
	}
	return err
}

// shell prepares a command in its own process group, because go test does not pass signals on.
func (r *runner) shell(ctx context.Context, command string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", command)
	cmd.Dir, cmd.Env, cmd.WaitDelay = r.root, slices.Clone(r.env), killDelay
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	return cmd
}

// killProcessGroup kills what a command has left running. Processes that have received SIGTERM get time to clean up
// first.
func killProcessGroup(group int, terminated bool) {
	for deadline := time.Now().Add(killDelay); terminated && time.Now().Before(deadline); {
		if syscall.Kill(-group, 0) != nil {
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
	_ = syscall.Kill(-group, syscall.SIGKILL)
}

// probe returns why a tool is missing, or "" if it is available. Each probe runs once.
func (r *runner) probe(ctx context.Context, tool *table.Tool) string {
	r.probeMu.Lock()
	defer r.probeMu.Unlock()
	reason, known := r.probed[tool]
	if known {
		return reason
	}
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	announce := time.AfterFunc(10*time.Second, func() { fmt.Fprintf(r.out, "Preparing %s...\n", tool.Name) })
	defer announce.Stop()
	if out, err := r.shell(ctx, tool.Probe).CombinedOutput(); err != nil {
		reason = fmt.Sprintf("%s%s; get it with: %s", need.MissingPrefix, tool.Name, tool.Install)
		if detail := lastLine(string(out)); detail != "" {
			reason += " (" + detail + ")"
		}
	}
	r.probed[tool] = reason
	return reason
}

// lookupEnv returns the last value of a variable in an environment.
func lookupEnv(env []string, name string) (value string) {
	for _, entry := range env {
		if v, ok := strings.CutPrefix(entry, name+"="); ok {
			value = v
		}
	}
	return value
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndexByte(text, '\n')+1:]
}
