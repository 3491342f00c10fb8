//go:build linux && !portable

package osfs

import (
	"errors"
	"os"
	"runtime"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"odradek/disk/vfs"
)

// Several files are synced by the kernel's asynchronous I/O (io_submit with IOCB_CMD_FDSYNC, Linux 4.18): one call for all of them, and no thread that is blocked in
// fdatasync. Each such thread keeps Go's scheduler busy, which takes its processor away and gives it back; with 4 files that was a third of the process's time in a
// round, and with 16 it held up other goroutines for milliseconds. Where the system has no such call or forbids it, goroutines call fdatasync.

// aioFiles is how many files are synced at a time: with more, small syncs of others wait behind them, such as the metadata log's.
const aioFiles = 16

// aio keeps the contexts that no call is using.
type aio struct {
	mu     sync.Mutex
	free   []*aioContext
	never  bool // the system does not do it
	report func(cause error)
}

// OnAIOUnavailable sets a function that is called once if the system rejects asynchronous I/O. Call it before the first
// write. The function must not use the file system.
func (f *FS) OnAIOUnavailable(report func(cause error)) { f.aio.report = report }

// disable stops the creation of contexts. The caller holds mu.
func (a *aio) disable(cause error) {
	if !a.never && a.report != nil {
		a.report(cause)
	}
	a.never = true
}

// aioContext is a queue of the kernel's, used by one goroutine at a time.
type aioContext struct {
	id     uintptr
	bell   *os.File // an eventfd: readable when something has ended; to wait for it keeps no thread
	cbs    [aioFiles]iocb
	list   [aioFiles]*iocb
	events [aioFiles]ioEvent

	poller    syscall.RawConn    // of bell
	poll      func(uintptr) bool // pollEvents, bound once so that a wait allocates nothing
	completed int                // results that pollEvents has stored in events
}

// iocb and ioEvent are struct iocb and struct io_event of linux/aio_abi.h, on little-endian machines.
type iocb struct {
	data     uint64
	key      uint32
	rwFlags  uint32
	opcode   uint16
	priority int16
	fd       uint32
	buf      uint64
	bytes    uint64
	offset   int64
	reserved uint64
	flags    uint32
	bell     uint32
}

type ioEvent struct {
	data uint64
	obj  uint64
	res  int64
	res2 int64
}

const (
	iocbFDSync = 3 // IOCB_CMD_FDSYNC
	iocbBell   = 1 // IOCB_FLAG_RESFD
)

// SyncFiles is fdatasync of each file, at a time. None is tried again.
func (f *FS) SyncFiles(files []vfs.File) []error {
	errs := make([]error, len(files))
	for from := 0; from < len(files); from += aioFiles {
		to := min(from+aioFiles, len(files))
		begun := f.aio.sync(files[from:to], errs[from:to])
		syncBeside(files[from+begun:to], errs[from+begun:to])
	}
	return errs
}

// sync has the kernel sync files and waits until it has. It returns how many of them, from the first on, the kernel took; nothing was done for the others.
func (a *aio) sync(files []vfs.File, errs []error) int {
	c := a.take()
	if c == nil {
		return 0
	}
	begun, err := c.submit(files)
	a.rejected(err)
	for ended := 0; ended < begun; {
		ended += c.collect(files, errs, begun-ended)
	}
	a.put(c)
	return begun
}

// rejected stops the use of asynchronous I/O if the error of a submission shows that the system does not allow it.
func (a *aio) rejected(err error) {
	if errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EINVAL) || errors.Is(err, unix.EPERM) {
		a.mu.Lock()
		a.disable(os.NewSyscallError("io_submit", err))
		a.mu.Unlock()
	}
}

// put takes back a context that has no operation in progress.
func (a *aio) put(c *aioContext) {
	a.mu.Lock()
	a.free = append(a.free, c)
	a.mu.Unlock()
}

// take returns a context; nil if there can be none.
func (a *aio) take() *aioContext {
	a.mu.Lock()
	defer a.mu.Unlock()
	if n := len(a.free); n > 0 {
		c := a.free[n-1]
		a.free = a.free[:n-1]
		return c
	}
	if a.never {
		return nil
	}
	c, err := newAIOContext()
	if err != nil {
		a.disable(err)
		return nil
	}
	return c
}

func newAIOContext() (*aioContext, error) {
	c := new(aioContext)
	if _, _, errno := unix.Syscall(unix.SYS_IO_SETUP, aioFiles, uintptr(unsafe.Pointer(&c.id)), 0); errno != 0 {
		return nil, os.NewSyscallError("io_setup", errno)
	}
	fd, err := unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	if err != nil {
		_, _, _ = unix.Syscall(unix.SYS_IO_DESTROY, c.id, 0, 0)
		return nil, os.NewSyscallError("eventfd", err)
	}
	c.bell = os.NewFile(uintptr(fd), "eventfd")
	c.poller, _ = c.bell.SyscallConn() // fails only for a nil file
	c.poll = c.pollEvents
	runtime.AddCleanup(c, func(id uintptr) { _, _, _ = unix.Syscall(unix.SYS_IO_DESTROY, id, 0, 0) }, c.id)
	for i := range c.cbs {
		c.cbs[i] = iocb{data: uint64(i), opcode: iocbFDSync, flags: iocbBell, bell: uint32(fd)}
		c.list[i] = &c.cbs[i]
	}
	return c, nil
}

// submit returns how many files the kernel has begun with, from the first on.
func (c *aioContext) submit(files []vfs.File) (int, error) {
	for i, f := range files {
		c.cbs[i].fd = uint32(f.(*File).fd)
	}
	n, _, errno := unix.Syscall(unix.SYS_IO_SUBMIT, c.id, uintptr(len(files)), uintptr(unsafe.Pointer(&c.list)))
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}

// collect waits until some of the remaining files are synced, and returns their number.
func (c *aioContext) collect(files []vfs.File, errs []error, left int) int {
	n := c.await(left)
	for _, e := range c.events[:n] {
		errs[e.data] = e.failure(files)
	}
	return n
}

// await waits for the eventfd, and returns the number of results that it has stored in events, at most left.
func (c *aioContext) await(left int) int {
	// Go's poller is edge-triggered and wakes for every completion, so the eventfd's counter is never read.
	if c.poller.Read(c.poll) == nil && c.completed > 0 {
		return c.completed
	}
	// The poller or the call has failed, so wait in the kernel.
	n, err := retry(func() (int, error) {
		n, _, errno := unix.Syscall6(unix.SYS_IO_GETEVENTS, c.id, 1, uintptr(left),
			uintptr(unsafe.Pointer(&c.events)), 0, 0)
		if errno != 0 {
			return 0, errno
		}
		return int(n), nil
	})
	if err != nil {
		panic("invariant: cannot collect the results of submitted disk operations from the kernel: " + err.Error())
	}
	return n
}

// pollEvents stores the available results without waiting. It returns false if there are none yet.
func (c *aioContext) pollEvents(uintptr) bool {
	var noWait unix.Timespec
	n, _, _ := unix.RawSyscall6(unix.SYS_IO_GETEVENTS, c.id, 0, aioFiles, uintptr(unsafe.Pointer(&c.events)),
		uintptr(unsafe.Pointer(&noWait)), 0)
	c.completed = int(n) // -1 after an error
	return c.completed != 0
}

// failure is what SyncData of the file would have returned.
func (e *ioEvent) failure(files []vfs.File) error {
	if e.res >= 0 {
		return nil
	}
	return failed("fdatasync", files[e.data].(*File).path, unix.Errno(-e.res))
}
