// Package slowdisk adds latency to the disk operations of child processes, and counts them. It uses seccomp
// notifications, so it needs no privileges and works for any broker.
//
// It cannot delay page faults of mapped files, or reads of directories and inodes.
package slowdisk

import (
	"encoding/binary"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// queueDepth is the number of operations that the disk serves at a time.
const queueDepth = 32

var delayedCalls = []uint32{unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_SYNCFS, unix.SYS_IO_SUBMIT, unix.SYS_PREAD64,
	unix.SYS_SENDFILE}

// Disk delays syncs, submissions of asynchronous I/O, and reads of data that is not in the page cache.
// It is safe for concurrent use.
type Disk struct {
	Syncs, ColdReads atomic.Int64
	FileSystemSyncs  atomic.Int64 // the calls of syncfs among Syncs

	supervisor
}

// New returns a disk with a latency.
func New(latency time.Duration) (*Disk, error) {
	d := new(Disk)
	if err := d.open(delayedCalls); err != nil {
		return nil, err
	}
	calls := make(chan call, 4096)
	d.workers.Go(func() { d.queue(calls) })
	for range queueDepth {
		d.workers.Go(func() {
			for c := range calls {
				time.Sleep(latency)
				d.resume(&c)
			}
		})
	}
	return d, nil
}

// queue passes on the calls that reach the disk, and resumes the others. It ends with Close.
func (d *Disk) queue(calls chan<- call) {
	defer close(calls)
	d.receive(func(c call) {
		switch {
		case c.number != unix.SYS_PREAD64 && c.number != unix.SYS_SENDFILE:
			d.Syncs.Add(1)
			if c.number == unix.SYS_SYNCFS {
				d.FileSystemSyncs.Add(1)
			}
			calls <- c
		case c.readsCachedData():
			d.resume(&c)
		default:
			d.ColdReads.Add(1)
			calls <- c
		}
	})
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
