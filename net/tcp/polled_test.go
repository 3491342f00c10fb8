//go:build linux && !portable

package tcp

import (
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/contract"
)

// sendsFiles is true if the kernel sends file ranges directly, with sendfile.
const sendsFiles = true

func descriptorOf(c *conn) int { return c.fd }

// watchesForRequests reports whether epoll watches the connection for input and nothing else.
func watchesForRequests(s *Server) (is bool) {
	s.each(func(c *conn) {
		c.mu.Lock()
		defer c.mu.Unlock()
		is = c.interest == unix.EPOLLIN
	})
	return is
}

// holdLoop blocks the only event loop in the middle of an iteration until release is called, so that requests
// accumulate. It uses one connection.
func holdLoop(t *testing.T, b *fakeBroker) (release func()) {
	t.Helper()
	wired.Load()
	response := b.answer
	stopped, resume := make(chan struct{}), make(chan struct{})
	var once sync.Once
	b.answer = func(req *contract.Request) {
		once.Do(func() { close(stopped); <-resume })
		response(req)
	}
	c := dial(t, b.server)
	c.send(1, produce(1, 1))
	<-stopped
	return func() {
		close(resume)
		if _, _, err := c.receive(produce(0, 1)); err != nil {
			t.Error(err)
		}
	}
}

// TestRequestsAreBatched checks that requests from many connections reach the core as one batch, which ends with the
// connection that fills it.
func TestRequestsAreBatched(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2)) // one event loop
	b, _ := start(t, Config{}, 0)
	var mu sync.Mutex
	var iterations [][]int32 // record batch sizes per loop iteration
	b.saw = func(events []contract.Event) {
		mu.Lock()
		defer mu.Unlock()
		var sizes []int32
		for i := range events {
			if req := events[i].Request; req != nil && req.Produce != nil {
				sizes = append(sizes, req.Produce.Partitions[0].Batch.Size)
			}
		}
		iterations = append(iterations, sizes)
	}
	release := holdLoop(t, b)
	const n, size = 40, 20_000
	var clients []*client
	for i := range n {
		c := dial(t, b.server)
		c.send(int32(i), produce(size, 1))
		clients = append(clients, c)
	}
	eventually(t, "connections", func() bool { return b.server.Connections()["PLAINTEXT"] == n+1 })
	time.Sleep(20 * time.Millisecond) // Let the kernel receive all requests.
	release()
	for i, c := range clients {
		if corr, _, err := c.receive(produce(0, 1)); err != nil || corr != int32(i) {
			t.Fatal(i, corr, err)
		}
	}
	mu.Lock()
	defer mu.Unlock()
	largest, served := 0, 0
	for _, sizes := range iterations[1:] {
		largest, served = max(largest, len(sizes)), served+len(sizes)
	}
	if most := (roundBytes+shareBytes)/size + 1; served != n || largest > most || largest < most/2 {
		t.Errorf("%d requests, largest batch %d; want %d requests and a largest batch of 50-100%% of %d", served,
			largest, n, most)
	}
}

// TestPerConnectionReadLimit checks that a connection that sends continuously gets only its share of each loop
// iteration, so that others are served too.
func TestPerConnectionReadLimit(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2)) // one event loop
	b, _ := start(t, Config{}, 0)
	var most atomic.Int64
	b.saw = func(events []contract.Event) {
		bytes := map[contract.ConnID]int64{}
		for i := range events {
			if req := events[i].Request; req != nil && req.Produce != nil {
				bytes[req.Conn] += int64(req.Produce.Partitions[0].Batch.Size)
			}
		}
		for _, n := range bytes { // any order: only the maximum counts
			most.Store(max(most.Load(), n))
		}
	}
	release := holdLoop(t, b)
	flood := dial(t, b.server)
	const n, size = 60, 10_000
	sent := make(chan struct{})
	go func() {
		for i := range n {
			flood.send(int32(i), produce(size, 1))
		}
		close(sent)
	}()
	time.Sleep(20 * time.Millisecond)
	release()
	<-sent
	for i := range n {
		if corr, _, err := flood.receive(produce(0, 1)); err != nil || corr != int32(i) {
			t.Fatal(i, corr, err)
		}
	}
	if got := most.Load(); got > shareBytes+2*size || got < shareBytes/2 {
		t.Errorf("%d bytes of one connection in one iteration; its share is %d", got, shareBytes)
	}
}

// TestPausedConnectionIsNotPolled checks that epoll does not keep reporting unread data while a connection is paused,
// and that a reset by the peer is still detected.
func TestPausedConnectionIsNotPolled(t *testing.T) {
	b, _ := start(t, Config{}, 0)
	arrived := make(chan *contract.Request, 10)
	b.answer = func(req *contract.Request) { arrived <- req }
	c := dial(t, b.server)
	c.send(1, metadata())
	c.send(2, produce(10, 1))
	<-arrived
	await := func(what string, ok func(c *conn) bool) {
		t.Helper()
		eventually(t, what, func() (is bool) {
			b.server.each(func(c *conn) {
				c.mu.Lock()
				is = ok(c)
				c.mu.Unlock()
			})
			return is
		})
	}
	await("connection that waits", func(c *conn) bool { return c.away })
	c.send(3, produce(10, 1))
	await("end of the watch", func(c *conn) bool { return c.away && c.interest == 0 })
	_ = c.nc.(*net.TCPConn).SetLinger(0)
	_ = c.nc.Close()
	eventually(t, "EvConnClosed", func() bool { _, ok := b.closed.Load(contract.ConnID(1)); return ok })
}

// TestPollEntryCarriesConnectionID checks that epoll events carry the full connection ID. An event of a closed
// connection must not reach a new connection with the same descriptor.
func TestPollEntryCarriesConnectionID(t *testing.T) {
	for _, id := range []contract.ConnID{1, 1 << 31, 1<<32 - 1, 1 << 32, 1<<63 + 5} {
		entry := pollEntry(id, unix.EPOLLIN)
		if got := pollID(&entry); got != id {
			t.Errorf("connection ID %d was decoded as %d", id, got)
		}
	}
}
