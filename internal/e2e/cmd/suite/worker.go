package suite

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

// A worker is a JVM that runs test classes one after another. See java/Worker.java.
type worker struct {
	cmd       *exec.Cmd
	in        io.WriteCloser
	lines     chan []string // its messages: a keyword, a test name and a text
	logs, tmp string
	tainted   bool // a class leaked threads, which would fail later classes
	failures  bool
}

// loopbackOnly returns a command prefix that creates a private network namespace, if the system allows it. Kafka's
// tests use fixed ports, and host names that must not resolve.
var loopbackOnly = sync.OnceValue(func() []string {
	prefix := []string{"unshare", "-rn", "sh", "-c", `ip link set lo up && exec "$@"`, "sh"}
	if exec.Command(prefix[0], append(prefix[1:], "true")...).Run() != nil {
		return nil
	}
	return prefix
})

func startWorker(o *options) (w *worker, err error) {
	w = &worker{lines: make(chan []string)}
	if w.logs, err = os.MkdirTemp(o.results, "jvm-"); err != nil {
		return nil, err
	}
	if w.tmp, err = os.MkdirTemp("", "kafka-suite-"); err != nil {
		return nil, err
	}
	log, err := os.Create(filepath.Join(w.logs, "tests.log"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	path := o.classDir + "/suite:" + o.jars + "/*"
	if !o.useKafka {
		path = o.classDir + "/front:" + path
	}
	logs, _ := filepath.Abs(w.logs)
	args := append(append([]string{}, loopbackOnly()...), "java", "-Xmx1g", "-Xms128m", "-XX:+UseSerialGC",
		"-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-XX:+UnlockDiagnosticVMOptions",
		"-XX:-BytecodeVerificationRemote", "-Djava.io.tmpdir="+w.tmp, "-Dsuite.logs="+logs, "-Dsuite.binary="+o.binary,
		"-Dsuite.kafka="+fmt.Sprint(o.useKafka), "-Dlog4j2.configurationFile="+o.classDir+"/suite/log4j2.properties",
		"-Dkeystore.pkcs12.keyPbeIterationCount=1", "-Dkeystore.pkcs12.certPbeIterationCount=1",
		"-Dkeystore.pkcs12.macIterationCount=1",
		"--add-opens=java.security.jgss/sun.security.krb5=ALL-UNNAMED", // for Kafka's MiniKdc
		"-cp", path, "suite.Worker")
	w.cmd = exec.Command(args[0], args[1:]...)
	w.cmd.Dir, w.cmd.Stderr, w.cmd.SysProcAttr = w.tmp, log, &syscall.SysProcAttr{Setpgid: true}
	w.in, _ = w.cmd.StdinPipe() // both can fail only after Start
	out, _ := w.cmd.StdoutPipe()
	if err := w.cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		defer close(w.lines)
		for r := bufio.NewReader(out); ; {
			line, err := r.ReadString('\n')
			if err != nil {
				return
			}
			if f := strings.Split(strings.TrimSuffix(line, "\n"), "\t"); len(f) == 4 && f[0] == "suite" {
				w.lines <- f[1:]
			}
		}
	}()
	return w, nil
}

// stop kills the JVM and its nodes. It keeps the logs if a test failed.
func (w *worker) stop() {
	_ = syscall.Kill(-w.cmd.Process.Pid, syscall.SIGKILL)
	for range w.lines {
	}
	_ = w.cmd.Wait()
	os.RemoveAll(w.tmp)
	if !w.failures {
		os.RemoveAll(w.logs)
	}
}

// grace is the time that an interrupted test has to clean up.
const grace = 30 * time.Second

// run runs the tests of a class that have no result yet. It returns false if the JVM exited or hung during a test, in
// which case a new JVM continues with the rest.
func (w *worker) run(ctx context.Context, o *options, c class, l list, results *results) (ended bool) {
	test, start, interrupted := "", time.Now(), false
	timer := time.NewTimer(o.testTimeout)
	defer timer.Stop()
	record := func(test, outcome, why string) {
		w.failures = w.failures || outcome == failed
		if c.isSelected(test) || test == "(class)" {
			seconds := fmt.Sprintf("%.1f", time.Since(start).Seconds())
			results.add(result{c.name, test, outcome, seconds, filepath.Base(w.logs), fmt.Sprintf("%.1000s", why)})
		}
	}
	fmt.Fprintln(w.in, c.fullName)
	for {
		var message []string
		select {
		case <-ctx.Done():
			return false
		case message = <-w.lines:
		case <-timer.C:
			if !interrupted {
				interrupted = true
				fmt.Fprintln(w.in, "interrupt")
				timer.Reset(grace)
				continue
			}
		}
		if message == nil {
			record(cmp.Or(test, "(class)"), failed, "the JVM ended, or did not answer within its time")
			w.tainted = true
			return test == ""
		}
		timer.Reset(o.testTimeout)
		test, interrupted = "", false
		switch what, name, why := message[0], message[1], message[2]; {
		case what == done:
			w.tainted = why != ""
			return true
		case what != "wanted?":
			if !results.has(c, name) {
				record(name, what, why)
			}
		case results.has(c, name) || !c.isSelected(name):
			fmt.Fprintln(w.in, "no")
		default:
			if test, start = name, time.Now(); l.find(c.name+"."+name) != nil {
				timer.Reset(o.testTimeout / 8)
			}
			fmt.Fprintln(w.in, "yes")
		}
	}
}

// runClasses runs the incomplete classes with the given number of parallel JVMs.
func runClasses(ctx context.Context, o *options, jobs int, classes []class, l list, results *results) error {
	todo := make(chan class, len(classes))
	for _, c := range classes {
		if !results.complete(c) {
			todo <- c
		}
	}
	close(todo)
	errs := make([]error, max(jobs, 1))
	var all sync.WaitGroup
	for i := range errs {
		all.Go(func() { errs[i] = runQueue(ctx, o, todo, l, results) })
	}
	all.Wait()
	return errors.Join(append(errs, ctx.Err(), results.err)...)
}

// runQueue runs classes from todo, and reuses one JVM for as long as possible, because its start takes longer than most
// classes.
func runQueue(ctx context.Context, o *options, todo <-chan class, l list, results *results) (err error) {
	var w *worker
	defer func() {
		if w != nil {
			w.stop()
		}
	}()
	for c := range todo {
		start := time.Now()
		for ended := false; !ended; {
			if w == nil {
				if w, err = startWorker(o); err != nil {
					return err
				}
			}
			if ended = w.run(ctx, o, c, l, results); ctx.Err() != nil {
				return nil
			}
			if w.tainted {
				w.stop()
				w = nil
			}
		}
		if len(c.testPatterns) == 0 {
			results.add(result{class: c.name, outcome: done})
		}
		n := count([]class{c}, l, results)
		fmt.Printf("%-64s %3d of %3d pass %5.0fs\n", c.name, n.passed, n.tests, time.Since(start).Seconds())
	}
	return nil
}
