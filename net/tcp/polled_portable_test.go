//go:build !linux || portable

package tcp

import "syscall"

const sendsFiles = false

func descriptorOf(c *conn) (fd int) {
	raw, _ := c.socket.(*streamSocket).rawConn.(syscall.Conn).SyscallConn()
	_ = raw.Control(func(its uintptr) { fd = int(its) })
	return fd
}

func watchesForRequests(*Server) bool { return true } // A stream's goroutine is always reading.
