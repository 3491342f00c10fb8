package main

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"odradek/bench/tier"
)

func tierCommand() *cobra.Command {
	var p tier.Plan
	cmd := &cobra.Command{
		Use:   "tier",
		Short: "Measure the cost of tiered storage, backup and restore",
		Long: `Measure the requests, bytes, CPU time and memory that tiered storage and backup need, and the time
of a restore. The object store is SeaweedFS, or a directory if SeaweedFS is missing. Each result is
a count or a ratio within this run. The command marks results that miss their target.`,
		Args: oneOf(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if p.Rounds < 1 || p.Only != "" && !slices.Contains(tier.Parts(), p.Only) {
				return usageError{fmt.Errorf("--rounds must be positive, and --only one of %s; got %d and %q",
					strings.Join(tier.Parts(), ", "), p.Rounds, p.Only)}
			}
			factory, cleanup, err := newBrokerFactory(cmd.Context(), p.Dir, "")
			defer cleanup()
			if err != nil {
				return err
			}
			p.Binary, p.Dir = factory.binary, factory.dir
			results, err := tier.Run(cmd.Context(), &p, cmd.ErrOrStderr())
			table := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 8, 2, ' ', 0)
			fmt.Fprintln(table, "measure\tresult\ttarget\tdetails")
			for _, r := range results {
				fmt.Fprintf(table, "%s\t%.2f\t%s\t%s\n", r.Name, r.Value, r.Verdict(), r.Details)
			}
			if flushErr := table.Flush(); err == nil {
				err = flushErr
			}
			return err
		},
	}
	f := cmd.Flags()
	f.StringVar(&p.Dir, "dir", "", "directory for brokers and the store (default: a temporary directory)")
	f.IntVar(&p.Rounds, "rounds", 3, "how many times to measure each time and CPU cost")
	f.StringVar(&p.Only, "only", "", "run one part: "+strings.Join(tier.Parts(), ", "))
	f.BoolVar(&p.Files, "files", false, "use file:// even if SeaweedFS is installed")
	return cmd
}
