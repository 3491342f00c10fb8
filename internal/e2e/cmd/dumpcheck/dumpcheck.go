// Package dumpcheck checks that Odradek and Apache Kafka can read each other's files.
package dumpcheck

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"odradek/internal/testkit/testcluster"
)

// check has a node write a directory and the tool judge it.
func check(binary string, tool *tool, dir string) error {
	data := filepath.Join(dir, "data")
	w, err := write(binary, data)
	if err != nil {
		return err
	}
	sum, err := tool.judge(data, w)
	if err != nil {
		return err
	}
	fmt.Printf("%d records in %d batches and %d .log files, %d metadata records and %d snapshots of them, %d other files: as produced, no complaint\n",
		sum.records, sum.batches, sum.logs, sum.metadata, sum.checkpoints, sum.others)
	if out, err := exec.Command(binary, "dump", "--verify", data).CombinedOutput(); err != nil {
		return fmt.Errorf("odradek dump --verify: %w\n%s", err, tail(string(out)))
	}
	return tool.bites(binary, data, dir, w)
}

// node is one process of the binary under test.
type node struct {
	*testcluster.Node
}

// newNode prepares a node of a binary on a data directory. set are further settings, key=value.
func newNode(binary, data string, set ...string) (*node, error) {
	set = append([]string{"metadata.log.max.record.bytes.between.snapshots=2000"}, set...)
	n, err := testcluster.Process(binary, testcluster.Config{Dir: data, Settings: set})
	if err != nil {
		return nil, err
	}
	n.WorkDir = filepath.Dir(data)
	return &node{n}, nil
}

// start runs the node and waits until it is ready. What a process before it said is forgotten.
func (n *node) start() error {
	n.Broker = testcluster.Broker{Name: "the node"}
	return testcluster.Cluster{n.Node}.Start(context.Background(), startTimeout)
}

// startTimeout bounds a start, and a stop, of either broker.
const startTimeout = 5 * time.Minute

// end ends a process: with SIGTERM in order, or with SIGKILL.
func end(b *testcluster.Broker, s syscall.Signal) error {
	if s == syscall.SIGKILL {
		_ = b.Kill() // it may have ended
		return nil
	}
	return b.Stop(startTimeout)
}
