//go:build !linux || portable

package tcp

import "syscall"

const (
	sendsFiles   = false
	securedFiles = 1
)

func descriptorOf(c *conn) (fd int) {
	raw, _ := c.socket.(*streamSocket).under.(syscall.Conn).SyscallConn()
	_ = raw.Control(func(its uintptr) { fd = int(its) })
	return fd
}

func watchesForRequests(*Server) bool { return true } // A stream's goroutine is always reading.
