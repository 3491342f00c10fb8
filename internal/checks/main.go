// Command checks runs the project's checks. Each check is a row of the table in package table. Start it with
// scripts/test, from the root of the repository.
//
// See design record 80.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"time"

	"odradek/internal/checks/table"
	"odradek/internal/testkit/need"
)

// Exit codes. A check's command exits with exitMissing if a prerequisite is missing.
const (
	exitFailed      = 1
	exitUsage       = 2
	exitMissing     = 3
	exitInterrupted = 130
)

const usage = `Usage:
  scripts/test                      run the short tests, a few seeds and a real cluster; needs only Go
  scripts/test --all                also run lint, third-party clients and the safety rows, as CI does
  scripts/test --rest               run only what --all adds
  scripts/test --gate               run the long rows that a release needs, on one commit;
                                    run it again to resume
  scripts/test --long               run the long rows, least recently passed first
  scripts/test --affected           run the long rows whose features have changed
  scripts/test --quick              run lint, the architecture rules and go test ./...
  scripts/test NAME...              run these rows
  scripts/test --list               print the name, tier, features and command of each row,
                                    or of the rows that the other arguments select

Flags:
  --since COMMIT   with --affected: compare with this commit instead of the latest release
  --for DURATION   start no further row after this time
  --jobs N         run at most N rows at the same time
  --record         ignore cached test results, and record the time of the default run, or of
                   go-test alone, in ` + passLogFile + `

Exit codes: 0 no row failed, 1 a row failed or the gate has not passed, 2 invalid arguments,
130 interrupted.
`

type options struct {
	quick, all, rest, long bool
	affected, gate         bool
	list, record           bool
	since                  string
	budget                 time.Duration
	jobs                   int
	names                  []string
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP,
		syscall.SIGQUIT, syscall.SIGPIPE)
	silence := context.AfterFunc(ctx, func() {
		fmt.Fprintf(os.Stderr, "Stopping the running rows, which can take up to %v.\n", 2*killDelay)
	})
	r := &runner{root: ".", rows: table.All(), cores: runtime.GOMAXPROCS(0),
		download: "go list -deps . >/dev/null", build: `go build -o "$ODRADEK" .`,
		strict: need.IsStrict(), timeout: 45 * time.Minute, maxSilence: 15 * time.Second, out: os.Stdout}
	code := r.main(ctx, os.Args[1:], os.Stderr)
	silence()
	stop()
	os.Exit(code)
}

// main returns the exit code.
func (r *runner) main(ctx context.Context, args []string, stderr io.Writer) int {
	o, err := parseOptions(args)
	var rows []table.Check
	if err == nil {
		rows, err = selectRows(r.rows, o, func() map[string]int { return r.record().commitsSincePass() })
	}
	if err == nil && o.affected {
		rows, err = r.keepAffected(rows, o.since)
	}
	switch {
	case errors.Is(err, flag.ErrHelp):
		fmt.Fprint(r.out, usage)
		return 0
	case err != nil:
		fmt.Fprintf(stderr, "scripts/test: %v\nRun scripts/test --help for the usage.\n", err)
		return exitUsage
	case o.list:
		for _, c := range rows {
			fmt.Fprintf(r.out, "%s\t%s\t%s\t%s\n", c.Name, c.Tier, strings.Join(c.Features, ","), c.Command)
		}
		return 0
	case o.affected && len(rows) == 0:
		fmt.Fprintln(r.out, "The changes affect no long row.")
		return 0
	}
	var passed bool
	if o.gate {
		passed, err = r.runGate(ctx, rows, o)
	} else {
		passed, err = r.run(ctx, rows, o, func(*result) {})
	}
	switch {
	case ctx.Err() != nil:
		return exitInterrupted
	case err != nil:
		fmt.Fprintln(stderr, "scripts/test:", err)
		return exitFailed
	case !passed:
		return exitFailed
	}
	return 0
}

// parseOptions accepts flags before and after the names of rows.
func parseOptions(args []string) (o options, err error) {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.BoolVar(&o.quick, "quick", false, "")
	flags.BoolVar(&o.all, "all", false, "")
	flags.BoolVar(&o.rest, "rest", false, "")
	flags.BoolVar(&o.affected, "affected", false, "")
	flags.StringVar(&o.since, "since", "", "")
	flags.BoolVar(&o.gate, "gate", false, "")
	flags.BoolVar(&o.long, "long", false, "")
	flags.BoolVar(&o.list, "list", false, "")
	flags.BoolVar(&o.record, "record", false, "")
	flags.DurationVar(&o.budget, "for", 0, "")
	flags.IntVar(&o.jobs, "jobs", 0, "")
	for ; ; args = args[1:] {
		if err := flags.Parse(args); err != nil {
			return o, err
		}
		if args = flags.Args(); len(args) == 0 {
			o.long = o.long || o.affected
			return o, o.validate()
		}
		o.names = append(o.names, args[0])
	}
}

// selections counts the arguments that select rows. Without any, the default tier runs.
func (o options) selections() (n int) {
	for _, set := range []bool{o.quick, o.all, o.rest, o.gate, o.long, len(o.names) > 0} {
		if set {
			n++
		}
	}
	return n
}

func (o options) validate() error {
	switch {
	case o.selections() > 1:
		return errors.New("use only one of --quick, --all, --rest, --gate, --long or --affected, and the names of rows")
	case o.since != "" && !o.affected:
		return errors.New("--since needs --affected")
	case o.budget < 0 || o.jobs < 0:
		return errors.New("--for and --jobs must not be negative")
	case o.budget > 0 && !o.long && !o.gate && len(o.names) == 0:
		return errors.New("--for needs --long, --gate or the names of rows, because the other runs must be complete")
	case o.record && (o.list || o.selections() > 0) && strings.Join(o.names, " ") != goTestRow:
		return errors.New("--record applies to the default run and to go-test; long rows are always recorded")
	}
	return nil
}
