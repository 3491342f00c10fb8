package runtime

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"odradek/core/contract"
	"odradek/disk/segment"
	"odradek/disk/vfs"
	"odradek/internal/testkit/seeded"
)

// seededTimeout is the virtual time in which a cluster without faults must start, serve or stop.
const seededTimeout = 2 * time.Minute

// TestSeeded runs one node or three under load, through disk faults, connection resets, power
// losses and graceful shutdowns, and checks what the clients observe (design record 51).
func TestSeeded(t *testing.T) {
	seeded.Suite{Package: "./node/runtime", Short: 6, Scenario: clusterScenario,
		Reaches: []string{"acknowledged records", "fetched records", "end: power loss", "end: stop", "nodes: 1",
			"nodes: 3"},
	}.Test(t)
}

type simulatedCluster struct {
	*seeded.Run
	rng         *rand.Rand // used only by the scenario's goroutine
	network     *seeded.Network
	nodes       []*seededNode
	settings    []string
	observed    observedRecords
	faultsEnded atomic.Bool // fault injection has ended, so the clients must finish
}

// seededNode holds the state of a node that survives its restarts.
type seededNode struct {
	name string
	id   int
	disk *seeded.Disk

	// The following fields belong to the node's current process.
	cancel  context.CancelFunc
	started chan struct{} // closed when Start has returned
	node    *Node
	err     error
}

func (n *seededNode) address(port int) string { return fmt.Sprintf("127.0.0.%d:%d", n.id, port) }

func clusterScenario(r *seeded.Run) {
	w := &simulatedCluster{Run: r, rng: r.Rand("plan"), network: r.NewNetwork()}
	var voters []string
	for id := 1; id <= []int{1, 1, 3}[r.Seed%3]; id++ {
		n := &seededNode{name: fmt.Sprint("node", id), id: id, disk: r.NewDisk(fmt.Sprint("disk", id))}
		w.nodes, voters = append(w.nodes, n), append(voters, fmt.Sprint(id, "@", n.address(9093)))
	}
	r.Count(fmt.Sprint("nodes: ", len(w.nodes)))
	w.settings = []string{"process.roles=broker,controller", "controller.listener.names=CONTROLLER",
		"controller.quorum.voters=" + strings.Join(voters, ","), "log.index.size.max.bytes=16384",
		"inter.broker.listener.name=BROKERS", "broker.session.timeout.ms=3000", "broker.heartbeat.interval.ms=500",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,BROKERS:PLAINTEXT,CONTROLLER:PLAINTEXT",
		"socket.request.max.bytes=32768", "queued.max.request.bytes=" + seeded.Pick(w.rng, "-1", "32768")}
	for _, n := range w.nodes {
		w.start(n)
	}
	w.awaitReady()
	r.Await(seededTimeout, "creating the topic", func() error {
		return w.withConnection("admin", func(c *client) error { return w.createTopic(c, seededTopic, "1") })
	})
	var clients sync.WaitGroup
	for i := range 2 + w.rng.IntN(3) {
		clients.Go(func() { w.produce(fmt.Sprint("producer", i), int32(i%seededPartitions)) })
	}
	for p := range int32(seededPartitions) {
		clients.Go(func() { w.consume(fmt.Sprint("consumer", p), p) })
	}
	clients.Go(w.churnTopics)
	for range 2 + w.rng.IntN(3) {
		w.pause()
		w.injectFault()
	}
	w.faultsEnded.Store(true)
	r.Within(seededTimeout, "the end of the clients", clients.Wait)
	for p := range int32(seededPartitions) {
		r.Await(seededTimeout, "reading all acknowledged records", func() error { return w.verify(p) })
	}
	for i, n := range w.nodes {
		if i < len(w.nodes)-1 || i == 0 {
			w.endProcess(n, "stop")
		} else {
			w.endProcess(n, "hurried stop") // the last node has no quorum for a graceful shutdown
		}
	}
}

func (w *simulatedCluster) pause() {
	limit := seeded.Pick(w.rng, 30*time.Millisecond, 300*time.Millisecond, time.Second)
	w.Sleep(time.Duration(w.rng.Int64N(int64(limit))))
}

// injectFault injects one fault, and returns when all nodes run again.
func (w *simulatedCluster) injectFault() {
	victims := []*seededNode{seeded.Pick(w.rng, w.nodes...)}
	how := seeded.Pick(w.rng, "power loss", "power loss", "crash", "stop", "hurried stop")
	switch w.rng.IntN(6) {
	case 0:
		w.Count("connection resets")
		w.network.Reset(victims[0].name, 2)
		return
	case 1:
		victims, how = w.nodes, "power loss"
		for _, n := range victims {
			n.disk.PowerLoss()
		}
	case 2, 3:
		victims[0].disk.Arm(seeded.Pick(w.rng, seeded.Faults...), w.rng.IntN(30))
		w.pause()
	}
	for _, n := range victims {
		w.endProcess(n, how)
	}
	w.pause()
	for _, n := range victims {
		if w.start(n); w.rng.IntN(3) == 0 {
			w.pause()
			w.endProcess(n, seeded.Pick(w.rng, "power loss", "hurried stop")) // often while it starts
			w.start(n)
		}
	}
	w.awaitReady()
}

// start starts a node in the background, because a node does not become ready until a majority of the voters is
// running.
func (w *simulatedCluster) start(n *seededNode) {
	o := Options{ClusterID: "4L6g3nShT-eMCtK--X86sw", FS: []vfs.FS{n.disk.Mount()}, Paths: []string{"/" + n.name},
		Log: slog.New(slog.NewTextHandler(w.LogWriter(n.name), nil)), Index: segment.Options{IndexBytes: 1 << 14},
		Surroundings: Surroundings{
			Bind: func(at string) (net.Listener, error) { return w.network.Listen(n.name, at) },
			Dial: func(ctx context.Context, to string) (net.Conn, error) { return w.network.Dial(ctx, n.name, to) }}}
	o.Workers = seeded.Pick(w.Rand("workers of "+n.name), Inline, 3)
	own := []string{fmt.Sprint("node.id=", n.id), fmt.Sprintf("listeners=PLAINTEXT://%s,BROKERS://%s,CONTROLLER://%s",
		n.address(9092), n.address(9094), n.address(9093))}
	for _, setting := range append(own, w.settings...) {
		key, value, _ := strings.Cut(setting, "=")
		o.Config = append(o.Config, contract.KeyValue{Key: key, Value: value})
	}
	ctx, cancel := context.WithCancel(context.Background())
	n.cancel, n.started = cancel, make(chan struct{})
	go func() {
		defer close(n.started)
		if n.node, n.err = Start(ctx, o); n.err == nil {
			w.delayEventProcessing(n.name, n.node)
			go w.monitor(ctx, n.name, n.node)
		}
	}()
}

// delayEventProcessing adds a delay to each batch of events that the core processes. Events then accumulate in the
// mailbox, as they do under load.
func (w *simulatedCluster) delayEventProcessing(name string, node *Node) {
	defer node.Pause()()
	slowest := []time.Duration{1, time.Millisecond, 20 * time.Millisecond}[w.IntN(name+" speed", 3)]
	node.mailbox.turn = func(events []contract.Event) {
		w.Sleep(time.Duration(w.IntN(name+" turn", int(slowest))))
		node.turn(events)
	}
}

// monitor inspects a node as a metrics scrape does, until ctx ends.
func (w *simulatedCluster) monitor(ctx context.Context, name string, node *Node) {
	for ctx.Err() == nil {
		bounded, cancel := context.WithTimeout(ctx, seededResponseTimeout)
		_, err := node.Inspect(bounded)
		if cancel(); errors.Is(err, context.DeadlineExceeded) {
			w.Errorf("%s: Inspect: %v", name, err)
		}
		node.Peers()
		node.Connections()
		select {
		case <-time.After(time.Duration(w.IntN(name+" monitor", int(time.Second)))):
		case <-ctx.Done():
		}
	}
}

func (w *simulatedCluster) awaitReady() {
	for _, n := range w.nodes {
		w.Within(seededTimeout, "the start of "+n.name, func() { <-n.started })
		w.Must("the start of "+n.name, n.err)
	}
}

// endProcess stops a node's process and checks that the process has released everything.
func (w *simulatedCluster) endProcess(n *seededNode, how string) {
	w.Count("end: " + how)
	w.Logf("%s: %s", n.name, how)
	killed := how == "power loss" || how == "crash"
	if how == "power loss" {
		n.disk.PowerLoss()
	} else if killed {
		n.disk.Crash()
	}
	n.cancel()
	w.Within(seededTimeout, "the cancelled start of "+n.name, func() { <-n.started })
	if n.err != nil {
		w.Count("interrupted starts")
		if !killed && !errors.Is(n.err, context.Canceled) {
			w.Must("the start of "+n.name, n.err)
		}
	} else {
		w.stop(n, how)
	}
	w.Await(5*time.Second, "leak check after "+how, func() error {
		if n.node != nil && n.node.frames.InUse() != 0 {
			return fmt.Errorf("%s holds %d bytes of frames", n.name, n.node.frames.InUse())
		}
		return errors.Join(n.disk.Leaks(), w.network.Leaks(n.name))
	})
	if n.disk.Crash(); n.disk.Failed() || !killed && w.rng.IntN(2) == 0 {
		n.disk.PowerLoss()
	}
}

func (w *simulatedCluster) stop(n *seededNode, how string) {
	if how == "power loss" || how == "crash" {
		w.network.Reset(n.name, 1)
		w.Within(seededTimeout, "Discard", n.node.Discard)
		_ = n.node.unlock() // the end of the process releases the locks
		return
	}
	timeout := seededTimeout / 2
	if how == "hurried stop" {
		timeout = time.Duration(w.rng.Int64N(int64(100 * time.Millisecond)))
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	var err error
	w.Within(timeout+10*time.Second, "Stop", func() { err = n.node.Stop(ctx) })
	if how == "stop" && !n.disk.Failed() {
		w.Must("Stop without a fault", err)
	}
	if err != nil {
		// After a timeout, Stop leaves the files open until the process exits.
		n.disk.Crash()
		w.Within(seededTimeout, "closing the store", func() { _ = n.node.store.Close(context.Background()) })
	}
	select {
	case reason := <-n.node.Halted():
		if w.Count("halts"); !n.disk.Failed() {
			w.Errorf("%s halted without a fault: %s", n.name, reason)
		}
	default:
	}
}
