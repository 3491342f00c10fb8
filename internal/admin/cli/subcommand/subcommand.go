// Package subcommand is the interface between the CLI and a family of commands that is in a package of its own.
package subcommand

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
)

// Command is a command without the flags that all client commands have.
type Command struct {
	*cobra.Command
	Arguments string // describes the expected arguments
	Action    func(ctx context.Context, s *Session, args []string) error
}

// Session gives a running command the CLI's connection, client properties and output.
type Session struct {
	Command  *cobra.Command
	Client   *clientlib.Client
	Producer clientlib.ProducerConfig
	Consumer clientlib.ConsumerConfig
	// StallTimeout is how long a transfer may make no progress.
	StallTimeout time.Duration

	// IsSet reports whether -X has set a client property.
	IsSet func(key string) bool
	// Partitions resolves selections of the form TOPIC or TOPIC:PARTITION,...
	Partitions func(ctx context.Context, selections []string) ([]clientlib.TopicPartition, error)
	// RequireVisibleTopics returns an error if a list of all topics is empty because the user lacks ACLs.
	RequireVisibleTopics func(ctx context.Context, count int) error
	// RejectEmpty returns an error if one of the flags was given without a value.
	RejectEmpty func(flags ...string) error
	// Show prints a result as JSON, as a table or as tab-separated lines, and returns err.
	Show func(asJSON any, headings []string, lines [][]string, err error) error
	// ShowInFull is like Show, but does not truncate values to fit a terminal.
	ShowInFull func(asJSON any, headings []string, lines [][]string) error
	// Log prints a line to stderr.
	Log func(format string, args ...any)
	// Confirm asks before a destructive change. It returns an error if the user declines or cannot be asked.
	Confirm func(ctx context.Context, summary string) error
}

// Admin returns the admin client.
func (s *Session) Admin() *clientlib.Admin { return s.Client.Admin() }

// Guard holds the flags of a command that deletes data.
type Guard struct{ dryRun, yes bool }

// AddFlags adds --dry-run and --yes.
func (g *Guard) AddFlags(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&g.dryRun, "dry-run", false, "print the plan without deleting anything")
	cmd.Flags().BoolVarP(&g.yes, "yes", "y", false, "confirm the deletion without a prompt")
}

// Allows reports whether the command may delete the data that the summary describes.
func (g *Guard) Allows(ctx context.Context, s *Session, summary string) (bool, error) {
	switch {
	case g.dryRun:
		s.Log("dry run: %s", summary)
		return false, nil
	case g.yes:
		return true, nil
	}
	err := s.Confirm(ctx, summary)
	return err == nil, err
}

type exitError struct {
	error
	code int
}

func (e exitError) ExitCode() int { return e.code }
func (e exitError) Unwrap() error { return e.error }

// Usagef returns the error for an invalid command line or input file. The CLI exits with code 2.
func Usagef(format string, args ...any) error { return exitError{fmt.Errorf(format, args...), 2} }

// NotFoundf returns the error for a resource that does not exist. The CLI exits with code 5.
func NotFoundf(format string, args ...any) error { return exitError{fmt.Errorf(format, args...), 5} }

// Unmetf returns the error for a check that has found a problem. The CLI exits with code 10.
func Unmetf(format string, args ...any) error { return exitError{fmt.Errorf(format, args...), 10} }

// Number formats an offset or a counter, with a dash for Kafka's -1.
func Number(n int64) string {
	if n < 0 {
		return "-"
	}
	return strconv.FormatInt(n, 10)
}

// Timestamp formats Unix milliseconds in UTC, with a dash for Kafka's -1.
func Timestamp(ms int64) string {
	if ms < 0 {
		return "-"
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z")
}
