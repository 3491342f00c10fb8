// Package availability checks what Java, librdkafka and franz-go clients experience while a broker is half dead, and
// while leaders change. The client matrix compares eight clients in ordinary events with Apache Kafka.
package availability

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/testcluster"
	"odradek/internal/testkit/testcluster/slowdisk"
)

// hangTimeout ends a wait for a state that never comes.
const hangTimeout = 3 * time.Minute

// patientSettings keep a busy machine from causing failovers.
var patientSettings = []string{"broker.session.timeout.ms=4000", "controller.quorum.fetch.timeout.ms=4000"}

// node is a broker, with the devices that its fault needs.
type node struct {
	*testcluster.Node
	disk   *slowdisk.Faulty
	link   *link
	volume *volume
}

type cluster struct {
	*programs
	dir      string
	nodes    []*node
	clients  []*client
	kgo      *kgo.Client
	admin    *kadm.Client
	cleanups []func()
}

func (c *cluster) onClose(cleanup func()) { c.cleanups = append(c.cleanups, cleanup) }

func (c *cluster) close() {
	for _, cleanup := range slices.Backward(c.cleanups) {
		cleanup()
	}
}

// start starts the nodes, of which three are voters. It passes each node to the options first.
func (c *cluster) start(ctx context.Context, size int, settings []string, options ...option) error {
	if err := os.MkdirAll(c.dir, 0o755); err != nil {
		return err
	}
	nodes, err := testcluster.Processes(c.binary, testcluster.Config{Nodes: size, Voters: []int{1, 2, 3}, Dir: c.dir,
		Directories: 1, Path: testcluster.ByCores, Settings: settings})
	if err != nil {
		return err
	}
	for _, process := range nodes {
		n := &node{Node: process}
		n.File = n.Data + ".log"
		c.nodes = append(c.nodes, n)
		for _, apply := range slices.Concat(options, []option{formatForKafka}) {
			if err := apply(c, n); err != nil {
				return err
			}
		}
	}
	c.onClose(nodes.Kill)
	for _, n := range c.nodes {
		if err := n.start(); err != nil {
			return err
		}
	}
	c.kgo, err = kgo.NewClient(kgo.SeedBrokers(c.addresses()...), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		return err
	}
	c.onClose(c.kgo.Close)
	c.admin = kadm.NewClient(c.kgo)
	return c.await(ctx, pollInterval, c.checkInSync)
}

func (n *node) start() error {
	if n.disk != nil {
		return n.disk.Start(n.Start)
	}
	return n.Start()
}

func formatForKafka(c *cluster, n *node) error {
	if !c.kafka {
		return nil
	}
	java := func(class string, args ...string) *exec.Cmd {
		line := slices.Concat(n.Prefix, brokers.Java(c.classpath, class, args...).Args)
		return exec.Command(line[0], line[1:]...)
	}
	dir := filepath.Join(c.dir, fmt.Sprint("kafka", n.ID))
	config, err := testcluster.FormatKafka(java, dir, n.Place, n.Voters, n.AllSettings()...)
	n.Substitute = func() *exec.Cmd { return java("kafka.Kafka", config) }
	return err
}

func (c *cluster) addresses() (list []string) {
	for _, n := range c.nodes {
		list = append(list, n.Clients)
	}
	return list
}

// await repeats an attempt until it succeeds, or until a node or a client fails.
func (c *cluster) await(ctx context.Context, interval time.Duration, attempt func(context.Context) error) error {
	for deadline := time.Now().Add(hangTimeout); ; time.Sleep(interval) {
		if err := c.failure(); err != nil {
			return err
		}
		limited, cancel := context.WithTimeout(ctx, 30*time.Second)
		err := attempt(limited)
		cancel()
		if err == nil || ctx.Err() != nil || time.Now().After(deadline) {
			return err
		}
	}
}

func (c *cluster) failure() error {
	for _, n := range c.nodes {
		if !n.Running() {
			return fmt.Errorf("%s has exited:\n%s", n.Name, n.Tail())
		}
	}
	for _, cl := range c.clients {
		if err := cl.failure(); err != nil {
			return err
		}
	}
	return nil
}
