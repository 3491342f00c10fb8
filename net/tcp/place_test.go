//go:build linux && !portable

package tcp

import (
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sys/unix"

	"odradek/net/wire"
)

const (
	heavySize = 3000 // of a batch that keepBusy takes heavyFrom for, and more
	lightSize = 10
)

// keepBusy makes batches of heavySize take as long as if they were decompressed.
func keepBusy(b *fakeBroker) {
	b.long = func(size int) {
		for began := time.Now(); size == heavySize && time.Since(began) < 5*heavyFrom; {
		}
	}
}

// places is how many connections each loop has.
func places(s *Server) []int {
	n := make([]int, len(s.loops))
	s.each(func(c *conn) {
		c.mu.Lock()
		defer c.mu.Unlock()
		n[slices.Index(s.loops, c.loop)]++
	})
	return n
}

// Connections whose requests take long to decode are spread over all loops; the others share every other one, and so do these when theirs no longer do.
func TestHeavyConnectionsAreSpread(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(4)) // light ones have two loops
	b, _ := start(t, Config{}, 0)
	keepBusy(b)
	var clients []*client
	for range 8 {
		clients = append(clients, dial(t, b.server))
	}
	all := func(size int) {
		for i := range int32(4 * recent) {
			for _, c := range clients {
				c.send(i, produce(size, 1))
			}
			for n, c := range clients {
				if corr, _, err := c.receive(produce(0, 1)); err != nil || corr != i {
					t.Fatalf("answer %d to client %d came as %d, %v", i, n, corr, err)
				}
			}
		}
	}
	for range 2 {
		all(lightSize)
		if got := places(b.server); !slices.Equal(got, []int{4, 4, 0, 0}) {
			t.Errorf("light connections are %v to the loops", got)
		}
		all(heavySize)
		if got := places(b.server); !slices.Equal(got, []int{2, 2, 2, 2}) {
			t.Errorf("heavy connections are %v to the loops", got)
		}
	}
}

// A connection becomes heavy by what it costs for some time. One request that the system has stopped for milliseconds does not make it so.
func TestWeigh(t *testing.T) {
	const us = time.Microsecond
	for name, c := range map[string]struct {
		weight time.Duration // before
		heavy  bool
		took   []time.Duration
		want   bool
	}{ // any order: each by itself
		"small":              {0, false, slices.Repeat([]time.Duration{2 * us}, 1000), false},
		"stopped once":       {2 * us, false, []time.Duration{time.Second, 2 * us}, false},
		"stopped twice":      {2 * us, false, []time.Duration{time.Second, time.Second, 2 * us}, false},
		"large":              {2 * us, false, slices.Repeat([]time.Duration{2 * heavyFrom}, recent), true},
		"so for two":         {0, false, slices.Repeat([]time.Duration{2 * heavyFrom}, 2), false},
		"between, was heavy": {heavyFrom, true, slices.Repeat([]time.Duration{(heavyFrom + lightFrom) / 2}, 1000), true},
		"between, was not":   {lightFrom, false, slices.Repeat([]time.Duration{(heavyFrom + lightFrom) / 2}, 1000), false},
		"light again":        {heavyFrom, true, slices.Repeat([]time.Duration{us}, 2*recent), false},
	} {
		conn := conn{inLoop: inLoop{decodeTime: c.weight, heavy: c.heavy}}
		changes := 0
		for _, took := range c.took {
			if conn.weigh(took) {
				changes++
			}
		}
		if want := c.want != c.heavy; conn.heavy != c.want || changes > 1 || want != (changes == 1) {
			t.Errorf("%s: heavy %t after %d changes, want %t", name, conn.heavy, changes, c.want)
		}
	}
}

// What is no more than to check plain records takes makes no connection heavy, however many requests came.
func TestEach(t *testing.T) {
	read := time.Now().Add(-10 * time.Millisecond)
	if got := each(read, 1<<30, 5); got != 0 {
		t.Errorf("a gigabyte that took 10 ms weighs %s", got)
	}
	if got := each(read, 5000, 5); got < 2*time.Millisecond {
		t.Errorf("5 KB that took 10 ms weigh %s each, for 5 requests", got)
	}
}

// Requests reach the core as they were sent, whichever loops read them: one has given all that it read to the core before the next reads.
func TestOrderAcrossLoops(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2)) // light ones have one loop
	b, _ := start(t, Config{}, 0)
	keepBusy(b)
	inOrder := noteOrder(t, b, 600*time.Microsecond)
	const n, phase, ahead = 80 * recent, 8 * recent, 3
	var clients sync.WaitGroup
	for range 4 {
		c, room := dial(t, b.server), make(chan struct{}, ahead)
		clients.Go(func() {
			for i := range n {
				room <- struct{}{}
				c.send(int32(i), produce([]int{heavySize, lightSize}[i/phase%2], 1))
			}
		})
		clients.Go(func() {
			for i := range n {
				if corr, _, err := c.receive(produce(0, 1)); err != nil || corr != int32(i) {
					t.Errorf("answer %d came as %d, %v", i, corr, err)
				}
				<-room
			}
		})
	}
	clients.Wait()
	inOrder(4)
	if moves := b.server.heavyConns.Load(); moves < 4*2 {
		t.Errorf("the connections became heavy %d times: too seldom for this test to say much", moves)
	}
}

// A connection becomes heavy, and what it has sent next is for a goroutine, in one round: either that or its next loop gets it, not both.
func TestMovesOrLeaves(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2)) // light ones have one loop
	b, _ := start(t, Config{}, 0)
	keepBusy(b)
	answer := func(c *client, corr int32, req kmsg.Request) {
		t.Helper()
		if got, _, err := c.receive(req); err != nil || got != corr {
			t.Fatalf("answer %d came as %d, %v", corr, got, err)
		}
	}
	const almost = 10 // requests of heavySize after which the next one makes a connection heavy
	for range 20 {
		c, flood := dial(t, b.server), dial(t, b.server)
		for i := range int32(almost) {
			c.send(i, produce(heavySize, 1))
			answer(c, i, produce(0, 1))
		}
		release := holdLoop(t, b)
		flood.send(0, produce(2*againBytes, 1)) // the round is worth another look
		c.send(almost, produce(heavySize, 1))
		c.send(almost+1, produce(heavySize/2, 1)) // more than is read with the one before
		c.send(almost+2, metadata())
		for i := range int32(50) {
			c.send(almost+3+i, produce(int(i)*1000, 1))
		}
		release()
		answer(flood, 0, produce(0, 1))
		answer(c, almost, produce(0, 1))
		answer(c, almost+1, produce(0, 1))
		answer(c, almost+2, metadata())
		for i := range int32(50) {
			answer(c, almost+3+i, produce(0, 1))
		}
	}
	if b.server.heavyConns.Load() == 0 {
		t.Error("no connection became heavy: this test says nothing")
	}
}

// A connection that one look at the poll set has made heavy is told of again by the next look of the round. If others fill the round before its turn comes, it belongs to another loop by then.
func TestMovedBeforeItsTurn(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2)) // light ones have one loop
	const (
		almost = 10            // requests of heavySize after which the next one makes a connection heavy
		last   = heavySize + 1 // size of that one
		others = roundBytes/(shareBytes/2) + 1
	)
	b, _ := start(t, Config{}, 0)
	var meanwhile func() // what is sent while the last one is decoded
	b.long = func(size int) {
		if size == last {
			meanwhile()
		}
		for began := time.Now(); size >= heavySize && size <= last && time.Since(began) < 5*heavyFrom; {
		}
	}
	answer := func(c *client, corr int32) {
		t.Helper()
		if got, _, err := c.receive(produce(0, 1)); err != nil || got != corr {
			t.Fatalf("answer %d came as %d, %v", corr, got, err)
		}
	}
	for range 20 {
		c := dial(t, b.server)
		for i := range int32(almost) {
			c.send(i, produce(heavySize, 1))
			answer(c, i)
		}
		var full []*client
		for range others {
			full = append(full, dial(t, b.server))
		}
		meanwhile = func() {
			for _, f := range full {
				f.send(1, produce(shareBytes/2, 1))
			}
			for i := range int32(5) {
				c.send(almost+1+i, produce(lightSize, 1))
			}
		}
		release := holdLoop(t, b)
		for _, f := range full {
			f.send(0, produce(againBytes/others+1, 1)) // together they make the round worth another look
		}
		c.send(almost, produce(last, 1))
		release()
		for _, f := range full {
			answer(f, 0)
			answer(f, 1)
		}
		for i := range int32(6) {
			answer(c, almost+i)
		}
	}
	if b.server.heavyConns.Load() == 0 {
		t.Error("no connection became heavy: this test says nothing")
	}
}

// A connection that its next loop cannot watch is closed, with a line that says why.
func TestLoopThatCannotWatch(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	b, log := start(t, Config{}, 0)
	keepBusy(b)
	c := dial(t, b.server)
	c.send(0, produce(lightSize, 1))
	if _, _, err := c.receive(produce(0, 1)); err != nil {
		t.Fatal(err)
	}
	b.server.each(func(c *conn) { // it is watched there already, for nothing, as a connection that is not known
		if err := unix.EpollCtl(b.server.loops[1].poll, unix.EPOLL_CTL_ADD, c.fd, &unix.EpollEvent{}); err != nil {
			t.Fatal(err)
		}
	})
	go func() {
		for i := range int32(100) {
			if _, err := c.nc.Write(wire.AppendRequest(nil, i, "test", produce(heavySize, 1))); err != nil {
				return // closed, as it shall be
			}
		}
	}()
	log.expect(t, "cannot register the connection", "fs.epoll.max_user_watches")
	eventually(t, "end of the connection", func() bool { return b.server.Connections()["PLAINTEXT"] == 0 })
}
