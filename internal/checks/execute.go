package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"odradek/internal/checks/table"
	"odradek/internal/testkit/need"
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

// complete reports whether the check passed, and skipped nothing because of a missing tool.
func (res *result) complete() bool { return res.status == statusOK && !res.output.lacksTool() }

// environment returns the variables of every command.
//
// It does not pass -trimpath, with which neither a plain go build nor the other modules would share compiled packages
// with the tests. Releases are built without cgo, so the tests are too. The exception is a run of only default rows,
// which reuses the plain build.
func (r *runner) environment(rows []table.Check, uncached bool) []string {
	env := os.Environ()
	if slices.ContainsFunc(rows, func(c table.Check) bool { return c.Tier != table.Default }) {
		env = append(env, "CGO_ENABLED=0")
	}
	if !filepath.IsAbs(os.TempDir()) {
		env = append(env, "TMPDIR="+filepath.Dir(r.dir))
	}
	flags := strings.TrimSpace(os.Getenv("GOFLAGS") + " -buildvcs=false")
	if uncached {
		flags += " -count=1"
	}
	installed, _ := filepath.Abs(filepath.Join(r.root, ".clients"))
	// .ci/install puts a language there only if the system's version is too old.
	path := filepath.Join(installed, "languages", "bin") + string(os.PathListSeparator) + os.Getenv("PATH")
	for _, dir := range table.ProgramDirs() {
		path += string(os.PathListSeparator) + filepath.Join(installed, dir, "bin")
	}
	return append(env, "GOFLAGS="+flags, "ODRADEK="+filepath.Join(r.dir, "odradek"), "PATH="+path,
		fmt.Sprint("CORES=", r.cores))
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
	defer r.progress.begin(c.Name, raw)()
	err := r.runCommand(ctx, res, raw, scratch)
	if readErr := decodeOutput(res, raw, log); readErr != nil {
		err = errors.Join(err, fmt.Errorf("cannot decode the output: %w", readErr))
		_, log = os.Remove(log), raw
	} else {
		_ = os.Remove(raw)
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

// decodeOutput sets the output of the result, and writes the file raw in readable form to the file log.
func decodeOutput(res *result, raw, log string) error {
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
	case o.passedNoTest():
		res.status, res.reason = statusNotRun, "all its tests were skipped"
	}
}

func (r *runner) missingStatus(machine bool) status {
	if r.strict && !machine {
		return statusFailed
	}
	return statusNotRun
}

func (r *runner) runCommand(ctx context.Context, res *result, log, scratch string) error {
	isBuild := res.check.Tier == "" && res.check.Name != downloadStep
	if !isBuild && res.check.Tier != table.Manual {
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
	cmd := r.shell(ctx, res.check.Command)
	cmd.Stdout, cmd.Stderr = file, file
	cmd.Env = append(cmd.Env, "SCRATCH="+scratch, need.LongVariable+"=0", need.ShortVariable+"=0")
	if isBuild { // a larger heap speeds up the compiler
		cmd.Env = append(cmd.Env, "GOGC="+cmp.Or(os.Getenv("GOGC"), "400"))
	}
	if res.check.Tier == table.Long { // a cached result would be recorded as a new pass
		cmd.Env = append(cmd.Env, need.LongVariable+"=1", "GOFLAGS="+lookupEnv(r.env, "GOFLAGS")+" -count=1")
	}
	start := time.Now()
	err = runWatched(cmd)
	if res.wall = time.Since(start); cmd.ProcessState != nil {
		res.cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		killProcessGroup(cmd.Process.Pid, ctx.Err() != nil)
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("timed out after %v", r.timeout)
	}
	return err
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
	defer r.progress.begin("preparing "+tool.Name, "")()
	var out strings.Builder
	cmd := r.shell(ctx, tool.Probe)
	if cmd.Stdout, cmd.Stderr = &out, &out; runWatched(cmd) != nil {
		reason = fmt.Sprintf("%s%s; get it with: %s", need.MissingPrefix, tool.Name, tool.Install)
		if detail := lastLine(out.String()); detail != "" {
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
