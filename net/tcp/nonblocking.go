//go:build linux && !portable

package tcp

import (
	"net"
	"unsafe"

	"golang.org/x/sys/unix"
)

// These system calls never sleep, so they bypass Go's scheduler. It would otherwise wake its monitor thread, and move
// its work to another thread after 20 µs, which a write to a socket often takes. Use them only for nonblocking
// sockets, and never with memory that maps a file.

func readNow(fd int, b []byte) (int, error) {
	return result(unix.RawSyscall(unix.SYS_READ, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(b))),
		uintptr(len(b))))
}

func writeNow(fd int, b []byte) (int, error) {
	return result(unix.RawSyscall(unix.SYS_WRITE, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(b))),
		uintptr(len(b))))
}

func pollNow(epoll int, events []unix.EpollEvent) (int, error) {
	return result(unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(epoll), uintptr(unsafe.Pointer(&events[0])),
		uintptr(len(events)), 0, 0, 0))
}

func result(n, _ uintptr, errno unix.Errno) (int, error) {
	if errno != 0 {
		return -1, errno
	}
	return int(n), nil
}

// tryWrite writes what a plain TCP connection takes without waiting. It leaves errors to the next Write.
func tryWrite(nc net.Conn, b []byte) (n int) {
	controlSocket(nc, func(fd int) { n, _ = writeNow(fd, b) })
	return max(n, 0)
}
