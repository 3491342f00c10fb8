package safety

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/testkit/need"
)

// A file of a partition directory is the match of a pattern at an index. A negative index counts from the end.
var damagedFiles = map[string]struct {
	pattern string
	index   int
}{
	"first-segment": {"*.log", 0}, "middle-segment": {"*.log", 2}, "active-segment": {"*.log", -1},
	"index": {"*.index", 1}, "timeindex": {"*.timeindex", 1}, "txnindex": {"*.txnindex", 1},
	"snapshot": {"*.snapshot", -1}, "epochs": {"leader-epoch-checkpoint", 0}, "identity": {"partition.metadata", 0},
}

// Each damage returns the new content of a file, or nil to remove it.
var damages = map[string]func([]byte) []byte{
	"missing": func([]byte) []byte { return nil },
	"short":   func(p []byte) []byte { return p[:len(p)/2] },
	"zeroed":  func(p []byte) []byte { clear(p[len(p)/2:]); return p },
	"flipped": func(p []byte) []byte { p[len(p)*3/4] ^= 1; return p },
}

var damagedTopics = map[string]map[string]string{
	"plain": {}, "transactional": {},
	"compacted": {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01"},
	"tiered":    {"remote.storage.enable": "true"},
}

// damageCell is one combination. It has a topic of its own, so that one cluster tests many at a time.
type damageCell struct{ file, damage, kind string }

func (c damageCell) topic() string { return c.kind + "." + c.file + "." + c.damage }

// damageCells returns all combinations in a long run, and every fifth otherwise.
func damageCells() (cells []damageCell) {
	n := 0
	for _, kind := range slices.Sorted(maps.Keys(damagedTopics)) {
		for _, file := range slices.Sorted(maps.Keys(damagedFiles)) {
			for _, damage := range slices.Sorted(maps.Keys(damages)) {
				n++
				if exists := file != "txnindex" || kind == "transactional"; exists && n%need.Count(5, 1) == 0 {
					cells = append(cells, damageCell{file, damage, kind})
				}
			}
		}
	}
	return cells
}

// TestDamagedFiles damages the files of node 1, and then lets it lead. Clients must see exactly the acknowledged
// records, before and after that node is gone, and the cluster must become healthy without a command.
func TestDamagedFiles(t *testing.T) {
	t.Parallel()
	for role, replicas := range map[string][]int32{"leader": {1, 2, 3}, "follower": {2, 1, 3}} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, layout{controllers: []int{100}, brokers: threeNodes, settings: []string{
				"min.insync.replicas=2", "log.index.interval.bytes=1", "log.cleaner.backoff.ms=100",
				"remote.log.storage.system.enable=true", "tier.url=file://" + filepath.Join(t.TempDir(), "store"),
				"remote.log.manager.task.interval.ms=500", "transaction.state.log.num.partitions=1",
				"broker.demotion.enable=false"}})
			cells := damageCells()
			want := c.fillCells(cells, replicas)
			c.stop(1)
			for _, cell := range cells {
				c.nodes[1].damage(cell)
			}
			c.start(1)
			c.awaitHealth()
			if role == "follower" {
				c.stop(2)
			} else {
				c.nodes[1].mustCLI("cluster", "elect", "--preferred")
			}
			c.expectCommitted(want)
			if role == "follower" {
				c.start(2)
			}
			c.awaitHealth()
			c.stop(1)
			c.expectCommitted(want)
		})
	}
}

// fillCells creates the topics with several segments each, and returns their committed values.
func (c *cluster) fillCells(cells []damageCell, replicas []int32) map[string][]string {
	c.t.Helper()
	for _, cell := range cells {
		configs := maps.Clone(damagedTopics[cell.kind])
		configs["internal.segment.bytes"] = "1500"
		c.createConfiguredTopic(cell.topic(), configs, replicas...)
	}
	options := []kgo.Opt{kgo.UnknownTopicRetries(-1), kgo.ProducerBatchCompression(kgo.NoCompression())}
	plain, transactional := c.client(options...), c.client(append(options, kgo.TransactionalID("cells"))...)
	defer plain.Close()
	defer transactional.Close()
	ctx, cancel := context.WithTimeout(c.t.Context(), 3*hangTimeout)
	defer cancel()
	want := map[string][]string{}
	for round := range 19 {
		value, commit := fmt.Sprintf("%0200d", round), round%2 == 0
		records := map[*kgo.Client][]*kgo.Record{}
		for _, cell := range cells {
			client := plain
			if cell.kind == "transactional" {
				client = transactional
			}
			records[client] = append(records[client],
				&kgo.Record{Topic: cell.topic(), Key: fmt.Append(nil, round), Value: []byte(value)})
			if commit || client == plain {
				want[cell.topic()] = append(want[cell.topic()], value)
			}
		}
		for _, err := range []error{plain.ProduceSync(ctx, records[plain]...).FirstErr(),
			transactional.BeginTransaction(), transactional.ProduceSync(ctx, records[transactional]...).FirstErr(),
			transactional.EndTransaction(ctx, kgo.TransactionEndTry(commit))} {
			if err != nil {
				c.t.Fatalf("round %d: %v", round, err)
			}
		}
	}
	c.expectCommitted(want)
	c.awaitHealth()
	return want
}

func (n *node) damage(cell damageCell) {
	n.t.Helper()
	file := damagedFiles[cell.file]
	paths, _ := filepath.Glob(filepath.Join(n.Data, cell.topic()+"-0", file.pattern))
	if len(paths) <= max(file.index, 0) {
		n.t.Fatalf("%s has only the files %q", cell.topic(), paths)
	}
	path := paths[(file.index+len(paths))%len(paths)]
	data, err := os.ReadFile(path)
	if err != nil || len(data) == 0 {
		n.t.Fatalf("%s has %d bytes: %v", path, len(data), err)
	}
	if data = damages[cell.damage](data); data == nil {
		err = os.Remove(path)
	} else {
		err = os.WriteFile(path, data, 0o644)
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

// awaitHealth waits until all replicas are in sync and no node reports a problem.
func (c *cluster) awaitHealth() {
	c.t.Helper()
	c.awaitReady(c.brokers...)
	var out string
	defer func() {
		if c.t.Failed() {
			c.t.Log(out)
		}
	}()
	eventually(c.t, "the cluster is healthy", func() bool {
		var code int
		code, out = c.nodes[3].cli("cluster", "health")
		return code == 0
	})
}

// expectCommitted reads all topics from their start with read_committed.
func (c *cluster) expectCommitted(want map[string][]string) {
	c.t.Helper()
	topics := slices.Sorted(maps.Keys(want))
	client := c.client(kgo.ConsumeTopics(topics...), kgo.FetchMaxWait(100*time.Millisecond),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer client.Close()
	ctx, cancel := context.WithTimeout(c.t.Context(), hangTimeout)
	defer cancel()
	got := map[string][]string{}
	isRead := func(topic string) bool { return slices.Contains(got[topic], want[topic][len(want[topic])-1]) }
	for left := slices.Clone(topics); len(left) > 0 && ctx.Err() == nil; left = slices.DeleteFunc(left, isRead) {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { got[r.Topic] = append(got[r.Topic], string(r.Value)) })
	}
	for _, topic := range topics {
		if !slices.Equal(got[topic], want[topic]) {
			ends, _ := kadm.NewClient(client).ListEndOffsets(c.t.Context(), topic)
			short := strings.NewReplacer(strings.Repeat("0", 198), "")
			c.t.Errorf("%s: got %s, want %s; the end is %v", topic, short.Replace(fmt.Sprint(got[topic])),
				short.Replace(fmt.Sprint(want[topic])), ends)
		}
	}
	if c.t.Failed() {
		c.t.FailNow()
	}
}
