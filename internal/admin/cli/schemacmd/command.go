// Package schemacmd implements odradek schema, and the schema options of produce and consume.
package schemacmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"

	"github.com/spf13/cobra"

	"odradek/clientlib/schema"
	"odradek/internal/admin/schemas"
)

// Session gives a running command the CLI's connection and output.
type Session struct {
	Command *cobra.Command
	JSON    bool // -o json
	Connect func(context.Context) (*schema.Client, error)
	// Show prints a result as JSON, as a table or as tab-separated lines, and returns err.
	Show func(asJSON any, headings []string, lines [][]string, err error) error
	// Log prints a line to stderr.
	Log func(format string, args ...any)
}

// Command is a subcommand, without the flags that all client commands have.
type Command struct {
	*cobra.Command
	Arguments string // describes the expected arguments
	Action    func(ctx context.Context, s *Session, args []string) error
}

// Commands returns the subcommands of odradek schema.
func Commands() []Command {
	return []Command{listCommand(), getCommand(), registerCommand(), checkCommand(), deleteCommand(), configCommand(),
		exportCommand(), importCommand(), auditCommand()}
}

// The CLI's exit codes.
const (
	exitUsage       = 2
	exitUnreachable = 3
	exitAuth        = 4
	exitNotFound    = 5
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

// WithExitCode gives an error of the registry its exit code.
func WithExitCode(err error) error {
	_, network := errors.AsType[*net.OpError](err)
	switch status := schemas.Status(err); {
	case errors.Is(err, schemas.ErrSyntax):
		return exitError{err, exitUsage}
	case status == http.StatusUnauthorized:
		return exitError{fmt.Errorf("%w; the command sends your SASL credentials only over HTTPS or loopback; to use "+
			"other credentials, set the client property basic.auth.user.info=USER:PASSWORD", err), exitAuth}
	case status == http.StatusForbidden:
		return exitError{err, exitAuth}
	case status == http.StatusNotFound && errorCode(err) != 0:
		return exitError{err, exitNotFound}
	case network || status == http.StatusServiceUnavailable || errorCode(err) == codeTimeout:
		return exitError{err, exitUnreachable}
	}
	return err
}

// The registry's error codes.
const (
	codeNoSubject             = 40401
	codeSubjectSoftDeleted    = 40404
	codeSubjectNotSoftDeleted = 40405
	codeVersionSoftDeleted    = 40406
	codeVersionNotSoftDeleted = 40407
	codeNotPermitted          = 42205
	codeTimeout               = 50002
)

func errorCode(err error) int {
	if failure, ok := errors.AsType[*schema.Error](err); ok {
		return failure.Code
	}
	return 0
}

// ignoreMissing drops the error for something that does not exist, or that the registry does not implement.
func ignoreMissing(err error) error {
	if status := schemas.Status(err); status == http.StatusNotFound || status == http.StatusMethodNotAllowed ||
		status == http.StatusNotImplemented {
		return nil
	}
	return err
}

// rejectEmpty rejects flags that are given without a value.
func rejectEmpty(cmd *cobra.Command, names ...string) error {
	for _, name := range names {
		if flag := cmd.Flags().Lookup(name); flag.Changed && flag.Value.String() == "" {
			return usagef("--%s is empty: check for an unset shell variable", name)
		}
	}
	return nil
}

func complete(cmd *cobra.Command, flag string, values []string) {
	_ = cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
}
