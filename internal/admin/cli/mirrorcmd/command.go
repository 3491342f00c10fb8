// Package mirrorcmd implements odradek mirror. Package odradek/internal/services/mirroring makes all decisions.
package mirrorcmd

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/core/mirror"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/services/mirroring"
	"odradek/internal/services/mirroring/host"
)

// ReadSource reads a client properties file.
type ReadSource func(path string) (clientlib.Config, error)

// Commands returns the subcommands of odradek mirror.
func Commands(read ReadSource) []subcommand.Command {
	return []subcommand.Command{create(), alter(),
		change("pause", "Pause a mirror", "Stop fetching from the source and copying offsets. The topics stay "+
			"read-only.", mirror.Pause, "paused"),
		change("resume", "Resume a paused mirror and its stopped topics", "Continue to copy. Each partition is first "+
			"compared with the source, and a topic stops again if it differs.", mirror.Resume, "resumed"),
		change("delete", "Delete a mirror", "Delete a mirror, and keep its topics. The command fails while the mirror "+
			"has read-only topics.", mirror.Delete, "deleted"),
		status(), verify(read), promote(read), failover(), rejoin(read)}
}

// Annotations of a command that the CLI acts on.
const (
	// TakesTopicConfigs marks a command whose -c also takes topic configs.
	TakesTopicConfigs = "mirror topic configs"
	// Waits marks a command whose --timeout limits its waiting. The value is the flag's description.
	Waits = "mirror timeout"
)

// DefaultWait is how long a command with the annotation Waits waits without progress, unless --timeout is set.
const DefaultWait = 5 * time.Minute

func waitLimit(s *subcommand.Session) mirroring.WaitLimit {
	if f := s.Command.Flags().Lookup("timeout"); f.Changed {
		limit, _ := time.ParseDuration(f.Value.String()) // the flag has validated it
		return mirroring.WaitLimit{Total: int64(limit)}
	}
	return mirroring.WaitLimit{Stall: int64(DefaultWait)}
}

const patternSyntax = "as NAME or PREFIX* (repeatable)"

// topicFlag is the optional selection of a mirror's topics.
type topicFlag []string

func (f *topicFlag) add(cmd *cobra.Command, usage string) {
	cmd.Flags().StringArrayVar((*[]string)(f), "topic", nil, "topics to "+usage+", "+patternSyntax+" (default: all)")
}

func (f topicFlag) check() error {
	if err := mirror.CheckTopicPatterns(f); err != nil {
		return subcommand.Usagef("--topic: %w", err)
	}
	return nil
}

// sourceFlag holds the value of --source, the client properties file of the source cluster.
type sourceFlag struct {
	read ReadSource
	path string
}

func (f *sourceFlag) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.path, "source", "",
		"client properties file with bootstrap.servers of the source (required)")
}

func (f *sourceFlag) connect() (*clientlib.Client, error) {
	if f.path == "" {
		return nil, subcommand.Usagef("--source is missing: name the client properties file of the source cluster")
	}
	cfg, err := f.read(f.path)
	if err != nil {
		return nil, subcommand.Usagef("--source: %w", err)
	}
	client, err := clientlib.New(cfg)
	if err != nil {
		return nil, subcommand.Usagef("--source %s: %w", f.path, err)
	}
	return client, nil
}

// A command prints its first progress message after firstReport, and further messages at intervals of laterReport.
const (
	firstReport = 2 * time.Second
	laterReport = 5 * time.Second
)

// run runs a procedure of package mirroring and logs its progress. source is nil if the procedure does not use the
// source cluster.
func run(ctx context.Context, s *subcommand.Session, source *clientlib.Client,
	procedure func(*mirroring.Session) error) error {
	next := time.Now().Add(firstReport)
	return host.Run(ctx, s.Client, source, mirroring.Options{Progress: func(text string) {
		if now := time.Now(); !now.Before(next) {
			next = now.Add(laterReport)
			s.Log("waiting: %s", text)
		}
	}}, procedure)
}

// commandWithMirrorName returns a command whose only argument is the name of a mirror.
func commandWithMirrorName(cmd *cobra.Command,
	action func(ctx context.Context, s *subcommand.Session, name string) error) subcommand.Command {
	cmd.Args = cobra.ExactArgs(1)
	return subcommand.Command{Command: cmd, Arguments: "the name of a mirror",
		Action: func(ctx context.Context, s *subcommand.Session, args []string) error {
			if err := mirror.CheckName(args[0]); err != nil {
				return subcommand.Usagef("%w", err)
			}
			return action(ctx, s, args[0])
		}}
}

func describe(ctx context.Context, s *subcommand.Session, name string) (*mirroring.Status, error) {
	all, err := host.Describe(ctx, s.Client, name, 0)
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

func showDone(s *subcommand.Session, name, result string) error {
	if cmdclass.IsDryRun(s.Command) {
		s.Log("dry run: mirror %s would be %s", name, result)
		result = "unchanged"
	}
	return s.Show(map[string]string{"name": name, "result": result}, []string{"MIRROR", "RESULT"},
		[][]string{{name, result}}, nil)
}

func change(use, short, long string, action mirror.Action, result string) subcommand.Command {
	cmd := &cobra.Command{Use: use + " NAME", Short: short, Long: long, Example: "  odradek mirror " + use + " east",

		Annotations: cmdclass.Sensitive.Annotations()}
	if action == mirror.Delete {
		cmd.Annotations = cmdclass.Destructive.Annotations()
		cmdclass.WithDryRun(cmd)
	}
	return commandWithMirrorName(cmd, func(ctx context.Context, s *subcommand.Session, name string) error {
		if err := run(ctx, s, nil, func(m *mirroring.Session) error {
			return mirroring.Change(m, name, action, cmdclass.IsDryRun(cmd))
		}); err != nil {
			return err
		}
		return showDone(s, name, result)
	})
}

func unmetConditionError(format string, args ...any) error {
	return &mirroring.Error{Kind: mirroring.Unmet, Text: fmt.Sprintf(format, args...)}
}

func plural[N int | int64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// confirmation holds the flags of a command that asks before it acts.
type confirmation struct{ dryRun, yes bool }

func (c *confirmation) add(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&c.dryRun, "dry-run", false, "print the plan without changing anything")
	cmd.Flags().BoolVarP(&c.yes, "yes", "y", false, "confirm the plan without a prompt")
}

// ask prompts for confirmation unless --yes is set. It returns nil if the command may proceed.
func (c *confirmation) ask(ctx context.Context, s *subcommand.Session, summary string) error {
	if c.yes {
		return nil
	}
	return s.Confirm(ctx, summary)
}
