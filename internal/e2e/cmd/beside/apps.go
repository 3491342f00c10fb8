package beside

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/testcluster"
)

// javaClients are the Java clients that run, in one process, throughout the rolling replacement. See JavaRoll.java.
type javaClients struct {
	ledger *ledger
	groups *groupChecker
	counts *streamsCountChecker
	java   *exec.Cmd
	stdin  io.Closer
	stderr testcluster.Output
	ended  chan struct{}
}

// catchUpTimeout limits how long the clients may take to catch up with the load.
const catchUpTimeout = 2 * time.Minute

func startJavaClients(ctx context.Context, c *cluster, l *ledger) (*javaClients, error) {
	a := &javaClients{ledger: l, groups: newGroupChecker(), ended: make(chan struct{})}
	for _, name := range []string{"transactions", "numbers", "out"} {
		if err := c.createTopicAndWait(ctx, name, transactionPartitions); err != nil {
			return a, err
		}
	}
	properties, err := c.properties(worker)
	if err != nil {
		return a, err
	}
	sources := []string{"-nowarn", "-cp", c.classpath, "-d", c.dir, "clients/JavaRoll.java", "clients/JavaOnce.java"}
	if out, err := exec.Command("javac", sources...).CombinedOutput(); err != nil {
		return a, fmt.Errorf("javac: %w\n%s", err, out)
	}
	a.java = brokers.Java(c.classpath+":"+c.dir, "JavaRoll", properties, filepath.Join(c.dir, "streams"), topic)
	a.java.Stderr = &a.stderr
	a.java.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if a.stdin, err = a.java.StdinPipe(); err != nil {
		return a, err
	}
	stdout, err := a.java.StdoutPipe()
	if err != nil {
		return a, err
	}
	if err := a.java.Start(); err != nil {
		return a, err
	}
	go func() {
		for lines := bufio.NewScanner(stdout); lines.Scan(); {
			a.groups.handleLine(lines.Text())
		}
		_ = a.java.Wait()
		close(a.ended)
	}()
	if a.counts, err = startStreamsCountChecker(c); err != nil {
		return a, err
	}
	return a, a.catchUp(ctx)
}

func (a *javaClients) kill() {
	if a == nil {
		return
	}
	if a.counts != nil {
		a.counts.close()
	}
	if a.java != nil && a.java.Process != nil {
		_ = a.java.Process.Kill()
		<-a.ended
	}
}

// catchUp waits until each client has processed all records written so far and at least 10 more.
func (a *javaClients) catchUp(ctx context.Context) error {
	written, ends, counted := a.groups.written(), a.ledger.ackedOffsets(), a.counts.written.Load()
	return a.await(ctx, func() string {
		if now := a.groups.written(); now < written+10 {
			return fmt.Sprintf("%d transactions, %d before", now, written)
		}
		return cmp.Or(a.groups.describeMissing(ends), a.groups.missingTransaction(written),
			a.counts.describeMissing(counted+10))
	})
}

// await polls until missing returns "".
func (a *javaClients) await(ctx context.Context, missing func() string) error {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	for {
		pending := missing()
		if err := a.failure(); err != nil || pending == "" {
			return err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the clients make no progress: %s\n%s", pending, tail(a.stderr.String()))
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// failure returns an error if a client has exited or has read wrong data.
func (a *javaClients) failure() error {
	select {
	case <-a.ended:
		return fmt.Errorf("a client has failed\n%s", tail(a.stderr.String()))
	default:
		return errors.Join(a.groups.failure(), a.counts.failure())
	}
}

func tail(s string) string { return s[max(0, len(s)-6000):] }

// check stops the writers, and verifies that each client has read everything.
func (a *javaClients) check(ctx context.Context) error {
	_ = a.stdin.Close()
	a.counts.stop()
	ends, counted := a.ledger.ackedOffsets(), a.counts.written.Load()
	if err := a.await(ctx, func() string {
		if !a.groups.finished() {
			return "the last transaction"
		}
		return cmp.Or(a.groups.describeMissing(ends), a.groups.missingTransaction(a.groups.written()),
			a.counts.describeMissing(counted))
	}); err != nil {
		return err
	}
	a.groups.report()
	a.counts.report()
	return nil
}
