//go:build linux && !portable

package osfs

import (
	"errors"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

const iocbWrite = 1 // IOCB_CMD_PWRITE

// minAsyncWrite is the size in bytes from which a write uses asynchronous I/O. A smaller one means that few requests
// are waiting. The blocked thread then delays no other work, and it resumes sooner than a goroutine in the poller.
const minAsyncWrite = 32 << 10

// WriteDurable implements vfs.DurableWriter with asynchronous I/O and RWF_DSYNC. It requires direct I/O, because the
// kernel executes a buffered write in the calling thread, and a file system that is known to honor the flag.
func (f *File) WriteDurable(b []byte, at int64) error {
	if !f.syncedWrites || len(b) < minAsyncWrite {
		return errors.ErrUnsupported
	}
	c := f.aio.take()
	if c == nil {
		return errors.ErrUnsupported
	}
	defer f.aio.put(c)
	sync := c.cbs[0]
	defer func() { c.cbs[0] = sync }()
	cb := &c.cbs[0]
	cb.opcode, cb.rwFlags, cb.fd = iocbWrite, unix.RWF_DSYNC, uint32(f.fd)
	cb.buf, cb.bytes, cb.offset = uint64(uintptr(unsafe.Pointer(unsafe.SliceData(b)))), uint64(len(b)), at
	defer runtime.KeepAlive(b)
	n, _, errno := unix.Syscall(unix.SYS_IO_SUBMIT, c.id, 1, uintptr(unsafe.Pointer(&c.list)))
	if errno != 0 || n != 1 {
		f.aio.rejected(errno)
		return errors.ErrUnsupported // the kernel has not attempted the write
	}
	c.await(1)
	switch result := c.events[0].res; {
	case result == int64(len(b)):
		return nil
	case result >= 0 || unix.Errno(-result) == unix.EINTR:
		return errors.ErrUnsupported // the caller writes everything again, and gets the cause of a short write
	default:
		return failed("write", f.path, unix.Errno(-result))
	}
}
