package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"odradek/internal/testkit/testcluster"
)

// startTimeout is for a node to serve, and stopTimeout for one to end: they only bound what hangs.
const (
	startTimeout = 2 * time.Minute
	stopTimeout  = time.Minute
)

// node is a process that serves.
type node = testcluster.Node

// single is a node alone, with so many log directories below dir.
func single(dir string, directories int) (*node, error) {
	var dirs []string
	for i := range directories {
		dirs = append(dirs, filepath.Join(dir, fmt.Sprintf("d%d", i+1)))
	}
	set := []string{"log.dirs=" + strings.Join(dirs, ",")}
	n, err := testcluster.Process("", testcluster.Config{Dir: dir, Settings: set})
	if err != nil {
		return nil, err
	}
	n.File = filepath.Join(dir, "node.log")
	return n, os.MkdirAll(dir, 0o755)
}

// three are the nodes of a cluster, each broker and controller.
func three(dir string) ([]*node, error) {
	nodes, err := testcluster.Processes("", testcluster.Config{Nodes: 3, Dir: dir})
	for _, n := range nodes {
		n.File = filepath.Join(dir, fmt.Sprintf("node-%d.log", n.ID))
	}
	return nodes, errors.Join(err, os.MkdirAll(dir, 0o755))
}

// end ends the node: in order with SIGTERM, or with SIGKILL.
func end(n *node, s syscall.Signal) error {
	if s == syscall.SIGKILL {
		_ = n.Kill() // it may have ended
		return nil
	}
	return n.Stop(stopTimeout)
}

// serve starts nodes with a program and waits until all serve.
func serve(ctx context.Context, program string, nodes ...*node) error {
	for _, n := range nodes {
		n.Binary = program
	}
	return testcluster.Cluster(nodes).Start(ctx, startTimeout)
}

// endAll ends nodes at once.
func endAll(s syscall.Signal, nodes ...*node) error {
	errs := make(chan error, len(nodes))
	for _, n := range nodes {
		go func() { errs <- end(n, s) }()
	}
	var first error
	for range nodes {
		if err := <-errs; err != nil && first == nil {
			first = err
		}
	}
	return first
}

func bootstrap(nodes []*node) string {
	var out []string
	for _, n := range nodes {
		out = append(out, n.Clients)
	}
	return strings.Join(out, ",")
}

// pair are a node of the released main and one of today's, both on new directories.
func (r *run) pair(ctx context.Context, name string) (old, now *node, err error) {
	nodes := make([]*node, 2)
	for i, t := range []*tree{r.released, r.today} {
		program, err := t.program(ctx, ".")
		if err == nil {
			nodes[i], err = single(filepath.Join(r.work, name, fmt.Sprint(i)), 1)
		}
		if err == nil {
			err = serve(ctx, program, nodes[i])
		}
		if err != nil {
			return nil, nil, errors.Join(err, endAll(syscall.SIGKILL, nodes[:i]...))
		}
	}
	return nodes[0], nodes[1], nil
}
