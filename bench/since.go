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
		Recover: 5e9, Backlog: 1e9, Reread: 1e9} // as compare has them
	cmd := &cobra.Command{
		Use:   "since BINARY",
		Short: "Measure what has become faster or slower since an earlier build",
		Long: `Runs cells of the race by turns on a node of this tree and on one of BINARY, and prints how many
times better each figure has become: below 1 it is worse. Without --aim and --cells: aims 1, 3, 4 and 5.`,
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
				return usageError{fmt.Errorf("BINARY is to be a build of odradek: %w", err)}
			}
			a := &comparison.Arena{Earlier: earlier, Plan: plan, Cells: cells, Says: cmd.ErrOrStderr()}
			return inScratch(cmd.Context(), a, dir, kafkaDir, func() error {
				return comparison.Since(cmd.Context(), a, rounds, cmd.OutOrStdout())
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&dir, "dir", "", "directory on the disk to measure [a temporary one]")
	f.StringVar(&kafkaDir, "kafka", ".kafka", "directory that scripts/kafka-jars filled")
	f.IntSliceVar(&aims, "aim", nil, "numbers of aims; may be given again")
	f.StringArrayVar(&names, "cells", nil, "names of cells, with * for anything; may be given again")
	f.IntVar(&rounds, "rounds", 0, "how often each is measured [as compare --list shows]")
	f.DurationVar(&plan.Warm, "warm", compareWarm, "load on Kafka before its first measured run")
	return cmd
}
