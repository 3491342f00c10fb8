// Package harness runs the subcommands of scripts/e2e. It owns what they have in common: the binary
// under test, Kafka's jars, the temporary directory, signals and exit codes.
package harness

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"
)

// Command is one subcommand.
type Command struct {
	Name    string
	Usage   string // the arguments after the name
	Summary string // one line in the list of subcommands; empty hides an internal subcommand
	Help    string
	// Run defines its flags and calls Env.Parse before it does anything else.
	Run func(ctx context.Context, env *Env) error
	// Grace is how long Run may take to return after a signal. It is 0 if Run ignores its context.
	Grace time.Duration
	// KeepOnFailure keeps the temporary directory of a failed run for inspection.
	KeepOnFailure bool
}

// Grace is a default for Command.Grace. It gives a subcommand enough time to stop its nodes and clients.
const Grace = time.Minute

// Program is a set of subcommands in a source tree.
type Program struct {
	Commands       []Command
	Root           string // the absolute path of the source tree
	WorkDir        string // the directory to which the paths in arguments are relative
	Stdout, Stderr io.Writer
}

// Run runs the subcommand that args name, and returns the exit code. Cancel ctx to interrupt it.
func (p *Program) Run(ctx context.Context, args []string) int {
	if len(args) == 0 {
		p.list(p.Stderr)
		return ExitUsage
	}
	if slices.Contains([]string{"-h", "-help", "--help", "help"}, args[0]) {
		p.list(p.Stdout)
		return 0
	}
	i := slices.IndexFunc(p.Commands, func(c Command) bool { return c.Name == args[0] })
	if i < 0 {
		fmt.Fprintf(p.Stderr, "e2e: unknown subcommand %q\n", args[0])
		p.list(p.Stderr)
		return ExitUsage
	}
	c := &p.Commands[i]
	dir, err := os.MkdirTemp("", c.Name+"-")
	if err != nil {
		fmt.Fprintf(p.Stderr, "%s: %v\n", c.Name, err)
		return ExitFailed
	}
	env := &Env{Flags: NewFlags(), Dir: dir, program: p, args: args[1:]}
	code := p.report(c, env.Flags, interruptible(ctx, c, env))
	if c.KeepOnFailure && code != 0 && code != ExitUsage && code != ExitMissing {
		if os.Remove(dir) != nil { // os.Remove succeeds only if the directory is empty
			fmt.Fprintln(p.Stderr, "kept:", dir)
		}
	} else if err := os.RemoveAll(dir); err != nil {
		fmt.Fprintf(p.Stderr, "%s: %v\n", c.Name, err)
	}
	return code
}

// interruptible runs a subcommand. After a signal, it stops waiting for the subcommand once the grace period has
// expired.
func interruptible(ctx context.Context, c *Command, env *Env) error {
	done := make(chan error, 1)
	go func() { done <- c.Run(ctx, env) }()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		select {
		case err = <-done:
		case <-time.After(c.Grace):
		}
	}
	if ctx.Err() != nil {
		return &exitError{ExitInterrupted, errors.Join(errors.New("interrupted"), err).Error()}
	}
	return err
}

// report prints the outcome of a subcommand and returns its exit code.
func (p *Program) report(c *Command, flags *flag.FlagSet, err error) int {
	if err == nil {
		return 0
	}
	if errors.Is(err, flag.ErrHelp) {
		c.help(p.Stdout, flags)
		return 0
	}
	if text := err.Error(); text != "" {
		fmt.Fprintf(p.Stderr, "%s: %s\n", c.Name, text)
	}
	code := Code(err)
	if code == ExitUsage && err.Error() != "" {
		c.help(p.Stderr, flags)
	}
	return code
}

func (c *Command) help(out io.Writer, flags *flag.FlagSet) {
	fmt.Fprintf(out, "Usage: scripts/e2e %s\n\n%s\n", strings.TrimSpace(c.Name+" "+c.Usage), c.Help)
	var list strings.Builder
	flags.SetOutput(&list)
	if flags.PrintDefaults(); list.Len() > 0 {
		fmt.Fprintf(out, "\nFlags:\n%s", &list)
	}
}

func (p *Program) list(out io.Writer) {
	fmt.Fprint(out, "Usage: scripts/e2e NAME [ARGUMENT...]\n\nSubcommands:\n")
	for _, c := range p.Commands {
		if c.Summary != "" {
			fmt.Fprintf(out, "  %-16s %s\n", c.Name, c.Summary)
		}
	}
	fmt.Fprint(out, `
Run scripts/e2e NAME --help for details.
Exit codes: 0 passed, 1 failed, 2 invalid arguments, 3 a prerequisite is missing, 130 interrupted.
`)
}
