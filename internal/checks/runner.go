package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"odradek/internal/checks/table"
)

// The names under which passLogFile records a whole test run.
const (
	defaultRun = "default"
	goTestRow  = "go-test"
)

// downloadStep is separate from the build, so that a stalled module proxy shows in the progress and has a time limit.
const downloadStep = "download-modules"

// runner runs checks, which are the rows of the table in package table.
type runner struct {
	root     string
	rows     []table.Check
	download string // the command that downloads the modules of the binary
	build    string // the command that writes $ODRADEK
	cores    int
	strict   bool          // a missing tool fails the check instead of skipping it
	timeout  time.Duration // the time limit of each check that is not manual
	out      io.Writer

	maxSilence time.Duration
	progress   progress // wraps out during a run

	// Set before the first row starts.
	dir string // holds the binary, and each check's output and scratch directory
	env []string

	// Guarded by probeMu, which also keeps two probes from downloading into one directory.
	probeMu sync.Mutex
	probed  map[*table.Tool]string // why each tool is missing; empty if it is available
}

func (r *runner) record() passLog { return passLog{root: r.root, file: passLogFile} }

// run builds the binary, runs the checks and prints the report. It reports whether no check has failed. It passes each
// result to done on the caller's goroutine, until ctx ends.
func (r *runner) run(ctx context.Context, rows []table.Check, o options, done func(*result)) (passed bool, err error) {
	temp, err := filepath.Abs(os.TempDir()) // commands change their directory
	if err != nil {
		return false, err
	}
	r.dir, err = os.MkdirTemp(temp, "odradek-checks-")
	if err != nil {
		return false, err
	}
	defer r.cleanUp()
	if strings.ContainsAny(r.dir, " \t\n*?[") { // the commands do not quote $ODRADEK and $SCRATCH
		return false, fmt.Errorf("the path %q contains a space or a wildcard; set TMPDIR to another directory", r.dir)
	}
	r.env, r.probed = r.environment(rows, o.record), map[*table.Tool]string{}
	start, startCPU, before := time.Now(), childrenCPU(), r.record().treeState()
	defer r.progress.start(r.out, r.maxSilence)()
	report := &report{out: &r.progress}
	if o.selections() == 0 {
		report.nextTier = whatAllAdds
	}
	if !r.compile(ctx, rows, report) && ctx.Err() == nil {
		return report.finish(), nil
	}
	report.notStarted = r.runRows(ctx, rows, o, func(res *result) {
		report.add(res)
		if res.check.Tier == table.Long && res.complete() {
			r.recordPass(res.check.Name, before, res.wall)
		}
		done(res)
	})
	if ctx.Err() != nil {
		report.interrupted()
		return false, nil
	}
	if o.record && !slices.ContainsFunc(report.results, func(res *result) bool { return !res.complete() }) {
		r.recordPass(append(o.names, defaultRun)[0], before, time.Since(start))
	} else if o.record {
		fmt.Fprintln(&r.progress, "  not recorded, because a row failed or lacked a prerequisite")
	}
	report.wall, report.cpu = time.Since(start), childrenCPU()-startCPU
	return report.finish(), nil
}

// compile builds the binary and then the other packages that the rows need. It reports whether the rows can run, for
// which the binary is enough.
func (r *runner) compile(ctx context.Context, rows []table.Check, report *report) bool {
	required := []table.Check{{Name: downloadStep, Command: r.download}, {Name: "build", Command: r.build}}
	for i, step := range slices.Concat(required, table.Builds(rows)) {
		switch res := r.execute(ctx, step); {
		case ctx.Err() != nil:
			return false
		case res.status != statusFailed: // the rows report a missing prerequisite themselves
			report.printRow(res)
		default:
			if report.add(res); i < len(required) {
				return false
			}
		}
	}
	return true
}

// childrenCPU returns the CPU time of all commands that have ended.
func childrenCPU() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_CHILDREN, &usage) // cannot fail with these arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// runRows runs the checks, and calls done on the caller's goroutine as each one finishes. It returns the number of
// checks that were not started because the time budget ran out or the run was interrupted.
func (r *runner) runRows(ctx context.Context, rows []table.Check, o options, done func(*result)) int {
	s := &scheduler{cores: r.cores, jobs: o.jobs, waiting: slices.Clone(rows)}
	if s.jobs == 0 {
		// Long checks run many processes each, and some fail if they get too little CPU time.
		if s.jobs = 2 * r.cores; slices.ContainsFunc(rows, func(c table.Check) bool { return c.Tier == table.Long }) {
			s.jobs = r.cores
		}
	}
	start, results := time.Now(), make(chan *result)
	for {
		for ctx.Err() == nil && (o.budget == 0 || time.Since(start) < o.budget) {
			c, ok := s.next()
			if !ok {
				break
			}
			go func() { results <- r.execute(ctx, c) }()
		}
		if len(s.running) == 0 {
			return len(s.waiting)
		}
		res := <-results // cannot block forever, because commands time out or are interrupted
		if s.finish(res.check.Name); ctx.Err() == nil {
			done(res)
		}
	}
}

// recordPass records a successful check, provided that the working tree was clean and at the same commit before and
// after the check.
func (r *runner) recordPass(name string, before treeState, wall time.Duration) {
	err := r.record().verifyUnchanged(before)
	if err == nil {
		err = r.record().update(name, before.commit, wall)
	}
	if err != nil {
		fmt.Fprintf(&r.progress, "  %s is not recorded: %v\n", name, err)
	}
}

// cleanUp removes the temporary files, except for those of failed checks.
func (r *runner) cleanUp() {
	_ = os.Remove(filepath.Join(r.dir, "odradek"))
	_ = os.Remove(r.dir) // fails if a failed check has left its output
}
