package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"odradek/internal/testcluster"
)

// startTimeout is for a node to serve, and stopTimeout for one to end: they only bound what hangs.
const (
	startTimeout = 2 * time.Minute
	stopTimeout  = time.Minute
)

// node is a process that serves.
type node struct {
	testcluster.Broker
	testcluster.Place
	args []string // with which it serves
}

func newNode(at testcluster.Place, log string, args []string) *node {
	n := &node{Place: at, args: args}
	n.Name, n.File = "the node", log
	return n
}

// single is a node alone, with so many log directories below dir.
func single(dir string, directories int) (*node, error) {
	at, err := testcluster.Places(1)
	if err != nil {
		return nil, err
	}
	var dirs []string
	for i := range directories {
		dirs = append(dirs, filepath.Join(dir, fmt.Sprintf("d%d", i+1)))
	}
	args := at[0].Serve(dir, nil, "log.dirs="+strings.Join(dirs, ","))
	return newNode(at[0], filepath.Join(dir, "node.log"), args), os.MkdirAll(dir, 0o755)
}

// three are the nodes of a cluster, each broker and controller.
func three(dir string) (out []*node, err error) {
	places, err := testcluster.Places(3)
	if err != nil {
		return nil, err
	}
	for _, at := range places {
		data := filepath.Join(dir, fmt.Sprintf("n%d", at.ID))
		log := filepath.Join(dir, fmt.Sprintf("node-%d.log", at.ID))
		out = append(out, newNode(at, log, at.Serve(data, places)))
	}
	return out, os.MkdirAll(dir, 0o755)
}

// end ends the node: in order with SIGTERM, or with SIGKILL.
func (n *node) end(s syscall.Signal) error {
	if s == syscall.SIGKILL {
		_ = n.Kill() // it may have ended
		return nil
	}
	return n.Stop(stopTimeout)
}

// serve starts nodes with a program and waits until all serve.
func serve(ctx context.Context, program string, nodes ...*node) error {
	for _, n := range nodes {
		if err := n.Run(exec.Command(program, n.args...)); err != nil {
			return err
		}
	}
	for _, n := range nodes {
		if err := n.Await(ctx, startTimeout, n.Ready); err != nil {
			return err
		}
	}
	return nil
}

// endAll ends nodes at once.
func endAll(s syscall.Signal, nodes ...*node) error {
	errs := make(chan error, len(nodes))
	for _, n := range nodes {
		go func() { errs <- n.end(s) }()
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
