package cli

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"odradek/internal/admin/cli/icebergcmd"
	"odradek/internal/services/iceberg/manage"
)

// Iceberg returns the command `odradek iceberg`.
func Iceberg() *cobra.Command {
	parent := group("iceberg", "Manage the Iceberg tables of topics")
	for _, c := range icebergcmd.Commands() {
		c.ValidArgsFunction = completeTopics(false)
		cmd := wrapSubcommand(c)
		if cmd.Flags().Lookup("wait") != nil {
			timeout := cmd.Flags().Lookup("timeout")
			timeout.Usage, timeout.DefValue = "time limit for --wait", icebergcmd.DefaultWait.String()
		}
		parent.AddCommand(cmd)
	}
	return parent
}

// previewTableCompletions reports what the deletion of topics would do for their Iceberg tables. It ignores errors,
// because the cluster may lack the feature, and the user the permission to describe tables.
func (s *session) previewTableCompletions(ctx context.Context, topics []string) {
	all, _ := manage.Describe(ctx, s.client, "")
	for _, t := range all {
		if !slices.Contains(topics, t.Topic) {
			continue
		}
		if current, _ := manage.Describe(ctx, s.client, t.Topic); len(current) == 1 { // this refreshes the lag
			t = current[0]
		}
		s.would("first complete the Iceberg table of %s, which is %s and lacks %s, or else keep the topic", t.Topic,
			t.State, count(t.Lag(), "offset"))
	}
}
