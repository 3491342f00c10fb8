//go:build linux && !portable

package tcp

import (
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"odradek/core/security/access"
	"odradek/disk/vfs"
)

const (
	// copyStep is the chunk size for sending a file that has no descriptor.
	copyStep = 64 << 10
	// sendfileStep limits the size of one sendfile call.
	sendfileStep = 1 << 20
	// unsentMax limits the bytes that wait in a socket to be sent, but not those in flight, so a link with high latency
	// stays full. It must be at least twice the largest segment, 64 KiB: the kernel wakes the writer below half of the
	// limit, and holds a partial segment back until the writer continues.
	unsentMax = 128 << 10
	// unsentFileMax replaces unsentMax once a connection sends large ranges of files, because each refill of the socket
	// costs a poll and a goroutine. Those bytes stay in the page cache, whereas other responses are copied.
	unsentFileMax = 1 << 20
)

// poller holds the event loops of a server. There are none if connections are served as streams (stream.go).
type poller struct {
	loops       []*loop
	controlLoop *loop         // reads the controller's listeners, so that heartbeats never wait behind clients
	heavyConns  atomic.Uint64 // number of connections that have become expensive to decode
}

func (s *Server) openLoops() (err error) {
	for s.cfg.Bind == nil && len(s.loops) < runtime.GOMAXPROCS(0) {
		l, err := newLoop(s)
		if err != nil {
			return err
		}
		s.loops = append(s.loops, l)
	}
	if len(s.loops) > 0 && len(s.cfg.Controllers) > 0 {
		s.controlLoop, err = newLoop(s)
	}
	return err
}

func (s *Server) runLoops() {
	if s.controlLoop != nil {
		go s.controlLoop.run()
	}
	for _, l := range s.loops {
		go l.run()
	}
}

func (s *Server) closeLoops() {
	if s.controlLoop != nil {
		s.controlLoop.close()
	}
	for _, l := range s.loops {
		l.close()
	}
}

// inLoop is the state that the event loops keep for a connection.
type inLoop struct {
	fd         int
	decodeTime time.Duration // recent time to decode a request
	heavy      bool          // decodeTime is high; see weigh
	iteration  uint64        // loop iteration in which it was last read
	bytesRead  int           // bytes read in that iteration
	sendsFiles atomic.Bool   // the socket has the limit unsentFileMax

	// The connection's mu guards these fields.
	loop     *loop  // the loop that owns the connection, or will again
	interest uint32 // epoll event mask
	unsent   int    // bytes that waited in the socket at the time conn.full, if sendsFiles is set
}

// plain starts serving a connection without TLS.
func (s *Server) plain(l listener, nc net.Conn, p place) error {
	if len(s.loops) == 0 {
		return s.plainStream(l, nc, p)
	}
	fd, err := descriptor(nc)
	if err != nil {
		return err
	}
	s.cfg.sizeBuffers(fd)
	c, err := s.newConn(l, p, nc, access.Subject{Principal: access.Anonymous()}, polledAt(fd))
	if err != nil {
		return err
	}
	_ = nc.Close() // The connection now has its own descriptor.
	c.join(c.home())
	return nil
}

// polledSocket is the socket of a connection that an event loop reads.
type polledSocket struct{ c *conn }

func polledAt(fd int) func(*conn) socket {
	return func(c *conn) socket {
		c.fd, c.interest = fd, unix.EPOLLIN
		return polledSocket{c}
	}
}

func (p polledSocket) write(it item) (item, bool, error) {
	if c := p.c; it.n > unsentMax && c.s.cfg.SendBuffer <= 0 && !c.sendsFiles.Swap(true) {
		_ = unix.SetsockoptInt(c.fd, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, unsentFileMax) // or the old one stays
	}
	return writeSome(p.c.fd, it)
}

func (p polledSocket) awaitRoom() {
	p.c.unsent = p.unsentBytes()
	p.c.watch(p.c.interest | unix.EPOLLOUT)
}

// drained lets a slow reader count as progressing after as many bytes as with the limit unsentMax.
func (p polledSocket) drained() bool {
	unsent := p.unsentBytes()
	if p.c.unsent-unsent < unsentMax/2 {
		return false
	}
	p.c.unsent = unsent
	return true
}

func (p polledSocket) unsentBytes() (n int) {
	if p.c.sendsFiles.Load() {
		n, _ = unix.IoctlGetInt(p.c.fd, unix.SIOCOUTQNSD) // only fails for a closed socket
	}
	return n
}

func (p polledSocket) resume()     { p.c.watch(p.c.interest | unix.EPOLLIN) }
func (p polledSocket) endReading() { _ = unix.Shutdown(p.c.fd, unix.SHUT_RD) }
func (p polledSocket) end()        { _ = unix.Shutdown(p.c.fd, unix.SHUT_RDWR) }
func (p polledSocket) release()    { _ = unix.Close(p.c.fd) }

// reset dissolves the connection but keeps the descriptor, which a blocked event loop may still be using.
func (p polledSocket) reset() {
	none := unix.RawSockaddr{Family: unix.AF_UNSPEC}
	_, _, _ = unix.Syscall(unix.SYS_CONNECT, uintptr(p.c.fd), uintptr(unsafe.Pointer(&none)), unsafe.Sizeof(none))
}

// onWritable is called by the event loop when the socket can accept more data.
func (c *conn) onWritable() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watch(c.interest &^ unix.EPOLLOUT)
	c.writable()
}

// sizeBuffers applies the configured socket buffer sizes. It ignores errors, because the socket also works with its
// default buffers.
func (cfg *Config) sizeBuffers(fd int) {
	if cfg.ReceiveBuffer > 0 {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, cfg.ReceiveBuffer)
	}
	if cfg.SendBuffer > 0 {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUF, cfg.SendBuffer)
	} else {
		_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, unsentMax)
	}
}

func (cfg *Config) sizeStreamBuffers(nc net.Conn) { controlSocket(nc, cfg.sizeBuffers) }

// descriptor duplicates the socket's file descriptor. The original is registered with the Go runtime's poller, which
// would wake up for all of the event loop's traffic.
func descriptor(nc net.Conn) (int, error) {
	sc, ok := nc.(syscall.Conn)
	if !ok {
		return 0, fmt.Errorf("a connection of type %T has no file descriptor", nc)
	}
	raw, err := sc.SyscallConn()
	if err != nil {
		return 0, err
	}
	var fd int
	var failed error
	if err := raw.Control(func(theirs uintptr) { fd, failed = unix.FcntlInt(theirs, unix.F_DUPFD_CLOEXEC, 0) }); err != nil {
		return 0, err
	}
	return fd, os.NewSyscallError("fcntl", failed)
}

// readable is called by an event loop when data has arrived or the peer has disconnected. It reports whether that loop
// should handle the event. It should not if the connection has moved to another loop since the poll. Nor should it
// while run owns the connection, in which case readable also keeps epoll from reporting the event repeatedly.
func (c *conn) readable(by *loop, ready uint32) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.loop != by {
		return false
	}
	if !c.away {
		return true
	}
	if ready&(unix.EPOLLHUP|unix.EPOLLERR) != 0 { // epoll reports these events regardless of the mask.
		c.closeLocked(fault{})
		if c.users > 0 {
			_ = c.loop.control(unix.EPOLL_CTL_DEL, c, 0)
		}
		return false
	}
	c.watch(c.interest &^ unix.EPOLLIN)
	return false
}

// watch sets the connection's epoll event mask. The caller holds mu.
func (c *conn) watch(interest uint32) {
	if interest != c.interest && !c.closed {
		c.interest = interest
		_ = c.loop.control(unix.EPOLL_CTL_MOD, c, interest)
	}
}

// writeSome writes the item until it is complete or the socket is full, and returns the remainder.
func writeSome(fd int, it item) (rest item, full bool, err error) {
	for len(it.b) > 0 || it.n > 0 {
		var n int
		if it.n > 0 && len(it.b) == 0 {
			_, err = writeFile(fd, &it)
		} else {
			if it.more {
				n, err = unix.SendmsgN(fd, it.b, nil, nil, unix.MSG_NOSIGNAL|unix.MSG_MORE)
			} else {
				n, err = writeNow(fd, it.b)
			}
			if n > 0 {
				it.b = it.b[n:]
			}
		}
		switch {
		case err == unix.EINTR:
		case err == unix.EAGAIN:
			return it, true, nil
		case err != nil:
			return it, false, err
		}
	}
	it.b = nil
	return it, false, nil
}

// writeFile sends part of a file. If the file has a descriptor, it uses sendfile with an explicit offset, because
// writers and other readers share the descriptor. Otherwise it copies through memory.
func writeFile(fd int, it *item) (int, error) {
	file, stored := vfs.Stored(it.pin.File(), it.off, min(it.n, sendfileStep))
	if stored == 0 {
		if handled, err := writeTail(fd, it); handled {
			return 0, err
		}
	} else if src, ok := file.Hold(); ok {
		off := it.off
		n, err := unix.Sendfile(fd, int(src), &off, int(stored))
		file.Drop()
		if err != nil {
			return 0, err
		}
		if n <= 0 {
			return 0, errShort
		}
		it.sent.kernel.Add(int64(n))
		it.off += int64(n)
		it.n -= int64(n)
		return n, nil
	}
	it.b = make([]byte, min(it.n, copyStep))
	n, err := it.pin.File().ReadAt(it.b, it.off)
	if n < len(it.b) {
		if err == nil || err == io.EOF {
			err = errShort
		}
		return 0, err
	}
	it.sent.large.Add(int64(n))
	it.off += int64(n)
	it.n -= int64(n)
	return n, nil
}

func (p polledSocket) peerClosed() bool {
	if !hungUp(p.c.fd) {
		return false
	}
	unread, _ := unix.IoctlGetInt(p.c.fd, unix.SIOCINQ)
	return unread == 0
}
