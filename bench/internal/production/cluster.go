package production

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"

	"odradek/bench/kafka"
	"odradek/bench/measure"
	"odradek/bench/target"
	"odradek/internal/base/membudget"
	"odradek/internal/testkit/testcluster"
	"odradek/internal/testkit/testcluster/slowdisk"
)

// voters is the number of initial nodes. One further node joins later, as a broker.
const voters = 3

type node struct {
	*testcluster.Node
	disk   *slowdisk.Disk
	secure string      // the address of the listener with TLS and SCRAM
	live   atomic.Bool // the node is ready, and the benchmark is not stopping it

	logRead   int   // how much of the output has been searched for fencings
	peak      int64 // the highest resident memory since the last event
	readBytes int64 // of the processes that have ended
}

type cluster struct {
	nodes       []*node
	certificate []byte
	fenced      int // fencings of live brokers
}

func newCluster(ctx context.Context, p *Plan) (*cluster, error) {
	c := &cluster{}
	places, err := testcluster.Places(2 * (voters + 1))
	if err != nil {
		return c, err
	}
	keystore := filepath.Join(p.Dir, "node.pem")
	c.certificate, err = target.WriteKeystore(keystore)
	if err != nil {
		return c, err
	}
	processes, err := testcluster.Processes(p.Binary, testcluster.Config{Dir: p.Dir, Places: places[:voters+1],
		Voters: []int{1, 2, 3}, Path: testcluster.ByCores})
	if err != nil {
		return c, err
	}
	for i, process := range processes {
		n := &node{Node: process, secure: places[voters+1+i].Clients}
		n.disk, err = slowdisk.New(p.Latency)
		if err != nil {
			return c, err
		}
		c.nodes = append(c.nodes, n)
		n.File = filepath.Join(p.Dir, fmt.Sprintf("node%d.log", n.ID))
		n.Settings = append(n.settings(p, keystore), p.Settings...)
		// This is the heap limit that a node derives from a cgroup with the memory limit.
		n.Prefix = []string{"env", fmt.Sprintf("GOMEMLIMIT=%.0f", MemoryLimit*membudget.HeapFraction),
			fmt.Sprint("GOMAXPROCS=", p.Cores)}
		if p.Classpath != "" {
			if err := n.useKafka(ctx, p.Classpath); err != nil {
				return c, err
			}
		}
	}
	return c, c.start(ctx, c.nodes[:voters]...)
}

// settings returns the properties of a node. Most clients share the listener of the brokers.
func (n *node) settings(p *Plan, keystore string) []string {
	listeners, roles := "listeners=PLAINTEXT://"+n.Clients+",SASL_SSL://"+n.secure, "process.roles=broker"
	if n.ID <= voters {
		listeners, roles = listeners+",CONTROLLER://"+n.Controllers, roles+",controller"
	}
	return []string{listeners, roles, "inter.broker.listener.name=PLAINTEXT",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL",
		"ssl.keystore.type=PEM", "ssl.keystore.location=" + keystore, "sasl.enabled.mechanisms=" + mechanism,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
		fmt.Sprint("log.flush.offset.checkpoint.interval.ms=", p.Checkpoints.Milliseconds()),
		fmt.Sprint("log.retention.check.interval.ms=", p.Checkpoints.Milliseconds()/4)}
}

func (n *node) useKafka(ctx context.Context, classpath string) error {
	tool := func(class string, args ...string) *exec.Cmd { return target.KafkaTool(ctx, classpath, class, args...) }
	config, err := testcluster.FormatKafka(tool, n.Data, n.Place, n.Voters, append(n.Settings,
		"log.dirs="+n.Data+"/data", "offsets.topic.replication.factor=3", "offsets.topic.num.partitions=50",
		"listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config="+
			"org.apache.kafka.common.security.scram.ScramLoginModule required;")...)
	n.Data += "/data"
	args := append(strings.Fields(target.KafkaJVM()), "-cp", classpath, "kafka.Kafka", config)
	n.Substitute = func() *exec.Cmd { return exec.Command("java", args...) }
	return err
}

// start starts nodes, and waits until they serve clients.
func (c *cluster) start(ctx context.Context, nodes ...*node) error {
	for _, n := range nodes {
		if err := n.disk.Start(n.Start); err != nil {
			return err
		}
	}
	for _, n := range nodes {
		ready := n.Ready
		if n.Substitute != nil {
			ready = func(context.Context) bool { return kafka.Ready([]string{n.Clients}, max(n.ID, voters)) == nil }
		}
		if err := n.Await(ctx, patience, ready); err != nil {
			return err
		}
		c.countFencings()
		n.live.Store(true)
	}
	return nil
}

// retire must precede the end of a node's process.
func (c *cluster) retire(n *node) {
	c.countFencings()
	n.live.Store(false)
	n.notePeak()
	n.readBytes = n.totalRead()
}

// fencing matches the log lines of Odradek and Kafka about a broker that has missed its heartbeats, or is demoted.
var fencing = regexp.MustCompile(`(?:msg=(?:fenced|demoted) .*?broker=|Fencing broker )(\d+)`)

func (c *cluster) countFencings() {
	for _, n := range c.nodes {
		log := n.Said()
		end := strings.LastIndexByte(log, '\n') + 1
		for _, match := range fencing.FindAllStringSubmatch(log[n.logRead:end], -1) {
			isLive := func(n *node) bool { return fmt.Sprint(n.ID) == match[1] && n.live.Load() }
			if slices.ContainsFunc(c.nodes, isLive) {
				c.fenced++
			}
		}
		n.logRead = end
	}
}

func (n *node) notePeak() {
	if n.Running() {
		_, most := measure.Memory(n.PID())
		n.peak = max(n.peak, most)
		_, _ = measure.ResetPeak(n.PID()) // after a failure, the next event reports the same peak
	}
}

// totalRead returns the bytes that all processes of the node have read.
func (n *node) totalRead() int64 {
	var read int64
	if text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", n.PID())); err == nil {
		_, _ = fmt.Sscanf(string(text), "rchar: %d", &read)
	}
	return n.readBytes + read
}

// counts returns the totals of the cluster, and the peak of memory since the last call.
func (c *cluster) counts() (r Result) {
	c.countFencings()
	for _, n := range c.nodes {
		n.notePeak()
		r.Memory, n.peak = max(r.Memory, n.peak), 0
		r.Syncs += n.disk.Syncs.Load()
		r.ReadBytes += n.totalRead()
	}
	r.Fenced = c.fenced
	return r
}

// exited returns an error if a live node is no longer running.
func (c *cluster) exited() error {
	for _, n := range c.nodes {
		if n.live.Load() && !n.Running() {
			return fmt.Errorf("node %d has exited:\n%s", n.ID, n.Tail())
		}
	}
	return nil
}

// close ends the nodes and deletes their data. Their logs remain.
func (c *cluster) close() {
	for _, n := range c.nodes {
		_ = n.Kill() // it may never have started
	}
	for _, n := range c.nodes {
		n.disk.Close()
		_ = os.RemoveAll(n.Data)
	}
}
