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

// securedFiles are the descriptors of a connection under TLS, once it has shaken hands: the client's socket, and a pair of sockets behind it.
const securedFiles = 3

// secured is a client's connection under TLS. The loop knows one end of a pair of sockets, as any plain connection; two goroutines move the bytes between the other end and the client.
//
//	client ═TLS═▶ in  ─▶ ours ━━ pair ━━ theirs ─▶ loop
//	       ◀═TLS═ out ◀─                       ◀─ sender
//
// Each end tells of itself: when the client has gone, in shuts the pair's writing half, and the loop reads an end; when the loop has closed, out sends what is left, and then that this is all.
type secured struct {
	tls   *tls.Conn
	under *tlsSocket
	ours  *os.File
	raw   syscall.RawConn // of ours
	idle  time.Duration
}

// secure makes a plain connection for the loop of one that speaks TLS.
func (s *Server) secure(l listener, nc net.Conn, p place, by *Security) error {
	if len(s.loops) == 0 {
		return s.secureStream(l, nc, p, by)
	}
	under := &tlsSocket{Conn: nc, waits: true}
	t := &secured{tls: tls.Server(under, by.TLS.Server()), under: under, idle: s.cfg.Idle}
	user, err := s.shake(nc, t.tls, by)
	if err != nil {
		return err
	}
	under.waits = false
	if under.raw, err = nc.(syscall.Conn).SyscallConn(); err != nil {
		return err
	}
	_ = under.raw.Control(func(fd uintptr) { s.cfg.sizeBuffers(int(fd)) }) // a closed socket fails at its next read
	narrow := p.files
	if err := s.widen(&p, securedFiles); err != nil {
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
		_ = s.widen(&p, narrow) // as the caller knows it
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

// widen gives a connection that has its place another number of descriptors.
func (s *Server) widen(p *place, files int) error {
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

// open makes the pair, and returns the loop's end.
func (t *secured) open() (theirs int, err error) {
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

// in moves what the client sends, until it has gone or nothing more is read.
func (t *secured) in() {
	defer func() {
		_ = t.raw.Control(func(fd uintptr) { _ = unix.Shutdown(int(fd), unix.SHUT_WR) })
		t.under.release()
	}()
	for {
		buf := pieces.Get().(*[]byte)
		n, err := t.decrypt(*buf)
		if n > 0 {
			if _, failed := t.ours.Write((*buf)[:n]); failed != nil {
				err = failed
			}
		}
		pieces.Put(buf)
		if errors.Is(err, errNothing) {
			err = t.under.wait()
		}
		if err != nil {
			return
		}
	}
}

// recordMax is what a record of TLS holds at most.
const recordMax = 16 << 10

// decrypt takes what has come, as far as there is room for another record.
func (t *secured) decrypt(buf []byte) (filled int, err error) {
	for len(buf)-filled >= recordMax && err == nil {
		var n int
		n, err = t.tls.Read(buf[filled:])
		filled += n
	}
	return filled, err
}

// out moves the answers, until the loop has closed or the client takes no more.
func (t *secured) out() {
	defer t.ours.Close()
	defer t.tls.Close() // sends close_notify first: without it clients with OpenSSL 3 tell of an error
	for {
		buf, n, err := readPiece(t.raw)
		if err != nil || n == 0 {
			return
		}
		_ = t.tls.SetWriteDeadline(time.Now().Add(t.idle))
		t.under.gather()
		_, err = t.tls.Write((*buf)[:n])
		if failed := t.under.flush(); err == nil {
			err = failed
		}
		pieces.Put(buf)
		if err != nil {
			return
		}
	}
}

// pieceBytes is how much is moved at a time: four records.
const pieceBytes = 4 * recordMax

// pieces is memory for bytes that are under way. An idle connection has none.
var pieces = sync.Pool{New: func() any { b := make([]byte, pieceBytes); return &b }}

// readPiece waits until there is something to read, and only then takes memory for it. No bytes: the end.
func readPiece(raw syscall.RawConn) (buf *[]byte, n int, err error) {
	var failed error
	err = raw.Read(func(fd uintptr) bool {
		buf = pieces.Get().(*[]byte)
		for {
			if n, failed = unix.Read(int(fd), *buf); failed != unix.EINTR {
				break
			}
		}
		if failed != nil || n == 0 {
			pieces.Put(buf)
			buf = nil
		}
		return failed != unix.EAGAIN
	})
	if err == nil && failed != nil {
		err = os.NewSyscallError("read", failed)
	}
	return buf, max(n, 0), err
}

// errNothing is what a client's Read says where it would have to wait. It is temporary: TLS goes on with the next Read where it was.
var errNothing net.Error = nothing{}

type nothing struct{}

func (nothing) Error() string   { return "no data is available on the connection yet" }
func (nothing) Timeout() bool   { return true }
func (nothing) Temporary() bool { return true }

// tlsSocket is the client's socket below TLS. After the handshake its Read does not wait, and its Write may gather: so that many records take one system call.
type tlsSocket struct {
	net.Conn
	raw   syscall.RawConn
	waits bool // the handshake is under way

	buf   *[]byte // holds ahead; nil: there is nothing
	ahead []byte

	mu        sync.Mutex // of writing: TLS answers changes of keys by itself
	gathering bool
	gathered  []byte
}

func (c *tlsSocket) Read(p []byte) (int, error) {
	if c.waits {
		return c.Conn.Read(p)
	}
	if len(c.ahead) == 0 {
		return 0, errNothing
	}
	n := copy(p, c.ahead)
	if c.ahead = c.ahead[n:]; len(c.ahead) == 0 {
		c.release()
	}
	return n, nil
}

// wait returns when Read has something.
func (c *tlsSocket) wait() error {
	buf, n, err := readPiece(c.raw)
	if err == nil && n == 0 {
		err = io.EOF
	}
	if err == nil {
		c.buf, c.ahead = buf, (*buf)[:n]
	}
	return err
}

func (c *tlsSocket) release() {
	if c.buf != nil {
		pieces.Put(c.buf)
		c.buf, c.ahead = nil, nil
	}
}

func (c *tlsSocket) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.gathering {
		c.gathered = append(c.gathered, p...)
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// gather keeps what is written until flush.
func (c *tlsSocket) gather() {
	c.mu.Lock()
	c.gathering = true
	c.mu.Unlock()
}

// gatheredKept is the largest buffer of records that an idle connection keeps.
const gatheredKept = 4 << 10

func (c *tlsSocket) flush() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.gathering = false
	_, err := c.Conn.Write(c.gathered)
	if c.gathered = c.gathered[:0]; cap(c.gathered) > gatheredKept {
		c.gathered = nil
	}
	return err
}
