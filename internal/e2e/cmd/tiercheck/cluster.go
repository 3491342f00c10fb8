package tiercheck

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/internal/testkit/testcluster"
)

const (
	partitions  = 3
	hangTimeout = 3 * time.Minute // only ends a check that hangs
)

// commonSettings make small segments and short intervals.
var commonSettings = []string{"default.replication.factor=3", "min.insync.replicas=2",
	"offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3", "group.initial.rebalance.delay.ms=0",
	"share.coordinator.state.topic.num.partitions=3", "log.retention.check.interval.ms=200",
	"log.initial.task.delay.ms=0", "remote.log.storage.system.enable=true", "tier.request.timeout.ms=3000",
	"remote.log.manager.task.interval.ms=200", "remote.log.manager.task.retry.backoff.ms=50",
	"remote.log.manager.task.retry.backoff.max.ms=300"}

// cluster is three nodes, and a client for administration.
type cluster struct {
	nodes     testcluster.Cluster
	binary    string
	bootstrap string
	client    *clientlib.Client
}

// startCluster starts three nodes in a new directory. Call stop, also after an error.
func startCluster(ctx context.Context, binary, dir string, settings ...string) (*cluster, error) {
	nodes, err := testcluster.Processes(binary, testcluster.Config{Nodes: 3, Dir: dir,
		Settings: append(settings, commonSettings...)})
	c := &cluster{nodes: nodes, binary: binary}
	if err = errors.Join(err, os.MkdirAll(dir, 0o777)); err != nil {
		return c, err
	}
	var addresses []string
	for _, n := range nodes {
		n.File, n.WorkDir = fmt.Sprintf("%s-%d.log", dir, n.ID), filepath.Dir(dir)
		addresses = append(addresses, n.Clients)
	}
	c.bootstrap = strings.Join(addresses, ",")
	if c.client, err = c.connect(); err != nil {
		return c, err
	}
	return c, nodes.Start(ctx, hangTimeout)
}

func (c *cluster) stop() {
	if c.client != nil {
		c.client.Close()
	}
	c.nodes.Kill()
}

// connect returns a new client, because each has only one producer and one consumer.
func (c *cluster) connect() (*clientlib.Client, error) {
	return clientlib.New(clientlib.Config{Bootstrap: c.bootstrap, Timeout: hangTimeout})
}

// createTopic creates a topic with configurations in the form key=value.
func (c *cluster) createTopic(ctx context.Context, name string, configs ...string) error {
	topic := clientlib.NewTopic{Name: name, Partitions: partitions}
	for _, config := range configs {
		key, value, _ := strings.Cut(config, "=")
		topic.Configs = append(topic.Configs, clientlib.ConfigValue{Name: key, Value: value})
	}
	_, err := c.client.Admin().CreateTopics(ctx, false, topic)
	return err
}

// run runs a command of the binary. It returns the exit code, the standard output, and both outputs together.
func run(ctx context.Context, binary string, args ...string) (code int, stdout, all string) {
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	var out, errOut strings.Builder
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Stdout, cmd.Stderr = &out, &errOut
	if err := cmd.Run(); cmd.ProcessState == nil {
		return -1, "", err.Error()
	}
	return cmd.ProcessState.ExitCode(), out.String(), out.String() + errOut.String()
}

// command runs a command against the cluster. If result is not nil, it decodes the JSON output into it.
func (c *cluster) command(ctx context.Context, result any, args ...string) error {
	code, stdout, all := run(ctx, c.binary, append(args, "--bootstrap", c.bootstrap, "-o", "json")...)
	if code != 0 {
		return fmt.Errorf("odradek %s exited with code %d: %s", strings.Join(args, " "), code, all)
	}
	if result == nil {
		return nil
	}
	return json.Unmarshal([]byte(stdout), result)
}

// expectFailure runs a command that must fail with an output that contains all causes. It returns the line with the
// first one.
func expectFailure(ctx context.Context, binary string, args []string, causes ...string) (string, error) {
	code, _, all := run(ctx, binary, args...)
	for _, cause := range causes {
		if code == 0 || !strings.Contains(all, cause) {
			return "", fmt.Errorf("odradek %s exited with code %d, expected a failure that names %q: %s",
				strings.Join(args, " "), code, cause, all)
		}
	}
	at := strings.Index(all, causes[0])
	line, _, _ := strings.Cut(all[strings.LastIndexByte(all[:at], '\n')+1:], "\n")
	return strings.TrimSpace(line), nil
}

// await polls until pending returns nil.
func await(ctx context.Context, pending func() error) error {
	for end := time.Now().Add(hangTimeout); ; time.Sleep(100 * time.Millisecond) {
		if reason := pending(); reason == nil || ctx.Err() != nil || time.Now().After(end) {
			return reason
		}
	}
}

// awaitInSync waits until all replicas of all topics are in sync.
func (c *cluster) awaitInSync(ctx context.Context) error {
	return await(ctx, func() error {
		topics, err := c.client.Admin().Topics(ctx)
		for _, t := range topics {
			for _, p := range t.Partitions {
				if len(p.ISR) < len(c.nodes) {
					return fmt.Errorf("%s-%d has the in-sync replicas %v", t.Name, p.Partition, p.ISR)
				}
			}
		}
		return err
	})
}

// tierStatus is an element of the output of odradek tier status.
type tierStatus struct {
	Partition                                int
	LogStart, LocalStart, TierEnd, LogEnd    int64
	StoredBytes, PendingBytes, BorrowedBytes int64
}

// awaitStatus waits until a condition holds for all partitions of a topic.
func (c *cluster) awaitStatus(ctx context.Context, topic string, holds func(*tierStatus) bool) ([]tierStatus, error) {
	var all []tierStatus
	err := await(ctx, func() error {
		err := c.command(ctx, &all, "tier", "status", topic)
		for i := range all {
			if len(all) != partitions || !holds(&all[i]) {
				return fmt.Errorf("tier status of %s: %+v", topic, all)
			}
		}
		return err
	})
	return all, err
}

// start starts a node that is down, and waits until it serves.
func start(ctx context.Context, n *testcluster.Node) error {
	return testcluster.Cluster{n}.Start(ctx, hangTimeout)
}
