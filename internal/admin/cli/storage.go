package cli

import (
	"context"

	"github.com/spf13/cobra"

	"odradek/internal/admin/cli/tiercmd"
)

// Storage returns the commands `odradek tier`, `odradek backup` and `odradek restore`.
func Storage() []*cobra.Command {
	restore := tiercmd.Restore()
	restore.Annotations[configsOfTopic] = "yes"
	tier := group("tier", "Inspect and repair tiered storage", storeCommand(tiercmd.Status()),
		storeCommand(tiercmd.Verify()), storeCommand(tiercmd.Claim()))
	for _, c := range tiercmd.LossCommands() {
		tier.AddCommand(wrapSubcommand(c))
	}
	return []*cobra.Command{storeCommand(restore), tier,
		group("backup", "Create and list restore points", storeCommand(tiercmd.Create()), storeCommand(tiercmd.List()))}
}

func storeCommand(c tiercmd.Command) *cobra.Command {
	c.Args = args(c.Args, c.Arguments)
	run := func(ctx context.Context, s *session, args []string) error {
		return c.Action(ctx, &tiercmd.Session{Command: s.cmd, Client: s.client, Show: s.show, Log: s.say,
			Bytes: s.bytes, Table: terminal(s.cmd.OutOrStdout()) && !s.json()}, args)
	}
	if !c.Offline {
		return onCluster(c.Command, run)
	}
	s := &session{cmd: c.Command}
	s.output.flag(c.Command)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		if err := s.output.check(); err != nil {
			return err
		}
		return guarded(cmd, func(ctx context.Context) error { return run(ctx, s, args) })
	}
	return c.Command
}
