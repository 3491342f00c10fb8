package tcp

import (
	"fmt"
	"math/rand/v2"
	"net"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/net/wire"
)

// Answers to pipelined requests that come together go out in one piece; and a full stop for something else sends what was gathered.
func TestAnswersGather(t *testing.T) {
	b, log := start(t, Config{}, 0)
	arrived := make(chan *contract.Request, 10)
	b.answer = func(req *contract.Request) { arrived <- req }
	c := dial(t, b.server)
	const n = 5
	var replies Replies
	for i := range n {
		c.send(int32(i), produce(10, int16(1-i/(n-1)))) // the last with acks=0
	}
	for i := range n {
		req := <-arrived
		code := errcode.None
		if i == n-1 {
			code = errcode.NotLeaderOrFollower // there is no answer to say it: the connection closes
		}
		b.frames.Release(req.Frame)
		resp := &api.ProduceResponse{Partitions: []api.ProduceResult{{Topic: "t", Err: code, CurrentLeader: record.NoNode}}}
		replies.Add(b.server, &contract.Reply{Conn: req.Conn, Correlation: req.Correlation, Key: req.Key, Produce: resp}, nil)
	}
	if len(replies.answered) != 1 {
		t.Errorf("%d connections are answered, want one", len(replies.answered))
	}
	replies.Send()
	buf := make([]byte, 10_000)
	got, err := c.nc.Read(buf)
	if want := (n - 1) * sizeOfAnswer; err != nil || got != want {
		t.Errorf("the first read got %d bytes, %v; want all %d", got, err, want)
	}
	c.closes()
	log.expect(t, "acks=0")
}

// A socket that is full in the middle of small answers: the rest is sent when the peer reads, byte for byte, and in order.
func TestFullSocket(t *testing.T) {
	b, log := start(t, Config{SendBuffer: 32 << 10}, 0)
	long := string(make([]byte, 20_000)) // an error message makes answers large
	b.answer = func(req *contract.Request) {
		b.frames.Release(req.Frame)
		resp := &api.ProduceResponse{Partitions: []api.ProduceResult{{Topic: "t", BaseOffset: record.Offset(req.Correlation), Err: errcode.InvalidRecord, Message: long, CurrentLeader: record.NoNode}}}
		b.server.Reply(&contract.Reply{Conn: req.Conn, Correlation: req.Correlation, Key: req.Key, Produce: resp}, nil)
	}
	c := dial(t, b.server)
	_ = c.nc.(*net.TCPConn).SetReadBuffer(64 << 10)
	full := func() (is bool) {
		b.server.each(func(c *conn) {
			c.mu.Lock()
			is = c.full != 0
			c.mu.Unlock()
		})
		return is
	}
	eventually(t, "connection", func() bool { return b.server.Connections()["PLAINTEXT"] == 1 })
	const n = 200
	go func() {
		for i := range n {
			c.send(int32(i), produce(10, 1))
		}
	}()
	for i := range n {
		if i%50 == 0 {
			eventually(t, "full socket", full)
		}
		corr, resp, err := c.receive(produce(0, 1))
		if err != nil || corr != int32(i) || resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].BaseOffset != int64(i) {
			t.Fatal(i, corr, err, log.all())
		}
	}
	eventually(t, "end of the watch", func() bool { return !full() && watchesForRequests(b.server) })
	// The peer may have the last bytes before their write has returned.
	eventually(t, "no bytes counted as unread", func() bool { return b.server.unread.Load() == 0 })
}

// A peer that takes nothing of what waits for it is given up after the idle time, without a line.
func TestFullSocketIdles(t *testing.T) {
	b, log := start(t, Config{}, 0)
	cluster := string(make([]byte, 16<<20))
	b.answer = func(req *contract.Request) {
		big := kmsg.NewPtrMetadataResponse()
		big.ClusterID = &cluster
		b.server.Reply(&contract.Reply{Conn: req.Conn, Correlation: req.Correlation, Key: req.Key, Body: big}, nil)
	}
	c := dial(t, b.server)
	_ = c.nc.(*net.TCPConn).SetReadBuffer(4096)
	c.send(1, metadata())
	if _, err := c.nc.Read(make([]byte, 1)); err != nil { // the response has begun
		t.Fatal(err)
	}
	eventually(t, "EvConnClosed", func() bool {
		b.server.each(func(c *conn) { c.checkIdle(time.Now().Add(2 * defaultIdle)) })
		_, ok := b.closed.Load(contract.ConnID(1))
		return ok
	})
	if l := log.all(); len(l) != 0 {
		t.Error(l)
	}
}

// noteOrder notes the requests that the core gets, each Submit up to so long after it was called: whoever reads on too early overtakes it. What it returns says
// that so many connections have sent requests and that each one's came as they were numbered.
func noteOrder(t *testing.T, b *fakeBroker, late time.Duration) (inOrder func(connections int)) {
	var mu sync.Mutex
	order := map[contract.ConnID][]int32{}
	b.saw = func(events []contract.Event) {
		if late > 0 {
			time.Sleep(rand.N(late))
		}
		mu.Lock()
		defer mu.Unlock()
		for i := range events {
			if req := events[i].Request; req != nil {
				order[req.Conn] = append(order[req.Conn], req.Correlation)
			}
		}
	}
	return func(connections int) {
		t.Helper()
		mu.Lock()
		defer mu.Unlock()
		for id, numbers := range order { // any order: each by itself
			for i, number := range numbers {
				if number != int32(i) {
					t.Fatalf("connection %d: request %d came as number %d", id, number, i)
				}
			}
		}
		if len(order) != connections {
			t.Errorf("%d connections", len(order))
		}
	}
}

// Light and heavy requests of one connection reach the core as they were sent, though the loop decodes some and a goroutine the others.
func TestOrderAcrossTheLoop(t *testing.T) {
	b, _ := start(t, Config{}, 0)
	inOrder := noteOrder(t, b, 0)
	const n = 48
	var clients sync.WaitGroup
	for range 4 {
		c := dial(t, b.server)
		sizes := []int{10, lightMax + 1, 20, 30, lightProduceBytes + 1, 40}
		clients.Go(func() {
			for i := range n {
				c.send(int32(i), produce(sizes[i%len(sizes)], 1))
			}
		})
		clients.Go(func() {
			for i := range n {
				if corr, _, err := c.receive(produce(0, 1)); err != nil || corr != int32(i) {
					t.Errorf("answer %d came as %d, %v", i, corr, err)
					return
				}
			}
		})
	}
	clients.Wait()
	inOrder(4)
}

// Whatever a connection had to wait for, the loop has it again afterwards; and what waits with it holds nobody else up.
func TestBackToTheLoop(t *testing.T) {
	b, _ := start(t, Config{}, 100_000)
	arrived := make(chan *contract.Request, 10)
	b.answer = func(req *contract.Request) { arrived <- req }
	owners := func() (away, loop int) {
		b.server.each(func(c *conn) {
			c.mu.Lock()
			if c.away {
				away++
			} else {
				loop++
			}
			c.mu.Unlock()
		})
		return away, loop
	}
	c, other := dial(t, b.server), dial(t, b.server)
	for round := range int32(3) {
		c.send(10*round, metadata())
		c.send(10*round+1, produce(10, 1)) // must wait for the metadata
		cold := <-arrived
		eventually(t, "connection that waits", func() bool { away, _ := owners(); return away == 1 })
		other.send(round, produce(10, 1))
		b.produced(<-arrived, errcode.None)
		if corr, _, err := other.receive(produce(0, 1)); err != nil || corr != round {
			t.Fatal(corr, err)
		}
		b.server.Reply(&contract.Reply{Conn: cold.Conn, Correlation: cold.Correlation, Key: cold.Key, Body: kmsg.NewPtrMetadataResponse(), ThrottleMs: 5}, nil)
		b.produced(<-arrived, errcode.None)
		for i, req := range []kmsg.Request{metadata(), produce(0, 1)} {
			if corr, _, err := c.receive(req); err != nil || corr != 10*round+int32(i) {
				t.Fatal(corr, err)
			}
		}
		eventually(t, "return to the loop", func() bool { away, loop := owners(); return away == 0 && loop == 2 })
	}
}

// A large batch and a question that the image answers may take long: others are served meanwhile.
func TestLongWorkHoldsNobodyUp(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2)) // one loop
	for name, req := range map[string]kmsg.Request{"large": produce(lightProduceBytes+1, 1), "cold": metadata()} {
		t.Run(name, func(t *testing.T) {
			b, _ := start(t, Config{}, 0)
			begun, release := make(chan struct{}), make(chan struct{})
			b.long = func(size int) {
				if size != 10 {
					close(begun)
					<-release
				}
			}
			c, other := dial(t, b.server), dial(t, b.server)
			c.send(1, req)
			<-begun
			_ = other.nc.SetDeadline(time.Now().Add(3 * time.Second))
			for i := range int32(20) {
				other.send(i, produce(10, 1))
				if corr, _, err := other.receive(produce(0, 1)); err != nil || corr != i {
					t.Error(corr, err)
					break
				}
			}
			close(release)
			if _, _, err := c.receive(req); err != nil {
				t.Error(err)
			}
		})
	}
}

// Requests that the loop decodes itself keep to their order as others do: what comes in one piece with a Fetch waits for its answer, and it for what is before it.
func TestKindsInOneRead(t *testing.T) {
	b, _ := start(t, Config{}, 0)
	arrived := make(chan *contract.Request, 10)
	b.answer = func(req *contract.Request) { arrived <- req }
	c := dial(t, b.server)
	var all []byte
	for i, req := range []kmsg.Request{produce(10, 1), fetch(), produce(10, 1)} {
		all = wire.AppendRequest(all, int32(i), "test", req)
	}
	if _, err := c.nc.Write(all); err != nil {
		t.Fatal(err)
	}
	for i, req := range []kmsg.Request{produce(0, 1), fetch(), produce(0, 1)} {
		got := <-arrived
		time.Sleep(10 * time.Millisecond)
		if got.Key != api.Key(req.Key()) || len(arrived) != 0 {
			t.Fatalf("request %d is %v, and %d came with it", i, got.Key, len(arrived))
		}
		if got.Produce != nil {
			b.produced(got, errcode.None)
		} else {
			b.server.Reply(&contract.Reply{Conn: got.Conn, Correlation: got.Correlation, Key: got.Key, Fetch: &api.FetchResponse{}}, nil)
		}
		if corr, _, err := c.receive(req); err != nil || corr != int32(i) {
			t.Fatal(corr, err)
		}
	}
}

// A request is answered although nonsense has come with it in one piece.
func TestNonsenseBehindARequest(t *testing.T) {
	b, log := start(t, Config{}, 0)
	c := dial(t, b.server)
	wired.Add(1)
	if _, err := c.nc.Write(append(wire.AppendRequest(nil, 1, "test", produce(10, 1)), "GET / HTTP/1.1\r\n\r\n"...)); err != nil {
		t.Fatal(err)
	}
	if corr, _, err := c.receive(produce(0, 1)); err != nil || corr != 1 {
		t.Error(corr, err)
	}
	c.closes()
	log.expect(t, "HTTP request")
}

// Connections that come, send and go in all ways, at once: nothing hangs, and each end reaches the core once, after everything else of it.
func TestChurn(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(6)) // three loops
	b, _ := start(t, Config{}, 0)
	var mu sync.Mutex
	ended := map[contract.ConnID]int{}
	b.saw = func(events []contract.Event) {
		mu.Lock()
		defer mu.Unlock()
		for i := range events {
			if ended[events[i].Conn] > 0 {
				t.Errorf("an event of connection %d after its end: %v", events[i].Conn, events[i].Kind)
			}
			if events[i].Kind == contract.EvConnClosed {
				ended[events[i].Conn]++
			}
		}
	}
	const workers, each = 8, 40
	var all sync.WaitGroup
	for w := range workers {
		all.Go(func() {
			for i := range each {
				nc, err := net.Dial("tcp", b.server.Endpoints()[0].Addr.String())
				if err != nil {
					t.Error(err)
					return
				}
				_ = nc.SetDeadline(time.Now().Add(time.Minute))
				c := &client{t: t, nc: nc}
				_, _ = nc.Write(wire.AppendRequest(nil, 1, "test", produce(100+i*1000, 1)))
				switch (w + i) % 4 {
				case 0:
					_ = nc.(*net.TCPConn).SetLinger(0) // resets
				case 1:
					_, _ = nc.Write([]byte{0, 0, 0, 100, 0}) // and no more
				case 2:
					_ = nc.(*net.TCPConn).CloseWrite()
					fallthrough
				default:
					if _, _, err := c.receive(produce(0, 1)); err != nil {
						t.Error(fmt.Errorf("worker %d, connection %d: %w", w, i, err))
					}
				}
				_ = nc.Close()
			}
		})
	}
	all.Wait()
	eventually(t, "all ends", func() bool { mu.Lock(); defer mu.Unlock(); return len(ended) == workers*each })
}
