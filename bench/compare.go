package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/bench/comparison"
	"odradek/bench/report"
	"odradek/bench/runs"
	"odradek/bench/target"
	"odradek/bench/verdict"
)

type compareFlags struct {
	kafka, out, rdkafka string
	list                bool
	cells               []string
	aims                []int
	rounds              int
	plan                comparison.Plan
	profiles, side      string
	recover, backlog    string
	reread              string
	sources             verdict.Sources
	within              time.Duration

	warmFull        time.Duration
	binary, earlier string
}

// What a comparison does where the flags say nothing.
const (
	compareQuickRounds = 2
	compareQuickLength = time.Second
	compareWarmup      = 500 * time.Millisecond
	compareWarm        = time.Minute
	compareWarmLimit   = 4 * time.Minute
	compareRecover     = "5G"
	compareMessages    = 500_000
	compareWithin      = time.Hour - time.Minute // cells of a minute are over within the hour
	quickMessages      = 100_000
)

const recoverUsage = "bytes of data to write before killing the broker in the crash recovery\nworkload"

func compareCommand() *cobra.Command {
	var f compareFlags
	cmd := &cobra.Command{
		Use:   "compare",
		Short: "Compare Odradek with Apache Kafka and report ratios with confidence intervals",
		Long: `Run the same workloads against Odradek, built from this source tree, and Apache Kafka. A cell is one
benchmark case, and an aim is a numbered group of performance targets. Use --list to see both.

The brokers alternate (A B, B A, A B, ...). Each starts once, with its data on the disk of --out,
and runs under load until its rate and, for Kafka, its JIT compilation are stable, or until
--warm-full has passed. The report has no ratio against a side that did not become stable; run the
same command again to repeat those rounds. The idle broker is suspended with SIGSTOP.

Cells with third-party producers need scripts/bench-producers, and the cloud cells also need root.

For each metric, the command prints both values, the median ratio with its bootstrap confidence
interval, and the target. It writes compare.json, compare.md and plots to --out. compare.md and the
plots omit the targets. To resume an interrupted comparison, run the same command again.

With --profiles, each cell that misses a target runs once more to record a CPU profile of Odradek.
These extra runs are not part of the results.

Exit codes: 0 success (even if targets are missed), 1 failure, 2 invalid usage,
3 broker unreachable.`,
		Example: `  ./scripts/kafka-jars && go run ./bench compare --kafka .kafka --out /var/tmp/compare
  go run ./bench compare --kafka .kafka --quick --warm 10s --out /var/tmp/quick
  go run ./bench compare --kafka .kafka --aim 3 --aim 5 --out /var/tmp/some
  go run ./bench compare --cells 'produce/*' --cells 'codec/16K/*' --out /var/tmp/some
  go run ./bench compare --list`,
		Args: oneOf(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !f.plan.Quick && !cmd.Flags().Changed("warm") {
				f.plan.Warm = f.warmFull
			}
			return compare(cmd.Context(), &f, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	f.define(cmd.Flags())
	return cmd
}

// define adds the flags of the compare command.
func (f *compareFlags) define(flags *pflag.FlagSet) {
	flags.StringVar(&f.kafka, "kafka", ".kafka",
		"directory of the Apache Kafka installation to compare with (download it\nwith scripts/kafka-jars)")
	flags.StringVar(&f.out, "out", "bench-compare", "directory for results and broker data")
	flags.StringVar(&f.rdkafka, "rdkafka", "", "path of librdkafka's rdkafka_performance tool; build it "+
		"with\nscripts/rdkafka-performance (default: .clients/rdkafka_performance, if\nit exists)")
	flags.BoolVar(&f.list, "list", false,
		"list each cell (workload) with its aim (performance goal), number of\nrounds and duration, then exit")
	flags.BoolVar(&f.plan.Quick, "quick", false,
		"run a smoke test of a few workloads, each for two rounds of 1s; too\nshort for reliable results")
	flags.StringArrayVar(&f.cells, "cells", nil,
		"run only the cells (workloads) whose names match this pattern, where *\nis a wildcard (repeatable)")
	flags.IntSliceVar(&f.aims, "aim", nil,
		"run only the workloads of this numbered performance goal; --list shows\nthe numbers (repeatable)")
	flags.IntVar(&f.rounds, "rounds", 0,
		"how many times to measure each workload on each broker (default: as\nshown by --list, or 2 with --quick)")
	flags.DurationVar(&f.within, "within", compareWithin,
		"time limit after which no new workload is started and the remaining\nrounds are skipped; 0 means no limit")
	flags.DurationVar(&f.plan.Warm, "warm", compareWarm,
		"time limit for warming up Kafka with --quick; if you set it, it also\nreplaces --warm-full")
	flags.DurationVar(&f.warmFull, "warm-full", compareWarmLimit,
		"time limit for warming up Kafka without --quick, for each cluster;\nOdradek gets at most 45s")
	flags.DurationVar(&f.plan.Warmup, "warmup", compareWarmup,
		"warm-up period at the start of each run, excluded from the\nresults")
	flags.DurationVar(&f.plan.Length, "length", 0,
		"minimum duration of the measurement in each run (default: as shown by\n--list, or 1s with --quick)")
	flags.StringVar(&f.recover, "recover", compareRecover, recoverUsage)
	flags.StringVar(&f.backlog, "backlog", "1G",
		"size in bytes of the backlog that consumers read in the workload named\nshape/drain")
	flags.StringVar(&f.reread, "reread", "1G",
		"bytes of data to read in the workloads in which consumers catch up from\nthe earliest offset")
	flags.Int64Var(&f.plan.Messages, "messages", compareMessages,
		"number of messages in each run of the Kafka and librdkafka performance\ntools; --quick uses 100000")
	flags.StringVar(&f.side, "side", "", "measure only one broker: odradek or kafka (default: both)")
	flags.StringVar(&f.profiles, "profiles", "", "profile Odradek's CPU usage in each workload that misses its "+
		"performance\ntarget, and write the profiles to this directory")
	flags.StringVar(&f.binary, "binary", "", binaryUsage)
	flags.StringVar(&f.earlier, "earlier", "", "earlier odradek executable to measure in client/*, rounds/* and "+
		"recovery;\nits ratios are printed and written to earlier.txt, not to the report")
	f.from(flags)
	flags.Uint64Var(&f.plan.Seed, "seed", 1, "random seed for generating record payloads")
}

// complete fills in what was not said and checks the rest.
func (f *compareFlags) complete(changed bool) error {
	if f.plan.Quick {
		f.rounds = cmp.Or(f.rounds, compareQuickRounds)
		f.plan.Length = cmp.Or(f.plan.Length, compareQuickLength)
		if !changed {
			f.plan.Messages = quickMessages
		}
	}
	if f.side != "" && comparison.Side(f.side) != comparison.Odradek && comparison.Side(f.side) != comparison.Kafka {
		return fmt.Errorf("invalid --side %s: must be %s or %s", f.side, comparison.Odradek, comparison.Kafka)
	}
	for _, s := range []struct {
		text string
		to   *int64
	}{{f.recover, &f.plan.Recover}, {f.backlog, &f.plan.Backlog}, {f.reread, &f.plan.Reread}} {
		n, err := parseSize(s.text)
		if err != nil {
			return err
		}
		*s.to = n
	}
	if f.rounds < 0 || f.plan.Length < 0 || f.plan.Warm < 0 || f.plan.Warmup < 0 || f.plan.Messages < 1000 {
		return errors.New("--rounds, --length, --warm and --warmup must not be negative, and --messages must be at " +
			"least 1000")
	}
	return nil
}

// parseSize parses a positive number of bytes. The suffixes K, M and G are powers of 1000.
func parseSize(text string) (int64, error) {
	number := strings.NewReplacer("K", "e3", "M", "e6", "G", "e9").Replace(strings.TrimSuffix(text, "B"))
	if n, err := strconv.ParseFloat(number, 64); err == nil && n >= 1 && n < 1e18 {
		return int64(n), nil
	}
	return 0, fmt.Errorf("invalid size %q: must be a positive number of bytes, such as 500M or 5G", text)
}

// chosen are the cells to run.
func (f *compareFlags) chosen() ([]*comparison.Cell, error) {
	all := comparison.Cells()
	if f.earlier != "" {
		comparison.WithEarlier(all)
	}
	if f.plan.Quick && len(f.aims)+len(f.cells) == 0 {
		return slices.DeleteFunc(all, func(c *comparison.Cell) bool { return !c.Quick }), nil
	}
	return comparison.Pick(all, f.aims, f.cells)
}

func compare(ctx context.Context, f *compareFlags, stdout, stderr io.Writer) error {
	if err := f.complete(f.plan.Messages != compareMessages); err != nil {
		return usageError{err}
	}
	cells, err := f.chosen()
	if err != nil {
		return usageError{err}
	}
	if f.list {
		return f.listed(stdout, cells)
	}
	if f.binary != "" {
		f.binary, err = executable("--binary", f.binary)
	}
	if f.earlier != "" && err == nil {
		f.earlier, err = executable("--earlier", f.earlier)
	}
	if err != nil {
		return err
	}
	classpath, version, err := target.Classpath(f.kafka)
	if err != nil {
		return usageError{err}
	}
	f.plan.Kafka, f.plan.JVM = version, target.KafkaJVM()
	if err := os.MkdirAll(f.out, 0o755); err != nil {
		return err
	}
	store, err := runs.Open[comparison.Plan, comparison.Record](f.out, f.plan)
	if errors.Is(err, runs.ErrOtherPlan) {
		return usageError{err}
	} else if err != nil {
		return err
	}
	defer store.Close()
	failure := f.carryOut(ctx, classpath, cells, store, stderr)
	return errors.Join(failure, f.publish(store, stdout, stderr))
}

// carryOut runs what is left of the comparison.
func (f *compareFlags) carryOut(
	ctx context.Context, classpath string, cells []*comparison.Cell, store *comparison.Store, stderr io.Writer,
) (err error) {
	scratch, err := scratchDir(f.out)
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	binary := f.binary
	if binary == "" {
		fmt.Fprintln(stderr, "building Odradek")
		if binary, err = target.Build(ctx, scratch); err != nil {
			return err
		}
	}
	fmt.Fprintf(stderr, "comparing Odradek on %d workloads with Apache Kafka %s; a complete run takes about %v\n",
		len(cells), f.plan.Kafka, f.expected(cells).Round(time.Minute))
	a := &comparison.Arena{
		Binary: binary, Classpath: classpath, Rdkafka: rdkafkaTool(f.rdkafka), Producers: builtProducers, Dir: scratch,
		Plan: f.plan, Cells: cells, Says: stderr, Only: comparison.Side(f.side), Earlier: f.earlier,
	}
	if f.within > 0 {
		a.Until = time.Now().Add(f.within)
	}
	defer func() { err = errors.Join(err, a.Close()) }()
	err = comparison.Run(ctx, a, cells, f.rounds, store, func(n, total int, r *comparison.Record) {
		what := "ok"
		if r.Error != "" {
			what = "failed: " + r.Error
		} else if r.Unable != "" {
			what = "not run: " + r.Unable
		}
		fmt.Fprintf(stderr, "%d of %d\t%s\t%s\t%s\t%v\n", n, total, r.Cell, r.Entrant, what, r.Took.Round(100*time.Millisecond))
	})
	if f.profiles == "" || ctx.Err() != nil {
		return err
	}
	return errors.Join(err, comparison.Profile(ctx, a, cells, verdict.Judge(cells, store.Records).Missed(), f.profiles))
}

// builtRdkafka is where scripts/rdkafka-performance puts its program.
const builtRdkafka = ".clients/rdkafka_performance"

// builtProducers is where scripts/bench-producers puts its programs.
const builtProducers = ".clients/producers"

func rdkafkaTool(given string) string {
	if given != "" {
		return given
	}
	if _, err := os.Stat(builtRdkafka); err == nil {
		return builtRdkafka
	}
	return ""
}

// publish judges what has been run, also in former calls and after a failure.
func (f *compareFlags) publish(store *comparison.Store, stdout, stderr io.Writer) error {
	if len(store.Records) == 0 {
		return nil
	}
	c := verdict.Judge(comparison.Cells(), store.Records)
	c.Machine, c.Plan, c.Command, c.From = report.DescribeMachine(f.out), store.Plan, f.command(os.Args[1:]), f.sources
	c.From.Profiles = f.profiles
	names, err := c.Write(f.out)
	if err != nil {
		return err
	}
	if err := c.Table(stdout); err != nil {
		return err
	}
	var earlier strings.Builder
	if err := comparison.PrintEarlier(io.MultiWriter(stdout, &earlier), comparison.Cells(), store.Records); err != nil {
		return err
	}
	if earlier.Len() > 0 {
		path := filepath.Join(f.out, "earlier.txt")
		if err := os.WriteFile(path, []byte(earlier.String()), 0o644); err != nil {
			return err
		}
		names = append(names, path)
	}
	_, err = fmt.Fprintln(stderr, strings.Join(names, "\n"))
	return err
}
