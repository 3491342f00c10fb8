package cli

import (
	"context"
	"errors"
	"io"

	"github.com/spf13/cobra"

	"odradek/internal/admin/cli/admincmd"
	"odradek/internal/admin/cli/subcommand"
)

// wrapSubcommand adds the common flags and a cluster connection to a command that another package defines.
func wrapSubcommand(c subcommand.Command) *cobra.Command {
	c.Args = args(c.Args, c.Arguments)
	return onCluster(c.Command, func(ctx context.Context, s *session, args []string) error {
		return c.Action(ctx, &subcommand.Session{
			Command: s.cmd, Client: s.client, Producer: s.config.producer, Consumer: s.config.consumer,
			StallTimeout: s.config.client.Timeout + s.config.answerTime(),
			IsSet:        s.set, Partitions: s.topicPartitions, RequireVisibleTopics: s.requireVisibleTopics,
			RejectEmpty: func(flags ...string) error { return rejectEmptyFlags(s.cmd, flags...) },
			Show:        s.show, ShowInFull: s.showInFull, Log: s.say,
			Confirm: func(ctx context.Context, summary string) error {
				return s.confirm(ctx, s.cmd.InOrStdin(), summary)
			},
		}, args)
	})
}

// wrapTopicSubcommand is like wrapSubcommand, for a command whose arguments are topics.
func wrapTopicSubcommand(c subcommand.Command) *cobra.Command {
	c.ValidArgsFunction = completeTopics(true)
	return topicFlag(wrapSubcommand(c))
}

func (s *session) showInFull(asJSON any, headings []string, lines [][]string) error {
	if s.json() || len(lines) == 0 {
		return s.show(asJSON, headings, lines, nil)
	}
	return rows(s.cmd.OutOrStdout(), headings, lines)
}

func tokenCommand() *cobra.Command {
	cmd := group("token", "Manage delegation tokens")
	for _, c := range admincmd.Tokens() {
		cmd.AddCommand(wrapSubcommand(c))
	}
	return cmd
}

func clientCommand() *cobra.Command {
	return group("client", "List the clients that are connected to the cluster",
		wrapSubcommand(admincmd.ListClients()))
}

// confirm asks the user before a destructive change. A script must use --yes instead.
func (s *session) confirm(ctx context.Context, stdin io.Reader, summary string) error {
	if !isInteractive(stdin) {
		return usagef("%s; nothing was changed, because standard input is not a terminal: add --yes to confirm",
			summary)
	}
	if !confirmed(ctx, stdin, s.cmd.ErrOrStderr(), summary) {
		return errors.New("the plan was not confirmed, and nothing was changed")
	}
	return nil
}
