package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"odradek/bench/comparison"
	"odradek/bench/target"
)

func limitCommand() *cobra.Command {
	var dir, kafkaDir string
	rounds, plan := 0, comparison.Plan{Warmup: compareWarmup, Seed: 1}
	cmd := &cobra.Command{
		Use:   "limit",
		Short: "Measure how fast any broker could be that syncs what it acknowledges",
		Long: `Runs three loads of the race on a node of this tree, on Apache Kafka without a sync, and on a
bare program. That one checks each batch, writes all to one file, syncs it and answers.`,
		Args: oneOf(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if rounds < 1 || plan.Warm < 0 {
				return usageError{errors.New("--rounds must be at least 1, and --warm not negative")}
			}
			return limit(cmd.Context(), dir, kafkaDir, plan, rounds, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	f := cmd.Flags()
	f.StringVar(&dir, "dir", "", "directory on the disk to measure [a temporary one]")
	f.StringVar(&kafkaDir, "kafka", ".kafka", "directory that scripts/kafka-jars filled")
	f.IntVar(&rounds, "rounds", 7, "how often each is measured")
	f.DurationVar(&plan.Warm, "warm", compareWarm, "load on Kafka before its first measured run")
	return cmd
}

func limit(ctx context.Context, dir, kafkaDir string, plan comparison.Plan, rounds int, out, says io.Writer) error {
	classpath, _, err := target.Classpath(kafkaDir)
	if err != nil {
		return usageError{err}
	}
	scratch, err := os.MkdirTemp(dir, "bench-limit-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	binary, err := target.Build(ctx, scratch)
	if err != nil {
		return err
	}
	a := &comparison.Arena{Binary: binary, Classpath: classpath, Dir: scratch, Plan: plan,
		Cells: comparison.LimitCells(), Says: says}
	err = comparison.Limit(ctx, a, rounds, out)
	return errors.Join(err, a.Close())
}

// bareCommand is the bare program in a process of its own. It ends with a signal.
func bareCommand() *cobra.Command {
	return &cobra.Command{Use: "bare ADDRESS DIR", Hidden: true, Args: oneOf(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			ring, err := target.NewRing(args[1], target.RingSize)
			if err != nil {
				return err
			}
			f, err := target.NewFake(target.FakeOptions{Address: args[0], Ring: ring})
			if err != nil {
				return errors.Join(fmt.Errorf("the bare program: %w", err), ring.Close())
			}
			<-cmd.Context().Done()
			f.Close()
			return ring.Close()
		}}
}
