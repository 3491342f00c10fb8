// Package gotests holds the subcommands that run long Go tests of this module.
package gotests

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"odradek/internal/e2e/cmd/kafkaclasses"
	"odradek/internal/e2e/harness"
	"odradek/internal/testkit/need"
)

// ForeignClients is scripts/e2e foreign-clients.
var ForeignClients = harness.Command{
	Name:    "foreign-clients",
	Usage:   "BINARY [REGEXP]",
	Summary: "Run the Java, JavaScript and Python clients against a node",
	Help: `Runs the clients that are not Go modules against a node of BINARY: Apache Kafka's Java clients,
console tools and performance tools, kafkajs, kafka-python and aiokafka. Each client sends 200,000
records, which are read back and compared, runs its admin operations, and reports its own errors.

REGEXP selects among the tests of internal/e2e; the default is ^TestOutside. The output lists the
tests that could not run, and why.

Exit code 3: no test failed, but a prerequisite of some test is missing.`,
	Run:   foreignClients,
	Grace: harness.Grace,
}

// Streams is scripts/e2e streams-check.
var Streams = harness.Command{
	Name:    "streams-check",
	Usage:   "[FLAG...] [DURATION]",
	Summary: "Kill an exactly-once Kafka Streams application while it counts",
	Help: `Runs Kafka Streams with processing.guarantee=exactly_once_v2 and kills it while it counts. It runs
first on one node, then for DURATION (default 1m) on three nodes that are killed as well, each with
the classic protocol and with a streams group. Then a running streams group moves between Apache
Kafka and Odradek with its data directory, and the check prints how soon a new instance runs tasks
on each. It needs Java and Kafka's jars.`,
	Run:   streams,
	Grace: harness.Grace,
}

func streams(ctx context.Context, env *harness.Env) error {
	quick := env.Flags.Bool("quick", false, "run only the streams group on one node")
	args, err := env.Parse(0, 1)
	if err != nil {
		return err
	}
	tests := []string{"TestOutsideStreamsOnce", "TestOutsideStreamsCluster", "TestOutsideStreamsDirectory",
		"TestOutsideStreamsStart"}
	pattern := "^(" + strings.Join(tests, "|") + ")$"
	if *quick {
		tests, pattern = []string{"TestOutsideStreamsOnce/streams"}, "^TestOutsideStreamsOnce$/^streams$"
	}
	length, err := time.ParseDuration(append(args, "1m")[0])
	if err != nil {
		return harness.Usagef("DURATION: %v", err)
	}
	if err := harness.RequireJavac(); err != nil {
		return err
	}
	if _, err := env.Classpath(ctx); err != nil {
		return err
	}
	cmd := goTest(ctx, env, "2h", pattern)
	cmd.Args = append(cmd.Args, ".", "-streams-for", length.String())
	var out strings.Builder
	cmd.Stdout = io.MultiWriter(os.Stdout, &out)
	if err := cmd.Run(); err != nil {
		return harness.Forward(err)
	}
	return requirePasses(out.String(), tests...)
}

// requirePasses checks the output of a successful go test -v, which also succeeds if its pattern matches no test.
// Each of the named tests must have passed, or any test if none is named.
func requirePasses(out string, tests ...string) error {
	if len(tests) == 0 {
		tests = []string{`\S+`}
	}
	for _, test := range tests {
		ended := func(outcome string) bool {
			return regexp.MustCompile("--- " + outcome + ": " + test + " ").MatchString(out)
		}
		switch {
		case ended("PASS"):
		case ended("SKIP"):
			return harness.Missingf("a test was skipped")
		default:
			return fmt.Errorf("go test ran no test that matches %s; check the names of the tests", test)
		}
	}
	return nil
}

// Run runs the module's tests that match a pattern, with additional environment variables.
func Run(ctx context.Context, env *harness.Env, pattern string, variables ...string) error {
	cmd := goTest(ctx, env, "10m", pattern, variables...)
	cmd.Stdout = nil
	out, err := cmd.Output()
	fmt.Print(progress.ReplaceAllString(string(out), ""))
	if err != nil {
		return harness.Forward(err)
	}
	return requirePasses(string(out))
}

func goTest(ctx context.Context, env *harness.Env, timeout, pattern string, variables ...string) *exec.Cmd {
	cmd := env.Command(ctx, "go", "test", "-buildvcs=false", "-count=1", "-v", "-timeout", timeout, "-run", pattern)
	cmd.Env = slices.Concat(os.Environ(), []string{need.LongVariable + "=1"}, variables)
	// The go command does not pass a signal on to the test, so the whole group receives it.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	return cmd
}

// Lines in the output of go test -v.
var (
	progress = regexp.MustCompile(`(?m)^=== .*\n`)
	passes   = regexp.MustCompile(`(?m)^--- PASS.*\n`)
	results  = regexp.MustCompile(`(?m)^(--- |FAIL|ok ).*\n`)
	skips    = regexp.MustCompile(`(?m)^(?:.*_test\.go:\d+: (.*)\n)?--- SKIP`)
)

func foreignClients(ctx context.Context, env *harness.Env) error {
	binary, args, err := env.ParseBinary(0, 1)
	if err != nil {
		return err
	}
	// Download first, so that no test times out on it. A test that lacks a client skips itself.
	if classpath, err := env.Classpath(ctx); err == nil {
		if err := kafkaclasses.Write(classpath, env.Dir); err != nil {
			fmt.Fprintln(os.Stderr, "Java will start without a class archive:", err)
		}
	}
	for _, language := range []string{"js", "python"} {
		_ = exec.CommandContext(ctx, env.Tree("scripts/client-tools"), language).Run()
	}
	cmd := goTest(ctx, env, "60m", append(args, "^TestOutside")[0], "ODRADEK="+binary)
	cmd.Stdout, cmd.Stderr = nil, nil
	out, err := cmd.CombinedOutput()
	summary, err := summarize(string(out), err == nil)
	fmt.Print(summary)
	return err
}

// summarize reduces the output of go test -v to the results and the reasons for them.
func summarize(out string, passed bool) (string, error) {
	summary := strings.Join(results.FindAllString(out, -1), "")
	if !passed {
		lines := slices.Collect(strings.Lines(passes.ReplaceAllString(progress.ReplaceAllString(out, ""), "")))
		return summary + strings.Join(lines[max(0, len(lines)-60):], ""), harness.Verdict(false, nil)
	}
	skipped := skips.FindAllStringSubmatch(out, -1)
	if len(skipped) == 0 {
		return summary, requirePasses(out)
	}
	var reasons []string
	for _, m := range skipped {
		if m[1] != "" {
			reasons = append(reasons, "  "+m[1]+"\n")
		}
	}
	slices.Sort(reasons)
	summary += "not run:\n" + strings.Join(slices.Compact(reasons), "")
	return summary, harness.Missingf("%d tests were skipped", len(skipped))
}
