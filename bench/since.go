package main

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"odradek/bench/comparison"
)

func sinceCommand() *cobra.Command {
	var dir, kafkaDir, binary, recoverSize string
	var nativeWarm time.Duration
	var o comparison.SinceOptions
	var aims []int
	var names []string
	plan := comparison.Plan{Warmup: compareWarmup, Seed: 1, Messages: compareMessages, Backlog: 1e9, Reread: 1e9}
	cmd := &cobra.Command{
		Use:   "since BINARY",
		Short: "Compare the performance of this source tree with an earlier build",
		Long: "Run workloads of the comparison benchmark alternately against this source tree and BINARY, " +
			"an\nearlier build of Odradek. The command prints the speed-up for each metric; a value below 1 is " +
			"a\nregression. Without --aim or --cells, it runs the workloads of aims (performance goals) 1, " +
			"3, 4\nand 5.",
		Args: oneOf(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.Rounds < 0 || min(plan.Warm, nativeWarm, plan.Length) < 0 {
				return usageError{errors.New("--rounds, --warm, --warm-odradek and --length must not be negative")}
			}
			plan.Quick = plan.Length > 0
			if len(aims)+len(names) == 0 {
				aims = []int{1, 3, 4, 5}
			}
			cells, err := comparison.Pick(comparison.Cells(), aims, names)
			if err != nil {
				return usageError{err}
			}
			if plan.Recover, err = parseSize(recoverSize); err != nil {
				return usageError{err}
			}
			a := &comparison.Arena{Plan: plan, NativeWarm: nativeWarm, Cells: cells, Says: cmd.ErrOrStderr()}
			if a.Earlier, err = executable("BINARY", args[0]); err == nil && binary != "" {
				a.Binary, err = executable("--binary", binary)
			}
			if err != nil {
				return err
			}
			return withScratchArena(cmd.Context(), a, dir, kafkaDir, func() error {
				return comparison.Since(cmd.Context(), a, o, cmd.OutOrStdout())
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&dir, "dir", "",
		"directory for broker data, on the disk that you want to measure\n(default: a temporary directory)")
	f.StringVar(&kafkaDir, "kafka", ".kafka",
		"directory of the Apache Kafka installation to compare with (download it\nwith scripts/kafka-jars)")
	f.IntSliceVar(&aims, "aim", nil,
		"run only the workloads of this numbered performance goal; compare --list\nshows the numbers (repeatable)")
	f.StringArrayVar(&names, "cells", nil,
		"run only the cells (workloads) whose names match this pattern, where *\nis a wildcard (repeatable)")
	f.IntVar(&o.Rounds, "rounds", 0,
		"how many times to measure each workload on each build (default: as shown\nby compare --list)")
	f.DurationVar(&plan.Warm, "warm", compareWarm, "longest warm-up of each broker before it is measured")
	f.DurationVar(&nativeWarm, "warm-odradek", 0,
		"longest warm-up of each Odradek build (default: --warm, at most 45s)")
	f.DurationVar(&plan.Length, "length", 0, "duration of each measurement (default: as shown by compare --list)")
	f.StringVar(&recoverSize, "recover", compareRecover, recoverUsage)
	f.StringVar(&binary, "binary", "", binaryUsage)
	f.BoolVar(&o.FsyncOnly, "fsync-only", false, "measure both builds only with fsync")
	f.BoolVar(&o.WithKafka, "with-kafka", false, "also measure Kafka with its default settings in every workload")
	return cmd
}

const binaryUsage = "odradek executable to measure (default: a build of this source tree)"

// executable returns the absolute path of a program. source names the argument or flag, for the error message.
func executable(source, path string) (string, error) {
	path, err := filepath.Abs(path)
	if err == nil {
		_, err = exec.LookPath(path)
	}
	if err != nil {
		return "", usageError{fmt.Errorf("%s must be an executable build of odradek: %w", source, err)}
	}
	return path, nil
}
