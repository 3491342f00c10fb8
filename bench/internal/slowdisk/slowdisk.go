// Package slowdisk adds latency to the disk operations of child processes, and counts them. It uses seccomp
// notifications, so it needs no privileges and works for any broker.
//
// It delays syncs, submissions of asynchronous I/O, and reads of data that is not in the page cache. It cannot delay
// page faults of mapped files, or reads of directories and inodes.
package slowdisk

import (
	"encoding/binary"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// queueDepth is the number of operations that the disk serves at a time.
const queueDepth = 32

var delayedCalls = []uint32{unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_SYNCFS, unix.SYS_IO_SUBMIT, unix.SYS_PREAD64,
	unix.SYS_SENDFILE}

// Disk is safe for concurrent use.
type Disk struct {
	Syncs, ColdReads atomic.Int64

	latency  time.Duration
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
	id, _    uint64
	_, flags uint32
}

// New returns a disk with a latency.
func New(latency time.Duration) (*Disk, error) {
	d := &Disk{latency: latency, starts: make(chan func())}
	installed := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so that the filtered thread ends with this goroutine
		installed <- d.install()
		for start := range d.starts {
			start()
		}
	}()
	if err := <-installed; err != nil {
		close(d.starts)
		return nil, fmt.Errorf("cannot add disk latency, which needs the seccomp notifications of Linux 5.5: %w", err)
	}
	calls := make(chan call, 4096)
	d.workers.Go(func() { d.receive(calls) })
	for range queueDepth {
		d.workers.Go(func() {
			for c := range calls {
				time.Sleep(d.latency)
				d.resume(&c)
			}
		})
	}
	return d, nil
}

// Start calls start. The processes that it creates use the disk.
func (d *Disk) Start(start func() error) error {
	done := make(chan error)
	d.starts <- func() { done <- start() }
	return <-done
}

// Close releases the disk. Stop its processes first.
func (d *Disk) Close() {
	d.closed.Store(true)
	close(d.starts)
	d.workers.Wait()
	_ = unix.Close(d.listener)
}

func (d *Disk) install() error {
	filter := []unix.SockFilter{{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}} // the number of the system call
	for i, number := range delayedCalls {
		filter = append(filter,
			unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: number, Jt: uint8(len(delayedCalls) - i)})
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
	d.listener = int(fd)
	return nil
}

// receive queues the calls that reach the disk, and resumes the others. It ends with Close.
func (d *Disk) receive(calls chan<- call) {
	defer close(calls)
	for !d.closed.Load() {
		ready := []unix.PollFd{{Fd: int32(d.listener), Events: unix.POLLIN}}
		if _, err := unix.Poll(ready, 100); err != nil || ready[0].Revents&unix.POLLIN == 0 {
			continue
		}
		var c call
		_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(d.listener), unix.SECCOMP_IOCTL_NOTIF_RECV,
			uintptr(unsafe.Pointer(&c)))
		switch {
		case errno != 0: // a signal has interrupted the caller
		case c.number != unix.SYS_PREAD64 && c.number != unix.SYS_SENDFILE:
			d.Syncs.Add(1)
			calls <- c
		case c.readsCachedData():
			d.resume(&c)
		default:
			d.ColdReads.Add(1)
			calls <- c
		}
	}
}

// resume lets the kernel execute a call. That fails only if the caller no longer waits.
func (d *Disk) resume(c *call) {
	r := response{id: c.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
	_, _, _ = unix.Syscall(unix.SYS_IOCTL, uintptr(d.listener), unix.SECCOMP_IOCTL_NOTIF_SEND,
		uintptr(unsafe.Pointer(&r)))
}

// readsCachedData reports whether a read needs only the page cache. Before Linux 6.5, no read of a file counts as such.
func (c *call) readsCachedData() bool {
	fd, offset, length := c.args[0], c.args[3], c.args[2]
	if c.number == unix.SYS_SENDFILE {
		var word [8]byte
		_, _ = unix.ProcessVMReadv(int(c.thread), []unix.Iovec{{Base: &word[0], Len: 8}},
			[]unix.RemoteIovec{{Base: uintptr(c.args[2]), Len: 8}}, 0) // without an offset, examine the file's start
		fd, offset, length = c.args[1], binary.NativeEndian.Uint64(word[:]), c.args[3]
	}
	file, err := unix.Open(fmt.Sprintf("/proc/%d/fd/%d", c.thread, fd), unix.O_RDONLY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer unix.Close(file)
	var stat unix.Stat_t
	if unix.Fstat(file, &stat) != nil || offset >= uint64(stat.Size) {
		return true
	}
	span := unix.CachestatRange{Off: offset, Len: min(length, uint64(stat.Size)-offset)}
	var pages unix.Cachestat_t
	return unix.Cachestat(uint(file), &span, &pages, 0) == nil && pages.Cache*uint64(unix.Getpagesize()) >= span.Len
}
