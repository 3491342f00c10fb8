// Command properties is scripts/properties. It runs the generated tests of the module in its working directory.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"odradek/internal/testkit/generated"
)

const usage = `Usage: scripts/properties [--for DURATION] [--jobs N] [DIRECTORY...]

Runs every test that generates its cases: the property tests, the seeded concurrency tests and the
exhaustive searches. DIRECTORY selects those in or below it, such as disk or core/group.

Each test runs at least once. The tests then share the remaining time equally, with new random seeds.
The time does not include the compilation. A failure prints the command that repeats it.

Exit codes: 0 all tests have passed, 1 a test has failed, 2 no verdict.

`

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, ".", os.Args[1:], os.Stdout)
	stop()
	os.Exit(code)
}

// run returns the exit code.
func run(ctx context.Context, root string, args []string, out io.Writer) int {
	flags := flag.NewFlagSet("properties", flag.ContinueOnError)
	flags.SetOutput(out)
	flags.Usage = func() { fmt.Fprint(out, usage); flags.PrintDefaults() }
	duration := flags.Duration("for", time.Minute, "how long to run, such as 90s or 10m")
	jobs := flags.Int("jobs", runtime.GOMAXPROCS(0), "number of tests to run in parallel")
	var dirs []string
	for ; len(args) > 0; args = flags.Args()[min(1, flags.NArg()):] { // flags may follow a directory
		if err := flags.Parse(args); errors.Is(err, flag.ErrHelp) {
			return 0
		} else if err != nil {
			return 2
		}
		dirs = append(dirs, flags.Args()[:min(1, flags.NArg())]...)
	}
	s := &session{root: root, out: out}
	tests, err := selectTests(root, dirs)
	if *duration < 0 || *jobs < 1 {
		err = errors.New("--for must not be negative, and --jobs must be at least 1")
	}
	if err == nil {
		err = s.run(ctx, tests, *duration, *jobs)
	}
	if err != nil {
		fmt.Fprintln(out, "No verdict:", err)
	}
	switch {
	case s.count(failed) > 0:
		return 1
	case err != nil:
		return 2
	}
	return 0
}

func selectTests(root string, dirs []string) ([]generated.Test, error) {
	all, err := generated.Find(root)
	if err != nil || len(dirs) == 0 {
		return all, err
	}
	var selected []generated.Test
	for _, arg := range dirs {
		dir, found := path.Clean(strings.TrimSuffix(filepath.ToSlash(arg), "...")), false
		for _, t := range all {
			if dir != "." && !strings.HasPrefix(t.Dir+"/", dir+"/") {
				continue
			}
			if found = true; !slices.Contains(selected, t) {
				selected = append(selected, t)
			}
		}
		if !found {
			return nil, fmt.Errorf("%q has no generated test; name a directory relative to the root of the "+
				"repository, such as core/group", arg)
		}
	}
	return selected, nil
}
