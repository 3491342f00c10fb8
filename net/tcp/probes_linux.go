//go:build linux && !portable

package tcp

import (
	"net"

	"golang.org/x/sys/unix"

	"odradek/disk/vfs"
)

// readPageCache fills p from the page cache. It returns false if the read, or opening the file, could block.
func readPageCache(file vfs.File, p []byte, off int64) bool {
	var fd uintptr
	var ok bool
	if cached, reopens := file.(interface{ HoldIfOpen() (uintptr, bool) }); reopens {
		fd, ok = cached.HoldIfOpen()
	} else {
		fd, ok = file.Hold()
	}
	if !ok {
		return false
	}
	defer file.Drop()
	n, _ := unix.Preadv2(int(fd), [][]byte{p}, off, unix.RWF_NOWAIT)
	return n == len(p)
}

// hungUp reports whether the peer has closed its side of a socket, even if unread data precedes the end.
func hungUp(fd int) bool {
	n, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
	return n > 0
}

// peerClosed is hungUp for a net.Conn.
func peerClosed(nc net.Conn) (closed bool) {
	controlSocket(nc, func(fd int) { closed = hungUp(fd) })
	return closed
}

// controlSocket calls use if nc is an open TCP connection.
func controlSocket(nc net.Conn, use func(fd int)) {
	if t, ok := nc.(*net.TCPConn); ok {
		if raw, err := t.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { use(int(fd)) })
		}
	}
}
