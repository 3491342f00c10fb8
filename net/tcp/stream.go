package tcp

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"sync"
	"time"

	"odradek/core/access"
	"odradek/core/contract"
)

const (
	// streamRoom is how many bytes a stream takes while as many are being written.
	streamRoom = 128 << 10
	// streamFirst is the memory in which a stream waits for a request.
	streamFirst = 4 << 10
	// lingerMax is how long a peer may take to read what was written before its connection ended.
	lingerMax = 10 * time.Second
)

// rooms is memory for bytes that are under way. An idle stream has none.
var rooms = sync.Pool{New: func() any { return new([streamRoom]byte) }}

// streamed is a socket made of any net.Conn. One goroutine reads it. Since a net.Conn cannot be
// written without waiting, write fills a buffer as the kernel would, and a goroutine empties it.
type streamed struct {
	c     *conn
	nc    net.Conn
	under net.Conn // nc, or what lies below its TLS: to close that never waits

	mu       sync.Mutex
	room     *[streamRoom]byte // nil: nothing waits
	filled   int
	flushing bool
	awaited  bool   // the connection waits for room
	released func() // closes it; nil: it is in use
	failed   error
}

func (s *Server) plainStream(l listener, nc net.Conn, p place) error {
	return s.serveStream(l, p, &streamed{nc: nc, under: nc}, access.Subject{Principal: access.Anonymous()})
}

func (s *Server) secureStream(l listener, nc net.Conn, p place, by *Security) error {
	t := tls.Server(nc, by.TLS.Server())
	user, err := s.shake(nc, t, by)
	if err != nil {
		return err
	}
	return s.serveStream(l, p, &streamed{nc: t, under: nc}, user)
}

func (s *Server) serveStream(l listener, p place, st *streamed, user access.Subject) error {
	if t, ok := st.under.(*net.TCPConn); ok { // one that the system refuses keeps its own: it works
		if s.cfg.ReceiveBuffer > 0 {
			_ = t.SetReadBuffer(s.cfg.ReceiveBuffer)
		}
		if s.cfg.SendBuffer > 0 {
			_ = t.SetWriteBuffer(s.cfg.SendBuffer)
		}
	}
	_, err := s.newConn(l, p, st.under, user, func(c *conn) socket { st.c = c; return st })
	if err == nil {
		go st.read()
	}
	return err
}

// read does for one connection what a loop does for many, until it ends. Between two requests it
// waits in memory of its own: a frame of the pool would count against everybody's budget.
func (st *streamed) read() {
	c := st.c
	var events []contract.Event
	first := make([]byte, streamFirst)
	var ahead []byte // of first
	var ended error
	for {
		if len(ahead) == 0 && ended == nil && !c.in.Partial() && !c.over() {
			var n int
			n, ended = st.nc.Read(first)
			if ahead = first[:n]; ended != nil && ended != io.EOF && !c.over() {
				c.close(fault{}) // nobody is there for what is in flight
			}
		}
		goesOn := c.free()
		if goesOn {
			ahead, ended = st.fill(ahead, ended)
			now := time.Now()
			c.heard.Store(clock(now))
			goesOn = c.take(&events, now)
		}
		if len(events) > 0 {
			c.s.broker.Submit(events)
			clear(events)
			events = events[:0]
		}
		if !goesOn {
			if c.leave(); !c.run() {
				return
			}
		}
	}
}

// fill brings bytes to the connection: those that were read ahead, or the next of a request.
func (st *streamed) fill(ahead []byte, ended error) ([]byte, error) {
	c, n := st.c, 0
	switch {
	case len(ahead) > 0:
		n = copy(c.in.Buffer(), ahead)
		ahead = ahead[n:]
	case ended != nil:
		c.close(fault{}) // the peer has gone
		return nil, ended
	default:
		n, ended = st.nc.Read(c.in.Buffer())
	}
	c.in.Filled(n)
	return ahead, ended
}

func (st *streamed) write(it item) (rest item, full bool, err error) {
	st.mu.Lock()
	defer st.mu.Unlock()
	if st.failed != nil {
		return it, false, st.failed
	}
	if st.room == nil {
		st.room = rooms.Get().(*[streamRoom]byte)
	}
	n := copy(st.room[st.filled:], it.b)
	st.filled, it.b = st.filled+n, it.b[n:]
	if free := st.room[st.filled:]; it.n > 0 && len(free) > 0 {
		free = free[:min(int64(len(free)), it.n)]
		if n, err = it.pin.File().ReadAt(free, it.off); n == len(free) {
			err = nil
			it.sent.large.Add(int64(n))
			st.filled, it.off, it.n = st.filled+n, it.off+int64(n), it.n-int64(n)
		} else if err == nil || err == io.EOF {
			err = errShort
		}
	}
	st.goFlush()
	return it, err == nil && (len(it.b) > 0 || it.n > 0), err
}

// goFlush sees to it that flush runs. The caller holds mu.
func (st *streamed) goFlush() {
	if !st.flushing {
		st.flushing = true
		st.c.s.conns.Go(st.flush) // never from zero: whoever owns the connection still counts
	}
}

// flush writes until nothing waits, and closes a stream that is released.
func (st *streamed) flush() {
	for {
		st.mu.Lock()
		room, filled, awaited, released := st.room, st.filled, st.awaited, st.released
		st.room, st.filled, st.awaited = nil, 0, false
		st.flushing = room != nil || awaited
		st.mu.Unlock()
		if awaited {
			st.c.mu.Lock()
			st.c.writable()
			st.c.mu.Unlock()
		}
		switch {
		case room != nil:
			st.send(room[:filled])
			rooms.Put(room)
		case awaited:
		case released != nil:
			released()
			return
		default:
			return
		}
	}
}

func (st *streamed) send(b []byte) {
	if len(b) == 0 {
		return
	}
	if _, err := st.nc.Write(b); err != nil {
		_ = st.under.Close()
		st.mu.Lock()
		st.failed = err
		st.mu.Unlock()
		st.c.close(fault{}) // the peer has gone: no line
	}
}

func (st *streamed) awaitRoom() {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.awaited = true
	st.goFlush()
}

func (st *streamed) resume() {}

func (st *streamed) endReading() { _ = st.under.SetReadDeadline(time.Unix(1, 0)) }

func (st *streamed) end() {
	st.endReading()
	if st.c.full != 0 { // it has not been reading
		_ = st.under.Close()
	}
}

// release closes the stream when what waits is written, or its peer has had time for that.
func (st *streamed) release() {
	cut := func() { _ = st.under.Close() }
	late, hurried := time.AfterFunc(lingerMax, cut), context.AfterFunc(st.c.s.hurried, cut)
	st.mu.Lock()
	defer st.mu.Unlock()
	st.released = func() {
		_ = st.nc.Close()
		late.Stop()
		hurried()
	}
	st.goFlush()
}
