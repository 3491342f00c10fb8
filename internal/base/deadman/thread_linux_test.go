//go:build linux && !portable

package deadman

import (
	"errors"
	"net"
	"net/netip"
	"runtime"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// connect returns a listener's address, and the descriptor of a client whose connection it has accepted.
func connect(t *testing.T, address string) (netip.AddrPort, int32) {
	t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	client, err := net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr))
	if err != nil {
		t.Fatal(err)
	}
	server, acceptErr := l.Accept()
	file, err := client.File()
	if err := errors.Join(acceptErr, err); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = errors.Join(l.Close(), client.Close(), server.Close(), file.Close()) })
	return l.Addr().(*net.TCPAddr).AddrPort(), int32(file.Fd())
}

// ends waits for the end of a connection. Like a page fault, it cannot be preempted.
//
//go:nosplit
//go:norace
//go:noinline
func ends(fd int32, seconds int64) bool {
	poll, left := unix.PollFd{Fd: fd, Events: unix.POLLIN}, syscall.Timespec{Sec: seconds}
	for errno := syscall.EINTR; errno == syscall.EINTR; {
		_, _, errno = syscall.RawSyscall6(syscall.SYS_PPOLL, uintptr(unsafe.Pointer(&poll)), 1,
			uintptr(unsafe.Pointer(&left)), 0, 0, 0)
	}
	return poll.Revents != 0
}

func TestSwitchFiresWhileACollectionStopsTheRuntime(t *testing.T) {
	guarded, client := connect(t, "127.0.0.1:0")
	_, otherPort := connect(t, "127.0.0.1:0")
	_, otherIP := connect(t, netip.AddrPortFrom(netip.MustParseAddr("127.0.0.2"), guarded.Port()).String())
	var limit, rounds atomic.Int64
	limit.Store(int64(time.Hour))
	go func() {
		s := Switch{Steps: new(atomic.Int64)}
		defer s.Stop()
		for ; t.Context().Err() == nil; rounds.Add(1) {
			s.Feed([]netip.AddrPort{guarded}, time.Duration(limit.Load()))
			runtime.GC()
		}
	}()
	awaitFeeds := func() {
		for end := rounds.Load() + 10; rounds.Load() < end; {
			runtime.Gosched()
		}
	}
	awaitFeeds()
	if ends(client, 1) {
		t.Fatal("the switch has fired before its limit")
	}
	limit.Store(int64(Interval))
	awaitFeeds()
	if !ends(client, 60) {
		t.Fatal("the client is still connected")
	}
	if _, err := net.Dial("tcp", guarded.String()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a dial returned %v, want a refused connection", err)
	}
	if ends(otherPort, 1) || ends(otherIP, 0) {
		t.Error("the switch has reset a connection of another listener")
	}
}
