package slowdisk

import (
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// supervisor intercepts system calls of child processes.
type supervisor struct {
	listener int
	starts   chan func()
	closed   atomic.Bool
	workers  sync.WaitGroup
}

// call is the kernel's struct seccomp_notif.
type call struct {
	id        uint64
	thread, _ uint32
	number, _ uint32
	_         uint64
	args      [6]uint64
}

// response is the kernel's struct seccomp_notif_resp.
type response struct {
	id, _  uint64
	result int32 // a negated errno
	flags  uint32
}

func (s *supervisor) open(numbers []uint32) error {
	s.starts = make(chan func())
	installed := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so that the filtered thread ends with this goroutine
		installed <- s.install(numbers)
		for start := range s.starts {
			start()
		}
	}()
	if err := <-installed; err != nil {
		close(s.starts)
		return fmt.Errorf("cannot add disk latency, which needs the seccomp notifications of Linux 5.5: %w", err)
	}
	return nil
}

// Start calls start. The processes that it creates use the disk.
func (s *supervisor) Start(start func() error) error {
	done := make(chan error)
	s.starts <- func() { done <- start() }
	return <-done
}

// Close releases the disk. Stop its processes first.
func (s *supervisor) Close() {
	s.closed.Store(true)
	close(s.starts)
	s.workers.Wait()
	_ = unix.Close(s.listener)
}

func (s *supervisor) install(numbers []uint32) error {
	filter := []unix.SockFilter{{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}} // the number of the system call
	for i, number := range numbers {
		filter = append(filter,
			unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: number, Jt: uint8(len(numbers) - i)})
	}
	filter = append(filter, unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
		unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF})
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER,
		unix.SECCOMP_FILTER_FLAG_NEW_LISTENER|unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return errno
	}
	s.listener = int(fd)
	return nil
}

// receive passes each intercepted call to handle. It ends with Close.
func (s *supervisor) receive(handle func(call)) {
	for !s.closed.Load() {
		ready := []unix.PollFd{{Fd: int32(s.listener), Events: unix.POLLIN}}
		if _, err := unix.Poll(ready, 100); err != nil || ready[0].Revents&unix.POLLIN == 0 {
			continue
		}
		var c call
		_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(s.listener), unix.SECCOMP_IOCTL_NOTIF_RECV,
			uintptr(unsafe.Pointer(&c)))
		if errno == 0 { // otherwise, a signal has interrupted the caller
			handle(c)
		}
	}
}

// resume lets the kernel execute a call.
func (s *supervisor) resume(c *call) {
	s.respond(response{id: c.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE})
}

// respond fails only if the caller no longer waits.
func (s *supervisor) respond(r response) {
	_, _, _ = unix.Syscall(unix.SYS_IOCTL, uintptr(s.listener), unix.SECCOMP_IOCTL_NOTIF_SEND,
		uintptr(unsafe.Pointer(&r)))
}
