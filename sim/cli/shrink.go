package cli

import (
	"context"
	"fmt"
	"io"
	"runtime"
	"time"

	"github.com/spf13/cobra"

	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/quantity"
	"odradek/sim"
	"odradek/sim/cli/shrink"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// shrinkFlags are those of `odradek sim shrink`.
type shrinkFlags struct {
	flags
	most time.Duration
	out  string
	page string
}

// shrinkCommand returns `odradek sim shrink`.
func shrinkCommand(release scenario.Release) *cobra.Command {
	f := shrinkFlags{flags: flags{release: release}}
	cmd := &cobra.Command{
		Use:   "shrink --seed N",
		Short: "Reduce a failing seed to a minimal run that fails the same way",
		Long: `Reduce a failing seed to a minimal run. The command repeats the run with fewer faults, clients and
batches, a shorter duration and constant network and disk latency. It keeps each reduction after
which the same oracle (invariant check) still fails.

The command prints the events of the minimal run and saves the run to a file. To repeat it, use
"odradek sim --seed N --edit FILE". Ctrl-C ends the search with the smallest run so far.

The exit code is that of the failure (20, 21 or 22), or 1 if the seed does not fail.`,
		Example: `  odradek sim shrink --seed 2471 --profile brief
  odradek sim shrink --seed 2471 --profile brief --html story.html`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.choose(cmd, args); err != nil {
				return err
			}
			if err := f.modelOnRecordings(cmd.ErrOrStderr()); err != nil {
				return err
			}
			if f.jobs < 1 || f.most <= 0 {
				return UsageError{fmt.Errorf("--jobs must be at least 1 and --most must be positive; got --jobs %d "+
					"and --most %s", f.jobs, f.most)}
			}
			return f.shrink(cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr())
		},

		Annotations: cmdclass.Routine.Annotations(),
	}
	cmd.Flags().Uint64Var(&f.seed, "seed", 0, "seed of the failing simulation to reduce to a minimal run (required)")
	_ = cmd.MarkFlagRequired("seed") // the flag is there
	cmd.Flags().IntVar(&f.jobs, "jobs", runtime.GOMAXPROCS(0),
		"number of simulations to run in parallel; does not affect the result")
	cmd.Flags().Var(quantity.DurationFlag(&f.most, time.Minute), "most",
		"stop searching after this duration and report the smallest failing run found")
	cmd.Flags().StringVar(&f.out, "out", "", "file to save the minimal run to (default shrunk-SEED.json)")
	cmd.Flags().StringVar(&f.page, "html", "", "write an HTML report with a timeline to this file")
	cmd.Flags().StringVar(&f.profile, "profile", scenario.Standard.Name,
		"value of --profile (the kind of scenario) with which the seed failed")
	cmd.Flags().StringVar(&f.rate, "rate", scenario.Standard.Rate,
		"value of --rate (how often records and faults occur) with which the seed failed: usual or low")
	cmd.Flags().StringArrayVar(&f.recordings, "recording", nil,
		"flight recording to use, if the seed failed in odradek sim --recording")
	cmd.Flags().StringVar(&f.rehearsal, "rehearsal", "",
		"cluster description file, if the seed failed in odradek sim --rehearsal")
	f.failOn.register(cmd)
	cmd.Flags().BoolVar(&f.blackBox, "black-box", false,
		"disable the invariant checks (oracles) that inspect disks and internal broker state")
	return cmd
}

// shrink looks for the least run, tells it and writes it down.
func (f *shrinkFlags) shrink(ctx context.Context, out, errOut io.Writer) error {
	ctx, cancel := untilSignal(ctx)
	defer cancel()
	p := newProgress(errOut)
	s := &shrink.Search{Config: sim.Config{Options: scenario.Draw(f.seed, f.drawn.Of(f.seed)), BlackBox: f.blackBox,
		Warn: f.failOn.warn(nil)},
		Jobs: f.jobs, Most: f.most, Told: p.update, Interrupted: func() bool { return ctx.Err() != nil }}
	probe := s.Config // the shadow doubles the time of each try, so it is there only if it is what fails
	probe.Options, probe.Shadow = scenario.Draw(f.seed, f.drawn.Of(f.seed)), true
	s.Config.Shadow = cluster.OfShadow(sim.Run(probe).Oracle)
	fails := s.Run()
	p.end()
	if !fails {
		return fmt.Errorf("seed %d does not fail, so there is nothing to shrink; use the same binary, --profile and "+
			"--rate as in the failing run", f.seed)
	}
	if f.out == "" {
		f.out = fmt.Sprintf("shrunk-%d.json", f.seed)
	}
	saved := shrink.Saved{Seed: f.seed, Profile: f.drawn.Of(f.seed).Name, Rate: f.drawn.Rate, Oracle: s.Whole.Oracle, Edit: s.Edit}
	told := s.Tell()
	if err := saved.Write(f.out); err != nil {
		told.Print(out, f.again(f.seed))
		return fmt.Errorf("--out: %w", err)
	}
	f.edit = f.out
	again := f.again(f.seed) + f.edited()
	told.Print(out, again)
	f.printDebugCommands(out, &told.Result)
	if f.page != "" {
		if err := told.Page(f.page, again); err != nil {
			return fmt.Errorf("--html: %w", err)
		}
		fmt.Fprintf(out, "HTML report: %s\n", f.page)
	}
	before, after := shrink.SizeOf(&s.Whole), shrink.SizeOf(&s.Least)
	fmt.Fprintf(out, "seed=%d oracle=%q faults=%d..%d clients=%d..%d batches=%d..%d virtual=%.3fs..%.3fs runs=%d wall=%.1fs complete=%t\n", f.seed, s.Whole.Oracle,
		before.Faults, after.Faults, before.Clients, after.Clients, before.Batches, after.Batches, seconds(s.Whole.Virtual), seconds(s.Least.Virtual), s.Runs, s.Took.Seconds(), !s.Cut)
	return Failure{s.Least.Outcome, fmt.Sprintf("seed %d: %s: %s", f.seed, s.Least.Outcome, s.Least.Oracle)}
}
