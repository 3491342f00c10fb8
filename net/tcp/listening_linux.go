//go:build linux && !portable

package tcp

import (
	"errors"
	"math"
	"net"
	"os"

	"golang.org/x/sys/unix"
)

// stopListening makes the kernel refuse connections, but keeps the socket.
func stopListening(l net.Listener) {
	// After a failure, the server still resets each connection.
	_ = controlListener(l, func(fd int) error { return unix.Shutdown(fd, unix.SHUT_RD) })
}

// isNotListening reports whether an error of Accept results from stopListening.
func isNotListening(err error) bool { return errors.Is(err, unix.EINVAL) }

func listenAgain(l net.Listener) error {
	return controlListener(l, func(fd int) error {
		address, err := unix.Getsockname(fd)
		if err != nil {
			return os.NewSyscallError("getsockname", err)
		}
		switch bound := l.Addr().(*net.TCPAddr); a := address.(type) { // a failed bind clears the socket's address
		case *unix.SockaddrInet4:
			a.Addr, a.Port = [4]byte(bound.IP.To4()), bound.Port
		case *unix.SockaddrInet6:
			a.Addr, a.Port = [16]byte(bound.IP.To16()), bound.Port
		}
		// The kernel has released the port only if it had chosen it. EINVAL means that the socket is still bound.
		if err := unix.Bind(fd, address); err != nil && !errors.Is(err, unix.EINVAL) {
			return os.NewSyscallError("bind", err)
		}
		return os.NewSyscallError("listen", unix.Listen(fd, math.MaxInt32)) // net.core.somaxconn limits the backlog
	})
}

func controlListener(l net.Listener, do func(fd int) error) error {
	t, ok := l.(*net.TCPListener)
	if !ok {
		return errors.ErrUnsupported
	}
	raw, err := t.SyscallConn()
	if err != nil {
		return err
	}
	closed := raw.Control(func(fd uintptr) { err = do(int(fd)) })
	return errors.Join(closed, err)
}
