// Command compat checks that the programs, commands and configurations of the latest release keep working, and that the
// data of every release opens. It builds the releases in released.txt from the repository's history. scripts/compat
// runs it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Exit codes.
const (
	exitBroken = 1
	exitUsage  = 2
	exitAbsent = 3 // the history that it takes is not here
)

// finding is a promise that is broken.
type finding struct{ check, text string }

func (f finding) String() string { return f.check + ": " + f.text }

// run is what every check gets.
type run struct {
	repo            string // this one: its tools are used
	released, today *tree
	work            string // a folder of its own
	whole           bool   // no short form
	latest          bool   // the release is the latest one; of an earlier one, the checks only open the data
	mu              sync.Mutex
	found           []finding
}

func (r *run) broken(check, format string, args ...any) {
	f := finding{check, fmt.Sprintf(format, args...)}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Contains(r.found, f) {
		r.found = append(r.found, f)
	}
}

// check is one kind of promise.
type check struct {
	name string
	run  func(ctx context.Context, r *run) error
	// format is the data format that the check opens, also for earlier releases. It is empty for a check that compares
	// behavior or tests a rollback, which runs only with the latest release.
	format string
}

func (c *check) applies(r *run) bool { return r.latest || r.released.reads(c.format) }

var checks = []check{
	{"packages", checkPackages, ""}, {"examples", checkExamples, ""}, {"flags", checkFlags, ""},
	{"commands", checkCommands, ""}, {"node", checkNode, ""}, {"tier", checkTier, ""}, {"chart", checkChart, ""},
	{"data", checkData, "1"}, {"store", checkStore, "2"}, {"mirror", checkMirror, "3"}, {"journal", checkJournal, "4"},
	{"iceberg", checkIceberg, "6"}, {"recordings", checkRecordings, "1"},
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	args := os.Args[1:]
	do := compat
	if slices.Equal(args, []string{insideFlag}) {
		do = func(ctx context.Context, _ []string) error { return inside(ctx) }
	}
	err := do(ctx, args)
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, "compat:", err)
	code := exitBroken
	var usage usageError
	switch {
	case errors.As(err, &usage):
		code = exitUsage
	case errors.Is(err, errNoHistory):
		code = exitAbsent
	}
	os.Exit(code)
}

type usageError struct{ error }

var errBroken = errors.New("backward compatibility with a previous release is broken: fix the change or, if users " +
	"gain from it, add its upgrade step to CHANGELOG.md and the finding to internal/compat/corrections.txt")

func compat(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("compat", flag.ContinueOnError)
	whole := flags.Bool("whole", false, "run every shutdown scenario, and open the data of every earlier release")
	planted := flags.Bool("planted", false,
		"plant one incompatibility of each kind in a copy of the tree, and verify that it is detected")
	records := flags.Bool("record", false, "store flight recordings of the releases that have none in "+recordingsDir)
	only := flags.String("only", "", "run only this check: "+strings.Join(names(checks), ", "))
	commit := flags.String("release", "", "check this release instead of the latest")
	compile := flags.Bool("compile", false, "only compile the release")
	keep := flags.Bool("keep", false, "keep the working directory (programs, data and output) and print its path")
	if err := flags.Parse(args); err != nil {
		return usageError{err}
	}
	if *only != "" && !slices.Contains(names(checks), *only) {
		return usageError{fmt.Errorf("invalid -only %s: expected one of %s", *only, strings.Join(names(checks), ", "))}
	}
	work, err := os.MkdirTemp("", "compat")
	if err != nil {
		return err
	}
	if *keep {
		fmt.Println("working directory:", work)
	} else {
		defer os.RemoveAll(work)
	}
	repo, err := os.Getwd()
	if err != nil {
		return err
	}
	list, err := readReleases(filepath.Join(repo, "internal/compat/released.txt"))
	if err != nil {
		return err
	}
	latest := list[len(list)-1]
	if *commit != "" {
		list = slices.DeleteFunc(list, func(rel release) bool { return rel.commit != *commit })
		if len(list) == 0 {
			return usageError{fmt.Errorf("invalid -release %s: expected a commit in released.txt", *commit)}
		}
	}
	if *records {
		return recordAll(ctx, repo, work, list)
	}
	if *planted {
		return plantAll(ctx, repo, work, latest, *only)
	}
	if !*whole {
		list = list[len(list)-1:]
	}
	if *compile {
		return compileAll(ctx, repo, work, list)
	}
	return holdAll(ctx, repo, work, list, latest, *whole, *only)
}

// holdAll runs the checks against each released main.
func holdAll(ctx context.Context, repo, work string, list []release, latest release, whole bool, only string) error {
	known, err := readCorrections(filepath.Join(repo, "internal/compat/corrections.txt"))
	if err != nil {
		return err
	}
	today := &tree{name: "today's", dir: repo, out: filepath.Join(work, "today")}
	broken := false
	for _, rel := range list {
		released, err := extract(ctx, repo, rel, filepath.Join(work, rel.commit))
		if err != nil {
			return err
		}
		fmt.Println("release", rel.commit)
		found, err := hold(ctx, &run{repo: repo, released: released, today: today,
			work: filepath.Join(work, "run-"+rel.commit), whole: whole, latest: rel == latest}, only)
		for _, f := range known.without(found) {
			broken = true
			fmt.Printf("BROKEN since %s: %s\n", rel.commit, f)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", rel.commit, err)
		}
	}
	if broken {
		return errBroken
	}
	return nil
}

// hold runs the checks, or only one, and returns what they found. Most of the time of each goes by waiting, so they run side by side.
func hold(ctx context.Context, r *run, only string) ([]finding, error) {
	if err := os.MkdirAll(r.work, 0o755); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ended := make(chan error)
	running := 0
	for _, c := range checks {
		if only != "" && c.name != only || !c.applies(r) {
			continue
		}
		running++
		go func() {
			began := time.Now()
			err := c.run(ctx, r)
			if err != nil {
				cancel()
				err = fmt.Errorf("%s: %w", c.name, err)
			}
			fmt.Printf("%-10s %4.1fs\n", c.name, time.Since(began).Seconds())
			ended <- err
		}()
	}
	if running == 0 && !r.whole {
		return nil, usageError{fmt.Errorf("the check %s does not apply to this release", only)}
	}
	var failed error // the first: others may fail because of it
	for range running {
		if err := <-ended; failed == nil {
			failed = err
		}
	}
	slices.SortFunc(r.found, func(a, b finding) int { return strings.Compare(a.String(), b.String()) })
	return r.found, failed
}

func names(list []check) (out []string) {
	for _, c := range list {
		out = append(out, c.name)
	}
	return out
}
