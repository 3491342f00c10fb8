package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	runtimego "runtime"
	"slices"
	"syscall"
	"time"

	"odradek/internal/base/system"
	"odradek/node/logpipe"
)

const (
	// killAfter is how long the nodes may take to stop before they are killed: longer than each gives itself.
	killAfter = stopTimeout + 10*time.Second
	// readyEvery is how often a node that starts is asked whether it serves.
	readyEvery = 20 * time.Millisecond
	// tailBytes is how much of a dead node's log is shown.
	tailBytes = 2000
)

// clusterRun is a local cluster that runs.
type clusterRun struct {
	plan    *plan
	only    []int // the nodes to begin with; nil: all
	data    string
	set     []string
	command []string // what starts a node, without its flags
	out     io.Writer
	log     io.Writer
	nodes   map[int]*clusterNode // by id, those that have ended, too
	exits   chan *clusterNode
	asks    chan *controlRequest
	running int
	serves  bool // all have served at the same time
	ending  bool
	late    <-chan time.Time // when those are killed that are left
	failed  error
}

// clusterNode is one process.
type clusterNode struct {
	planNode
	cmd    *exec.Cmd
	log    string // its output's file
	err    error  // how it ended
	ended  bool
	wanted bool // it was told to end
	later  bool // another command had it started
}

// runCluster starts the nodes, says where they serve, and stops them when ctx ends or a signal comes. It returns when none is left.
func runCluster(ctx context.Context, c *clusterRun) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	alone, err := lockCluster(c.data)
	if err != nil {
		return err
	}
	defer alone.Close()
	logpipe.Outlive() // the nodes would end with this process
	said := logpipe.New(c.log)
	defer said.Close(time.Second)
	c.log = said
	// Linux ends a node when the thread that started it ends: it must be one that lasts as long as this process runs the cluster.
	runtimego.LockOSThread()
	defer runtimego.UnlockOSThread()
	c.nodes, c.exits, c.asks = map[int]*clusterNode{}, make(chan *clusterNode, nodesMax), make(chan *controlRequest)
	asking, give := context.WithCancel(ctx)
	defer give()
	defer c.listen(asking)()
	begin := c.beginWith()
	for _, n := range begin {
		if c.failed = c.start(n); c.failed != nil {
			c.end()
			break
		}
	}
	ready := make(chan error, 1)
	if !c.ending {
		go func() { ready <- c.awaitReady(asking, begin) }()
	}
	end := ctx.Done()
	for c.running > 0 {
		select {
		case err := <-ready:
			if err == nil && !c.ending {
				c.tellReady()
			}
		case <-end:
			end = nil
			stop() // a second signal ends this process at once, and the kernel the nodes
			c.end()
		case <-c.late:
			fmt.Fprintf(c.log, "killed the nodes that were still running after %v\n", killAfter)
			c.failed = errors.Join(c.failed, errors.New("some nodes did not shut down gracefully"))
			c.signal(syscall.SIGKILL)
		case n := <-c.exits:
			c.hasEnded(n)
		case ask := <-c.asks:
			ask.response <- c.handleControl(ask)
		}
	}
	return c.outcome()
}

// beginWith are the nodes that are started at first.
func (c *clusterRun) beginWith() (out []planNode) {
	for _, n := range c.plan.Nodes {
		if c.only == nil || slices.Contains(c.only, n.ID) {
			out = append(out, n)
		}
	}
	return out
}

// tellReady says where clients begin, and what to type next.
func (c *clusterRun) tellReady() {
	c.serves = true
	fmt.Fprintln(c.out, "bootstrap "+c.plan.bootstrap())
	fmt.Fprintf(c.log, "next: odradek topic create orders -p 6 -r %d --bootstrap 127.0.0.1:%d\n",
		min(len(c.plan.Nodes), 3), c.plan.Nodes[0].Broker)
}

// end stops all nodes, and kills later what is left of them.
func (c *clusterRun) end() {
	c.ending, c.late = true, time.After(killAfter)
	c.signal(syscall.SIGTERM)
}

// hasEnded takes the end of a node. One that could not begin ends the others: the cluster is not
// what was asked for.
func (c *clusterRun) hasEnded(n *clusterNode) {
	c.running--
	n.ended = true
	if (c.ending || n.wanted) && n.err == nil {
		if !c.ending {
			fmt.Fprintf(c.log, "node %d is stopped\n", n.ID)
		}
		n.wanted = true
		return
	}
	if killed(n.err) {
		fmt.Fprintf(c.log, "node %d exited: %s; its log is %s\n", n.ID, ending(n.err), n.log)
	} else {
		fmt.Fprintf(c.log, "node %d exited: %s; its log is %s, which ends with:\n%s", n.ID, ending(n.err), n.log,
			tail(n.log))
	}
	switch {
	case c.ending:
	case c.serves, n.later:
		fmt.Fprintf(c.log, "next: odradek cluster start %d%s\n", n.ID, dataFlag(c.data))
	default:
		c.end()
	}
}

// outcome is the error of nodes that have ended by themselves, and were not started again.
func (c *clusterRun) outcome() error {
	failed := c.failed
	for _, n := range c.plan.Nodes {
		if node := c.nodes[n.ID]; node != nil && !(node.wanted && node.err == nil) {
			failed = errors.Join(failed, fmt.Errorf("node %d exited: %s", n.ID, ending(node.err)))
		}
	}
	return failed
}

// start starts a node. It is in a process group of its own: a Ctrl-C reaches this process, which stops them all.
func (c *clusterRun) start(n planNode) error {
	node := &clusterNode{planNode: n, log: filepath.Join(c.data, fmt.Sprintf("n%d.log", n.ID))}
	file, err := os.OpenFile(node.log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o640)
	if err != nil {
		return err
	}
	defer file.Close()
	args := append(append([]string(nil), c.command[1:]...), c.plan.arguments(n, c.data, c.set)...)
	node.cmd = exec.Command(c.command[0], args...)
	node.cmd.Stdout, node.cmd.Stderr = file, file
	if err := system.Tie(node.cmd); err != nil {
		return err
	}
	if err := node.cmd.Start(); err != nil {
		return fmt.Errorf("node %d: %w", n.ID, err)
	}
	fmt.Fprintf(c.log, "node %d: process %d, clients 127.0.0.1:%d, console http://127.0.0.1:%d, log %s\n", n.ID,
		node.cmd.Process.Pid, n.Broker, n.Admin, node.log)
	if n.servesRegistry(c.set) {
		fmt.Fprintf(c.log, "schema registry of node %d: http://127.0.0.1:%d\n", n.ID, n.Registry)
	}
	c.nodes[n.ID] = node
	c.running++
	go func() {
		node.err = node.cmd.Wait()
		c.exits <- node
	}()
	return nil
}

// signal sends a signal to the nodes that are there.
func (c *clusterRun) signal(s syscall.Signal) {
	for _, n := range c.nodes { // any order: each by itself
		_ = n.cmd.Process.Signal(s) // one that has ended is told nothing
	}
}

// awaitReady returns when these nodes serve.
func (c *clusterRun) awaitReady(ctx context.Context, nodes []planNode) error {
	client := http.Client{Timeout: time.Second}
	for _, n := range nodes {
		for !nodeReady(ctx, &client, n.Admin) {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(readyEvery):
			}
		}
	}
	return nil
}

func nodeReady(ctx context.Context, client *http.Client, port int) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/readyz", port), nil)
	if err != nil {
		return false
	}
	resp, err := client.Do(req)
	if err != nil {
		return false
	}
	_ = resp.Body.Close()
	return resp.StatusCode == http.StatusOK
}

// killed reports whether a signal has ended a process: its log does not know why.
func killed(err error) bool {
	var exit *exec.ExitError
	if !errors.As(err, &exit) {
		return false
	}
	status, ok := exit.Sys().(syscall.WaitStatus)
	return ok && status.Signaled()
}

func ending(err error) string {
	if err == nil {
		return "exit status 0"
	}
	return err.Error()
}

// tail returns the last lines of a file.
func tail(path string) []byte {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil
	}
	if len(text) > tailBytes {
		text = text[len(text)-tailBytes:]
		text = text[bytes.IndexByte(text, '\n')+1:]
	}
	return text
}
