// Package cli is `odradek sim`: one seed with its story, or a sweep over many.
package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/quantity"
	"odradek/sim"
	"odradek/sim/cli/shrink"
	"odradek/sim/scenario"
)

// UsageError is a command line that cannot be carried out.
type UsageError struct{ Err error }

func (e UsageError) Error() string { return e.Err.Error() }

// ExitCode is that of wrong usage.
func (e UsageError) ExitCode() int { return 2 }

// Failure ends the process with the code of an outcome: 20 crash, 21 liveness, 22 correctness.
type Failure struct {
	Outcome sim.Outcome
	Text    string
}

func (f Failure) Error() string { return f.Text }

// ExitCode is the outcome's.
func (f Failure) ExitCode() int { return int(f.Outcome) }

// flags of the command.
type flags struct {
	seed     uint64
	seeds    string
	jobs     int
	trace    string
	history  string
	pages    string
	edit     string
	blackBox bool
	judges   bool
	failOn   failOn
	shadow   bool
	coverage bool
	profile  string
	rate     string
	drawn    scenario.Profile // of the two
	save     saveFlags

	isFullBinary bool // the program also has the other commands of odradek

	length       time.Duration // of --for
	coverageFile string

	recordings []string         // that seeds vary, or that are judged
	rehearsal  string           // the file of a cluster that worlds are like
	release    scenario.Release // that is built in; nil: none
}

// again is the command that runs a seed of a sweep again.
func (f *flags) again(seed uint64) string {
	cmd := fmt.Sprintf("%s sim --seed %d", programName(os.Args[0]), seed)
	if f.drawn.Release != nil {
		cmd = fmt.Sprintf("scripts/releases --seed %d", seed)
	}
	for _, path := range f.recordings {
		cmd += " --recording " + quoted(path)
	}
	if f.rehearsal != "" {
		cmd += " --rehearsal " + quoted(f.rehearsal)
	} else if p := f.drawn.Of(seed); p.Name != scenario.Standard.Name && !p.NeedsRelease() && p.Like == nil {
		cmd += " --profile " + p.Name
	}
	if f.drawn.Rate != scenario.Standard.Rate {
		cmd += " --rate " + f.drawn.Rate
	}
	if f.blackBox {
		cmd += " --black-box"
	}
	if f.judges {
		cmd += " --judges"
	}
	if f.failOn == onGuarantee {
		cmd += " --fail-on guarantee"
	}
	return cmd
}

// goRunBinary matches the temporary and the cached binaries of go run.
var goRunBinary = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?:/go-build\d+/b\d+/exe|/[0-9a-f]{2}/[0-9a-f]+-d)/(odradek|planted)(?:\.exe)?$`)
})

// programName returns the shell words that start a binary again.
func programName(path string) string {
	if m := goRunBinary().FindStringSubmatch(filepath.ToSlash(path)); m != nil {
		return map[string]string{"odradek": "go run .", "planted": "go run ./sim/planted"}[m[1]]
	}
	return quoted(path)
}

// quoted is a path as a shell takes it.
func quoted(path string) string {
	if strings.Trim(path, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._/-") == "" {
		return path
	}
	return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'"
}

// choose reads what says of which kind the worlds are. Files behind --recording belong to it: a shell
// has made them of node-*.odr.
func (f *flags) choose(cmd *cobra.Command, args []string) (err error) {
	f.isFullBinary = cmd.Root().Name() != "sim"
	if err := f.failOn.check(); err != nil {
		return err
	}
	if len(f.recordings) == 0 {
		if err := cobra.NoArgs(cmd, args); err != nil {
			return err
		}
	} else if cmd.Flags().Changed("profile") {
		return UsageError{errors.New("--recording cannot be combined with --profile, because the recording " +
			"determines the scenario")}
	}
	f.recordings = append(f.recordings, args...)
	if cmd.Flags().Changed("for") && !cmd.Flags().Changed("profile") && len(f.recordings) == 0 {
		f.profile = scenario.All
	}
	if f.drawn, err = scenario.ParseProfile(f.profile, f.rate); err != nil {
		return UsageError{err}
	}
	if f.rehearsal != "" {
		if len(f.recordings) > 0 || cmd.Flags().Changed("profile") && f.drawn.Name != scenario.Rehearse {
			return UsageError{errors.New("--rehearsal cannot be combined with --profile or --recording, because the " +
				"rehearsal file determines the scenario")}
		}
		if f.drawn.Own, err = readRehearsal(f.rehearsal); err != nil {
			return UsageError{fmt.Errorf("--rehearsal: %w", err)}
		}
		f.drawn.Name = scenario.Rehearse
	}
	if f.drawn.Name == scenario.Rehearse {
		f.drawn.Release = f.release
	}
	if f.drawn.NeedsRelease() {
		if f.drawn.Release = f.release; f.release == nil {
			return UsageError{errors.New("--profile upgrade needs a simulator that includes the previous release, " +
				"and this binary does not; in a clone of the source repository, run scripts/releases with the other " +
				"flags")}
		}
	}
	return nil
}

// Command returns `odradek sim`.
func Command() *cobra.Command { return CommandWith(nil) }

// CommandWith returns `odradek sim` of a program that has a released main built in.
func CommandWith(release scenario.Release) *cobra.Command {
	f := flags{release: release}
	cmd := &cobra.Command{
		Use:   "sim [--seed N | --seeds A-B | --for DURATION]",
		Short: "Run the broker in a deterministic fault simulator",
		Long: `Run the broker's production code with a simulated clock, disk, network and clients, and inject
faults. Oracles (invariant checks) verify the broker after every event. The seed determines every
random choice, so the same seed, profile and binary always produce the same run.

Exit codes:
  0   the run passed
  1   no verdict: the simulator itself has failed
  20  crash: the broker panicked or violated an internal assertion
  21  liveness failure: the cluster made no progress after the faults stopped
  22  correctness failure: a guarantee or an internal rule was violated`,
		Example: `  odradek sim --seed 42
  odradek sim --seed 42 --trace trace.txt
  odradek sim --seed 42 --save seed-42 --disks-at 2.5s
  odradek sim --seeds 0-9999 --profile all
  odradek sim --for 10m --fail-on guarantee --coverage-file coverage.json
  odradek sim --recording node-*.odr
  odradek sim --recording node-*.odr --seeds 0-999`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.choose(cmd, args); err != nil {
				return err
			}
			onlyChecks := len(f.recordings) > 0 && !f.sweeps(cmd) && !cmd.Flags().Changed("seed")
			if err := f.save.check(cmd, !f.sweeps(cmd) && !onlyChecks); err != nil {
				return UsageError{err}
			}
			if onlyChecks {
				return checkRecordings(cmd.OutOrStdout(), cmd.ErrOrStderr(), f.recordings)
			}
			if err := f.modelOnRecordings(cmd.ErrOrStderr()); err != nil {
				return err
			}
			if !f.sweeps(cmd) {
				return one(cmd.OutOrStdout(), &f)
			}
			p, err := f.plan(cmd)
			if err != nil {
				return UsageError{err}
			}
			return sweep(cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr(), &f, p)
		},

		Annotations: cmdclass.Routine.Annotations(),
	}
	f.register(cmd)
	cmd.AddCommand(shrinkCommand(release))
	return cmd
}

// register adds the flags of `odradek sim` to cmd.
func (f *flags) register(cmd *cobra.Command) {
	cmd.Flags().Uint64Var(&f.seed, "seed", 0,
		"random seed that determines the scenario and faults of a single simulation (default: 0)")
	cmd.Flags().StringVar(&f.seeds, "seeds", "",
		"run one simulation for each seed in this inclusive range, such as 0-999")
	cmd.Flags().Var(quantity.DurationFlag(&f.length, 0), "for", "for this duration, such as 10m, run the seeds with "+
		"the least-tried features, faults and rare states; the default profile is then all")
	cmd.Flags().StringVar(&f.coverageFile, "coverage-file", "",
		"with --for, continue from the coverage in this file, and update it")
	cmd.Flags().IntVar(&f.jobs, "jobs", runtime.GOMAXPROCS(0),
		"with --seeds or --for, the number of simulations to run in parallel, at most one per CPU")
	cmd.Flags().StringVar(&f.trace, "trace", "",
		"write a trace of the run to this file: each simulated event and each action of the broker, one per line")
	cmd.Flags().StringVar(&f.history, "history", "",
		"write the clients' operations and results to this file,\nfor odradek check")
	cmd.Flags().StringVar(&f.pages, "html", "",
		"write a visualization of each non-linearizable partition history\nto this directory")
	f.save.register(cmd)
	cmd.Flags().StringVar(&f.profile, "profile", scenario.Standard.Name,
		"kind of scenario to simulate:\n"+scenario.DescribeProfiles())
	cmd.Flags().StringVar(&f.rate, "rate", scenario.Standard.Rate,
		"how often clients produce and faults occur: usual, or low\n(adds long idle periods)")
	cmd.Flags().StringVar(&f.edit, "edit", "", "repeat the minimal run that odradek sim shrink saved to this file")
	cmd.Flags().BoolVar(&f.blackBox, "black-box", false,
		"disable the invariant checks (oracles) that inspect disks and internal broker state")
	cmd.Flags().BoolVar(&f.judges, "judges", false, "check only the results that clients observe, as odradek check "+
		"does;\ncrashes and lack of progress still fail the run")
	f.failOn.register(cmd)
	cmd.Flags().StringArrayVar(&f.recordings, "recording", nil,
		"check these flight recordings for violated guarantees; with --seed\nor --seeds, simulate workloads that "+
			"resemble the recordings")
	cmd.Flags().StringVar(&f.rehearsal, "rehearsal", "",
		"simulate the cluster in this file, which is written by\nodradek cluster features upgrade --rehearse")
	cmd.Flags().BoolVar(&f.shadow, "shadow", true,
		"record each simulated node and verify that a replay behaves the same;\n--shadow=false halves the run time")
	cmd.Flags().BoolVar(&f.coverage, "coverage", false,
		"with --seeds or --for, list the fault combinations, rare states and exemptions")
}

// one runs one seed, and tells its options; if it fails, how, before them. Last of all is the line that sums it up.
func one(out io.Writer, f *flags) error {
	cfg := sim.Config{Options: scenario.Draw(f.seed, f.drawn.Of(f.seed)), BlackBox: f.blackBox, JudgesOnly: f.judges,
		Shadow: f.shadow, Capture: f.save.capture()}
	if f.edit != "" {
		var err error
		if cfg.Edit, err = shrink.Read(f.edit, &cfg.Options); err != nil {
			return UsageError{fmt.Errorf("--edit: %w", err)}
		}
	}
	var told telling
	var warned warnings
	cfg.Warn = f.failOn.warn(&warned)
	cfg.Trace = told.keep
	closeTrace := func() error { return nil }
	if f.trace != "" {
		file, err := os.Create(f.trace)
		if err != nil {
			return fmt.Errorf("--trace: %w", err)
		}
		w := bufio.NewWriterSize(file, 1<<20)
		cfg.Trace = func(entry []byte) {
			for line := range traceLines(entry) {
				_, _ = w.WriteString(line + "\n") // Flush tells
			}
			told.keep(entry)
		}
		closeTrace = func() error { return errors.Join(w.Flush(), file.Close()) }
	}
	write, err := f.setupOutputFiles(&cfg)
	if err != nil {
		return err
	}
	start := time.Now()
	r := sim.Run(cfg)
	wall := time.Since(start)
	saveErr := f.save.write(cfg.Capture, &r)
	if errors.As(saveErr, new(UsageError)) {
		return errors.Join(saveErr, write(), closeTrace())
	}
	fileErr := errors.Join(write(), saveErr)
	if err := closeTrace(); err != nil {
		fileErr = errors.Join(fileErr, fmt.Errorf("--trace: %w", err))
	}
	if r.Outcome == sim.OK {
		printOptions(out, &cfg.Options)
		if cfg.Capture != nil && saveErr == nil {
			f.printDebugCommands(out, &r)
		}
	} else {
		told.tell(out, f, &cfg, &r)
	}
	warned.print(out, r.Seed)
	for _, k := range r.Known {
		fmt.Fprintf(out, "known anomaly of transaction.version 1: %s: %s\n", k.Anomaly, k.Text)
	}
	fmt.Fprintf(out, "seed=%d outcome=%s digest=%s events=%d faults=%d virtual=%.3fs wall=%.3fs\n",
		r.Seed, r.Outcome, r.Digest, r.Events, r.FaultCount(), seconds(r.Virtual), wall.Seconds())
	if fileErr != nil {
		return fileErr
	}
	if r.Outcome != sim.OK {
		return Failure{r.Outcome, fmt.Sprintf("seed %d: %s: %s", r.Seed, r.Outcome, r.Oracle)}
	}
	return nil
}

func seconds(t sim.Time) float64 { return float64(t) / float64(sim.Second) }
