// Package mirrorcheck tests cluster mirroring with real nodes, Apache Kafka and three client libraries.
package mirrorcheck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/harness"
	"odradek/internal/testkit/testcluster"
)

// Command is scripts/e2e mirror-check.
var Command = harness.Command{
	Name:    "mirror-check",
	Usage:   "BINARY SCENARIO...",
	Summary: "Mirror Apache Kafka and Odradek, promote, fail over and fail back",
	Help: `Scenarios:
  manual     runs both procedures of docs/operations/mirroring.md as written, and tries bad input.
             The hosted source is Apache Kafka with TLS, SCRAM and only the documented permissions.
  kafka      mirrors three Kafka brokers under load from Java, librdkafka and franz-go. It kills a
             broker on each side, promotes, and compares bytes, committed records and offsets.
  kafka-2.8  is the same with Kafka 2.8 and ZooKeeper, and with the message formats v0 and v1.
  streams    moves an exactly-once Kafka Streams application from Kafka.
  failback   kills a whole cluster under load, fails over, writes, rejoins and promotes.
  services   uses the schema registry and the HTTP API before and after a promotion.
  rollback   deletes a mirror, lowers the feature, and starts the last release on the directory.
  upgrade    upgrades three nodes from 0.7.0 under load and rolls them back, with a tiered topic, a
             mirror and Iceberg tables, as docs/operations/upgrade.md and CHANGELOG.md describe.
             It verifies every record.
  costs      measures the cost of copying, beside a follower and MirrorMaker 2.
  idle       measures the requests and metadata records of an idle mirror with 10,000 partitions.

Exit code 1: the check failed.`,
	Run: runCheck, Grace: harness.Grace, KeepOnFailure: true,
}

var scenarios = map[string]func(*run){"manual": manual, "streams": streams, "failback": failback, "costs": costs,
	"rollback": rollback, "services": services, "idle": idle, "upgrade": upgrade,
	"kafka":     func(r *run) { underLoad(r, r.kafka("source", 3), false) },
	"kafka-2.8": func(r *run) { underLoad(r, r.oldKafka("source", 3), true) }}

// patience only ends a check that hangs.
const patience = 3 * time.Minute

// run is one scenario. Its methods panic with a failure, which runScenario returns as an error.
type run struct {
	ctx         context.Context
	env         *harness.Env
	binary, dir string
	cleanups    []func()
	missed      []string // targets
}

type failure struct{ error }

func check(err error) {
	if err != nil {
		panic(failure{err})
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func require(holds bool, format string, args ...any) {
	if !holds {
		check(fmt.Errorf(format, args...))
	}
}

var began = time.Now()

// report prints a result with the time since the start.
func report(format string, args ...any) {
	fmt.Printf("%5.1fs  %s\n", time.Since(began).Seconds(), fmt.Sprintf(format, args...))
}

func runCheck(ctx context.Context, env *harness.Env) error {
	binary, names, err := env.ParseBinary(1, harness.Many)
	if i := slices.IndexFunc(names, func(name string) bool { return scenarios[name] == nil }); i >= 0 {
		return harness.Usagef("unknown scenario %q", names[i])
	}
	for i := 0; err == nil && i < len(names); i++ {
		report("scenario %s", names[i])
		err = runScenario(&run{ctx: ctx, env: env, binary: binary, dir: filepath.Join(env.Dir, names[i])},
			scenarios[names[i]])
	}
	return err
}

func runScenario(r *run, scenario func(*run)) (err error) {
	defer func() {
		for _, cleanup := range slices.Backward(r.cleanups) {
			cleanup()
		}
		cause := recover()
		if f, ok := cause.(failure); ok {
			err = f.error
		} else if cause != nil {
			panic(cause)
		}
	}()
	check(os.MkdirAll(r.path("bin"), 0o777))
	check(os.Symlink(r.binary, r.path("bin/odradek")))
	scenario(r)
	require(len(r.missed) == 0, "missed the targets for: %s", strings.Join(r.missed, "; "))
	return nil
}

func (r *run) path(name string) string { return filepath.Join(r.dir, name) }

func (r *run) write(name string, lines ...string) string {
	check(os.MkdirAll(filepath.Dir(r.path(name)), 0o777))
	check(os.WriteFile(r.path(name), []byte(strings.Join(lines, "\n")+"\n"), 0o600))
	return r.path(name)
}

func (r *run) sleep(d time.Duration) {
	select {
	case <-time.After(d):
	case <-r.ctx.Done():
		check(r.ctx.Err())
	}
}

func (r *run) await(what string, holds func() bool) {
	for end := time.Now().Add(patience); !holds(); r.sleep(100 * time.Millisecond) {
		require(time.Now().Before(end), "timed out waiting until %s", what)
	}
}

// shell runs a script in the scenario's directory. bootstrap is the default cluster of odradek.
func (r *run) shell(bootstrap, script string) (code int, stdout, stderr string) {
	ctx, cancel := context.WithTimeout(r.ctx, patience)
	defer cancel()
	var out, log strings.Builder
	cmd := exec.CommandContext(ctx, "sh", "-ec", script)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = r.dir, &out, &log, time.Second
	cmd.Env = append(os.Environ(), "PATH="+r.path("bin")+":"+os.Getenv("PATH"), "XDG_CONFIG_HOME="+r.dir,
		"ODRADEK_BOOTSTRAP="+bootstrap)
	if err := cmd.Run(); cmd.ProcessState == nil {
		check(err)
	}
	return cmd.ProcessState.ExitCode(), out.String(), log.String()
}

// process is a client or server that the scenario has started. Its standard error goes to a log file.
type process struct {
	*exec.Cmd
	in    io.WriteCloser
	out   testcluster.Output
	ended chan struct{}
	err   error
}

func (r *run) start(name string, cmd *exec.Cmd) *process {
	p := &process{Cmd: cmd, in: must(cmd.StdinPipe()), ended: make(chan struct{})}
	log := must(os.OpenFile(r.path(name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o666))
	cmd.Dir, cmd.Stdout, cmd.Stderr = r.dir, &p.out, log
	check(cmd.Start())
	go func() {
		if err := errors.Join(cmd.Wait(), log.Close()); err != nil {
			p.err = fmt.Errorf("%s: %w; see %s", name, err, log.Name())
		}
		close(p.ended)
	}()
	r.cleanups = append(r.cleanups, p.kill)
	return p
}

func (p *process) kill() {
	_ = p.Process.Kill() // it may have ended
	<-p.ended
}

// finish closes the standard input, waits for a successful exit, and returns the output.
func (p *process) finish() string {
	_ = p.in.Close() // it may have ended
	defer time.AfterFunc(patience, p.kill).Stop()
	<-p.ended
	check(p.err)
	return p.out.String()
}

// java compiles a client program, and returns a function that makes its command.
func (r *run) java(class string) func(args ...string) *exec.Cmd {
	check(harness.RequireJavac())
	classpath := must(r.env.Classpath(r.ctx))
	check(r.env.Command(r.ctx, "javac", "-J-XX:TieredStopAtLevel=1", "-nowarn", "-cp", classpath, "-d", r.dir,
		"clients/"+class+".java").Run())
	return func(args ...string) *exec.Cmd { return brokers.Java(classpath+":"+r.dir, class, args...) }
}
