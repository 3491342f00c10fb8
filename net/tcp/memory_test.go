package tcp

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/net/wire"
)

// onEachPath runs a test with inline responses, with responders, and with TLS.
func onEachPath(t *testing.T, test func(t *testing.T, cfg Config)) {
	t.Run("inline", func(t *testing.T) { test(t, Config{}) })
	t.Run("parallel", func(t *testing.T) { test(t, Config{Responders: 1}) })
	t.Run("TLS", func(t *testing.T) { test(t, overTLS(t)) })
}

func (c *client) roundTrip(req kmsg.Request) kmsg.Response {
	c.t.Helper()
	c.send(1, req)
	return c.mustReceive(req)
}

func (c *client) mustReceive(req kmsg.Request) kmsg.Response {
	c.t.Helper()
	_, resp, err := c.receive(req)
	if err != nil {
		c.t.Fatalf("no response to %s: %v", kmsg.NameForKey(req.Key()), err)
	}
	return resp
}

// serveMetadata answers each Metadata request with a cluster ID, and counts those responses.
func serveMetadata(b *fakeBroker, id func(contract.ConnID) string) *atomic.Int64 {
	served, other := new(atomic.Int64), b.answer
	b.answer = func(req *contract.Request) {
		if req.Key != api.Metadata {
			other(req)
			return
		}
		resp := kmsg.NewPtrMetadataResponse()
		resp.ClusterID = kmsg.StringPtr(id(req.Conn))
		b.server.Reply(&contract.Reply{Conn: req.Conn, Correlation: req.Correlation, Key: req.Key, Body: resp}, nil)
		served.Add(1)
	}
	return served
}

func blockedConnections(s *Server) (n int) {
	s.each(func(c *conn) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.full != 0 {
			n++
		}
	})
	return n
}

// Unread responses stay within their budget. Newcomers wait, small requests do not, and the stalled clients are closed.
func TestUnreadOfAllIsBounded(t *testing.T) {
	onEachPath(t, func(t *testing.T, cfg Config) {
		const size = 4 << 20
		cfg.UnreadMax, cfg.SendBuffer = size*3/2, 64<<10
		b, log := start(t, cfg, 0)
		serveMetadata(b, func(id contract.ConnID) string { return strings.Repeat("x", size) + fmt.Sprint(id) })
		for range 2 {
			dial(t, b.server).send(1, metadata())
		}
		eventually(t, "stalled readers", func() bool { return blockedConnections(b.server) == 2 })
		dial(t, b.server).roundTrip(produce(10, 1))
		newcomer := dial(t, b.server)
		for b.server.Usage().Evicted == 0 {
			newcomer.roundTrip(metadata())
			if used := b.server.Usage().Responses; used > 3*size+size/4 {
				t.Fatalf("responses take %d bytes", used)
			}
			eventually(t, "end of the response", func() bool {
				return b.server.writers.Load() == 0 && flushBegan(b.server, 3) == 0
			})
			b.server.closeStalledReaders(time.Now().Add(stallAfter))
		}
		eventually(t, "released memory", func() bool { return b.server.Usage().Responses == 0 })
		newcomer.roundTrip(metadata())
		if lines := strings.Join(log.all(), "\n"); strings.Count(lines, "across all connections") != 2 {
			t.Error(lines)
		}
	})
}

func flushBegan(s *Server, id contract.ConnID) (since int64) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.byID[id].flushBegan.Load()
}

func TestListingsWaitForResponseMemory(t *testing.T) {
	b, _ := start(t, Config{}, 0)
	b.server.chargeResponses(defaultUnread)
	var clients []*client
	for range 100 {
		clients = append(clients, dial(t, b.server))
		clients[len(clients)-1].send(1, metadata())
	}
	eventually(t, "waiting listings", func() bool { return b.server.Usage().AwaitSlot > 50 })
	b.server.chargeResponses(-defaultUnread)
	for _, c := range clients {
		c.mustReceive(metadata())
	}
}

func TestEqualResponsesShareMemoryAndReleaseIt(t *testing.T) {
	onEachPath(t, func(t *testing.T, cfg Config) {
		const size, count = 2 << 20, 6
		cfg.SendBuffer = 64 << 10
		b, _ := start(t, cfg, 0)
		id := strings.Repeat("0123456", size/7)
		serveMetadata(b, func(contract.ConnID) string { return id })
		var clients []*client
		for i := range count {
			clients = append(clients, dial(t, b.server))
			clients[i].send(int32(i), metadata())
		}
		eventually(t, "full sockets", func() bool { return blockedConnections(b.server) == count })
		if used := b.server.Usage().Responses; used < size/2 || used > 2*size {
			t.Errorf("%d equal responses of %d bytes take %d", count, size, used)
		}
		for i, c := range clients {
			correlation, resp, err := c.receive(metadata())
			if err != nil || correlation != int32(i) || *resp.(*kmsg.MetadataResponse).ClusterID != id {
				t.Fatalf("client %d got a wrong response: %v", i, err)
			}
		}
		if kept := b.server.Usage().Buffers; kept > count*16<<10 {
			t.Errorf("idle connections keep %d bytes", kept)
		}
		eventually(t, "released memory", func() bool { return b.server.Usage().Responses == 0 })
	})
}

// Large uploads count at their size and stay within the budget, all finish, and small writes pass them.
func TestLargeRequestsReserveTheirSize(t *testing.T) {
	onEachPath(t, func(t *testing.T, cfg Config) {
		const size, budget, count, fitting = 5_000_000, 24 << 20, 7, 3
		b, _ := start(t, cfg, budget)
		b.server.stallAfter = time.Hour
		b.answer = func(req *contract.Request) {
			if used := b.frames.InUse(); used > budget+count*coarseMax/2 {
				t.Errorf("requests take %d bytes", used)
			}
			b.produced(req, errcode.None)
		}
		frame, finish := wire.AppendRequest(nil, 1, "test", produce(size, 1)), make(chan struct{})
		var uploads sync.WaitGroup
		for range count {
			c := dial(t, b.server)
			uploads.Go(func() {
				wired.Add(1)
				_, _ = c.nc.Write(frame[:size])
				<-finish
				_, _ = c.nc.Write(frame[size:])
				if _, _, err := c.receive(produce(0, 1)); err != nil {
					t.Error(err)
				}
			})
		}
		eventually(t, "uploads that wait", func() bool {
			u := b.server.Usage()
			return u.AwaitMemory >= count-fitting-1 && b.frames.InUse() >= fitting*size && u.Requests < budget
		})
		dial(t, b.server).roundTrip(produce(100, 1))
		dial(t, b.server).roundTrip(produce(500_000, 1))
		close(finish)
		uploads.Wait()
		b.frames.trim()
		b.frames.trim()
		if u := b.server.Usage(); u.Requests != 0 || u.Idle != 0 || u.Evicted != 0 {
			t.Errorf("after the uploads: %+v", u)
		}
	})
}

func TestSlowUploadIsNotAStall(t *testing.T) {
	b, _ := start(t, Config{}, 0)
	c, frame := dial(t, b.server), wire.AppendRequest(nil, 1, "test", produce(1<<20, 1))
	for _, part := range [][]byte{frame[:100_000], frame[100_000:200_000]} {
		sent := time.Now()
		_, _ = c.nc.Write(part)
		eventually(t, "progress", func() (seen bool) {
			b.server.each(func(c *conn) { seen = c.coming.Load() > clock(sent) })
			return seen
		})
		b.server.each(func(c *conn) { c.closeIfRequestStalls(sent.Add(stallAfter)) })
	}
	_, _ = c.nc.Write(frame[200_000:])
	c.mustReceive(produce(0, 1))
}

func TestSmallRequestsDoNotStarveALargeOne(t *testing.T) {
	p := NewFrames(64<<20, true)
	p.charge(60 << 20)
	first, second := p.reserve(3<<20, 0), p.reserve(3<<20, 0)
	if isClosed(first.ready) {
		t.Fatal("a large request takes the end of the budget at once")
	}
	first.since, second.since = time.Time{}, time.Time{}
	if p.grant(); !isClosed(first.ready) || isClosed(second.ready) {
		t.Errorf("after a long wait, granted: %t and %t", isClosed(first.ready), isClosed(second.ready))
	}
}
