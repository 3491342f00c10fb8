package testcluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"odradek/core/contract"
	"odradek/disk/vfs/osfs"
	"odradek/node/runtime"
)

// TB is the part of testing.TB that this package uses. Importing package testing would link it
// into the benchmark program.
type TB interface {
	Helper()
	TempDir() string
	Cleanup(func())
	Error(args ...any)
	Fatal(args ...any)
}

// hangTimeout limits every wait, so that a test that hangs fails. No test depends on its exact value.
const hangTimeout = 2 * time.Minute

// LocalNode is a node that runs inside the test's process.
type LocalNode struct {
	*runtime.Node
	spec    Spec
	stopped bool
}

// LocalCluster is a list of nodes that run inside the test's process, in the order of their ids.
type LocalCluster []*LocalNode

// InProcess starts the nodes of c inside this process, waits until they are ready, and stops them
// when the test ends. Dir defaults to a temporary directory. The nodes discard their logs and have
// no admin listener. Each function in adjust may change the options of a node before it starts.
func InProcess(t TB, c Config, adjust ...func(id int, o *runtime.Options)) LocalCluster {
	t.Helper()
	if c.Dir == "" {
		c.Dir = t.TempDir()
	}
	nodes, err := StartInProcess(context.Background(), c, adjust...)
	t.Cleanup(func() {
		// The nodes of a cluster lose their quorum while they stop, so only a single node has to
		// stop without an error.
		if err := nodes.stop(); err != nil && len(nodes) == 1 {
			t.Error(err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return nodes
}

// StartInProcess is InProcess for programs other than tests. The caller stops the nodes, also after an error.
func StartInProcess(ctx context.Context, c Config, adjust ...func(id int, o *runtime.Options)) (LocalCluster, error) {
	specs, err := c.specs()
	if err != nil {
		return nil, err
	}
	nodes, errs := make(LocalCluster, len(specs)), make([]error, len(specs))
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	var starts sync.WaitGroup // a voter is ready only when a majority runs
	for i, s := range specs {
		nodes[i] = &LocalNode{spec: s}
		starts.Go(func() {
			if err := nodes[i].start(ctx, adjust); err != nil {
				errs[i] = fmt.Errorf("node %d: %w", s.ID, err)
				cancel()
			}
		})
	}
	starts.Wait()
	return nodes, errors.Join(errs...)
}

func (n *LocalNode) start(ctx context.Context, adjust []func(int, *runtime.Options)) (err error) {
	o := runtime.Options{ClusterID: n.spec.clusterID(), Paths: n.spec.LogDirs, Log: slog.New(slog.DiscardHandler)}
	o.Workers = n.spec.Path.workers()
	if len(o.Paths) == 0 {
		o.Paths = []string{n.spec.Data}
	}
	for _, dir := range o.Paths {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
		o.FS = append(o.FS, emptyDisk{osfs.New(dir)})
	}
	for _, setting := range n.spec.AllSettings() {
		key, value, _ := strings.Cut(setting, "=")
		o.Config = append(o.Config, contract.KeyValue{Key: key, Value: value})
	}
	for _, change := range adjust {
		change(n.spec.ID, &o)
	}
	n.Node, err = runtime.Start(ctx, o)
	return err
}

// Address returns the address of the node's first listener for clients, or "" if it has none.
func (n *LocalNode) Address() string {
	for _, e := range n.Endpoints() {
		if e.Listener != "CONTROLLER" {
			return e.Addr.String()
		}
	}
	return ""
}

// Stop shuts the node down gracefully. It does nothing if the node is not running.
func (n *LocalNode) Stop() error {
	if n.Node == nil || n.stopped {
		return nil
	}
	n.stopped = true
	ctx, cancel := context.WithTimeout(context.Background(), hangTimeout)
	defer cancel()
	return n.Node.Stop(ctx)
}

// Node returns the node with an id, counted from 1.
func (c LocalCluster) Node(id int) *LocalNode { return c[id-1] }

// stop stops the brokers before the voters, because a broker's shutdown waits for the controller.
func (c LocalCluster) stop() error {
	errs := make([]error, len(c))
	for _, brokers := range []bool{true, false} {
		var stops sync.WaitGroup
		for i, n := range c {
			if n.spec.brokerOnly() == brokers {
				stops.Go(func() { errs[i] = n.Stop() })
			}
		}
		stops.Wait()
	}
	return errors.Join(errs...)
}

// Start starts a stopped node again, with its directories and addresses, and waits until it is ready.
func (n *LocalNode) Start(ctx context.Context, adjust ...func(id int, o *runtime.Options)) error {
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	n.stopped = false
	return n.start(ctx, adjust)
}

// Dir returns the node's data directory.
func (n *LocalNode) Dir() string { return n.spec.Data }
