package harness

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Env is the environment that the harness passes to a running subcommand.
type Env struct {
	Flags *flag.FlagSet
	Dir   string // an empty temporary directory, removed when the subcommand returns

	program *Program
	args    []string
}

// NewFlags returns a flag set that reports errors to its caller only.
func NewFlags() *flag.FlagSet {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	return flags
}

// Many is the value to pass to Parse as the maximum if any number of arguments is allowed.
const Many = 1 << 30

// Parse parses the flags, which may appear anywhere, and returns the other arguments.
func (e *Env) Parse(least, most int) (args []string, err error) {
	for rest := e.args; ; rest = rest[1:] {
		if err := e.Flags.Parse(rest); errors.Is(err, flag.ErrHelp) {
			return nil, err
		} else if err != nil {
			return nil, Usagef("%v", err)
		}
		if rest = e.Flags.Args(); len(rest) == 0 {
			break
		}
		args = append(args, rest[0])
	}
	if len(args) < least {
		return nil, Usagef("too few arguments")
	}
	if len(args) > most {
		return nil, Usagef("unexpected argument %q", args[most])
	}
	return args, nil
}

// ParseBinary is Parse for a subcommand whose first argument is the binary under test. The limits
// count the arguments after it.
func (e *Env) ParseBinary(least, most int) (binary string, args []string, err error) {
	if args, err = e.Parse(least+1, most+1); err != nil {
		return "", nil, err
	}
	binary, err = e.Binary(args[0])
	return binary, args[1:], err
}

// ParseComparison is Parse for a subcommand that compares the binary under test, its only argument,
// with the newest Apache Kafka.
func (e *Env) ParseComparison(ctx context.Context) (binary, classpath string, err error) {
	if binary, _, err = e.ParseBinary(0, 0); err == nil {
		classpath, err = e.Classpath(ctx)
	}
	return binary, classpath, err
}

// Binary returns the absolute path of an executable that an argument names.
func (e *Env) Binary(arg string) (string, error) {
	path, err := exec.LookPath(e.Path(arg))
	if err != nil {
		return "", Usagef("BINARY: %v", err)
	}
	return filepath.EvalSymlinks(path)
}

// Numbers parses optional arguments, in their order, into positive integers.
func Numbers(args []string, values ...*int) (err error) {
	for i, arg := range args {
		if *values[i], err = strconv.Atoi(arg); err != nil || *values[i] < 1 {
			return Usagef("%q is not a positive integer", arg)
		}
	}
	return nil
}

// Path makes a path from the command line absolute. An empty path stays empty.
func (e *Env) Path(arg string) string {
	if arg == "" || filepath.IsAbs(arg) {
		return arg
	}
	return filepath.Join(e.program.WorkDir, arg)
}

// Tree returns the absolute path of a file in the source tree.
func (e *Env) Tree(path string) string { return filepath.Join(e.program.Root, path) }

// Command prepares a child process that shares the program's output. The child receives SIGTERM
// when ctx ends, and SIGKILL if it has not exited within most of the grace period.
func (e *Env) Command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdout, cmd.Stderr = e.program.Stdout, e.program.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = Grace - 10*time.Second
	return cmd
}

// Output runs a child process and returns its standard output without surrounding white space.
func (e *Env) Output(ctx context.Context, name string, args ...string) (string, error) {
	cmd := e.Command(ctx, name, args...)
	cmd.Stdout = nil
	out, err := cmd.Output()
	return strings.TrimSpace(string(out)), err
}

// Subcommand runs another subcommand in a process of its own. Paths in args must be absolute.
func (e *Env) Subcommand(ctx context.Context, args ...string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	return Forward(e.Command(ctx, self, args...).Run())
}

// Script runs a shell script of the source tree. The script receives the path of this program, so
// that it can call an internal subcommand, then the temporary directory, then args.
func (e *Env) Script(ctx context.Context, path string, args ...string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	return Forward(e.Command(ctx, e.Tree(path), append([]string{self, e.Dir}, args...)...).Run())
}

// Classpath fetches Kafka's jars if necessary. The flags are those of scripts/kafka-jars.
func (e *Env) Classpath(ctx context.Context, flags ...string) (string, error) {
	file, err := e.Output(ctx, e.Tree("scripts/kafka-jars"), flags...)
	if err != nil {
		return "", Missingf("Kafka's jars are not available: scripts/kafka-jars: %v", err)
	}
	classpath, err := os.ReadFile(file)
	return strings.TrimSpace(string(classpath)), err
}

// Build compiles the main package in a directory to the path out.
func (e *Env) Build(ctx context.Context, dir, out string) error {
	args := []string{"-C", dir, "build", "-buildvcs=false", "-o", out}
	if !strings.HasPrefix(dir, e.program.Root) {
		args = append(args, "-trimpath") // lets temporary copies share the build cache
	}
	cmd := e.Command(ctx, "go", append(args, ".")...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("building %s: %w", dir, err)
	}
	return nil
}

// BuildOdradek compiles the source tree and returns the path of the binary.
func (e *Env) BuildOdradek(ctx context.Context) (string, error) {
	binary := filepath.Join(e.Dir, "odradek")
	return binary, e.Build(ctx, e.program.Root, binary)
}
