package e2e

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
)

const moveRate = "replica.alter.log.dirs.io.max.bytes.per.second"

// startWithTwoDirs starts a node with two log directories, and a very low throttle for moves between them.
func startWithTwoDirs(t *testing.T) (n *node, dirs [2]string) {
	root := t.TempDir()
	dirs = [2]string{filepath.Join(root, "a"), filepath.Join(root, "b")}
	return start(t, "log.dirs="+dirs[0]+","+dirs[1], moveRate+"=20000"), dirs
}

// describeReplicas returns the current and future replicas of a topic, as a node reports them.
func describeReplicas(t *testing.T, c *kgo.Client, topic string) (current, future []kadm.DescribedLogDirPartition) {
	t.Helper()
	all, _ := kadm.NewClient(c).DescribeAllLogDirs(deadline(t, time.Minute), nil) // empty while the node starts
	all.Each(func(d kadm.DescribedLogDir) {
		for _, p := range d.Topics[topic] {
			if p.IsFuture {
				future = append(future, p)
			} else {
				current = append(current, p)
			}
		}
	})
	return current, future
}

// unthrottle lifts the throttle on moves between directories.
func unthrottle(t *testing.T, c *kgo.Client) {
	t.Helper()
	set := []kadm.AlterConfig{{Name: moveRate, Value: kmsg.StringPtr("1000000000")}}
	resp, err := kadm.NewClient(c).AlterBrokerConfigs(deadline(t, time.Minute), set, 1)
	if err != nil || resp[0].Err != nil {
		t.Fatal(resp, err)
	}
}

func verifyDump(t *testing.T, paths ...string) (ok bool, output string) {
	t.Helper()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command(path, append([]string{"dump", "--verify"}, paths...)...).CombinedOutput()
	return err == nil, tail(string(out), 1000)
}

// TestMoveBetweenDirectories moves partitions to the second directory under load, kills the node during the copy, and
// then moves them back and forth again.
func TestMoveBetweenDirectories(t *testing.T) {
	t.Parallel()
	n, dirs := startWithTwoDirs(t)
	c := client(t, n, kgo.MetadataMinAge(10*time.Millisecond))
	createTopic(t, c, "t", partitions, "segment.bytes=1048576")
	l := startLoad(t, n, "t", 1)
	until(t, "there are closed segments", func() bool { return l.acked.Load() > 4000*partitions })
	move := func(dir string) {
		var req kadm.AlterReplicaLogDirsReq
		for p := range int32(partitions) {
			req.Add(dir, kadm.TopicsSet{"t": {p: {}}})
		}
		resp, err := kadm.NewClient(c).AlterAllReplicaLogDirs(deadline(t, time.Minute), req)
		if err != nil || len(resp.Sorted()) != partitions ||
			slices.ContainsFunc(resp.Sorted(), func(r kadm.AlterReplicaLogDirsResponse) bool { return r.Err != nil }) {
			t.Fatal(resp, err)
		}
	}
	awaitAllReplicasIn := func(dir string) {
		until(t, "all replicas are in "+dir, func() bool {
			current, future := describeReplicas(t, c, "t")
			return len(current) == partitions && len(future) == 0 &&
				!slices.ContainsFunc(current, func(p kadm.DescribedLogDirPartition) bool { return p.Dir != dir })
		})
	}
	copying := func() bool {
		_, future := describeReplicas(t, c, "t")
		return len(future) == partitions/2 && !slices.ContainsFunc(future, func(p kadm.DescribedLogDirPartition) bool {
			return p.Dir != dirs[1] || p.Size == 0 || p.OffsetLag == 0
		})
	}
	move(dirs[1])
	until(t, "the copies have begun", copying)
	n.kill()
	n.run()
	until(t, "the copies resume by themselves", copying)
	unthrottle(t, c)
	awaitAllReplicasIn(dirs[1])
	for _, dir := range dirs {
		l.moves()
		move(dir)
		awaitAllReplicasIn(dir)
	}
	l.stop(true)
	l.check(n, true)
	if got := n.scrape("/metrics")["odradek_directory_moves_completed_total"]; got != partitions/2+2*partitions {
		t.Errorf("the metric counts %v completed moves", got)
	}
	n.stop()
	left, _ := filepath.Glob(filepath.Join(filepath.Dir(dirs[0]), "*", "t-*"))
	if ok, output := verifyDump(t, dirs[:]...); !ok || len(left) != partitions || !strings.HasPrefix(left[0], dirs[1]) {
		t.Errorf("the partition directories are %v, and dump --verify printed: %s", left, output)
	}
}

// TestOutsideJavaLogDirs moves a partition to another directory with Kafka's tools, and describes its future replica
// before and after a kill of the node.
func TestOutsideJavaLogDirs(t *testing.T) {
	need.Long(t)
	t.Parallel()
	classpath := java(t)
	n, dirs := startWithTwoDirs(t)
	c := client(t, n, kgo.MetadataMinAge(10*time.Millisecond))
	createTopic(t, c, "t", 1)
	for range 40 {
		if err := c.ProduceSync(t.Context(), &kgo.Record{Topic: "t", Value: loadValue(0, 0, 0)}, &kgo.Record{Topic: "t",
			Value: bytes.Join(slices.Collect(randomChunks(250)), nil)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	plan := filepath.Join(t.TempDir(), "plan.json")
	text := fmt.Sprintf(`{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1],"log_dirs":[%q]}]}`,
		dirs[1])
	if err := os.WriteFile(plan, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	tools := &clusterTools{t: t, classpath: classpath, masks: []string{dirs[0], "A", dirs[1], "B"}}
	wantOutput := func(want, class string, args ...string) {
		t.Helper()
		status, out := tools.run(class, append([]string{"--bootstrap-server", n.address}, args...)...)
		if t.Log(out); status != 0 || !regexp.MustCompile(want).MatchString(out) {
			t.Fatalf("%s %v exited with %d, want output that matches %s", class, args, status, want)
		}
	}
	const reassign = "org.apache.kafka.tools.reassign.ReassignPartitionsCommand"
	const copying = `"size":\d+,"offsetLag":[1-9]\d*,"isFuture":true\}\],"error":null,"logDir":"B"`
	wantOutput(`Successfully started moving log directory to B for replica t-0`, reassign, "--execute",
		"--reassignment-json-file", plan, "--replica-alter-log-dirs-throttle", "20001")
	wantOutput(copying, logDirsTool, "--describe", "--topic-list", "t")
	n.kill()
	n.run()
	wantOutput(copying, logDirsTool, "--describe", "--topic-list", "t")
	unthrottle(t, c)
	until(t, "it has moved", func() bool {
		current, future := describeReplicas(t, c, "t")
		return len(current) == 1 && len(future) == 0
	})
	wantOutput(`Reassignment of replica t-0-1 completed successfully`, reassign, "--verify", "--reassignment-json-file",
		plan)
	if end, _ := listEnds(t, c, "t").Lookup("t", 0); end.Offset != 80 {
		t.Errorf("the log ends at %d", end.Offset)
	}
}

// randomChunks yields incompressible pieces of a few hundred bytes each.
func randomChunks(pieces int) func(func([]byte) bool) {
	return func(yield func([]byte) bool) {
		for i := 0; i < pieces && yield(loadValue(1, 0, int64(i))); i++ {
		}
	}
}

// TestScrubAndMend corrupts a closed segment on a follower, and then on the leader. The background scrubber must detect
// and repair both segments, without any client read or restart.
func TestScrubAndMend(t *testing.T) {
	t.Parallel()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	c, err := brokers.StartCluster(path, dir, brokers.Loopback(3, dir), map[string]string{"log.scrub.days": "0.00002",
		"log.segment.bytes": "1048576"})
	t.Cleanup(c.End)
	if err != nil {
		t.Fatal(err)
	}
	k := client(t, &node{t: t, address: c.Node(1).Address}, kgo.MetadataMinAge(10*time.Millisecond))
	createWhole(t, c, k, "t")
	value := bytes.Join(slices.Collect(randomChunks(100)), nil)
	for range 80 {
		if err := k.ProduceSync(t.Context(), &kgo.Record{Topic: "t", Value: value}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	for _, onLeader := range []bool{false, true} {
		all, err := c.AwaitInSync(deadline(t, time.Minute), k, "t")
		if err != nil {
			t.Fatal(err)
		}
		victim := all["t"].Partitions[0].Leader
		if !onLeader {
			victim = victim%3 + 1
		}
		corruptAndAwaitRepair(t, c.Node(victim))
	}
	if _, err := c.AwaitInSync(deadline(t, time.Minute), k, "t"); err != nil {
		t.Fatal(err)
	}
}

// corruptAndAwaitRepair corrupts two batches in the second segment of t-0 on a node, and waits until the segment is
// repaired.
func corruptAndAwaitRepair(t *testing.T, m *brokers.Member) {
	t.Helper()
	dir := filepath.Join(m.Place.Data, "t-0")
	logs, _ := filepath.Glob(filepath.Join(dir, "*.log"))
	if len(logs) < 3 {
		t.Fatalf("too few segments: %v", logs)
	}
	original, err := os.ReadFile(logs[1])
	if err != nil {
		t.Fatal(err)
	}
	bad := bytes.Clone(original)
	bad[9], bad[len(bad)/2] = ^bad[9], ^bad[len(bad)/2] // corrupt a batch length and a record
	n := &node{t: t, admin: m.Place.Admin}
	before := n.scrape("/metrics")
	if err := m.Hold(); err != nil { // suspend the node, so that dump runs before the repair
		t.Fatal(err)
	}
	file, err := os.OpenFile(logs[1], os.O_WRONLY, 0)
	if err == nil {
		_, err = file.Write(bad)
		file.Close()
	}
	ok, output := verifyDump(t, logs[1])
	if released := m.Release(); err != nil || released != nil || ok {
		t.Fatalf("%v, %v; dump --verify of the corrupt segment printed: %s", err, released, output)
	}
	var now scraped
	increaseOf := func(name string) float64 { return now[name] - before[name] }
	until(t, "the segment is repaired", func() bool {
		now = n.scrape("/metrics")
		return increaseOf("odradek_mended_segments_total") > 0 && now["odradek_damaged_replicas"] == 0
	})
	repaired, _ := os.ReadFile(logs[1])
	if ok, output := verifyDump(t, dir); !ok || !bytes.Equal(repaired, original) {
		t.Errorf("the segment is restored: %t; dump --verify printed: %s", bytes.Equal(repaired, original), output)
	}
	if fetched := increaseOf("odradek_mended_bytes_total"); fetched == 0 || fetched > float64(len(original))/8 ||
		increaseOf("odradek_scrub_damaged_ranges_total") == 0 || now["odradek_damaged_replicas_copied_total"] > 0 {
		t.Errorf("%v bytes were fetched for a segment of %d:\n%s", fetched, len(original), m.Tail())
	}
	for _, line := range []string{"damaged", "mended"} {
		found := regexp.MustCompile(`msg=` + line + ` topic=t partition=0 .*`).FindString(m.Said())
		if t.Log(found); found == "" {
			t.Errorf("the log has no line %s:\n%s", line, m.Tail())
		}
	}
}
