package clouddisk

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

const (
	diskBytes     = 32 << 30 // only blocks in use take memory
	transferBytes = 1 << 20
)

// These values are from linux/fuse.h, protocol version 7.28.
const (
	opForget, opGetattr, opOpen, opRead, opWrite, opStatfs, opRelease = 2, 3, 14, 15, 16, 17, 18
	opFsync, opInit, opInterrupt, opBatchForget, opFallocate          = 20, 26, 36, 42, 43

	requestHeader, writeHeader, responseHeader = 40, 40, 16
	initBigWrites, initMaxPages, openDirectIO  = 1 << 5, 1 << 22, 1
)

var order = binary.NativeEndian

// slowFile is a FUSE file system whose root is a regular file. It serves one request at a time.
type slowFile struct {
	device, memory int // file descriptors
	bandwidth      throttle
	readBuffer     []byte
}

func mountFile(path string) (_ *slowFile, err error) {
	f := &slowFile{readBuffer: make([]byte, transferBytes)}
	if f.memory, err = unix.MemfdCreate("cloud-disk", unix.MFD_CLOEXEC); err == nil {
		err = unix.Ftruncate(f.memory, diskBytes)
	}
	if err == nil {
		f.device, err = unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	}
	if err == nil {
		options := fmt.Sprintf("fd=%d,rootmode=%o,user_id=0,group_id=0,allow_other", f.device, unix.S_IFREG)
		err = unix.Mount("cloud-disk", path, "fuse", unix.MS_NOSUID|unix.MS_NODEV, options)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot mount a FUSE file at %s: %w", path, err)
	}
	return f, nil
}

// serve returns when the kernel has released the file system.
func (f *slowFile) serve() error {
	request, header := make([]byte, transferBytes+4096), make([]byte, responseHeader)
	for {
		n, err := unix.Read(f.device, request)
		switch err {
		case nil:
		case unix.EINTR, unix.ENOENT:
			continue
		case unix.ENODEV:
			return nil
		default:
			return fmt.Errorf("cannot read a FUSE request: %w", err)
		}
		op := order.Uint32(request[4:])
		if op == opForget || op == opBatchForget || op == opInterrupt { // these have no response
			continue
		}
		body, err := f.handle(op, request[requestHeader:n])
		errno, failed := errors.AsType[unix.Errno](err)
		if failed {
			body = nil
		}
		order.PutUint32(header, uint32(responseHeader+len(body)))
		order.PutUint32(header[4:], -uint32(errno))
		copy(header[8:], request[8:16]) // the request's ID
		if _, err := unix.Writev(f.device, [][]byte{header, body}); err != nil && err != unix.ENOENT {
			return fmt.Errorf("cannot write a FUSE response: %w", err)
		}
	}
}

func (f *slowFile) handle(op uint32, in []byte) ([]byte, error) {
	offset := func() int64 { return int64(order.Uint64(in[8:])) }
	switch op {
	case opInit:
		return encode(initResponse{Major: 7, Minor: 28, Flags: initBigWrites | initMaxPages, MaxWrite: transferBytes,
			MaxPages: uint16(transferBytes / unix.Getpagesize())})
	case opGetattr:
		return encode(attributes{ValidSeconds: 3600, Inode: 1, Size: diskBytes, Mode: unix.S_IFREG | 0o600, Links: 1})
	case opStatfs: // the loop driver takes its discard granularity from the block size
		return encode(statistics{BlockSize: 4096})
	case opOpen:
		return encode([4]uint32{2: openDirectIO})
	case opRead:
		n, err := unix.Pread(f.memory, f.readBuffer[:order.Uint32(in[16:])], offset())
		sleep(f.bandwidth.delay(time.Now(), n))
		return f.readBuffer[:max(n, 0)], err
	case opWrite:
		n, err := unix.Pwrite(f.memory, in[writeHeader:], offset())
		if err != nil {
			return nil, err
		}
		sleep(f.bandwidth.delay(time.Now(), n))
		return encode([]uint32{uint32(n), 0})
	case opFsync:
		sleep(FlushDelay)
		return nil, nil
	case opFallocate: // the loop driver only discards or zeroes blocks
		const punch = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_KEEP_SIZE
		return nil, unix.Fallocate(f.memory, punch, offset(), int64(order.Uint64(in[16:])))
	case opRelease:
		return nil, nil
	}
	return nil, unix.ENOSYS
}

func encode(response any) ([]byte, error) { return binary.Append(nil, order, response) }

// sleep avoids time.Sleep, which rounds short delays up to a millisecond in an idle process.
func sleep(d time.Duration) {
	rest := unix.NsecToTimespec(int64(d))
	for interrupted := d > 0; interrupted; {
		interrupted = unix.Nanosleep(&rest, &rest) == unix.EINTR
	}
}

// initResponse is fuse_init_out.
type initResponse struct {
	Major, Minor, _, Flags, _, MaxWrite, _ uint32
	MaxPages                               uint16
	_                                      [34]byte
}

// attributes is fuse_attr_out.
type attributes struct {
	ValidSeconds, _, Inode, Size uint64
	_                            [44]byte
	Mode, Links                  uint32
	_                            [20]byte
}

// statistics is fuse_statfs_out.
type statistics struct {
	_         [40]byte
	BlockSize uint32
	_         [36]byte
}
