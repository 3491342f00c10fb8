package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"odradek/bench/internal/production"
	"odradek/bench/target"
)

// pathCores is the value of GOMAXPROCS that selects each I/O path.
var pathCores = map[string]int{"inline": 2, "parallel": 4}

type productionOptions struct {
	production.Plan
	kafkaDir string
	paths    []string
	small    bool
	age      time.Duration
}

func productionCommand() *cobra.Command {
	var o productionOptions
	cmd := &cobra.Command{
		Use:   "production",
		Short: "Measure stalls during the routine events of a mid-size cluster",
		Long: `Start three nodes with 4,000 replicas each, 5,000 connections, 5,000 groups and 20,000 ACLs. Then run
each routine event beside an unrelated writer, and print the writer's longest wait.

The command fails if a running broker is fenced or demoted, a healthy client is dropped, an
acknowledged record is lost, or a node uses more than 1 GiB. It needs 10 GB of disk space and 20,000
open files.`,
		Args: oneOf(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.validate(); err != nil {
				return usageError{err}
			}
			o.Progress = cmd.ErrOrStderr()
			return o.run(cmd.Context(), cmd.OutOrStdout())
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.Dir, "dir", "",
		"directory for broker data, in which the logs remain (default: a\ntemporary directory)")
	f.StringVar(&o.Binary, "binary", "", "the odradek program to run (default: build it from this tree)")
	f.StringVar(&o.kafkaDir, "kafka", "",
		"also benchmark the Apache Kafka installation in this directory (download\nit with scripts/kafka-jars)")
	f.StringSliceVar(&o.paths, "paths", []string{"inline", "parallel"},
		"I/O paths to measure; nodes with four or more cores use the\nparallel one")
	f.StringSliceVar(&o.Only, "only", nil, "run only these events, such as retention,crash (default: all)")
	f.StringArrayVar(&o.Settings, "set", nil, "set a broker property, as KEY=VALUE; can be repeated")
	f.DurationVar(&o.Latency, "disk-latency", 1500*time.Microsecond, "time added to each sync and uncached read")
	f.BoolVar(&o.small, "small", false, "use a tenth of the partitions, and few clients")
	f.DurationVar(&o.age, "age", 0,
		"instead, run the small cluster under churn and kills for this long on\nthe first path, and fail if anything "+
			"keeps growing")
	return cmd
}

func (o *productionOptions) validate() error {
	for _, name := range o.Only {
		if !slices.Contains(production.Events(), name) {
			return fmt.Errorf("--only: unknown event %q; use %s", name, strings.Join(production.Events(), ", "))
		}
	}
	switch {
	case len(o.paths) == 0 || slices.ContainsFunc(o.paths, func(path string) bool { return pathCores[path] == 0 }):
		return fmt.Errorf("--paths is %q; use inline, parallel or both", o.paths)
	case o.Latency < 0:
		return fmt.Errorf("--disk-latency must not be negative; got %v", o.Latency)
	case o.age != 0 && o.age < production.MinAge:
		return fmt.Errorf("--age must be at least %v; got %v", production.MinAge, o.age)
	case o.age != 0 && (o.kafkaDir != "" || len(o.Only) > 0):
		return errors.New("--age cannot be combined with --kafka or --only")
	}
	return nil
}

func (o *productionOptions) run(ctx context.Context, out io.Writer) (err error) {
	debug.SetGCPercent(100) // hundreds of clients have large buffers
	parent := cmp.Or(o.Dir, os.TempDir())
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(parent, "bench-production-")
	if err != nil {
		return err
	}
	if o.Dir == "" {
		defer os.RemoveAll(dir)
	}
	plan := o.Plan
	plan.Dir, plan.Sizes = dir, production.Full
	if o.small || o.age > 0 {
		plan.Sizes = production.Small
	}
	if plan.Binary == "" {
		plan.Binary, err = target.Build(ctx, dir)
		if err != nil {
			return err
		}
	}
	if o.age > 0 {
		plan.Cores, plan.Checkpoints = pathCores[o.paths[0]], 10*time.Second
		return runAge(ctx, plan, o.age, out)
	}
	return o.compare(ctx, plan, out)
}

// compare runs the plan on each path and on Kafka. Only Odradek's faults are errors.
func (o *productionOptions) compare(ctx context.Context, plan production.Plan, out io.Writer) (err error) {
	sides, classpath := o.paths, ""
	if o.kafkaDir != "" {
		if classpath, _, err = target.Classpath(o.kafkaDir); err != nil {
			return err
		}
		sides = append(sides, "kafka")
	}
	results := map[string][]production.Result{}
	for _, side := range sides {
		p := plan
		p.Dir, p.Cores = plan.Dir+"/"+side, pathCores[side]
		if side == "kafka" {
			p.Classpath = classpath
		}
		if err := os.MkdirAll(p.Dir, 0o755); err != nil {
			return err
		}
		fmt.Fprintf(o.Progress, "%s: the logs are in %s\n", side, p.Dir)
		var failure error
		if results[side], failure = production.Run(ctx, &p); failure != nil {
			fmt.Fprintf(out, "%s did not finish: %v\n", side, failure)
		} else {
			fmt.Fprintf(out, "%s: no acknowledged record is lost\n", side)
		}
		for _, r := range results[side] {
			failure = errors.Join(failure, r.Check())
		}
		if failure != nil && side != "kafka" {
			err = errors.Join(err, fmt.Errorf("%s: %w", side, failure))
		}
	}
	return errors.Join(err, printProduction(out, sides, results))
}

func printProduction(out io.Writer, sides []string, results map[string][]production.Result) error {
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(table, "brokers\tevent\tseconds\tlongest wait\ttarget\tmemory\tfenced\tdropped\tsyncs\tread")
	for _, side := range sides {
		for i, r := range results[side] {
			goal, verdict := production.WaitTarget, "met"
			if i < len(results["kafka"]) {
				goal = max(goal, results["kafka"][i].LongestWait)
			}
			if r.Failover || r.Event == production.Setup || side == "kafka" {
				verdict = "-"
			} else if r.LongestWait > goal {
				verdict = "missed"
			}
			fmt.Fprintf(table, "%s\t%s\t%.0f\t%d ms\t%s\t%d MiB\t%d\t%d\t%d\t%d MiB\n", side, r.Event, r.Took.Seconds(),
				r.LongestWait.Milliseconds(), verdict, r.Memory>>20, r.Fenced, r.Dropped, r.Syncs, r.ReadBytes>>20)
		}
	}
	return table.Flush()
}

func runAge(ctx context.Context, plan production.Plan, length time.Duration, out io.Writer) error {
	trends, err := production.Age(ctx, plan, length)
	if err != nil {
		return err
	}
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(table, "median of\tfirst third\tsecond third\tlast third")
	for _, t := range trends {
		m := t.Medians()
		fmt.Fprintf(table, "%s\t%.0f\t%.0f\t%.0f\n", t.Name, m[0], m[1], m[2])
		if t.Grows() {
			err = errors.Join(err, fmt.Errorf("%s keeps growing: %.0f", t.Name, t.Samples))
		}
	}
	return errors.Join(err, table.Flush())
}
