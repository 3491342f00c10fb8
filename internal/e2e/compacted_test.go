package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
)

// eagerCompaction are the settings of a node that compacts as soon as there is anything to remove.
var eagerCompaction = []string{"log.cleaner.backoff.ms=100", "log.cleaner.min.cleanable.ratio=0.01"}

// awaitCompacted waits until a node has compacted a partition of a topic up to an offset.
func awaitCompacted(t *testing.T, n *node, topic string, upTo int64) {
	t.Helper()
	line := regexp.MustCompile(`msg=compacted topic=` + regexp.QuoteMeta(topic) + ` partition=\d+ upTo=(\d+)`)
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		for _, m := range line.FindAllStringSubmatch(n.Said(), -1) {
			if at, _ := strconv.ParseInt(m[1], 10, 64); at >= upTo {
				return
			}
		}
	}
	t.Fatalf("%s is not compacted up to %d", topic, upTo)
}

// TestOutsideStreamsTable checks that a Kafka Streams table restores its counts from a compacted changelog, after the
// node was killed and the local state deleted.
func TestOutsideStreamsTable(t *testing.T) {
	need.Long(t)
	t.Parallel()
	table := javaProgram(t, "JavaTable")
	n := start(t, eagerCompaction...)
	c := client(t, n)
	createTopic(t, c, "words", 1)
	count := func(records int) string {
		var want strings.Builder
		for i := range 10 {
			fmt.Fprintf(&want, "word-%d=%d\n", i, records/10)
		}
		return want.String()
	}
	for round, records := range []int{2000, 3000} {
		for i := range records - 2000*round {
			c.Produce(deadline(t, time.Minute), &kgo.Record{Topic: "words", Key: fmt.Appendf(nil, "word-%d", i%10), Value: []byte("x")}, nil)
		}
		if err := c.Flush(deadline(t, time.Minute)); err != nil {
			t.Fatal(err)
		}
		cmd := table.command(t, n.address, t.TempDir(), "words", strconv.Itoa(records))
		var output bytes.Buffer
		cmd.Stderr = &output
		out, err := cmd.Output()
		if err != nil || string(out) != count(records) {
			t.Fatalf("round %d: %v: the table has\n%s\nwant\n%s\n%s", round, err, out, count(records),
				tail(output.String(), 4000))
		}
		if round == 0 {
			awaitCompacted(t, n, "table-counts-changelog", 1000)
			n.kill()
			n.run()
		}
	}
}

// connectWorker is a Kafka Connect worker in distributed mode.
type connectWorker struct {
	t    *testing.T
	cmd  *exec.Cmd
	rest string
	log  bytes.Buffer
}

func startConnect(t *testing.T, n *node) *connectWorker {
	t.Helper()
	w := &connectWorker{t: t, rest: freeAddress(t)}
	config := fmt.Sprintf(`bootstrap.servers=%s
group.id=connect
listeners=http://%s
key.converter=org.apache.kafka.connect.storage.StringConverter
value.converter=org.apache.kafka.connect.storage.StringConverter
offset.flush.interval.ms=100
scheduled.rebalance.max.delay.ms=0
offset.storage.partitions=1
status.storage.partitions=1
`, n.address, w.rest)
	for _, topic := range []string{"offset", "config", "status"} {
		config += fmt.Sprintf("%[1]s.storage.topic=connect-%[1]s\n%[1]s.storage.replication.factor=1\n%[1]s.storage.internal.segment.bytes=1000\n", topic)
	}
	file := filepath.Join(t.TempDir(), "connect.properties")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	w.cmd = complains(brokers.Java(java(t, "-before"), "org.apache.kafka.connect.cli.ConnectDistributed", file))
	w.cmd.Stdout, w.cmd.Stderr = &w.log, &w.log
	if err := w.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.stop)
	return w
}

func (w *connectWorker) stop() {
	if w.cmd.ProcessState == nil {
		_ = w.cmd.Process.Signal(syscall.SIGTERM)
		_ = w.cmd.Wait()
	}
	if w.t.Failed() {
		w.t.Logf("log of the worker:\n%s", tail(w.log.String(), 4000))
	}
}

// awaitRunning waits until a connector and its task are running.
func (w *connectWorker) awaitRunning(name string) {
	w.t.Helper()
	last := ""
	for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
		resp, err := http.Get("http://" + w.rest + "/connectors/" + name + "/status")
		if err != nil {
			continue
		}
		body, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		if last = string(body); strings.Count(last, `"RUNNING"`) == 2 {
			return
		}
	}
	w.t.Fatalf("connector %s is not running: %s", name, last)
}

// configure creates or updates a connector.
func (w *connectWorker) configure(name string, config map[string]string) {
	w.t.Helper()
	body, err := json.Marshal(config)
	if err != nil {
		w.t.Fatal(err)
	}
	last := ""
	for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
		req, err := http.NewRequest(http.MethodPut, "http://"+w.rest+"/connectors/"+name+"/config", bytes.NewReader(body))
		if err != nil {
			w.t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/json")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			continue
		}
		output, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		if last = string(output); resp.StatusCode < 300 {
			return
		}
	}
	w.t.Fatalf("connector %s was rejected: %s", name, last)
}

// TestOutsideConnect runs Kafka Connect in distributed mode, which stores its connectors, offsets and statuses in three
// compacted topics. After a compaction, a kill of the node and a restart of the worker, Connect must resume, so that
// each line of one file is copied to another exactly once.
func TestOutsideConnect(t *testing.T) {
	need.Long(t)
	t.Parallel()
	n := start(t, eagerCompaction...)
	dir := t.TempDir()
	from, to := filepath.Join(dir, "from"), filepath.Join(dir, "to")
	lines := 0
	write := func(more int) {
		f, err := os.OpenFile(from, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		for range more {
			fmt.Fprintf(f, "line %d\n", lines)
			lines++
		}
	}
	awaitAllLines := func() {
		t.Helper()
		var want strings.Builder
		for i := range lines {
			fmt.Fprintf(&want, "line %d\n", i)
		}
		got := ""
		for end := time.Now().Add(time.Minute); time.Now().Before(end) && len(got) < want.Len(); time.Sleep(100 * time.Millisecond) {
			text, _ := os.ReadFile(to)
			got = string(text)
		}
		if got != want.String() {
			t.Fatalf("%d lines were written, %d arrived, and the last are %q", lines, strings.Count(got, "\n"), tail(got, 100))
		}
	}
	write(100)
	w := startConnect(t, n)
	w.configure("source", map[string]string{"connector.class": "FileStreamSource", "tasks.max": "1", "file": from, "topic": "lines"})
	w.configure("sink", map[string]string{"connector.class": "FileStreamSink", "tasks.max": "1", "file": to, "topics": "lines"})
	w.awaitRunning("source")
	w.awaitRunning("sink")
	for range 8 { // each iteration commits an offset
		write(10)
		awaitAllLines()
	}
	awaitCompacted(t, n, "connect-offset", 5)
	w.stop()
	n.kill()
	n.run()
	write(50)
	w = startConnect(t, n)
	w.awaitRunning("source")
	w.awaitRunning("sink")
	awaitAllLines()
}

// TestOutsideMirror copies a topic and its group's offsets between two nodes with MirrorMaker 2. Its connectors run in
// Kafka Connect, which stores its state on the target node. Mirroring must resume after that node is killed.
func TestOutsideMirror(t *testing.T) {
	need.Long(t)
	t.Parallel()
	from, to := start(t), start(t, eagerCompaction...)
	source := client(t, from, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	createTopic(t, source, "lines", 2, "retention.ms=-1")
	ctx, lines := deadline(t, 5*time.Minute), 0
	write := func(more int) {
		t.Helper()
		for range more {
			source.Produce(ctx, &kgo.Record{Topic: "lines", Partition: int32(lines % 2), Value: strconv.AppendInt(nil, int64(lines), 10)}, nil)
			lines++
		}
		if err := source.Flush(ctx); err != nil {
			t.Fatal(err)
		}
	}
	target := client(t, to, kgo.ConsumeTopics("west.lines"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.MetadataMinAge(100*time.Millisecond), kgo.MetadataMaxAge(time.Second))
	next := map[int32]int{0: 0, 1: 1}
	awaitAllLines := func() {
		t.Helper()
		for next[0]+next[1] < 2*lines+1 {
			fetches := target.PollFetches(ctx)
			if ctx.Err() != nil {
				t.Fatalf("%d lines were written; the next expected are %v", lines, next)
			}
			fetches.EachRecord(func(r *kgo.Record) {
				if got, _ := strconv.Atoi(string(r.Value)); got == next[r.Partition] { // duplicates are allowed
					next[r.Partition] += 2
				} else if got > next[r.Partition] {
					t.Fatalf("partition %d continues with line %d, want %d", r.Partition, got, next[r.Partition])
				}
			})
		}
	}
	clusters := map[string]string{"source.cluster.alias": "west", "target.cluster.alias": "east", "source.cluster.bootstrap.servers": from.address, "target.cluster.bootstrap.servers": to.address,
		"topics": "lines", "groups": "readers", "tasks.max": "1", "offset-syncs.topic.replication.factor": "1", "checkpoints.topic.replication.factor": "1", "replication.factor": "1",
		"emit.checkpoints.interval.seconds": "1", "sync.group.offsets.enabled": "true", "sync.group.offsets.interval.seconds": "1", "offset.lag.max": "0",
		"key.converter": "org.apache.kafka.connect.converters.ByteArrayConverter", "value.converter": "org.apache.kafka.connect.converters.ByteArrayConverter"}
	configure := func(w *connectWorker, name, class string) {
		t.Helper()
		c := maps.Clone(clusters)
		c["connector.class"] = "org.apache.kafka.connect.mirror." + class
		w.configure(name, c)
		w.awaitRunning(name)
	}
	write(100)
	var position kadm.Offsets
	position.AddOffset("lines", 0, 20, -1)
	if err := kadm.NewClient(source).CommitAllOffsets(ctx, "readers", position); err != nil {
		t.Fatal(err)
	}
	w := startConnect(t, to)
	configure(w, "mirror", "MirrorSourceConnector")
	awaitAllLines()
	configure(w, "places", "MirrorCheckpointConnector")
	for {
		offsets, err := kadm.NewClient(target).FetchOffsets(ctx, "readers")
		if err != nil {
			t.Fatal(err)
		}
		if o, ok := offsets.Lookup("west.lines", 0); ok && o.At > 0 && o.At <= 20 {
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	config, err := kadm.NewClient(target).DescribeTopicConfigs(ctx, "west.lines")
	if err != nil || !slices.ContainsFunc(config[0].Configs, func(c kadm.Config) bool { return c.Key == "retention.ms" && c.MaybeValue() == "-1" }) {
		t.Errorf("the mirrored topic lacks the source's config: %v %v", config, err)
	}
	w.stop()
	to.kill()
	to.run()
	write(100)
	w = startConnect(t, to)
	w.awaitRunning("mirror")
	awaitAllLines()
}
