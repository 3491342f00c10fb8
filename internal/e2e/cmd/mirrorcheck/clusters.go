package mirrorcheck

import (
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/testcluster"
)

// cluster is Odradek or Apache Kafka. NAME.properties in the scenario's directory is its client file.
type cluster struct {
	*run
	name      string
	nodes     testcluster.Cluster
	bootstrap string
}

func commonSettings(nodes int) []string {
	settings := []string{"auto.create.topics.enable=false", "group.initial.rebalance.delay.ms=0",
		"offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3",
		"transaction.abort.timed.out.transaction.cleanup.interval.ms=500"}
	for _, key := range []string{"default", "offsets.topic", "transaction.state.log"} {
		settings = append(settings, fmt.Sprintf("%s.replication.factor=%d", key, nodes))
	}
	return append(settings, fmt.Sprint("min.insync.replicas=", min(nodes, 2)),
		fmt.Sprint("transaction.state.log.min.isr=", min(nodes, 2)))
}

func (r *run) newCluster(name string, nodes testcluster.Cluster) *cluster {
	var addresses []string
	for _, n := range nodes {
		n.File, n.WorkDir = r.path(fmt.Sprintf("%s-%d.log", name, n.ID)), r.dir
		addresses = append(addresses, n.Clients)
	}
	c := &cluster{r, name, nodes, strings.Join(addresses, ",")}
	r.cleanups = append(r.cleanups, nodes.Kill)
	r.write(name+".properties", "bootstrap.servers="+c.bootstrap)
	c.restart(nodes...)
	return c
}

// restart starts nodes, and waits until they accept connections.
func (c *cluster) restart(nodes ...*testcluster.Node) {
	if nodes[0].Substitute == nil {
		check(testcluster.Cluster(nodes).Start(c.ctx, patience))
		return
	}
	for _, n := range nodes {
		check(n.Start())
	}
	for _, n := range nodes {
		c.await(n.Name+" listens", func() bool {
			require(n.Running(), "%s has exited: %s", n.Name, n.Tail())
			conn, err := net.DialTimeout("tcp", n.Clients, time.Second)
			return err == nil && conn.Close() == nil
		})
	}
}

// odradek starts a cluster whose mirror.sources.dir is NAME-sources.
func (r *run) odradek(name string, nodes int, settings ...string) *cluster {
	r.write(name + "-sources/README")
	id := (name + strings.Repeat("A", 22))[:22]
	return r.newCluster(name, must(testcluster.Processes(r.binary, testcluster.Config{Nodes: nodes, Dir: r.path(name),
		ClusterID: id, Settings: slices.Concat(commonSettings(nodes), settings,
			[]string{"mirror.sources.dir=" + r.path(name+"-sources")})})))
}

func kafkaNode(at testcluster.Place, command func() *exec.Cmd) *testcluster.Node {
	n := &testcluster.Node{Spec: testcluster.Spec{Place: at}, Substitute: command}
	n.Name = fmt.Sprint("Kafka broker ", at.ID)
	return n
}

// kafka starts the current Apache Kafka.
func (r *run) kafka(name string, count int) *cluster {
	return r.kafkaAt(name, must(testcluster.Places(count)), nil)
}

func (r *run) kafkaAt(name string, places []testcluster.Place, formatFlags []string, settings ...string) *cluster {
	classpath := must(r.env.Classpath(r.ctx))
	format := func(class string, args ...string) *exec.Cmd {
		return brokers.Java(classpath, class, append(args, formatFlags...)...)
	}
	settings = slices.Concat(commonSettings(len(places)), settings,
		[]string{"broker.session.timeout.ms=4000", "broker.heartbeat.interval.ms=500"})
	var nodes testcluster.Cluster
	for _, at := range places {
		config := must(testcluster.FormatKafka(format, r.path(fmt.Sprint(name, at.ID)), at, places, settings...))
		nodes = append(nodes, kafkaNode(at, func() *exec.Cmd { return brokers.Java(classpath, "kafka.Kafka", config) }))
	}
	return r.newCluster(name, nodes)
}

// oldKafka starts Apache Kafka 2.8 and its ZooKeeper.
func (r *run) oldKafka(name string, count int) *cluster {
	classpath, zookeeper := must(r.env.Classpath(r.ctx, "-version", "2.8.2")), brokers.FreeAddress()
	host, port, _ := strings.Cut(zookeeper, ":")
	r.start("zookeeper", brokers.Java(classpath, "org.apache.zookeeper.server.ZooKeeperServerMain",
		r.write("zookeeper.properties", "dataDir="+r.path("zookeeper"), "clientPort="+port, "clientPortAddress="+host,
			"tickTime=1000", "admin.enableServer=false")))
	var nodes testcluster.Cluster
	for _, at := range must(testcluster.Places(count)) {
		dir := fmt.Sprint(name, at.ID)
		config := r.write(dir+".properties", append(commonSettings(count), fmt.Sprint("broker.id=", at.ID),
			"listeners=PLAINTEXT://"+at.Clients, "log.dirs="+r.path(dir), "zookeeper.connect="+zookeeper,
			"zookeeper.session.timeout.ms=5000", "zookeeper.connection.timeout.ms=60000")...)
		nodes = append(nodes, kafkaNode(at, func() *exec.Cmd { return brokers.Java(classpath, "kafka.Kafka", config) }))
	}
	return r.newCluster(name, nodes)
}

// sh runs a script whose odradek commands go to this cluster, and returns its output.
func (c *cluster) sh(script string) string {
	code, stdout, stderr := c.shell(c.bootstrap, script)
	require(code == 0, "%s: exit code %d\n%s%s", script, code, stdout, stderr)
	return stdout
}

// fails checks that a script fails with a message, and prints the message.
func (c *cluster) fails(what, script, want string) {
	code, _, stderr := c.shell(c.bootstrap, script)
	require(code != 0 && strings.Contains(stderr, want), "%s: exit code %d, want %q\n%s", script, code, want, stderr)
	report("%s: exit code %d: %s", what, code, strings.TrimSpace(stderr))
}

// allow installs the client file of a source.
func (c *cluster) allow(source *cluster) {
	c.sh(fmt.Sprintf("cp %s.properties %s-sources", source.name, c.name))
}

func (c *cluster) client(options ...kgo.Opt) *kgo.Client {
	client := must(kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(c.bootstrap, ",")...),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.FetchMaxWait(100*time.Millisecond))...))
	c.cleanups = append(c.cleanups, client.Close)
	return client
}

// awaitBrokers waits until a number of brokers are alive and in all ISRs.
func (c *cluster) awaitBrokers(count int) {
	admin := kadm.NewClient(c.client())
	c.await(fmt.Sprint(c.name, " has ", count, " brokers in sync"), func() bool {
		m, err := admin.Metadata(c.ctx)
		inSync := err == nil && len(m.Brokers) == count
		m.Topics.EachPartition(func(p kadm.PartitionDetail) { inSync = inSync && len(p.ISR) == count && p.Leader >= 0 })
		return inSync
	})
}
