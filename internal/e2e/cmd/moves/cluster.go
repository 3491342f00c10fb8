package moves

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/testcluster"
)

// layout describes the cluster to start.
type layout struct {
	kafka         bool    // run Apache Kafka instead of Odradek
	nodes         int     // numbered from 1
	notStarted    int     // the number of nodes, with the highest IDs, that are not started
	voters        []int32 // the controllers, which are also brokers
	dirs          int     // log directories per node; 0 means one
	extraSettings func(n *node) []string
}

type node struct {
	*testcluster.Node
	id int32
}

type cluster struct {
	*run
	layout
	dir   string
	all   []*node
	admin *clientlib.Admin
}

// startCluster starts a cluster, and waits until its brokers are serving.
func (r *run) startCluster(l layout) *cluster {
	c := &cluster{run: r, layout: l, dir: must(os.MkdirTemp(r.dir, "cluster-"))}
	r.addCleanup(c.killAll)
	config := testcluster.Config{Nodes: l.nodes, Dir: c.dir, Directories: max(l.dirs, 1),
		Settings: []string{"auto.create.topics.enable=false"}}
	for _, id := range l.voters {
		config.Voters = append(config.Voters, int(id))
	}
	for _, process := range must(testcluster.Processes(c.binary, config)) {
		c.all = append(c.all, c.prepareNode(process))
	}
	for _, n := range c.all[:l.nodes-l.notStarted] {
		check(n.Start())
	}
	client := must(clientlib.New(clientlib.Config{Bootstrap: c.bootstrap(), Timeout: 10 * time.Second}))
	r.addCleanup(client.Close)
	c.admin = client.Admin()
	c.awaitBrokers()
	return c
}

func (c *cluster) prepareNode(process *testcluster.Node) *node {
	n := &node{Node: process, id: int32(process.ID)}
	check(os.Mkdir(n.Data, 0o755))
	n.File = n.Data + ".log"
	if c.extraSettings != nil {
		n.Settings = append(n.Settings, c.extraSettings(n)...)
	}
	if c.kafka {
		config := must(testcluster.FormatKafka(c.java, n.Data, n.Place, n.Voters, n.AllSettings()...))
		n.Substitute = func() *exec.Cmd { return c.java("kafka.Kafka", config) }
	}
	return n
}

func (r *run) java(class string, args ...string) *exec.Cmd {
	return brokers.Java(r.classpath+":"+r.dir, class, args...)
}

func (c *cluster) killAll() {
	for _, n := range c.all {
		if n.Running() {
			_ = n.Kill()
		}
	}
}

func (c *cluster) node(id int32) *node { return c.all[id-1] }

func (c *cluster) bootstrap() string {
	var out []string
	for _, n := range c.all {
		if n.Running() {
			out = append(out, n.Clients)
		}
	}
	return strings.Join(out, ",")
}

// awaitBrokers waits until every running node lists exactly the running nodes as brokers.
func (c *cluster) awaitBrokers() {
	var want []int32
	for _, n := range c.all {
		if n.Running() {
			want = append(want, n.id)
		}
	}
	for _, id := range want {
		n := c.node(id)
		client := must(clientlib.New(clientlib.Config{Bootstrap: n.Clients, Timeout: time.Second}))
		check(n.Await(c.ctx, waitTimeout, func(ctx context.Context) bool {
			info, _ := client.Admin().Cluster(ctx)
			time.Sleep(20 * time.Millisecond)
			return slices.EqualFunc(info.Brokers, want, func(b clientlib.Broker, id int32) bool { return b.ID == id })
		}))
		client.Close()
	}
}

func (c *cluster) start(ids ...int32) {
	for _, id := range ids {
		check(c.node(id).Start())
	}
	c.awaitBrokers()
}

func (c *cluster) kill(id int32) {
	check(c.node(id).Kill())
	c.awaitBrokers()
}

func (c *cluster) stop(id int32) {
	check(c.node(id).Stop(waitTimeout))
	c.awaitBrokers()
}

// roundRobinAssignment assigns partitions to the given brokers round-robin.
func roundRobinAssignment(partitions, replicas int, ids ...int32) (out [][]int32) {
	for p := range partitions {
		out = append(out, slices.Concat(ids, ids)[p%len(ids):][:replicas])
	}
	return out
}

// create creates a topic with configs of the form key=value, and waits until all replicas are in sync.
func (c *cluster) create(topic string, assignment [][]int32, configs ...string) {
	wanted := clientlib.NewTopic{Name: topic, Assignment: assignment}
	for _, entry := range configs {
		key, value, _ := strings.Cut(entry, "=")
		wanted.Configs = append(wanted.Configs, clientlib.ConfigValue{Name: key, Value: value})
	}
	must(c.admin.CreateTopics(c.ctx, false, wanted))
	for p, replicas := range assignment {
		c.awaitReplicas(topic, int32(p), replicas...)
	}
}

func (c *cluster) partition(topic string, number int32) (p clientlib.Partition) {
	c.await("topic "+topic, func() string {
		topics, err := c.admin.Topics(c.ctx, topic)
		if err != nil {
			return err.Error()
		}
		p = topics[0].Partitions[number]
		return ""
	})
	return p
}

// awaitPartition polls a partition until cond is true.
func (c *cluster) awaitPartition(topic string, number int32, what string, cond func(clientlib.Partition) bool) {
	c.await(fmt.Sprintf("%s-%d %s", topic, number, what), func() string {
		if p := c.partition(topic, number); !cond(p) {
			return fmt.Sprintf("%+v", p)
		}
		return ""
	})
}

// awaitReplicas waits until a partition has exactly the given replicas, all in sync.
func (c *cluster) awaitReplicas(topic string, number int32, want ...int32) {
	c.awaitPartition(topic, number, fmt.Sprint("on ", want), func(p clientlib.Partition) bool {
		return p.Healthy() && slices.Equal(slices.Sorted(slices.Values(p.Replicas)), slices.Sorted(slices.Values(want)))
	})
}

// reassign starts a reassignment directly through the protocol. Without replicas, it cancels one.
func (c *cluster) reassign(topic string, number int32, replicas ...int32) {
	must(c.admin.Reassign(c.ctx, false, clientlib.Assignment{
		TopicPartition: clientlib.TopicPartition{Topic: topic, Partition: number}, Replicas: replicas}))
}

// assignment returns the replicas of all partitions.
func (c *cluster) assignment() map[string][]int32 {
	out := map[string][]int32{}
	for _, t := range must(c.admin.Topics(c.ctx)) {
		for _, p := range t.Partitions {
			out[fmt.Sprintf("%s-%d", t.Name, p.Partition)] = p.Replicas
		}
	}
	return out
}

// partitionDirs lists the partition directories on disk in a log directory.
func partitionDirs(dir string) (out []string) {
	for _, entry := range must(os.ReadDir(dir)) {
		if entry.IsDir() && strings.Contains(entry.Name(), "-") &&
			!strings.HasPrefix(entry.Name(), "__cluster_metadata") {
			if logs, _ := filepath.Glob(filepath.Join(dir, entry.Name(), "*.log")); len(logs) > 0 {
				out = append(out, entry.Name())
			}
		}
	}
	return out
}

func (c *cluster) awaitEmpty(dir string) {
	c.await("no partition in "+dir, func() string { return strings.Join(partitionDirs(dir), " ") })
}

// throttles lists the throttle configs that are set on brokers and topics.
func (c *cluster) throttles() (out []string) {
	var all []clientlib.Resource
	for _, n := range c.all {
		if n.Running() {
			all = append(all, clientlib.BrokerResource(n.id))
		}
	}
	for _, t := range must(c.admin.Topics(c.ctx)) {
		all = append(all, clientlib.TopicResource(t.Name))
	}
	for _, of := range all {
		for _, e := range must(c.admin.Configs(c.ctx, of)) {
			if strings.HasPrefix(e.Source, "DYNAMIC") && (strings.Contains(e.Name, "throttled") ||
				strings.Contains(e.Name, "alter.log.dirs")) {
				out = append(out, of.Name+" "+e.Name)
			}
		}
	}
	return out
}

func (c *cluster) awaitNoThrottles() {
	c.await("no throttles", func() string { return strings.Join(c.throttles(), ", ") })
}
