package main

import (
	"errors"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"odradek/bench/schemas"
	"odradek/bench/target"
)

func schemasCommand() *cobra.Command {
	var p schemas.Plan
	cmd := &cobra.Command{
		Use:   "schemas",
		Short: "Measure schema validation and the schema registry",
		Long: `Measure the broker's CPU time per produced record with and without schema validation, and the
registry's startup time, memory and lookups per second.`,
		Args: oneOf(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if slices.Min(slices.Concat(p.Schemas, p.BatchRecords, []int{p.Rounds, p.Lookups})) < 1 {
				return usageError{errors.New("--schemas, --batch-records, --rounds and --lookups must be at least 1")}
			}
			if p.Dir, err = os.MkdirTemp(p.Dir, "bench-schemas-"); err != nil {
				return err
			}
			defer os.RemoveAll(p.Dir)
			if p.Binary == "" {
				if p.Binary, err = target.Build(cmd.Context(), p.Dir); err != nil {
					return err
				}
			}
			return schemas.Run(cmd.Context(), &p, cmd.OutOrStdout())
		},
	}
	f := cmd.Flags()
	f.StringVar(&p.Dir, "dir", "", "existing directory for broker data (default: a temporary directory)")
	f.StringVar(&p.Binary, "binary", "", "odradek binary to measure (default: build this tree)")
	f.StringVar(&p.Baseline, "baseline", "", "another odradek binary to compare topics without validation with")
	f.IntSliceVar(&p.BatchRecords, "batch-records", []int{150, 5000}, "numbers of 100-byte records per batch")
	f.IntVar(&p.Rounds, "rounds", 200, "rounds of 30,000 records for each topic and batch size")
	f.IntSliceVar(&p.Schemas, "schemas", []int{10_000, 100_000}, "numbers of schemas in the registry")
	f.IntVar(&p.Lookups, "lookups", 20_000, "number of lookups of each kind")
	return cmd
}
