package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/bench/measure"
	"odradek/sim/largecluster"
)

type largeClusterOptions struct {
	sizes           []string
	topicPartitions int
	restarts        int
	json            bool
}

func largeClusterCommand() *cobra.Command {
	var o largeClusterOptions
	cmd := &cobra.Command{
		Use:   "large-cluster",
		Short: "Count the work of failures and restarts in large simulated clusters",
		Long: `Simulate three controllers and many brokers in one process. Count the metadata records, requests,
bytes and core steps of a broker failure, a controller failover and a rolling restart. The command
fails if the cluster does not converge. The counts are the same in every run; the CPU times vary.`,
		Args: oneOf(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			plans, err := o.plans()
			if err != nil {
				return usageError{err}
			}
			for _, plan := range plans {
				if err := o.run(plan, cmd.OutOrStdout()); err != nil {
					return err
				}
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.StringSliceVar(&o.sizes, "size", []string{"10x20000", "30x60000", "100x200000"},
		"clusters to simulate, as BROKERSxPARTITIONS")
	f.IntVar(&o.topicPartitions, "topic-partitions", 100, "number of partitions in each topic")
	f.IntVar(&o.restarts, "restarts", 0, "number of brokers that the rolling restart covers (default: all)")
	f.BoolVar(&o.json, "json", false, "print one JSON object for each scenario")
	return cmd
}

func (o *largeClusterOptions) plans() (plans []largecluster.Plan, err error) {
	for _, size := range o.sizes {
		b, p, _ := strings.Cut(size, "x")
		brokers, errBrokers := strconv.Atoi(b)
		partitions, errPartitions := strconv.Atoi(p)
		if errBrokers != nil || errPartitions != nil {
			return nil, fmt.Errorf("--size %q is invalid: use BROKERSxPARTITIONS, for example 10x20000", size)
		}
		plan := largecluster.Plan{Brokers: brokers, Partitions: partitions, TopicPartitions: o.topicPartitions,
			Restarts: min(cmp.Or(o.restarts, brokers), brokers)}
		if err := plan.Validate(); err != nil {
			return nil, fmt.Errorf("cannot simulate --size %s: %w", size, err)
		}
		plans = append(plans, plan)
	}
	return plans, nil
}

const largeClusterRow = "%-19s %8v %8v %7v %7v %7v %9v %8v %9v %8v %9v %10v %7v %7v  %v\n"

func (o *largeClusterOptions) run(plan largecluster.Plan, out io.Writer) error {
	if !o.json {
		fmt.Fprintf(out, "\n%d brokers, %d partitions in topics of %d, rolling restart of %d brokers\n",
			plan.Brokers, plan.Partitions, plan.TopicPartitions, plan.Restarts)
		fmt.Fprintf(out, largeClusterRow, "", "sim.", "", "", "log", "largest", "metadata", "metadata", "replica",
			"replica", "contr.", "broker", "contr.", "broker", "longest step, ms:")
		fmt.Fprintf(out, largeClusterRow, "scenario", "seconds", "records", "batches", "MB", "KB", "requests", "MB",
			"fetches", "MB", "steps", "steps", "CPU s", "CPU s", "controller, broker")
	}
	timer := measure.NewStepTimer()
	defer timer.Close()
	var errWrite error
	err := largecluster.Run(plan, timer, func(r largecluster.Result) {
		if o.json {
			errWrite = cmp.Or(errWrite, json.NewEncoder(out).Encode(struct {
				largecluster.Plan
				largecluster.Result
			}{plan, r}))
			return
		}
		printLargeClusterRow(out, &r)
	})
	return cmp.Or(err, errWrite)
}

func printLargeClusterRow(out io.Writer, r *largecluster.Result) {
	in := func(n int64, unit float64) string { return fmt.Sprintf("%.2f", float64(n)/unit) }
	longest := func(t largecluster.StepTimes) string { return in(t.LongestNanos, 1e6) + " (" + t.LongestEvent + ")" }
	fmt.Fprintf(out, largeClusterRow, r.Scenario, in(r.Milliseconds, 1e3), r.Records, r.Batches, in(r.LogBytes, 1e6),
		in(r.LargestBatch, 1e3), r.Metadata.Requests, in(r.Metadata.Bytes, 1e6), r.Replication.Requests,
		in(r.Replication.Bytes, 1e6), r.ControllerSteps, r.BrokerSteps, in(r.Controllers.TotalNanos, 1e9),
		in(r.Brokers.TotalNanos, 1e9), longest(r.Controllers)+", "+longest(r.Brokers))
}
