package tcp

import (
	"net"
	"sync/atomic"
)

// maxReadBuffers is the number of TLS connections that can have a read buffer at a time. A connection keeps its buffer
// while it is throttled or waits for memory. Further ones read without a buffer.
const maxReadBuffers = 32

// readBuffer reads several TLS records with one system call, where crypto/tls would need one for each. It has memory
// only while it holds unread bytes, so an idle connection has none. Only the connection's reader uses it.
type readBuffer struct {
	inUse   *atomic.Int32 // buffers of all connections
	buf     []byte
	unread  []byte // the end of buf's data
	backlog bool   // the previous read filled its space, so the socket probably has more
}

func (r *readBuffer) read(nc net.Conn, p []byte) (int, error) {
	if r.buf == nil && r.backlog {
		r.fill(nc)
	}
	if r.buf == nil {
		n, err := nc.Read(p)
		r.backlog = n == len(p)
		return n, err
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	if len(r.unread) == 0 {
		r.release()
	}
	return n, nil
}

// fill takes what has arrived, and never waits.
func (r *readBuffer) fill(nc net.Conn) {
	if r.inUse.Add(1) > maxReadBuffers {
		r.inUse.Add(-1)
		return
	}
	r.buf = getBuffer(largeBufferBytes)[:largeBufferBytes]
	r.unread = r.buf[:tryRead(nc, r.buf)]
	if len(r.unread) == 0 {
		r.release()
	}
}

func (r *readBuffer) release() {
	if r.buf != nil {
		putBuffer(r.buf)
		r.buf, r.unread = nil, nil
		r.inUse.Add(-1)
	}
}
