// Package sharecheck runs share consumers of three client libraries while it kills them and the brokers.
package sharecheck

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/clientlib"
	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/harness"
	"odradek/internal/testkit/testcluster"
)

// Command is scripts/e2e share-check.
var Command = harness.Command{
	Name:    "share-check",
	Usage:   "BINARY [ROUNDS]",
	Summary: "Kill brokers and the Java, librdkafka and franz-go workers of a share group",
	Help: `Runs one share group with Java, librdkafka and franz-go workers on three nodes of BINARY. The
workers accept, release and reject jobs. Each of the ROUNDS (default 12) kills a worker and a broker
with SIGKILL, and waits until every library commits acknowledgements again.

The check fails if a record is delivered after its acknowledgement was committed, if no worker
processes a produced record, or if the dead-letter topic does not have exactly the rejected records.

Exit code 1: the check failed. Exit code 3: Java, Python or a client library is not available.`,
	Run: command, Grace: harness.Grace, KeepOnFailure: true,
}

const (
	topic, letterTopic, group = "jobs", "dlq.jobs", "workers"

	hangTimeout = 3 * time.Minute // only ends a check that hangs
)

var libraries = []string{"java", "librdkafka", "franz-go"}

var settings = map[string]string{"default.replication.factor": "3", "min.insync.replicas": "2",
	"offsets.topic.num.partitions": "3", "share.coordinator.state.topic.num.partitions": "3",
	"group.share.min.session.timeout.ms": "6000", "group.share.session.timeout.ms": "6000",
	"group.share.min.heartbeat.interval.ms": "500", "group.share.heartbeat.interval.ms": "500",
	"group.share.record.lock.duration.ms": "15000", "group.share.delivery.count.limit": "10",
	"leader.imbalance.check.interval.seconds": "2"}

type check struct {
	cluster *brokers.Cluster
	admin   *clientlib.Admin
	client  *kgo.Client
	ledger  *ledger
	workers []*worker
}

type worker struct {
	testcluster.Broker // the process
	args               []string
	dir                string
}

func (w *worker) start() error {
	cmd := exec.Command(w.args[0], w.args[1:]...)
	cmd.Env = append(os.Environ(), "TMPDIR="+w.dir) // a killed worker cannot remove its files
	return w.Run(cmd)
}

func command(ctx context.Context, env *harness.Env) error {
	rounds := 12
	binary, args, err := env.ParseBinary(0, 1)
	if err != nil {
		return err
	}
	if err := harness.Numbers(args, &rounds); err != nil {
		return err
	}
	programs, err := workerPrograms(ctx, env)
	if err != nil {
		return err
	}
	c, places := &check{ledger: newLedger()}, brokers.Loopback(3, env.Dir)
	for i := range places {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		defer listener.Close()
		places[i].Clients.Told = listener.Addr().String()
		go tap(listener, places[i].Clients.Bind, c.ledger)
	}
	c.cluster, err = brokers.StartCluster(binary, env.Dir, places, settings)
	defer c.cluster.End()
	if err != nil {
		return err
	}
	bootstrap := strings.Join(c.cluster.Bootstrap(), ",")
	for i := range 2 * len(libraries) { // twice as many workers as partitions
		name := libraries[i%len(libraries)]
		w := &worker{args: slices.Concat(programs[name], []string{bootstrap, topic, group}), dir: env.Dir}
		w.Name, w.File = name+" worker", filepath.Join(env.Dir, fmt.Sprintf("%s-%d.log", name, i))
		defer w.Kill()
		c.workers = append(c.workers, w)
	}
	own, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
	if err != nil {
		return err
	}
	defer own.Close()
	c.client, err = newClient(c.cluster.Bootstrap(), kgo.MetadataMinAge(250*time.Millisecond),
		kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.ProducerBatchCompression(kgo.GzipCompression()))
	if err != nil {
		return err
	}
	defer c.client.Close()
	c.admin = own.Admin()
	return c.run(ctx, rounds)
}

// workerPrograms returns the command of each library's worker.
func workerPrograms(ctx context.Context, env *harness.Env) (map[string][]string, error) {
	if err := harness.RequireJavac(); err != nil {
		return nil, err
	}
	classpath, err := env.Classpath(ctx)
	if err != nil {
		return nil, err
	}
	python, err := env.Output(ctx, env.Tree("scripts/client-tools"), "python")
	if err != nil {
		return nil, harness.Forward(err)
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	javac := env.Command(ctx, "javac", "-nowarn", "-cp", classpath, "-d", env.Dir, "clients/JavaShareWorker.java")
	return map[string][]string{"java": brokers.Java(classpath+":"+env.Dir, "JavaShareWorker").Args,
		"librdkafka": {python, "clients/share_worker.py"}, "franz-go": {self, Worker.Name}}, javac.Run()
}

func (c *check) run(ctx context.Context, rounds int) error {
	_, err := c.admin.CreateTopics(ctx, false, clientlib.NewTopic{Name: topic, Partitions: 3},
		clientlib.NewTopic{Name: letterTopic, Partitions: 2,
			Configs: []clientlib.ConfigValue{{Name: "errors.deadletterqueue.group.enable", Value: "true"}}})
	err = errors.Join(err, c.admin.AlterConfigs(ctx, clientlib.GroupResource(group), false,
		clientlib.ConfigChange{Name: "share.auto.offset.reset", Value: "earliest"},
		clientlib.ConfigChange{Name: "errors.deadletterqueue.topic.name", Value: letterTopic},
		clientlib.ConfigChange{Name: "errors.deadletterqueue.copy.record.enable", Value: "true"}))
	for _, w := range c.workers {
		err = errors.Join(err, w.start())
	}
	if err != nil {
		return err
	}
	producing, stop := context.WithCancel(ctx)
	defer stop()
	produced := make(chan []string, 1)
	go func() { produced <- c.produce(producing) }()
	for round := range rounds {
		if err := c.round(ctx, round); err != nil {
			return fmt.Errorf("round %d: %w", round+1, err)
		}
	}
	stop()
	return c.verify(ctx, <-produced)
}

// round kills a worker and a broker under load, and restarts both.
func (c *check) round(ctx context.Context, round int) error {
	inSync, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	topics := []string{topic, letterTopic, "__share_group_state", "__consumer_offsets"}
	if _, err := c.cluster.AwaitInSync(inSync, c.client, topics...); err != nil {
		return err
	}
	if err := c.awaitProgress(ctx); err != nil {
		return err
	}
	w, node := c.workers[round%len(c.workers)], c.cluster.Nodes[(round+round/3)%len(c.cluster.Nodes)]
	if err := errors.Join(w.Kill(), node.Kill(), w.start()); err != nil {
		return err
	}
	killed := time.Now()
	if err := c.awaitProgress(ctx); err != nil {
		return err
	}
	fmt.Printf("round %d: killed a %s and broker %d; all libraries and partitions made progress within %v\n",
		round+1, w.Name, node.ID, time.Since(killed).Round(100*time.Millisecond))
	return node.Again()
}

// awaitProgress waits until each library and each partition has more committed acknowledgements.
func (c *check) awaitProgress(ctx context.Context) error {
	before, _, _ := c.ledger.totals()
	return c.await(ctx, func() error {
		now, _, _ := c.ledger.totals()
		for _, name := range append([]string{"partition 0", "partition 1", "partition 2"}, libraries...) {
			if now[name] < before[name]+100 {
				return fmt.Errorf("%s has too few new committed acknowledgements", name)
			}
		}
		return nil
	})
}

// await polls until pending returns nil. It fails at once on a violation, or if a worker exits.
func (c *check) await(ctx context.Context, pending func() error) error {
	for end := time.Now().Add(hangTimeout); ; time.Sleep(100 * time.Millisecond) {
		reason := pending()
		if _, _, err := c.ledger.totals(); err != nil {
			return err
		}
		for _, w := range c.workers {
			if !w.Running() {
				return fmt.Errorf("a %s has exited:\n%s", w.Name, w.Tail())
			}
		}
		if reason == nil || ctx.Err() != nil || time.Now().After(end) {
			return reason
		}
	}
}
