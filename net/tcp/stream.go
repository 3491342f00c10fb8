package tcp

import (
	"context"
	"io"
	"net"
	"sync"
	"time"

	"odradek/core/contract"
	"odradek/core/security/access"
)

const (
	// streamIdleBytes is the size of the buffer with which a stream waits for a request.
	streamIdleBytes = 4 << 10
	// lingerTimeout is how long a peer may take to read the remaining output of a closed connection.
	lingerTimeout = 10 * time.Second
)

// streamSocket implements socket on any net.Conn, with one goroutine that reads it. A net.Conn has no non-blocking
// write, so write fills a buffer as the kernel would, and another goroutine drains it.
type streamSocket struct {
	c       *conn
	nc      net.Conn
	rawConn net.Conn      // nc, or the connection below its TLS layer, whose Close never blocks
	tls     *tlsTransport // between nc and rawConn; nil without TLS

	sinceYield int    // bytes read since the last yield; only the reader uses it
	ahead      []byte // read, but not yet passed to the connection; only the reader uses it
	atEOF      bool   // nothing follows ahead; only the reader uses it

	mu              sync.Mutex
	buf             []byte // buffered output, or nil; counts as response memory
	sealed          []byte // TLS records that precede buf, or nil; counts as response memory
	flushing        bool   // the flush goroutine is running; otherwise buf and sealed are nil
	waitingForSpace bool   // the connection waits for buffer space
	released        func() // closes the stream; nil while it is in use
	failed          error
}

func (s *Server) plainStream(l listener, nc net.Conn, p place) error {
	return s.serveStream(l, p, &streamSocket{nc: nc, rawConn: nc}, access.Subject{Principal: access.Anonymous()})
}

func (s *Server) serveStream(l listener, p place, st *streamSocket, user access.Subject) error {
	s.cfg.sizeStreamBuffers(st.rawConn)
	_, err := s.newConn(l, p, st.rawConn, user, func(c *conn) socket { st.c = c; return st })
	if err == nil {
		go st.read()
	}
	return err
}

// read does for one connection what an event loop does for many. Between requests, it waits with a buffer of its own,
// because a pooled frame would count against the shared memory budget.
func (st *streamSocket) read() {
	c := st.c
	var events []contract.Event
	first := make([]byte, streamIdleBytes)
	var readErr error
	for {
		if len(st.ahead) == 0 && readErr == nil && !c.in.Partial() && !c.over() {
			var n int
			n, readErr = st.nc.Read(first)
			st.ahead, st.atEOF = first[:n], readErr == io.EOF
			if readErr != nil && readErr != io.EOF && !c.over() {
				c.close(fault{}) // No peer remains to receive the responses in flight.
			}
		}
		keepReading := c.free()
		if keepReading {
			st.ahead, readErr = st.fill(st.ahead, readErr)
			now := time.Now()
			c.heard.Store(clock(now))
			keepReading = c.take(&events, now)
		}
		if len(events) > 0 {
			c.s.broker.Submit(events)
			clear(events)
			events = events[:0]
		}
		if !keepReading {
			if c.leave(); !c.run() {
				return
			}
		}
	}
}

// fill passes bytes to the connection: those already read, or the next part of a request from the socket.
func (st *streamSocket) fill(ahead []byte, readErr error) ([]byte, error) {
	c, n := st.c, 0
	switch {
	case len(ahead) > 0:
		n = copy(c.in.Buffer(), ahead)
		ahead = ahead[n:]
	case readErr != nil:
		c.close(fault{}) // The peer has disconnected.
		return nil, readErr
	default:
		n, readErr = st.readRequest()
		st.sinceYield += n
		if st.sinceYield >= largeBufferBytes {
			st.sinceYield = 0
			c.yield()
		}
	}
	c.in.Filled(n)
	return ahead, readErr
}

// readRequest reads the next part of a request into the connection's buffer.
func (st *streamSocket) readRequest() (int, error) {
	in := st.c.in
	if st.tls == nil {
		return st.nc.Read(in.Buffer())
	}
	received, _ := in.Progress()
	missing := in.Claimed() - received
	return st.tls.readRequest(st.nc, in.Buffer(), missing)
}

func (st *streamSocket) write(it item) (rest item, full bool, err error) {
	st.mu.Lock()
	defer st.mu.Unlock()
	if st.failed != nil {
		return it, false, st.failed
	}
	smallResponse := it.n == 0 && !it.more && len(it.b) <= smallBufferBytes
	if st.tls != nil && !st.flushing && smallResponse {
		err = st.writeInline(it.b)
		it.b = nil
		return it, false, err
	}
	if size := min(len(st.buf)+len(it.b)+int(it.n), st.c.bufferLimit()); size > cap(st.buf) {
		old := st.buf
		st.buf = append(getBuffer(size), old...)
		st.c.s.chargeResponses(int64(cap(st.buf) - cap(old)))
		putBuffer(old)
	}
	n := min(len(it.b), cap(st.buf)-len(st.buf))
	st.buf, it.b = append(st.buf, it.b[:n]...), it.b[n:]
	if free := st.buf[len(st.buf):cap(st.buf)]; it.n > 0 && len(free) > 0 {
		free = free[:min(int64(len(free)), it.n)]
		if n, err = it.pin.File().ReadAt(free, it.off); n == len(free) {
			err = nil
			it.sent.large.Add(int64(n))
			st.buf, it.off, it.n = st.buf[:len(st.buf)+n], it.off+int64(n), it.n-int64(n)
		} else if err == nil || err == io.EOF {
			err = errShort
		}
	}
	st.startFlush()
	return it, err == nil && (len(it.b) > 0 || it.n > 0), err
}

// writeInline encrypts and sends a response without waiting, and starts the flush goroutine only for what the socket
// does not take. The caller holds mu, and that goroutine is not running.
func (st *streamSocket) writeInline(b []byte) error {
	records, err := st.tls.seal(st.nc, b)
	if err != nil {
		putBuffer(records)
		return err
	}
	unsent := records[tryWrite(st.rawConn, records):]
	if len(unsent) == 0 {
		putBuffer(records)
		return nil
	}
	st.sealed = append(records[:0], unsent...)
	st.c.s.chargeResponses(int64(cap(st.sealed)))
	st.startFlush()
	return nil
}

// startFlush starts the flush goroutine unless it is running. The caller holds mu.
func (st *streamSocket) startFlush() {
	if !st.flushing {
		st.flushing = true
		st.c.s.conns.Go(st.flush) // The WaitGroup is not zero here, because the connection's owner still counts.
	}
}

// flush writes until no output is buffered, and closes the stream if it has been released.
func (st *streamSocket) flush() {
	st.mu.Lock()
	sealed := st.sealed
	st.sealed = nil
	st.mu.Unlock()
	st.send(sealed)
	for {
		st.mu.Lock()
		buf, awaited, released := st.buf, st.waitingForSpace, st.released
		st.buf, st.waitingForSpace = nil, false
		st.flushing = buf != nil || awaited
		st.mu.Unlock()
		if awaited {
			st.c.mu.Lock()
			st.c.writable()
			st.c.mu.Unlock()
		}
		switch {
		case buf != nil:
			if len(buf) >= smallBufferBytes {
				st.c.yield()
			}
			st.send(st.encrypt(buf))
		case awaited:
		case released != nil:
			released()
			return
		default:
			return
		}
	}
}

// encrypt exchanges a buffer of output for one with the bytes to send, which is nil after a failure.
func (st *streamSocket) encrypt(buf []byte) []byte {
	if st.tls == nil {
		return buf
	}
	records, err := st.tls.seal(st.nc, buf)
	st.c.s.chargeResponses(int64(cap(records)))
	st.recycle(buf)
	if err != nil {
		st.recycle(records)
		st.fail(err)
		return nil
	}
	return records
}

// send writes a buffer to the socket, and recycles it.
func (st *streamSocket) send(buf []byte) {
	defer st.recycle(buf)
	if len(buf) == 0 {
		return
	}
	st.c.flushBegan.Store(clock(time.Now()))
	defer st.c.flushBegan.Store(0)
	if _, err := st.rawConn.Write(buf); err != nil {
		st.fail(err)
	}
}

// recycle returns a buffer that counts as response memory to its pool.
func (st *streamSocket) recycle(buf []byte) {
	st.c.s.chargeResponses(-int64(cap(buf)))
	putBuffer(buf)
}

// fail ends a stream that cannot be written.
func (st *streamSocket) fail(err error) {
	_ = st.rawConn.Close()
	st.mu.Lock()
	st.failed = err
	st.mu.Unlock()
	st.c.close(fault{}) // The peer has disconnected, which is not worth a log line.
}

func (st *streamSocket) awaitRoom() {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.waitingForSpace = true
	st.startFlush()
}

func (st *streamSocket) drained() bool { return false }

func (st *streamSocket) resume() {}

func (st *streamSocket) peerClosed() bool {
	if len(st.ahead) > 0 || !st.atEOF && !peerClosed(st.rawConn) {
		return false
	}
	next := make([]byte, 1)
	n, _ := st.nc.Read(next) // cannot block, and the next Read repeats an error
	st.ahead = next[:n]
	return n == 0
}

func (st *streamSocket) endReading() { _ = st.rawConn.SetReadDeadline(time.Unix(1, 0)) }

func (st *streamSocket) end() {
	st.endReading()
	if st.c.full != 0 { // The peer has not been reading.
		_ = st.rawConn.Close()
	}
}

// release closes the stream once its output is written, or after lingerTimeout.
func (st *streamSocket) release() {
	abort := func() { _ = st.rawConn.Close() }
	late, hurried := time.AfterFunc(lingerTimeout, abort), context.AfterFunc(st.c.s.hurried, abort)
	st.mu.Lock()
	defer st.mu.Unlock()
	st.released = func() {
		if st.tls != nil {
			st.tls.finish()
		}
		_ = st.nc.Close()
		late.Stop()
		hurried()
	}
	st.startFlush()
}
