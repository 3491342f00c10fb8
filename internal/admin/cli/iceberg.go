package cli

import (
	"github.com/spf13/cobra"

	"odradek/internal/admin/icebergcmd"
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
