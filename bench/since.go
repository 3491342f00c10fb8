package main

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"

	"github.com/spf13/cobra"

	"odradek/bench/comparison"
)

func sinceCommand() *cobra.Command {
	var dir, kafkaDir string
	var aims []int
	var names []string
	rounds, plan := 0, comparison.Plan{Warmup: compareWarmup, Seed: 1, Messages: compareMessages,
		Recover: 5e9, Backlog: 1e9, Reread: 1e9} // the same values as in the compare command
	cmd := &cobra.Command{
		Use:   "since BINARY",
		Short: "Compare the performance of this source tree with an earlier build",
		Long: "Run workloads of the comparison benchmark alternately against this source tree and BINARY, " +
			"an\nearlier build of Odradek. The command prints the speed-up for each metric; a value below 1 is " +
			"a\nregression. Without --aim or --cells, it runs the workloads of aims (performance goals) 1, " +
			"3, 4\nand 5.",
		Args: oneOf(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if rounds < 0 || plan.Warm < 0 {
				return usageError{errors.New("--rounds and --warm must not be negative")}
			}
			if len(aims)+len(names) == 0 {
				aims = []int{1, 3, 4, 5}
			}
			cells, err := comparison.Pick(comparison.Cells(), aims, names)
			if err != nil {
				return usageError{err}
			}
			earlier, err := filepath.Abs(args[0])
			if err == nil {
				_, err = exec.LookPath(earlier)
			}
			if err != nil {
				return usageError{fmt.Errorf("BINARY must be an executable build of odradek: %w", err)}
			}
			a := &comparison.Arena{Earlier: earlier, Plan: plan, Cells: cells, Says: cmd.ErrOrStderr()}
			return withScratchArena(cmd.Context(), a, dir, kafkaDir, func() error {
				return comparison.Since(cmd.Context(), a, rounds, cmd.OutOrStdout())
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
	f.IntVar(&rounds, "rounds", 0,
		"how many times to measure each workload on each build (default: as shown\nby compare --list)")
	f.DurationVar(&plan.Warm, "warm", compareWarm, "longest warm-up of each broker before it is measured")
	return cmd
}
