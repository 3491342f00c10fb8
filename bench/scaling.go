package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"odradek/bench/scaling"
	"odradek/bench/target"
)

func scalingCommand() *cobra.Command {
	var o scaling.Options
	var dir, profiles string
	var loads []string
	cmd := &cobra.Command{
		Use:   "scaling",
		Short: "Estimate how many CPU cores one node can use",
		Long: `Profile nodes with a high GOMAXPROCS, and print the share of their CPU time that is spent in each
serial section. Then delay every file and socket write, and print the throughput of eight workers
relative to one. Neither result depends on the number of cores of this machine.`,
		Args: oneOf(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if o.Rounds < 1 || o.Procs < 1 || o.Length < time.Second || o.Delay < 0 {
				return usageError{errors.New("--rounds and --procs must be at least 1, --length at least 1s, and " +
					"--delay must not be negative")}
			}
			if o.Loads, err = scaling.Loads(loads); err != nil {
				return usageError{err}
			}
			if o.Dir, err = os.MkdirTemp(dir, "bench-scaling-"); err != nil {
				return err
			}
			defer os.RemoveAll(o.Dir)
			return runScaling(cmd, &o, cmp.Or(profiles, o.Dir))
		},
	}
	f := cmd.Flags()
	f.StringVar(&dir, "dir", "", "directory for broker data (default: a temporary directory)")
	f.StringVar(&o.Binary, "binary", "", "odradek executable to profile (default: a build of this source tree)")
	f.StringVar(&profiles, "profiles", "", "directory in which to keep the CPU profiles")
	f.StringSliceVar(&loads, "load", nil, "run only these loads, for example 16K,unbatched,16K-fsync")
	f.IntVar(&o.Rounds, "rounds", 5, "how many times to measure each load")
	f.IntVar(&o.Procs, "procs", 16, "GOMAXPROCS of the profiled nodes")
	f.DurationVar(&o.Length, "length", 2*time.Second, "duration of one measurement")
	f.DurationVar(&o.Delay, "delay", time.Millisecond, "delay of each write; 0 skips the measurement with delays")
	return cmd
}

func runScaling(cmd *cobra.Command, o *scaling.Options, profiles string) (err error) {
	if err := os.MkdirAll(profiles, 0o755); err != nil {
		return err
	}
	if o.Binary == "" {
		if o.Binary, err = target.Build(cmd.Context(), o.Dir); err != nil {
			return err
		}
	}
	if err := scaling.Serial(cmd.Context(), o, profiles, cmd.OutOrStdout()); err != nil || o.Delay == 0 {
		return err
	}
	fmt.Fprintln(cmd.OutOrStdout())
	return scaling.Delayed(cmd.Context(), o, cmd.OutOrStdout())
}
