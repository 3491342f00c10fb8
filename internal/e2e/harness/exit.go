package harness

import (
	"errors"
	"fmt"
	"os/exec"
)

// Exit codes.
const (
	ExitFailed      = 1
	ExitUsage       = 2
	ExitMissing     = 3 // a prerequisite is missing on this machine
	ExitInterrupted = 130
)

// exitError determines the exit code. Its text is empty if the reason has been printed already.
type exitError struct {
	code int
	text string
}

func (e *exitError) Error() string { return e.text }

// Code returns the exit code for an error of a subcommand.
func Code(err error) int {
	if err == nil {
		return 0
	}
	if exit, ok := errors.AsType[*exitError](err); ok {
		return exit.code
	}
	return ExitFailed
}

// Usagef returns an error for invalid arguments.
func Usagef(format string, args ...any) error {
	return &exitError{ExitUsage, fmt.Sprintf(format, args...)}
}

// Missingf returns an error for a missing prerequisite.
func Missingf(format string, args ...any) error {
	return &exitError{ExitMissing, fmt.Sprintf(format, args...)}
}

// Verdict converts the result of a check that has printed its own findings into the subcommand's error.
func Verdict(passed bool, err error) error {
	if err == nil && !passed {
		return &exitError{code: ExitFailed}
	}
	return err
}

// Forward returns an error that makes this program exit with the exit code of a child process. It prints nothing,
// because the child has printed the reason.
func Forward(err error) error {
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() > 0 {
		return &exitError{code: exit.ExitCode()}
	}
	return err
}

// Require fails with ExitMissing unless a program is on the path.
func Require(program, install string) error {
	if _, err := exec.LookPath(program); err != nil {
		return Missingf("%s is missing; get it with: %s", program, install)
	}
	return nil
}

// RequireJavac is Require for the Java compiler.
func RequireJavac() error { return Require("javac", "apt-get install openjdk-25-jdk-headless") }

// ErrNoCgo is the result of a subcommand that needs librdkafka in a program built without cgo.
var ErrNoCgo = Missingf("librdkafka needs cgo; install gcc and do not set CGO_ENABLED=0")
