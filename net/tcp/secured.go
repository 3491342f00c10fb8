//go:build linux && !portable

package tcp

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// descriptorsPerTLSConn is the number of file descriptors that a TLS connection uses after its handshake: the client's
// socket and a socket pair.
const descriptorsPerTLSConn = 3

// tlsBridge is a client's TLS connection. The event loop serves one end of a socket pair like any plaintext connection.
// Two goroutines, in and out, copy data between the other end and the client.
//
//	client ═TLS═▶ in  ─▶ ours ━━ pair ━━ theirs ─▶ loop
//	       ◀═TLS═ out ◀─                        ◀─ sender
//
// A close propagates in both directions. When the client disconnects, in shuts down the pair for writing and the loop
// reads EOF. When the loop closes its end, out sends the remaining data and then close_notify.
type tlsBridge struct {
	tls   *tls.Conn
	under *tlsSocket
	ours  *os.File
	raw   syscall.RawConn // raw access to ours
	idle  time.Duration
}

// secure performs the TLS handshake and gives the event loop a plaintext connection.
func (s *Server) secure(l listener, nc net.Conn, p place, sec *Security) error {
	if len(s.loops) == 0 {
		return s.secureStream(l, nc, p, sec)
	}
	under := &tlsSocket{Conn: nc, blocking: true}
	t := &tlsBridge{tls: tls.Server(under, sec.TLS.Server()), under: under, idle: s.cfg.Idle}
	user, err := s.handshake(nc, t.tls, sec)
	if err != nil {
		return err
	}
	under.blocking = false
	if under.raw, err = nc.(syscall.Conn).SyscallConn(); err != nil {
		return err
	}
	_ = under.raw.Control(func(fd uintptr) { s.cfg.sizeBuffers(int(fd)) }) // A closed socket fails at its next read.
	oldFiles := p.files
	if err := s.setFileCount(&p, descriptorsPerTLSConn); err != nil {
		return err
	}
	theirs, err := t.open()
	var c *conn
	if err == nil {
		if c, err = s.newConn(l, p, nc, user, polledAt(theirs)); err != nil {
			_ = t.ours.Close()
		}
	}
	if err != nil {
		_ = s.setFileCount(&p, oldFiles) // Restore the count that the caller knows.
		return err
	}
	s.conns.Add(1)
	go t.in()
	go func() {
		defer s.conns.Done()
		stop := context.AfterFunc(s.hurried, func() { _ = nc.Close() })
		defer stop()
		t.out()
	}()
	c.join(c.home())
	return nil
}

// setFileCount changes the number of file descriptors that are accounted to an admitted connection.
func (s *Server) setFileCount(p *place, files int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !p.inside {
		if files > p.files && s.files+files-p.files > s.cfg.MaxSockets {
			return errSockets(s.outside)
		}
		s.files += files - p.files
	}
	p.files = files
	return nil
}

// open creates the socket pair and returns the event loop's end.
func (t *tlsBridge) open() (theirs int, err error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return 0, os.NewSyscallError("socketpair", err)
	}
	t.ours = os.NewFile(uintptr(pair[0]), "tls")
	if t.raw, err = t.ours.SyscallConn(); err != nil {
		_ = t.ours.Close()
		_ = unix.Close(pair[1])
	}
	return pair[1], err
}

// in copies the client's data to the event loop until either side closes.
func (t *tlsBridge) in() {
	defer func() {
		_ = t.raw.Control(func(fd uintptr) { _ = unix.Shutdown(int(fd), unix.SHUT_WR) })
		t.under.release()
	}()
	for {
		buf := copyBuffers.Get().(*[]byte)
		n, err := t.decrypt(*buf)
		if n > 0 {
			if _, failed := t.ours.Write((*buf)[:n]); failed != nil {
				err = failed
			}
		}
		copyBuffers.Put(buf)
		if errors.Is(err, errWouldBlock) {
			err = t.under.wait()
		}
		if err != nil {
			return
		}
	}
}

// recordMax is the maximum payload of a TLS record.
const recordMax = 16 << 10

// decrypt reads the available plaintext while buf has space for another record.
func (t *tlsBridge) decrypt(buf []byte) (filled int, err error) {
	for len(buf)-filled >= recordMax && err == nil {
		var n int
		n, err = t.tls.Read(buf[filled:])
		filled += n
	}
	return filled, err
}

// out copies responses to the client until the event loop closes its end or a write fails.
func (t *tlsBridge) out() {
	defer t.ours.Close()
	defer t.tls.Close() // Close sends close_notify, without which OpenSSL 3 clients report an error.
	for {
		buf, n, err := readPooled(t.raw)
		if err != nil || n == 0 {
			return
		}
		_ = t.tls.SetWriteDeadline(time.Now().Add(t.idle))
		t.under.bufferWrites()
		_, err = t.tls.Write((*buf)[:n])
		if failed := t.under.flush(); err == nil {
			err = failed
		}
		copyBuffers.Put(buf)
		if err != nil {
			return
		}
	}
}

// copyBufferBytes is the amount of data that is copied at a time: four TLS records.
const copyBufferBytes = 4 * recordMax

// copyBuffers pools the buffers for data in transit, so that an idle connection holds none.
var copyBuffers = sync.Pool{New: func() any { b := make([]byte, copyBufferBytes); return &b }}

// readPooled waits until data is available, and only then takes a buffer from the pool. Zero bytes mean EOF.
func readPooled(raw syscall.RawConn) (buf *[]byte, n int, err error) {
	var failed error
	err = raw.Read(func(fd uintptr) bool {
		buf = copyBuffers.Get().(*[]byte)
		for {
			if n, failed = unix.Read(int(fd), *buf); failed != unix.EINTR {
				break
			}
		}
		if failed != nil || n == 0 {
			copyBuffers.Put(buf)
			buf = nil
		}
		return failed != unix.EAGAIN
	})
	if err == nil && failed != nil {
		err = os.NewSyscallError("read", failed)
	}
	return buf, max(n, 0), err
}

// errWouldBlock is returned by tlsSocket.Read instead of blocking. It is a temporary error, so TLS resumes at the same
// point on the next Read.
var errWouldBlock net.Error = wouldBlock{}

type wouldBlock struct{}

func (wouldBlock) Error() string   { return "no data is available on the connection yet" }
func (wouldBlock) Timeout() bool   { return true }
func (wouldBlock) Temporary() bool { return true }

// tlsSocket is the client's socket below TLS. After the handshake, Read never blocks, and Write can buffer so that
// several records take one system call.
type tlsSocket struct {
	net.Conn
	raw      syscall.RawConn
	blocking bool // true during the handshake

	buf       *[]byte // backing buffer of readAhead, or nil
	readAhead []byte

	mu          sync.Mutex // guards writes, because TLS responds to key updates by itself
	buffering   bool
	writeBuffer []byte
}

func (c *tlsSocket) Read(p []byte) (int, error) {
	if c.blocking {
		return c.Conn.Read(p)
	}
	if len(c.readAhead) == 0 {
		return 0, errWouldBlock
	}
	n := copy(p, c.readAhead)
	if c.readAhead = c.readAhead[n:]; len(c.readAhead) == 0 {
		c.release()
	}
	return n, nil
}

// wait blocks until Read has data.
func (c *tlsSocket) wait() error {
	buf, n, err := readPooled(c.raw)
	if err == nil && n == 0 {
		err = io.EOF
	}
	if err == nil {
		c.buf, c.readAhead = buf, (*buf)[:n]
	}
	return err
}

func (c *tlsSocket) release() {
	if c.buf != nil {
		copyBuffers.Put(c.buf)
		c.buf, c.readAhead = nil, nil
	}
}

func (c *tlsSocket) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.buffering {
		c.writeBuffer = append(c.writeBuffer, p...)
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// bufferWrites buffers all writes until flush.
func (c *tlsSocket) bufferWrites() {
	c.mu.Lock()
	c.buffering = true
	c.mu.Unlock()
}

// maxIdleWriteBuffer is the largest write buffer that an idle connection keeps.
const maxIdleWriteBuffer = 4 << 10

func (c *tlsSocket) flush() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.buffering = false
	_, err := c.Conn.Write(c.writeBuffer)
	if c.writeBuffer = c.writeBuffer[:0]; cap(c.writeBuffer) > maxIdleWriteBuffer {
		c.writeBuffer = nil
	}
	return err
}
