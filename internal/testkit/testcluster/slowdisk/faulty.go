package slowdisk

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// Scope selects the system calls that a Faulty disk delays. Each scope includes the previous one.
type Scope int

// The scopes.
const (
	Syncs Scope = iota
	// PositionedWrites covers Odradek's writes to its logs.
	PositionedWrites
	// AllWrites also covers Apache Kafka's. It adds a context switch to each write to a socket.
	AllWrites
)

// Faulty is a disk that works normally until Delay is called. It has no asynchronous I/O, because it could delay only
// the submissions, whereas a real disk delays the completions.
type Faulty struct {
	supervisor
	fault atomic.Pointer[fault]
}

type fault struct {
	dir   string
	delay time.Duration
	ended <-chan struct{}
}

// NewFaulty returns a disk without a fault.
func NewFaulty(scope Scope) (*Faulty, error) {
	numbers := []uint32{unix.SYS_IO_SETUP, unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_SYNCFS}
	if scope >= PositionedWrites {
		numbers = append(numbers, unix.SYS_PWRITE64, unix.SYS_PWRITEV, unix.SYS_PWRITEV2)
	}
	if scope >= AllWrites {
		numbers = append(numbers, unix.SYS_WRITE, unix.SYS_WRITEV)
	}
	d := new(Faulty)
	if err := d.open(numbers); err != nil {
		return nil, err
	}
	d.workers.Go(func() { d.receive(d.handle) })
	return d, nil
}

// Delay delays each call for the files below dir, until ctx ends. End ctx before you close the disk.
func (d *Faulty) Delay(ctx context.Context, dir string, delay time.Duration) {
	d.fault.Store(&fault{dir, delay, ctx.Done()})
}

func (d *Faulty) handle(c call) {
	switch f := d.fault.Load(); {
	case c.number == unix.SYS_IO_SETUP:
		d.respond(response{id: c.id, result: -int32(unix.ENOSYS)})
	case f == nil || !c.isBelow(f.dir):
		d.resume(&c)
	default:
		d.workers.Go(func() {
			select {
			case <-f.ended:
			case <-time.After(f.delay):
			}
			d.resume(&c)
		})
	}
}

func (c *call) isBelow(dir string) bool {
	path, err := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", c.thread, c.args[0]))
	return err == nil && strings.HasPrefix(path+"/", dir+"/")
}
