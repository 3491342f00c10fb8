// Package tiercmd implements the commands of tiered storage and backup: odradek tier, backup and restore, and the
// feature downgrade that ends their use.
package tiercmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
)

// Session gives a running command the CLI's connection and output.
type Session struct {
	Command *cobra.Command
	Client  *clientlib.Client // nil if the command is Offline
	// Show prints a result as JSON, as a table or as tab-separated lines, and returns err.
	Show func(asJSON any, headings []string, lines [][]string, err error) error
	// Log prints a line to stderr.
	Log func(format string, args ...any)
	// Bytes formats a size for a terminal, or as a number for a pipe.
	Bytes func(int64) string
	// Table is set if Show prints a table on a terminal.
	Table bool
}

// Command is a command without the flags that all client commands have.
type Command struct {
	*cobra.Command
	Arguments string // describes the expected arguments
	Offline   bool   // it needs no cluster
	Action    func(ctx context.Context, s *Session, args []string) error
}

// The CLI's exit codes.
const (
	exitUsage    = 2
	exitNotFound = 5
	exitDamaged  = 10
)

type exitError struct {
	error
	code int
}

func (e exitError) ExitCode() int { return e.code }
func (e exitError) Unwrap() error { return e.error }

func usagef(format string, args ...any) error {
	return exitError{fmt.Errorf(format, args...), exitUsage}
}

// rejectEmpty rejects flags that are given without a value.
func rejectEmpty(cmd *cobra.Command, names ...string) error {
	for _, name := range names {
		if f := cmd.Flags().Lookup(name); f != nil && f.Changed && strings.TrimSpace(f.Value.String()) == "" {
			return usagef("--%s is empty: check for an unset shell variable", name)
		}
	}
	return nil
}

// A command prints its first progress message after firstReport, and further messages at intervals of laterReport.
const (
	firstReport = time.Second
	laterReport = 5 * time.Second
)

// progress returns a function that logs a status at intervals.
func (s *Session) progress() func(string) {
	next := time.Now().Add(firstReport)
	return func(status string) {
		if now := time.Now(); !now.Before(next) {
			next = now.Add(laterReport)
			s.Log("%s", status)
		}
	}
}
