package admincmd

import (
	"context"

	"github.com/spf13/cobra"

	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/cmdclass"
)

// Subscriptions returns odradek config subscriptions.
func Subscriptions() subcommand.Command {
	cmd := &cobra.Command{
		Use: "subscriptions", Short: "List the client metrics subscriptions",
		Long: "List the names of the client metrics subscriptions. To describe one, use odradek config describe " +
			"--client-metrics NAME.",
		Example: "  odradek config subscriptions",
		Args:    cobra.NoArgs,

		Annotations: cmdclass.Routine.Annotations(),
	}
	action := func(ctx context.Context, s *subcommand.Session, _ []string) error {
		names, err := s.Admin().ClientMetricsSubscriptions(ctx)
		if len(names) == 0 && err == nil {
			s.Log("no client metrics subscriptions")
		}
		return s.Show(append([]string{}, names...), []string{"SUBSCRIPTION"}, column(names), err)
	}
	return subcommand.Command{Command: cmd, Arguments: "no arguments", Action: action}
}

// column returns the rows of a table with one column.
func column(values []string) (lines [][]string) {
	for _, value := range values {
		lines = append(lines, []string{value})
	}
	return lines
}
