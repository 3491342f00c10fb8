package e2e

import (
	"bytes"
	"context"

	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sys/unix"

	"odradek/internal/e2e/brokers"
)

// These tests cause failures on real nodes, and check that `odradek replay` explains each failure using only the nodes'
// flight recordings (their logs of recent inputs). Set INCIDENTS=DIR to keep the recordings, the explanations and the
// HTML pages.

// incident is the fixture of one test: a cluster whose nodes have flight recorders, and its clients.
type incident struct {
	*testing.T
	*brokers.Cluster
	ctx   context.Context
	admin *kadm.Client
	out   string
}

func startIncident(t *testing.T, places []brokers.Place, set map[string]string) *incident {
	t.Helper()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	in := &incident{T: t, ctx: deadline(t, 3*time.Minute), out: t.TempDir()}
	if kept := os.Getenv("INCIDENTS"); kept != "" {
		in.out = filepath.Join(kept, strings.TrimPrefix(t.Name(), "TestIncident"))
	}
	in.Cluster, err = brokers.StartCluster(path, t.TempDir(), places, set)
	if t.Cleanup(in.End); err != nil {
		t.Fatal(err)
	}
	in.admin = kadm.NewClient(clientOf(t, in.Bootstrap()))
	return in
}

func (in *incident) must(err error) {
	in.Helper()
	if err != nil {
		in.Fatal(err)
	}
}

// createOrders creates the topic orders, and returns the leader of its first partition.
func (in *incident) createOrders(partitions int32, configs map[string]*string) int32 {
	in.Helper()
	until(in.T, "the topic is created", func() bool {
		_, err := in.admin.CreateTopic(in.ctx, partitions, int16(len(in.Nodes)), configs, "orders")
		return err == nil || errors.Is(err, kerr.TopicAlreadyExists)
	})
	all, err := in.AwaitInSync(in.ctx, clientOf(in.T, in.Bootstrap()), "orders")
	in.must(err)
	return all["orders"].Partitions[0].Leader
}

// startProducer writes to orders-0 until the test ends, and returns a counter of acknowledged records.
func (in *incident) startProducer(size int) *atomic.Int64 {
	cl := clientOf(in.T, in.Bootstrap(), kgo.ClientID("shop"), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()))
	ctx, cancel := context.WithCancel(in.ctx)
	var acked atomic.Int64
	in.Cleanup(cancel)
	go func() {
		for ctx.Err() == nil {
			if cl.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: make([]byte, size)}).FirstErr() == nil {
				acked.Add(1)
			}
			time.Sleep(5 * time.Millisecond)
		}
	}()
	in.awaitAcks(&acked)
	return &acked
}

// awaitAcks waits until more records are acknowledged.
func (in *incident) awaitAcks(acked *atomic.Int64) {
	in.Helper()
	was := acked.Load()
	until(in.T, "records are acknowledged", func() bool { return acked.Load() > was+20 })
}

func (in *incident) awaitLog(id int32, line string) {
	in.Helper()
	until(in.T, fmt.Sprintf("node %d logs %s", id, line),
		func() bool { return strings.Contains(in.Node(id).Said(), line) })
}

// odradek runs a command, and returns its output and exit code.
func (in *incident) odradek(args ...string) (string, int) {
	path, _ := binary()
	cmd := exec.CommandContext(in.ctx, path, args...)
	output, _ := cmd.CombinedOutput()
	return string(output), cmd.ProcessState.ExitCode()
}

// saveRecordings collects the flight recordings as an operator would. It downloads them from running nodes, and reads
// them from the recording directories of nodes that are down.
func (in *incident) saveRecordings() (files []string) {
	in.Helper()
	var up []string
	for _, m := range in.Nodes {
		if m.Running() {
			up = append(up, m.Address)
		}
	}
	output, _ := in.odradek("recording", "save", "--last", "15m", "--out", in.out, "--bootstrap", strings.Join(up, ","))
	for _, m := range in.Nodes {
		if !m.Running() {
			more, _ := in.odradek("recording", "save", "--out", in.out, "--ring", m.Place.Data+".recording")
			output += more
		}
	}
	if files, _ = filepath.Glob(filepath.Join(in.out, "node-*.odr")); len(files) != len(in.Nodes) {
		in.Fatalf("saved %v:\n%s", files, output)
	}
	return files
}

// expectExplanation runs `odradek replay ... why QUESTION`, and checks that the patterns occur in its output in order.
func (in *incident) expectExplanation(files []string, question string, patterns ...string) {
	in.Helper()
	args := append(append([]string{"replay"}, files...), strings.Fields("why "+question)...)
	output, code := in.odradek(args...)
	want := "(?s)" + strings.Join(patterns, ".*") + ".*all replayed, no divergence"
	if code != 0 || !regexp.MustCompile(want).MatchString(output) {
		timeline, _ := in.odradek(append([]string{"replay", "--all"}, files...)...)
		in.Errorf("why %s exited with %d, want output that matches %s:\n%s\nthe full timeline:\n%s", question, code,
			want, output, timeline)
	}
	in.must(os.WriteFile(filepath.Join(in.out, "why "+question+".txt"), []byte(output), 0o644))
	if output, code := in.odradek(append([]string{"replay", "--html", filepath.Join(in.out, "story.html")},
		files...)...); code != 0 {
		in.Errorf("--html exited with %d: %s", code, output)
	}
}

func (in *incident) checkGuarantees(files []string) {
	in.Helper()
	if output, code := in.odradek(append([]string{"sim", "--recording"}, files...)...); code != 0 ||
		!regexp.MustCompile(`\n[1-9]\d* acknowledgements checked, no guarantee violated`).MatchString(output) {
		in.Errorf("the oracles exited with %d:\n%s", code, output)
	}
}

func TestIncidentLeaderKilled(t *testing.T) {
	t.Parallel()
	in := startIncident(t, brokers.Loopback(3, t.TempDir()), nil)
	three := "3"
	leader := in.createOrders(3, map[string]*string{"min.insync.replicas": &three})
	in.startProducer(100)
	in.Node(leader).End()
	rejectedClient := clientOf(t, in.Bootstrap(), kgo.ClientID("till"), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.DisableIdempotentWrite(), kgo.RecordRetries(1), kgo.MetadataMinAge(100*time.Millisecond))
	until(t, "a batch is rejected", func() bool {
		ctx, cancel := context.WithTimeout(in.ctx, 2*time.Second)
		defer cancel()
		err := rejectedClient.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr()
		return err != nil && strings.Contains(err.Error(), "NOT_ENOUGH_REPLICAS")
	})
	files, dead := in.saveRecordings(), fmt.Sprint("node ", leader)
	in.expectExplanation(files, "orders-0 refused", "NOT_ENOUGH_REPLICAS", "2 of 3 replicas are in sync",
		dead+" leaves the ISR",
		"fences "+dead, dead+" +the node's recording ends without", "troubleshooting.md#broker-down")
	in.expectExplanation(files, "orders-0 leader", "leader changes from "+dead, "fences "+
		dead, dead+" +the node's recording ends without")
	in.checkGuarantees(files)
}

// mountInTempDir runs shell commands that mount a file system in a new directory. It skips the test if they fail.
func mountInTempDir(t *testing.T, commands string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	cmd := exec.Command("sh", "-ec", "mkdir disk; "+commands)
	cmd.Dir = dir
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Skipf("cannot mount a file system here: %.80q", output)
	}
	t.Cleanup(func() { _ = unix.Unmount(filepath.Join(dir, "disk"), unix.MNT_DETACH) })
	return dir
}

func TestIncidentDiskFull(t *testing.T) {
	t.Parallel()
	disk := filepath.Join(mountInTempDir(t, "mount -t tmpfs -o size=200m incident disk"), "disk")
	places := brokers.Loopback(3, t.TempDir())
	places[1].Data = disk // the recording is on another disk, so it is not deleted for space
	in := startIncident(t, places,
		map[string]string{"replica.lag.time.max.ms": "2000", "recorder.max.bytes": "4194304"})
	in.must(in.create("orders", []int32{1, 2, 3}))
	in.must(in.create("carts", []int32{2})) // this topic has no other replica that could become leader
	_, err := in.AwaitInSync(in.ctx, clientOf(t, in.Bootstrap()), "orders", "carts")
	in.must(err)
	acked := in.startProducer(1000)
	var free unix.Statfs_t
	in.must(unix.Statfs(disk, &free))
	in.must(os.WriteFile(filepath.Join(disk, "somebody's dump"), make([]byte, int64(free.Bavail)*free.Bsize-8<<20), 0o644))
	in.awaitLog(2, "disk-full")
	in.awaitAcks(acked) // writes continue without node 2
	carts := clientOf(t, in.Bootstrap(), kgo.ClientID("carts"), kgo.RecordRetries(1), kgo.DisableIdempotentWrite())
	if err := carts.ProduceSync(in.ctx, &kgo.Record{Topic: "carts", Value: make([]byte, 1000)}).FirstErr(); err == nil {
		t.Fatal("a full disk accepted a write")
	}
	files := in.saveRecordings()
	in.expectExplanation(files, "carts-0", "KAFKA_STORAGE_ERROR", "KiB free", "node 2 +runs out of disk space",
		"troubleshooting.md#disk-full")
	in.expectExplanation(files, "orders-0", "node 2 leaves the ISR", "has a full log directory",
		"node 2 +runs out of disk space")
}

func (in *incident) create(topic string, replicas []int32) (err error) {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: -1, ReplicationFactor: -1,
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}}}}
	cl := clientOf(in.T, in.Bootstrap())
	until(in.T, "the topic is created", func() bool {
		var resp *kmsg.CreateTopicsResponse
		resp, err = req.RequestWith(in.ctx, cl)
		return err != nil || resp.Topics[0].ErrorCode == 0 || resp.Topics[0].ErrorCode == kerr.TopicAlreadyExists.Code
	})
	return err
}

func TestIncidentSlowMember(t *testing.T) {
	t.Parallel()
	in := startIncident(t, brokers.Loopback(1, t.TempDir()),
		map[string]string{"group.min.session.timeout.ms": "1000", "group.initial.rebalance.delay.ms": "0"})
	in.createOrders(2, nil)
	in.startProducer(100)
	var partitionCounts [2]atomic.Int32
	var frozen sync.RWMutex // simulates a long garbage collection pause
	for i, name := range []string{"billing-1", "billing-2"} {
		count := func(sign int32) func(context.Context, *kgo.Client, map[string][]int32) {
			return func(_ context.Context, _ *kgo.Client, m map[string][]int32) {
				partitionCounts[i].Add(sign * int32(len(m["orders"])))
			}
		}
		cl := clientOf(t, in.Bootstrap(), kgo.ClientID(name), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"),
			kgo.SessionTimeout(2*time.Second), kgo.HeartbeatInterval(200*time.Millisecond), kgo.Balancers(kgo.RangeBalancer()),
			kgo.OnPartitionsAssigned(count(1)), kgo.OnPartitionsRevoked(count(-1)), kgo.OnPartitionsLost(count(-1)),
			kgo.Dialer(func(ctx context.Context, network, host string) (net.Conn, error) {
				c, err := new(net.Dialer).DialContext(ctx, network, host)
				if err == nil && i == 1 {
					c = pausableConn{c, &frozen}
				}
				return c, err
			}))
		go func() {
			for !cl.PollFetches(in.ctx).IsClientClosed() && in.ctx.Err() == nil {
			}
		}()
	}
	evenlyAssigned := func() bool { return partitionCounts[0].Load() == 1 && partitionCounts[1].Load() == 1 }
	until(t, "each has a partition", evenlyAssigned)
	frozen.Lock()
	until(t, "the first has both", func() bool { return partitionCounts[0].Load() == 2 })
	frozen.Unlock()
	until(t, "the second is back", evenlyAssigned)
	in.expectExplanation(in.saveRecordings(), "billing", `from "billing-2" in group "billing": UNKNOWN_MEMBER_ID`,
		`removes member "billing-2"`,
		`no heartbeat within session.timeout.ms \(2000 ms\)`, `the last request from member "billing-2"`,
		"connection stayed open", `group "billing" rebalances`, "session expired")
}

// pausableConn is a connection whose writes can be suspended.
type pausableConn struct {
	net.Conn
	frozen *sync.RWMutex
}

func (c pausableConn) Write(p []byte) (int, error) {
	c.frozen.RLock()
	defer c.frozen.RUnlock()
	return c.Conn.Write(p)
}

// partitionProxy simulates a network partition. While isolatedNode holds a node's ID, the proxy blocks all traffic
// between that node and the others. Clients still reach every node.
type partitionProxy struct{ isolatedNode atomic.Int32 }

func (p *partitionProxy) proxy(t *testing.T, node int32, at *brokers.Endpoint) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.isolatedNode.Store(0); l.Close() })
	at.Told = l.Addr().String()
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go p.connect(c, node, at.Bind)
		}
	}()
}

func (p *partitionProxy) connect(c net.Conn, node int32, to string) {
	defer c.Close()
	head := make([]byte, 14) // the request header up to the length of the client ID
	if _, err := io.ReadFull(c, head); err != nil {
		return
	}
	id := make([]byte, max(int16(head[12])<<8|int16(head[13]), 0))
	_, _ = io.ReadFull(c, id)
	inner, err := net.Dial("tcp", to)
	if err != nil {
		return
	}
	defer inner.Close()
	var caller int32
	_, _ = fmt.Sscanf(string(id), "node-%d-", &caller)
	pump := func(to net.Conn, from io.Reader) {
		defer to.Close()
		buf := make([]byte, 64<<10)
		for n, err := from.Read(buf); err == nil; n, err = from.Read(buf) {
			for isolated := p.isolatedNode.Load(); caller != 0 &&
				(isolated == caller || isolated == node); isolated = p.isolatedNode.Load() {
				time.Sleep(5 * time.Millisecond)
			}
			_, _ = to.Write(buf[:n])
		}
	}
	go pump(c, inner)
	pump(inner, io.MultiReader(bytes.NewReader(append(head, id...)), c))
}

func TestIncidentNetworkPartition(t *testing.T) {
	t.Parallel()
	var network partitionProxy
	places := brokers.Loopback(3, t.TempDir())
	for i := range places {
		network.proxy(t, int32(i+1), &places[i].Clients)
		network.proxy(t, int32(i+1), &places[i].Controllers)
	}
	in := startIncident(t, places, nil)
	in.createOrders(3, nil)
	cl := clientOf(t, in.Bootstrap())
	active, err := brokers.Active(in.ctx, cl)
	in.must(err)
	all, err := in.AwaitInSync(in.ctx, cl, "orders")
	in.must(err)
	isolated := int32(1) // a follower that is not the controller
	for isolated == active || isolated == all["orders"].Partitions[0].Leader {
		isolated++
	}
	acked := in.startProducer(100)
	network.isolatedNode.Store(isolated)
	in.awaitLog(active, "fenced")
	in.awaitAcks(acked)
	in.awaitLog(isolated, "request timed out: no data received")
	network.isolatedNode.Store(0)
	_, err = in.AwaitInSync(in.ctx, cl, "orders")
	in.must(err)
	files, isolatedName := in.saveRecordings(), fmt.Sprint("node ", isolated)
	in.expectExplanation(files, "orders-0 slow", "to acknowledge a batch",
		isolatedName+" was in the ISR when the batch arrived",
		"no response from",
		"the network between", "both nodes were running")
	in.expectExplanation(files, "orders-0 isr", isolatedName+" leaves the ISR", "fences "+isolatedName,
		"no response from",
		"the network between")
	in.checkGuarantees(files)
}

// The ioctl that makes ext4 stop all writes, including those of its journal.
const (
	ext4Shutdown   = 0x8004587d
	ext4NoLogFlush = 2
)

func TestIncidentPowerLoss(t *testing.T) {
	t.Parallel()
	dir := mountInTempDir(t, "truncate -s 300m image; mkfs.ext4 -q image; mount -o loop image disk")
	places, ring := brokers.Loopback(1, filepath.Join(dir, "disk")), t.TempDir()
	in := startIncident(t, places, map[string]string{"recorder.path": ring})
	neverFlush := "1000000000"
	in.createOrders(1, map[string]*string{"flush.messages": &neverFlush})
	shop := clientOf(t, in.Bootstrap(), kgo.ClientID("shop"))
	for range 50 {
		in.must(shop.ProduceSync(in.ctx, &kgo.Record{Topic: "orders", Value: []byte("a book")}).FirstErr())
	}
	reader := clientOf(t, in.Bootstrap(), kgo.ClientID("billing"), kgo.ConsumeResetOffset(kgo.NoResetOffset()))

	in.must(in.Node(1).Signal(syscall.SIGSTOP))
	root, err := os.Open(filepath.Join(dir, "disk"))
	in.must(err)
	in.must(errors.Join(unix.IoctlSetPointerInt(int(root.Fd()), ext4Shutdown, ext4NoLogFlush), root.Close()))
	in.Node(1).End()
	again := exec.Command("sh", "-ec", "umount disk; mount -o loop image disk")
	again.Dir = dir
	in.must(again.Run())
	in.must(in.Node(1).Again())

	reader.AddConsumePartitions(map[string]map[int32]kgo.Offset{"orders": {0: kgo.NoResetOffset().At(50)}})
	if err := reader.PollFetches(in.ctx).Err(); !errors.Is(err, kerr.OffsetOutOfRange) {
		t.Fatalf("a consumer at the former log end got %v", err)
	}
	in.expectExplanation(in.saveRecordings(), "orders-0", `OFFSET_OUT_OF_RANGE to consumer "billing"`,
		"requested offset 50",
		"acknowledged up to 50",
		"acknowledges without fsync", "starts after an unclean shutdown", "the node's recording ends without",
		"guarantees.md#durability")
}
