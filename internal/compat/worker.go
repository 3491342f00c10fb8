package main

import (
	"bufio"
	"context"
	"errors"
	"os"
	"os/exec"
	"path"
	"time"

	"odradek/internal/testkit/testcluster"
)

// exampleTimeout ends an example that hangs.
const exampleTimeout = 3 * time.Minute

// runExample returns what an example prints.
func runExample(ctx context.Context, pkg, program string, n *node) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, exampleTimeout)
	defer cancel()
	if path.Base(pkg) == "worker" {
		return runWorker(ctx, program, n)
	}
	return output(ctx, ".", program, "-bootstrap", n.Clients)
}

// runWorker gives one job to the example that runs until it is interrupted.
func runWorker(ctx context.Context, program string, n *node) (string, error) {
	for _, args := range [][]string{
		{"topic", "create", "jobs"},
		{"config", "alter", "--group", "workers", "share.auto.offset.reset=earliest"},
		{"produce", "jobs"},
	} {
		if _, err := (testcluster.Cluster{n}).Command(ctx, "3\n", args...); err != nil {
			return "", err
		}
	}
	cmd := exec.CommandContext(ctx, program, "-bootstrap", n.Clients)
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return "", err
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	return line, errors.Join(err, cmd.Process.Signal(os.Interrupt), cmd.Wait())
}
