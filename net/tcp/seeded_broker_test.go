package tcp

import (
	"fmt"
	"hash/crc32"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/vfs"
	"odradek/net/wire"
)

// The broker of TestSeeded. Each response identifies its request, so that the client can verify it.

// brokerSession is the fake broker's state for one connection.
type brokerSession struct {
	closed           bool
	produces, others int // number of requests in flight
}

func (w *serverHarness) Frames() *Frames { return w.frames }
func (w *serverHarness) Env() *wire.Env  { return new(fakeBroker).Env() }

// Submit responds to some requests at once, and to the others later and in any order.
func (w *serverHarness) Submit(events []contract.Event) {
	w.Delay("submit")
	var replies Replies
	for i := range events {
		req := events[i].Request
		switch w.admit(&events[i]); {
		case req == nil:
		case w.IntN("respond "+req.ClientID, 3) == 0:
			w.respond(&replies, req)
		default:
			w.handlers.Go(func() {
				var later Replies
				w.Sleep(time.Duration(w.IntN("respond "+req.ClientID, int(20*time.Millisecond))))
				w.respond(&later, req)
				w.Delay("send")
				later.Send()
			})
		}
	}
	replies.Send()
}

// admit checks the order of events, and that only Produce requests of a connection overlap.
func (w *serverHarness) admit(ev *contract.Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.sessions[uint64(ev.Conn)]
	if s == nil {
		s = new(brokerSession)
		w.sessions[uint64(ev.Conn)] = s
	}
	if s.closed {
		w.Errorf("connection %d has an event after it was closed", ev.Conn)
	}
	if s.closed = ev.Kind == contract.EvConnClosed; s.closed {
		return
	}
	req := ev.Request
	w.Logf("%s: request %d, key %d", req.ClientID, req.Sent, req.Key)
	last := w.received[req.ClientID]
	if w.received[req.ClientID] = req.Sent; req.ClientID != "lane" && req.Sent != last+1 {
		w.Errorf("%s: request %d reached the broker after request %d", req.ClientID, req.Sent, last)
	}
	if s.others > 0 || req.Produce == nil && s.produces > 0 {
		w.Errorf("%s: request %d began with %+v in flight", req.ClientID, req.Sent, *s)
	}
	s.count(req, 1)
}

func (s *brokerSession) count(req *contract.Request, n int) {
	if req.Produce != nil {
		s.produces += n
	} else {
		s.others += n
	}
}

func (w *serverHarness) respond(replies *Replies, req *contract.Request) {
	reply := &contract.Reply{Conn: req.Conn, Correlation: req.Correlation, Key: req.Key}
	var pins []Pin
	switch {
	case req.Produce != nil:
		sum := crc32.ChecksumIEEE(req.Produce.Partitions[0].Batch.Data)
		reply.Produce = &api.ProduceResponse{Partitions: []api.ProduceResult{
			{Topic: "t", BaseOffset: record.Offset(sum), CurrentLeader: record.NoNode}}}
	case req.Fetch != nil:
		result := api.FetchResult{Topic: "t", CurrentLeader: record.NoNode}
		for _, x := range w.extents(req.ClientID, req.Sent) {
			result.Extents = append(result.Extents, stream.Extent{Pos: stream.Pos(x[0]), Len: int32(x[1])})
			w.pins.Add(1)
			pins = append(pins, &countedPin{w: w, off: int64(x[0]), n: int64(x[1])})
		}
		reply.Fetch = &api.FetchResponse{Partitions: []api.FetchResult{result}}
	default:
		body := kmsg.NewPtrMetadataResponse()
		body.ClusterID = kmsg.StringPtr(fmt.Sprint(req.ClientID, req.Sent))
		reply.Body = body
	}
	if w.IntN("throttle "+req.ClientID, 20) == 0 {
		reply.ThrottleMs = 50
	}
	if req.Frame != record.NoFrame {
		w.frames.Release(req.Frame)
	}
	w.mu.Lock()
	w.sessions[uint64(req.Conn)].count(req, -1)
	w.mu.Unlock()
	replies.Add(w.server, reply, pins)
}

// extents returns the ranges (offset, length) of the segment that a Fetch receives. For a client whose name ends in
// "truncated", they can extend beyond the end of the file.
func (w *serverHarness) extents(client string, request int32) (extents [][2]int) {
	rng := w.Rand(fmt.Sprint(client, " fetch ", request))
	for range rng.IntN(4) {
		size := rng.IntN([]int{1, 500, 2 * sendfileMin, 2 * sendfileMin, seededFile}[rng.IntN(5)])
		off := rng.IntN(seededFile - size)
		if behaviorOf(client) == readsTruncatedFile && size > 0 && rng.IntN(3) == 0 {
			off = seededFile - size/2
		}
		extents = append(extents, [2]int{off, size})
	}
	return extents
}

// countedPin fails the test if it is used after Release.
type countedPin struct {
	w        *serverHarness
	off, n   int64
	released atomic.Bool
}

func (p *countedPin) Off() int64 { return p.off }
func (p *countedPin) Len() int64 { return p.n }

func (p *countedPin) File() vfs.File {
	if p.released.Load() {
		p.w.Errorf("a pin is used after Release")
	}
	return p.w.file
}

func (p *countedPin) Release() {
	if p.released.Swap(true) {
		p.w.Errorf("a pin is released twice")
	}
	p.w.pins.Add(-1)
}
