package availability

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/harness"
)

// library is a Kafka client library, and the command that runs a Worker with it.
type library struct {
	name    string
	command []string
}

// programs are the brokers and clients under test.
type programs struct {
	binary, classpath string
	kafka             bool // the brokers are Apache Kafka
	libraries         []library
}

func (p *programs) prepare(ctx context.Context, env *harness.Env) error {
	java, python, self, err := p.prepareRuntimes(ctx, env, "JavaAvailabilityWorker")
	p.libraries = []library{{"Java", java}, {"librdkafka", []string{python, "clients/availability_worker.py"}},
		{"franz-go", []string{self, Worker.Name}}}
	return err
}

// prepareRuntimes compiles a Java client. It returns the command that runs it, the Python interpreter and this program.
func (p *programs) prepareRuntimes(
	ctx context.Context, env *harness.Env, class string,
) (java []string, python, self string, err error) {
	if err := harness.RequireJavac(); err != nil {
		return nil, "", "", err
	}
	if p.classpath, err = env.Classpath(ctx); err != nil {
		return nil, "", "", err
	}
	if python, err = env.Output(ctx, env.Tree("scripts/client-tools"), "python"); err != nil {
		return nil, "", "", harness.Forward(err)
	}
	if self, err = os.Executable(); err != nil {
		return nil, "", "", err
	}
	err = env.Command(ctx, "javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-nowarn", "-cp", p.classpath,
		"-d", env.Dir, "clients/"+class+".java").Run()
	return brokers.Java(p.classpath+":"+env.Dir, class).Args, python, self, err
}

// operation is an operation that the cluster has acknowledged.
type operation struct {
	number       int
	began, ended time.Time
}

// client is a running Worker.
type client struct {
	name, group string
	input       io.Closer
	exited      chan struct{}
	err         error // valid once exited is closed
	gaps        int   // the logged gapErrors; valid once exited is closed

	mu   sync.Mutex
	done map[string][]operation // by workload
}

// gapErrors are the libraries' names for the two responses to a sequence gap.
var gapErrors = []string{"Error: NOT_ENOUGH_REPLICAS", "Error: OUT_OF_ORDER_SEQUENCE_NUMBER",
	"(NOT_ENOUGH_REPLICAS:", "(OUT_OF_ORDER_SEQUENCE_NUMBER:", "failed: Broker: Not enough in-sync replicas",
	"failed: Broker: Broker received an out of order sequence number"}

// startClient runs a Worker until the cluster closes. The IDs are its group and transactional ID, if any.
func (c *cluster) startClient(l library, partitions int, interval time.Duration, ids ...string) error {
	log, err := os.Create(filepath.Join(c.dir, l.name+".log"))
	if err != nil {
		return err
	}
	c.onClose(func() { _ = log.Close() })
	args := []string{strings.Join(c.addresses(), ","), fmt.Sprint(partitions), fmt.Sprint(interval.Milliseconds())}
	cmd := exec.Command(l.command[0], slices.Concat(l.command[1:], args, ids)...)
	cmd.Env = append(os.Environ(), "TMPDIR="+c.dir)
	input, output, err := startPiped(cmd)
	if err != nil {
		return err
	}
	cl := &client{name: l.name, input: input, exited: make(chan struct{}), done: map[string][]operation{}}
	if len(ids) > 0 {
		cl.group = ids[0]
	}
	go func() {
		defer close(cl.exited)
		fatal := cl.read(io.TeeReader(output, log))
		if err := cmd.Wait(); err != nil {
			cl.err = fmt.Errorf("the %s client failed: %w: %s", l.name, err, fatal)
		}
	}()
	c.clients = append(c.clients, cl)
	c.onClose(func() {
		_ = cmd.Process.Kill() // fails if the client has exited
		<-cl.exited
	})
	return nil
}

func startPiped(cmd *exec.Cmd) (input io.WriteCloser, output io.Reader, err error) {
	input, inputErr := cmd.StdinPipe()
	output, outputErr := cmd.StdoutPipe()
	if err := errors.Join(inputErr, outputErr); err != nil {
		return nil, nil, err
	}
	cmd.Stderr = cmd.Stdout
	return input, output, cmd.Start()
}

// read consumes the client's output, and returns its fatal error, if any.
func (c *client) read(output io.Reader) (fatal string) {
	for lines := bufio.NewScanner(output); lines.Scan(); {
		var workload string
		var number int
		var began, ended int64
		line := lines.Text()
		if _, err := fmt.Sscanf(line, "done %s %d %d %d", &workload, &number, &began, &ended); err == nil {
			c.mu.Lock()
			c.done[workload] = append(c.done[workload], operation{number, time.UnixMilli(began), time.UnixMilli(ended)})
			c.mu.Unlock()
		} else if strings.HasPrefix(line, "fatal: ") {
			fatal = line
		}
		for _, name := range gapErrors {
			c.gaps += strings.Count(line, name)
		}
	}
	return fatal
}

// operations returns the acknowledged operations that ended after a time.
func (c *client) operations(workload string, after time.Time) []operation {
	c.mu.Lock()
	defer c.mu.Unlock()
	done := c.done[workload]
	first := len(done)
	for first > 0 && done[first-1].ended.After(after) {
		first--
	}
	return done[first:]
}

func (c *client) failure() error {
	select {
	case <-c.exited:
		return c.err
	default:
		return nil
	}
}

// awaitProgress waits until each client has begun and completed count more operations of each workload.
func (c *cluster) awaitProgress(ctx context.Context, count int, workloads ...string) error {
	now := time.Now()
	return c.await(ctx, 10*time.Millisecond, func(context.Context) error {
		for _, cl := range c.clients {
			for _, w := range workloads {
				if done := cl.operations(w, now); len(done) < count || done[len(done)-count].began.Before(now) {
					return fmt.Errorf("the %s of %s make no progress", w, cl.name)
				}
			}
		}
		return nil
	})
}

func (c *cluster) stopClients(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	for _, cl := range c.clients {
		_ = cl.input.Close() // fails if the client has exited
		select {
		case <-cl.exited:
			err = errors.Join(err, cl.err)
		case <-ctx.Done():
			return fmt.Errorf("%s does not finish its operations: %w", cl.name, ctx.Err())
		}
	}
	return err
}
