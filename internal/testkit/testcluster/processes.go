package testcluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"time"
)

// Node is one `odradek serve` process. You may change its fields between two starts.
type Node struct {
	Broker
	Spec
	Binary  string
	WorkDir string   // the working directory; empty for that of this process
	Prefix  []string // a command that runs the node, such as `ip netns exec NAME`
	Flags   []string // additional flags of serve
	// Properties is the path of a server.properties file. If set, the node takes only its admin
	// listener from Spec.
	Properties string
	// Substitute, if set, returns the command to run instead of Odradek, such as Apache Kafka.
	Substitute func() *exec.Cmd
}

// Cluster is a list of nodes that run as processes.
type Cluster []*Node

// Processes prepares the nodes of c as processes of a binary. It does not start them, so that you
// can adjust each node first.
func Processes(binary string, c Config) (Cluster, error) {
	specs, err := c.specs()
	var nodes Cluster
	for _, s := range specs {
		nodes = append(nodes, &Node{Broker: Broker{Name: fmt.Sprint("node ", s.ID)}, Spec: s, Binary: binary})
	}
	return nodes, err
}

// Process is Processes for a Config with one node.
func Process(binary string, c Config) (*Node, error) {
	nodes, err := Processes(binary, c)
	if err != nil {
		return nil, err
	}
	if len(nodes) != 1 {
		return nil, fmt.Errorf("testcluster: the configuration has %d nodes, expected 1", len(nodes))
	}
	return nodes[0], nil
}

// Args returns the arguments of the binary, beginning with the subcommand.
func (n *Node) Args() []string {
	admin := "admin.listener=" + n.Admin
	if n.Properties != "" {
		return append([]string{"serve", n.Properties, "--set", admin}, n.Flags...)
	}
	args := []string{"serve"}
	if len(n.LogDirs) == 0 {
		args = append(args, "--data", n.Data)
	}
	if id := n.clusterID(); id != "" {
		args = append(args, "--cluster-id", id)
	}
	for _, setting := range append([]string{admin}, n.AllSettings()...) {
		args = append(args, "--set", setting)
	}
	return append(args, n.Flags...)
}

// Start starts the process and does not wait for it.
func (n *Node) Start() error {
	var cmd *exec.Cmd
	if n.Substitute != nil {
		cmd = n.Substitute()
	} else {
		line := slices.Concat(n.Prefix, []string{n.Binary}, n.Args())
		cmd = exec.Command(line[0], line[1:]...)
		cmd.Env = append(os.Environ(), n.Path.environment()...)
	}
	cmd.Dir = n.WorkDir
	return n.Run(cmd)
}

// Start starts all nodes, then waits for each to be ready, at most for the timeout.
func (c Cluster) Start(ctx context.Context, timeout time.Duration) error {
	for _, n := range c {
		if err := n.Start(); err != nil {
			return err
		}
	}
	for _, n := range c {
		if err := n.Await(ctx, timeout, n.Ready); err != nil {
			return err
		}
	}
	return nil
}

// Kill sends SIGKILL to the nodes that are running, and waits for them to exit.
func (c Cluster) Kill() {
	for _, n := range c {
		_ = n.Kill() // it fails only if the node has exited already
	}
}
