// Package cli is `odradek sim`: one seed with its story, or a sweep over many.
package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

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
	shadow   bool
	coverage bool
	profile  string
	rate     string
	drawn    scenario.Profile // of the two

	recordings []string         // that seeds vary, or that are judged
	rehearsal  string           // the file of a cluster that worlds are like
	release    scenario.Release // that is built in; nil: none
}

// again is the command that runs a seed of a sweep again.
func (f *flags) again(seed uint64) string {
	cmd := fmt.Sprintf("odradek sim --seed %d", seed)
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
	return cmd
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
	if len(f.recordings) == 0 {
		if err := cobra.NoArgs(cmd, args); err != nil {
			return err
		}
	} else if cmd.Flags().Changed("profile") {
		return UsageError{errors.New("--recording says what the worlds are like: it goes without --profile")}
	}
	f.recordings = append(f.recordings, args...)
	if f.drawn, err = scenario.ParseProfile(f.profile, f.rate); err != nil {
		return UsageError{err}
	}
	if f.rehearsal != "" {
		if len(f.recordings) > 0 || cmd.Flags().Changed("profile") && f.drawn.Name != scenario.Rehearse {
			return UsageError{errors.New("--rehearsal says what the worlds are like: " +
				"it goes without --profile and --recording")}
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
			return UsageError{errors.New("--profile upgrade needs a released main, and this program has none " +
				"built in: in a clone of the sources, run scripts/releases with the other flags")}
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
		Use:   "sim [--seed N | --seeds A-B]",
		Short: "Run the broker against a simulated world of faults; the same seed is the same run",
		Long: `Run the broker's own code on virtual time, with a simulated disk, network and clients, and faults drawn from a seed.
The same seed gives the same run, event for event. Exit codes: 0 ok, 20 crash (an invariant of ours broke),
21 liveness (no progress after faults had stopped), 22 correctness (a promise was broken).`,
		Example: `  odradek sim --seed 42
  odradek sim --seed 42 --trace story.txt
  odradek sim --seeds 0-9999 --jobs 2
  odradek sim --recording node-*.odr
  odradek sim --recording node-*.odr --seeds 0-999`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.choose(cmd, args); err != nil {
				return err
			}
			if len(f.recordings) > 0 && f.seeds == "" && !cmd.Flags().Changed("seed") {
				return judgeRecordings(cmd.OutOrStdout(), cmd.ErrOrStderr(), f.recordings)
			}
			if err := f.likeRecordings(cmd.ErrOrStderr()); err != nil {
				return err
			}
			if f.seeds == "" {
				return one(cmd.OutOrStdout(), &f)
			}
			if cmd.Flags().Changed("seed") || f.trace != "" || f.history != "" || f.pages != "" || f.edit != "" {
				return UsageError{errors.New("--seeds is a sweep: it goes with none of --seed, --trace, --history, --edit and --html")}
			}
			first, last, err := parseSeeds(f.seeds)
			if err != nil {
				return UsageError{err}
			}
			if f.jobs < 1 {
				return UsageError{fmt.Errorf("--jobs must be 1 or more, not %d", f.jobs)}
			}
			return sweep(cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr(), &f, first, last)
		},
	}
	cmd.Flags().Uint64Var(&f.seed, "seed", 0, "run one seed")
	cmd.Flags().StringVar(&f.seeds, "seeds", "", "sweep over the seeds from A to B, both included, as A-B")
	cmd.Flags().IntVar(&f.jobs, "jobs", runtime.GOMAXPROCS(0), "seeds run at once in a sweep")
	cmd.Flags().StringVar(&f.trace, "trace", "", "write every event and effect of the seed to this file, a line each")
	cmd.Flags().StringVar(&f.history, "history", "", "write what the clients did and were told to this file, for odradek check")
	cmd.Flags().StringVar(&f.pages, "html", "", "a folder for Porcupine's pages of the partitions whose history cannot be explained")
	cmd.Flags().StringVar(&f.profile, "profile", scenario.Standard.Name,
		"kind of scenario to simulate:\n"+scenario.DescribeProfiles())
	cmd.Flags().StringVar(&f.rate, "rate", scenario.Standard.Rate,
		"usual, or low: few records and faults, long silences")
	cmd.Flags().StringVar(&f.edit, "edit", "", "a file of decisions, as odradek sim shrink writes it: faults and batches are what it says")
	cmd.Flags().BoolVar(&f.blackBox, "black-box", false, "judge by what clients see alone, not by what the disk holds")
	cmd.Flags().BoolVar(&f.judges, "judges", false, "judge promises by the clients' histories alone, as odradek check does: besides, only a crash or a standstill ends the run")
	cmd.Flags().StringArrayVar(&f.recordings, "recording", nil, "recordings of real nodes: they are judged; with --seed or --seeds, worlds are like them")
	cmd.Flags().StringVar(&f.rehearsal, "rehearsal", "", "a cluster that worlds are like, "+
		"as odradek cluster features upgrade --rehearse writes it")
	cmd.Flags().BoolVar(&f.shadow, "shadow", true, "record each node, and have a second core replay it; without, seeds take half the time")
	cmd.Flags().BoolVar(&f.coverage, "coverage", false, "of a sweep, on a terminal, too: which faults struck together, and which rare states no seed reached")
	cmd.AddCommand(shrinkCommand(release))
	return cmd
}

func parseSeeds(s string) (first, last uint64, err error) {
	a, b, ok := strings.Cut(s, "-")
	if first, err = strconv.ParseUint(a, 10, 64); err == nil && ok {
		last, err = strconv.ParseUint(b, 10, 64)
	}
	if err != nil || !ok || last < first {
		return 0, 0, fmt.Errorf("--seeds is %q: want A-B, such as 0-999", s)
	}
	return first, last, nil
}

// one runs one seed, and tells its options; if it fails, how, before them. Last of all is the line that sums it up.
func one(out io.Writer, f *flags) error {
	cfg := sim.Config{Options: scenario.Draw(f.seed, f.drawn.Of(f.seed)), BlackBox: f.blackBox, JudgesOnly: f.judges,
		Shadow: f.shadow}
	if f.edit != "" {
		var err error
		if cfg.Edit, err = shrink.Read(f.edit, &cfg.Options); err != nil {
			return UsageError{fmt.Errorf("--edit: %w", err)}
		}
	}
	var told telling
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
	write, err := f.keep(&cfg)
	if err != nil {
		return err
	}
	start := time.Now()
	r := sim.Run(cfg)
	wall := time.Since(start)
	if err := closeTrace(); err != nil {
		return fmt.Errorf("--trace: %w", err)
	}
	if err := write(); err != nil {
		return err
	}
	if r.Outcome == sim.OK {
		printOptions(out, &cfg.Options)
	} else {
		told.tell(out, f, &cfg, &r)
	}
	for _, k := range r.Known {
		fmt.Fprintf(out, "known with transaction.version 1: %s: %s\n", k.Anomaly, k.Text)
	}
	fmt.Fprintf(out, "seed=%d outcome=%s digest=%s events=%d faults=%d virtual=%.3fs wall=%.3fs\n",
		r.Seed, r.Outcome, r.Digest, r.Events, r.FaultCount(), seconds(r.Virtual), wall.Seconds())
	if r.Outcome != sim.OK {
		return Failure{r.Outcome, fmt.Sprintf("seed %d: %s: %s", r.Seed, r.Outcome, r.Oracle)}
	}
	return nil
}

func seconds(t sim.Time) float64 { return float64(t) / float64(sim.Second) }
