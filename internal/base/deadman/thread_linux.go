//go:build linux && !portable

package deadman

import (
	"net/netip"
	"runtime"
	"sync/atomic"
	"syscall"
	"unsafe"
)

// The code between entersyscallblock and exitsyscall must not allocate, grow the stack, store a pointer or call the
// race detector. Go keeps both names linkable: see go.dev/issue/67401.

//go:linkname entersyscallblock runtime.entersyscallblock
func entersyscallblock()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()

const (
	// unfedTicks is the number of intervals without Feed after which the runtime counts as stopped.
	unfedTicks = 5
	// lastGap is the number of consecutive unused descriptors that ends the search for sockets.
	lastGap = 1 << 16
)

// sockaddr holds a struct sockaddr_in or sockaddr_in6.
type sockaddr struct {
	family uint16
	port   [2]byte
	ip4    [4]byte
	ip6    [16]byte
	_      uint32
}

// listener is a listening address. Its ip is empty for a wildcard address.
type listener struct {
	port uint16
	ip   []byte
}

func start(s *shared, addresses []netip.AddrPort) {
	listeners := make([]listener, len(addresses))
	for i, a := range addresses {
		listeners[i].port = a.Port()
		if ip := a.Addr().Unmap(); !ip.IsUnspecified() {
			listeners[i].ip = ip.AsSlice()
		}
	}
	go func() {
		runOutsideRuntime(s, listeners)
		runtime.KeepAlive(s)
		runtime.KeepAlive(listeners)
	}()
}

//go:norace
//go:noinline
func runOutsideRuntime(s *shared, listeners []listener) {
	entersyscallblock()
	watch(s, listeners)
	exitsyscall()
}

// watch counts its own ticks instead of time, so that a paused process does not trigger it. It fires once per stop.
//
//go:nosplit
//go:norace
//go:noinline
func watch(s *shared, listeners []listener) {
	var steps, feeds, idle, unfed, firedAtFeeds int64
	for limit := load(&s.limitTicks); limit != 0; limit = load(&s.limitTicks) {
		idle, unfed = idle+1, unfed+1
		if n := load(s.steps); n != steps {
			steps, idle = n, 0
		}
		if n := load(&s.feeds); n != feeds {
			feeds, unfed = n, 0
		}
		if idle >= limit && unfed >= unfedTicks && feeds != firedAtFeeds {
			firedAtFeeds = feeds
			disconnect(s, feeds, listeners)
			disconnect(s, feeds, listeners) // for clients that reconnected before their listener was suspended
		}
		if !sleep() {
			return
		}
	}
}

// load replaces Load, which calls the race detector. An aligned read is atomic on the supported platforms.
//
//go:nosplit
//go:norace
//go:noinline
func load(n *atomic.Int64) int64 { return *(*int64)(unsafe.Pointer(n)) }

//go:nosplit
//go:norace
func sleep() (ok bool) {
	left := syscall.Timespec{Nsec: int64(Interval)}
	errno := syscall.EINTR
	for errno == syscall.EINTR {
		_, _, errno = syscall.RawSyscall(syscall.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&left)),
			uintptr(unsafe.Pointer(&left)), 0)
	}
	return errno == 0
}

// disconnect dissolves each socket that has a listener's address, but keeps its descriptor. It leaves them alone once
// goroutines run again, because those can reuse descriptors.
//
//go:nosplit
//go:norace
func disconnect(s *shared, feeds int64, listeners []listener) {
	for fd, lastUsed := uintptr(0), uintptr(0); fd-lastUsed < lastGap; fd++ {
		var address sockaddr
		size := uint32(unsafe.Sizeof(address))
		_, _, errno := syscall.RawSyscall(syscall.SYS_GETSOCKNAME, fd, uintptr(unsafe.Pointer(&address)),
			uintptr(unsafe.Pointer(&size)))
		if errno != syscall.EBADF {
			lastUsed = fd
		}
		for i := range listeners {
			if listeners[i].matches(&address) && load(&s.feeds) == feeds {
				address.family = syscall.AF_UNSPEC
				_, _, _ = syscall.RawSyscall(syscall.SYS_CONNECT, fd, uintptr(unsafe.Pointer(&address)), uintptr(size))
			}
		}
	}
}

//go:nosplit
//go:norace
func (l *listener) matches(a *sockaddr) bool {
	var ip []byte
	switch a.family {
	case syscall.AF_INET:
		ip = a.ip4[:]
	case syscall.AF_INET6:
		ip = a.ip6[:]
	default:
		return false
	}
	for i := range l.ip {
		if len(ip) != len(l.ip) || ip[i] != l.ip[i] {
			return false
		}
	}
	return uint16(a.port[0])<<8|uint16(a.port[1]) == l.port
}
