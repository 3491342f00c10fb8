package tcp

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"odradek/disk/vfs"
	"odradek/internal/testkit/seeded"
)

const (
	seededAddress = "127.0.0.1:9092"
	seededIdle    = 30 * time.Second
	// seededTimeout is the virtual time within which the server must serve its clients and close stalled connections.
	seededTimeout = 5 * time.Minute
	seededFile    = 400 << 10
)

// TestSeeded runs a server with well-behaved and misbehaving clients and an inter-node connection, and
// shuts it down at a random moment (design record 51).
func TestSeeded(t *testing.T) {
	secured := overTLS(t).Security
	seeded.Suite{Package: "./net/tcp", Short: 30, Scenario: func(r *seeded.Run) { serverScenario(r, secured) },
		Reaches: []string{"responses to Produce", "responses to Fetch", "responses to Metadata", "answered calls",
			"unanswered calls", "shutdown: graceful", "shutdown: forced", "shutdown: idle",
			"parallel: true", "parallel: false"},
	}.Test(t)
}

// serverHarness holds a server, its clients, and a fake broker.
type serverHarness struct {
	*seeded.Run
	network *seeded.Network
	server  *Server
	frames  *Frames
	file    vfs.File // the segment that all fetches read
	content []byte
	tls     bool
	limited bool // the configuration lets the server close connections of well-behaved clients

	stopping atomic.Bool
	pins     atomic.Int64
	handlers sync.WaitGroup

	mu       sync.Mutex
	sessions map[uint64]*brokerSession // by connection
	received map[string]int32          // by client: the last request that reached the broker
}

func serverScenario(r *seeded.Run, secured map[string]*Security) {
	plan := r.Rand("plan")
	w := newServerWorld(r, plan, secured)
	var clients []*seededClient
	var running, pendingClients sync.WaitGroup
	release := make(chan struct{})
	for i := range 1 + plan.IntN(6) {
		c := w.newClient(fmt.Sprint("client", i), seeded.Pick(plan, clientBehaviors...))
		clients = append(clients, c)
		pendingClients.Add(1)
		running.Go(func() { c.run(pendingClients.Done, release) })
	}
	if !w.tls {
		pendingClients.Go(w.runLane)
	}
	how := seeded.Pick(plan, "graceful", "forced", "idle")
	r.Count("shutdown: " + how)
	if how == "idle" {
		r.Within(seededTimeout, "serving the clients", pendingClients.Wait)
		r.Await(seededTimeout, "closing stalled connections", w.connectionLeaks)
	} else {
		r.Sleep(time.Duration(plan.Int64N(int64(seeded.Pick(plan, 20*time.Millisecond, 300*time.Millisecond)))))
	}
	timeout := seededTimeout / 2
	if how == "forced" {
		timeout = time.Duration(plan.Int64N(int64(5 * time.Millisecond)))
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	w.stopping.Store(true)
	var err error
	r.Within(timeout+5*time.Second, "Shutdown", func() { err = w.server.Shutdown(ctx) })
	if err != nil && how != "forced" {
		r.Errorf("a graceful shutdown failed: %v", err)
	}
	r.Must("after Shutdown", w.connectionLeaks())
	r.Must("after Shutdown", w.network.Leaks("server"))
	close(release)
	r.Within(seededTimeout, "the end of the clients",
		func() { running.Wait(); pendingClients.Wait(); w.handlers.Wait() })
	for _, c := range clients {
		c.checkComplete(how)
	}
	w.checkLeaks()
}

func newServerWorld(r *seeded.Run, plan *rand.Rand, secured map[string]*Security) *serverHarness {
	w := &serverHarness{Run: r, network: r.NewNetwork(), tls: plan.IntN(5) == 0, limited: plan.IntN(5) == 0,
		frames:   NewFrames(seeded.Pick[int64](plan, 0, 4<<10, 100<<10), true),
		sessions: map[uint64]*brokerSession{}, received: map[string]int32{}, content: make([]byte, seededFile)}
	_, _ = rand.NewChaCha8([32]byte{}).Read(w.content)
	var err error
	w.file, err = r.NewDisk("disk").Mount().Create("segment")
	r.Must("creating the segment", err)
	_, err = w.file.WriteAt([][]byte{w.content}, 0)
	r.Must("writing the segment", err)
	cfg := Config{Listeners: []string{"PLAINTEXT://" + seededAddress}, Idle: seededIdle,
		CreationRate: seeded.Pick(plan, 0, 0, 3), Log: slog.New(slog.NewTextHandler(r.LogWriter("server"), nil)),
		Bind: func(address string) (net.Listener, error) { return w.network.Listen("server", address) }}
	cfg.Responders = seeded.Pick(r.Rand("responders"), 0, 0, 1, 3)
	r.Count(fmt.Sprint("parallel: ", cfg.Responders > 0))
	if w.tls {
		cfg.Security = secured
	}
	if w.limited {
		cfg.MaxConnections, cfg.MaxConnectionsPerIP = 2+plan.IntN(4), 2+plan.IntN(4)
		cfg.QueueMax, cfg.UnreadMax = 1<<plan.IntN(18), 1<<(10+plan.IntN(9))
	}
	w.server, err = Listen(cfg, w)
	r.Must("Listen", err)
	w.server.Serve()
	return w
}

// connectionLeaks returns an error while the server counts a connection against any limit.
func (w *serverHarness) connectionLeaks() error {
	s := w.server
	s.mu.RLock()
	defer s.mu.RUnlock()
	if len(s.byID) > 0 || len(s.perIP) > 0 || s.outside != 0 || s.files != 0 {
		return fmt.Errorf("the server has %d connections, and counts %d with %d descriptors, by address %v",
			len(s.byID), s.outside, s.files, s.perIP)
	}
	return nil
}

func (w *serverHarness) checkLeaks() {
	if frames, pins, unread := w.frames.InUse(), w.pins.Load(), w.server.unread.Load(); frames|pins|unread != 0 {
		w.Errorf("leaked: %d bytes of frames, %d pins, %d bytes of queued responses", frames, pins, unread)
	}
	for id, s := range w.sessions {
		if !s.closed {
			w.Errorf("the broker was not notified that connection %d is closed", id)
		}
	}
}
