package mirrorcmd_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/internal/admin/cli"
	"odradek/internal/services/mirroring"
	"odradek/internal/services/mirroring/host"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

// waitTimeout limits each wait, so that a failing test does not hang.
const waitTimeout = time.Minute

// cluster runs nodes and their mirroring services in this process. Node 1 is the only controller.
type cluster struct {
	t        *testing.T
	nodes    testcluster.LocalCluster
	services map[int]*host.Service
	sources  string // mirror.sources.dir
	file     string // a client file for this cluster
	client   *clientlib.Client
}

func start(t *testing.T, name string, nodes int, settings ...string) *cluster {
	t.Helper()
	c := &cluster{t: t, sources: t.TempDir(), file: filepath.Join(t.TempDir(), name+".properties"),
		services: map[int]*host.Service{}}
	var id record.UUID
	copy(id[:], name+"-cluster-id-padding")
	places, err := testcluster.Places(nodes)
	if err != nil {
		t.Fatal(err)
	}
	c.nodes = testcluster.InProcess(t, testcluster.Config{Places: places, Voters: []int{1}, ClusterID: id.String(),
		Settings: append([]string{"auto.create.topics.enable=false", "offsets.topic.num.partitions=1",
			"offsets.topic.replication.factor=1", "transaction.state.log.num.partitions=1",
			"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1", "min.insync.replicas=1",
			"group.initial.rebalance.delay.ms=0", "log.retention.check.interval.ms=50", "log.cleaner.backoff.ms=50",
			"broker.session.timeout.ms=20000", "mirror.sync.interval.ms=50", "mirror.sources.dir=" + c.sources},
			settings...)})
	for id := range nodes {
		c.startService(id + 1)
	}
	t.Cleanup(func() {
		for _, s := range c.services {
			s.Stop()
		}
	})
	c.write(c.file, "bootstrap.servers="+c.nodes.Node(1).Address()+"\n")
	c.client = c.newClient()
	return c
}

func (c *cluster) newClient() *clientlib.Client {
	client, err := clientlib.New(clientlib.Config{Bootstrap: c.nodes.Node(1).Address()})
	c.check(err)
	c.t.Cleanup(client.Close)
	return client
}

func (c *cluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) write(path, text string) { c.check(os.WriteFile(path, []byte(text), 0o600)) }

func (c *cluster) startService(id int) {
	node := c.nodes.Node(id)
	endpoint, _ := node.BrokerEndpoint()
	c.services[id] = host.Start(host.Broker{Config: node.Config(), Image: node.Image, ReadSource: cli.ReadClientFile,
		Client: clientlib.Config{Bootstrap: endpoint.Address, Dial: endpoint.Dial}, Log: slog.New(slog.DiscardHandler),
		Patience: 300 * time.Millisecond, Missing: 300 * time.Millisecond})
	node.SetMirrorAnnotator(c.services[id].Annotate)
}

func (c *cluster) stop(id int) {
	c.services[id].Stop()
	c.check(c.nodes.Node(id).Stop())
}

func (c *cluster) restart(id int) {
	c.check(c.nodes.Node(id).Start(c.t.Context()))
	c.startService(id)
}

// mirror creates a mirror named m that copies from the source cluster.
func (c *cluster) mirror(source *cluster, flags string) {
	c.t.Helper()
	c.write(filepath.Join(c.sources, "m.properties"), "bootstrap.servers="+source.nodes.Node(1).Address()+"\n")
	c.run("mirror create m " + flags)
}

// try runs a command line, and returns its exit code.
func (c *cluster) try(line, stdin string) (code int, stdout, stderr string) {
	args := append(strings.Fields(line), "--bootstrap", c.nodes.Node(1).Address())
	if !strings.Contains(line, "--timeout") {
		args = append(args, "--timeout", "50s")
	}
	var out, log strings.Builder
	root := &cobra.Command{Use: "odradek", SilenceUsage: true, SilenceErrors: true}
	root.AddCommand(append(append(cli.Commands(), cli.Mirror()), cli.Storage()...)...)
	root.SetArgs(args)
	root.SetIn(strings.NewReader(stdin))
	root.SetOut(&out)
	root.SetErr(&log)
	ctx, cancel := context.WithTimeout(c.t.Context(), waitTimeout)
	defer cancel()
	if err := root.ExecuteContext(ctx); err != nil {
		fmt.Fprintln(&log, err)
		var coded interface{ ExitCode() int }
		if code = 1; errors.As(err, &coded) {
			code = coded.ExitCode()
		}
	}
	return code, out.String(), log.String()
}

func (c *cluster) run(line string) string {
	c.t.Helper()
	code, stdout, stderr := c.try(line, "")
	if code != 0 {
		c.t.Fatalf("%s: exit code %d\n%s%s", line, code, stdout, stderr)
	}
	return stdout
}

// expectExit runs a command and checks that it exits with the given code and that its output contains the text.
func (c *cluster) expectExit(line string, want int, text string) {
	c.t.Helper()
	if code, stdout, stderr := c.try(line, ""); code != want || !strings.Contains(stdout+stderr, text) {
		c.t.Fatalf("%s: exit code %d, want %d and %q\n%s%s", line, code, want, text, stdout, stderr)
	}
}

// produce writes each word as a separate batch. A word may have the form KEY=VALUE, and KEY= is a tombstone.
func (c *cluster) produce(topic string, partition int32, words string) {
	c.t.Helper()
	for _, word := range strings.Fields(words) {
		if code := c.produceAs(topic, partition, record.NoProducer, word); code != errcode.None {
			c.t.Fatalf("produce %s to %s: %v", word, topic, code)
		}
	}
}

// produceAs writes the words as one batch with the given producer ID and sequence number 0.
func (c *cluster) produceAs(topic string, partition int32, id record.ProducerID, words ...string) errcode.Code {
	c.t.Helper()
	spec := record.PlainSpec(0)
	if id != record.NoProducer {
		spec.ProducerID, spec.ProducerEpoch, spec.BaseSequence = id, 0, 0
	}
	var b record.Builder
	b.Reset(spec)
	for _, word := range words {
		key, _, _ := strings.Cut(word, "=")
		value := []byte(word)
		if word == key+"=" {
			value = nil
		}
		b.Append(record.UnixMillis(time.Now().UnixMilli()), []byte(key), value, nil)
	}
	batch, err := b.Build(nil)
	c.check(err)
	code := func(r kmsg.Response) errcode.Code {
		return errcode.Code(r.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode)
	}
	resp, err := c.client.Do(c.t.Context(), clientlib.Operation{Target: proto.Leader(topic, partition), MaxVersion: 9,
		Refused: code, Request: &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: 30_000,
			Topics: []kmsg.ProduceRequestTopic{{Topic: topic,
				Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: batch.Data}}}}}})
	c.check(err)
	return code(resp)
}

// transaction is an open transaction with a dedicated producer.
type transaction struct {
	c   *cluster
	txn *clientlib.Txn
}

func (c *cluster) begin(id string) transaction {
	c.t.Helper()
	p, err := c.newClient().NewProducer(clientlib.ProducerConfig{TransactionalID: id, Linger: -1})
	c.check(err)
	txn, err := p.Begin(c.t.Context())
	c.check(err)
	return transaction{c, txn}
}

func (x transaction) send(topic, words string) transaction {
	x.c.t.Helper()
	for _, word := range strings.Fields(words) {
		sent := make(chan error, 1)
		x.c.check(x.txn.Produce(x.c.t.Context(),
			&clientlib.Message{Topic: topic, Key: []byte(word), Value: []byte(word), Partition: new(int32(0))},
			func(_ clientlib.Sent, err error) { sent <- err }))
		x.c.check(<-sent)
	}
	return x
}

func (x transaction) commit() { x.c.check(x.txn.Commit(x.c.t.Context())) }
func (x transaction) abort()  { x.c.check(x.txn.Abort(x.c.t.Context())) }

// values returns the committed values of a topic's first partition. It reads again if the mirror advances the log start
// offset between the command's offset lookup and its fetch.
func (c *cluster) values(topic string) string {
	c.t.Helper()
	line := "consume " + topic + " --partition 0 --from earliest -X isolation.level=read_committed"
	for attempt := 1; ; attempt++ {
		code, stdout, stderr := c.try(line, "")
		if code == 0 {
			return strings.Join(strings.Fields(stdout), " ")
		}
		if attempt == 5 || !strings.Contains(stderr, "OFFSET_OUT_OF_RANGE") {
			c.t.Fatalf("%s: exit code %d\n%s%s", line, code, stdout, stderr)
		}
	}
}

func (c *cluster) awaitValues(topic, want string) {
	c.t.Helper()
	for deadline := time.Now().Add(waitTimeout / 2); c.values(topic) != want; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			_, stdout, stderr := c.try("mirror status -o json", "")
			c.t.Fatalf("%s has %q, want %q\n%s%s", topic, c.values(topic), want, stdout, stderr)
		}
	}
}

func (c *cluster) commitOffset(group, topic string, offset int64) {
	c.t.Helper()
	c.check(c.client.Admin().AlterGroupOffsets(c.t.Context(), group, clientlib.CommitOffset{
		TopicPartition: clientlib.TopicPartition{Topic: topic}, Offset: offset, LeaderEpoch: 7, Metadata: "note"}))
}

// offset returns a group's offset in a topic's first partition.
func (c *cluster) offset(group, topic string) clientlib.CommitOffset {
	c.t.Helper()
	all, err := c.client.Admin().GroupOffsets(c.t.Context(), group)
	if clientlib.Code(err) != errcode.GroupIDNotFound {
		c.check(err)
	}
	for _, o := range all {
		if o.Topic == topic && o.Partition == 0 {
			return o
		}
	}
	return clientlib.CommitOffset{Offset: -1}
}

func (c *cluster) status() (s mirroring.Status) {
	c.t.Helper()
	if _, stdout, stderr := c.try("mirror status m -o json", ""); json.Unmarshal([]byte(stdout), &s) != nil {
		c.t.Fatal(stdout, stderr)
	}
	return s
}

// await waits until the status of a topic in the mirror named m meets a condition.
func (c *cluster) await(topic, what string, holds func(*mirroring.TopicStatus) bool) {
	c.t.Helper()
	need.Eventually(c.t, topic+" "+what, func() bool {
		for _, t := range c.status().Topics {
			if t.Name == topic {
				return holds(&t)
			}
		}
		return false
	})
}

func (c *cluster) awaitState(topic, state, reason string) {
	c.t.Helper()
	c.await(topic, "is "+state+" "+reason, func(t *mirroring.TopicStatus) bool {
		return t.State == state && strings.Contains(t.Reason, reason)
	})
}

func (c *cluster) awaitEnd(topic string, end record.Offset) {
	c.t.Helper()
	c.await(topic, fmt.Sprint("ends at ", end), func(t *mirroring.TopicStatus) bool {
		return t.Partitions[0].End == end
	})
}

// sync waits until the mirror has a new recovery point. It accepts exit code 10, because the status can briefly keep
// reporting an earlier error.
func (c *cluster) sync() {
	c.t.Helper()
	code, _, stderr := c.try("mirror status m --wait", "")
	if strings.Contains(stderr, "timed out") || code != 0 && code != 10 {
		c.t.Fatal(stderr)
	}
}

// pause pauses the mirror, and waits until its copiers have stopped, after which the lag is unknown.
func (c *cluster) pause() {
	c.t.Helper()
	lagKnown := func() bool {
		return slices.ContainsFunc(c.status().Topics, func(t mirroring.TopicStatus) bool {
			return t.State == "copying" && t.LagKnown()
		})
	}
	need.Eventually(c.t, "the mirror is copying", lagKnown)
	c.run("mirror pause m")
	need.Eventually(c.t, "the mirror has paused", func() bool { return !lagKnown() })
}

func (c *cluster) verify(source *cluster) {
	c.t.Helper()
	c.run("mirror verify --source " + source.file)
}

func (c *cluster) promote(source *cluster) {
	c.t.Helper()
	c.run("mirror promote m --idle 50ms --source " + source.file)
}

// rejoin runs odradek mirror rejoin. It returns the plan, and the record values that the command saved for partition 0
// of the first topic.
func (c *cluster) rejoin(source *cluster) (plan mirroring.RejoinPlan, saved string) {
	c.t.Helper()
	dir := filepath.Join(c.t.TempDir(), "saved")
	c.check(json.Unmarshal([]byte(c.run("mirror rejoin m -y -o json --source "+source.file+" --save "+dir)), &plan))
	text, _ := os.ReadFile(filepath.Join(dir, plan.Topics[0].Name+"-0.jsonl"))
	var values []string
	for line := range strings.Lines(string(text)) {
		var r struct{ Value string }
		c.check(json.Unmarshal([]byte(line), &r))
		values = append(values, r.Value)
	}
	return plan, strings.Join(values, " ")
}

func equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "mirrorcmd")
	if err != nil || os.Setenv("XDG_CONFIG_HOME", dir) != nil { // without the user's profiles
		panic(err)
	}
	code := m.Run()
	_ = os.RemoveAll(dir)
	os.Exit(code)
}
