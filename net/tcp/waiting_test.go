package tcp

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/net/wire"
)

// mute throttles all connections for an hour.
func mute(s *Server) {
	s.each(func(c *conn) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.muted = time.Now().Add(time.Hour)
	})
}

func countConnections(s *Server, matches func(*conn) bool) (n int) {
	s.each(func(c *conn) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if matches(c) {
			n++
		}
	})
	return n
}

func TestThrottledClientHoldsNoRequestMemory(t *testing.T) {
	onEachPath(t, func(t *testing.T, cfg Config) {
		b, _ := start(t, cfg, 0)
		c, req := dial(t, b.server), produce(300_000, 1)
		frame := wire.AppendRequest(nil, 1, "test", req)
		_, _ = c.nc.Write(frame[:100_000])
		eventually(t, "a buffer", func() bool { return b.frames.InUse() > 100_000 })
		mute(b.server)
		_, _ = c.nc.Write(append(frame[100_000:], frame[:10_000]...))
		c.mustReceive(req)
		eventually(t, "wait of the next request", func() bool {
			return countConnections(b.server, func(c *conn) bool { return c.away }) == 1 && b.frames.InUse() == 0
		})
	})
}

func TestWideFetchesLeaveMemoryForProducers(t *testing.T) {
	const consumers, budget = 60, 2 << 20
	onEachPath(t, func(t *testing.T, cfg Config) {
		b, _ := start(t, cfg, budget)
		answer, parked, polled := b.answer, new(atomic.Int64), new(atomic.Int64)
		b.answer = func(r *contract.Request) {
			switch {
			case r.Fetch == nil:
				answer(r)
			case r.Fetch.MaxWaitMs > 0:
				parked.Add(1)
			default:
				b.server.Reply(&contract.Reply{Conn: r.Conn, Correlation: r.Correlation, Key: r.Key,
					Fetch: &api.FetchResponse{}}, nil)
				polled.Add(1)
			}
		}
		req := fetch()
		req.MaxWaitMillis, req.MinBytes = 5000, 1
		req.Topics = []kmsg.FetchRequestTopic{{Topic: "t", Partitions: make([]kmsg.FetchRequestTopicPartition, 1000)}}
		for i := range int64(consumers) {
			dial(t, b.server).send(1, req)
			eventually(t, "the fetch", func() bool { return parked.Load()+polled.Load() > i })
		}
		b.server.gates.bulk.mu.Lock()
		b.server.gates.bulk.open = func() bool { return false }
		b.server.gates.bulk.mu.Unlock()
		dial(t, b.server).send(1, req)
		eventually(t, "fetch that waits for a slot", func() bool { return b.server.Usage().AwaitSlot == 1 })
		dial(t, b.server).roundTrip(produce(500_000, 1))
		eventually(t, "pause after each empty response", func() bool {
			return countConnections(b.server, func(c *conn) bool { return !c.muted.IsZero() }) == int(polled.Load())
		})
		if n := parked.Load(); n != 5 {
			t.Errorf("%d fetches wait for records, want the 5 that fit a quarter of the budget", n)
		}
	})
}

// The server can close a connection, for example during a shutdown, while one of its requests is being decoded.
func TestRequestOfAClosedConnectionHoldsNoMemory(t *testing.T) {
	onEachPath(t, func(t *testing.T, cfg Config) {
		b, _ := start(t, cfg, 0)
		b.answer = func(*contract.Request) {}
		b.long = func(int) { b.server.each(func(c *conn) { c.close(fault{}) }) }
		wired.Add(1)
		dial(t, b.server).send(1, metadata())
		eventually(t, "end of the connection", func() bool { _, ok := b.closed.Load(contract.ConnID(1)); return ok })
		if held := b.frames.InUse(); held != 0 {
			t.Errorf("%d bytes of request memory are in use, want none", held)
		}
	})
}
