package target

import (
	"errors"
	"fmt"
	"net"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// Ring makes bytes durable in the cheapest way we know. It writes all pending bytes to one preallocated file, with one
// O_DIRECT write and one fdatasync. It keeps no log or index, so it is a lower bound on the work of any broker that
// syncs before it acknowledges.
type Ring struct {
	file *os.File
	at   int64

	mu      sync.Mutex
	changed *sync.Cond
	next    commitGroup // collects new batches while the other group is being written
	other   commitGroup
	closed  bool
	err     error
	done    chan struct{}
}

// commitGroup holds bytes that are synced together and the responses that wait for that sync.
type commitGroup struct {
	bytes     []byte
	responses map[net.Conn][]byte
}

const (
	ringBlock     = 4096
	maxGroupBytes = 2 * frameMax
	// RingSize is large enough that the same disk block is not rewritten in quick succession.
	RingSize = 8 * maxGroupBytes
)

// NewRing creates the ring's file in dir. size must be a multiple of 32 MiB.
func NewRing(dir string, size int64) (*Ring, error) {
	made, err := os.CreateTemp(dir, "ring-")
	if err != nil {
		return nil, err
	}
	file, err := os.OpenFile(made.Name(), os.O_RDWR|unix.O_DIRECT, 0)
	if err = errors.Join(err, made.Close(), os.Remove(made.Name())); err != nil {
		return nil, fmt.Errorf("%w; choose a directory on a file system that supports O_DIRECT", err)
	}
	r := &Ring{file: file, done: make(chan struct{})}
	r.changed = sync.NewCond(&r.mu)
	if err := r.prepare(size); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	go r.commit(size)
	return r, nil
}

// prepare allocates aligned buffers and writes the whole file once, so that all its blocks exist.
func (r *Ring) prepare(size int64) error {
	for _, each := range []*commitGroup{&r.next, &r.other} {
		memory, err := unix.Mmap(-1, 0, maxGroupBytes, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
		if err != nil {
			return err
		}
		each.bytes, each.responses = memory[:0], map[net.Conn][]byte{}
	}
	for at := int64(0); at < size; at += maxGroupBytes {
		if _, err := r.file.WriteAt(r.next.bytes[:maxGroupBytes], at); err != nil {
			return err
		}
	}
	return r.file.Sync()
}

// put queues the batches, and the response to send once they are durable.
func (r *Ring) put(batches [][]byte, c net.Conn, response []byte) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.next.bytes) > maxGroupBytes-frameMax && !r.closed {
		r.changed.Wait()
	}
	if r.closed {
		return errors.Join(net.ErrClosed, r.err)
	}
	for _, b := range batches {
		r.next.bytes = append(r.next.bytes, b...)
	}
	r.next.responses[c] = append(r.next.responses[c], response...)
	r.changed.Broadcast()
	return nil
}

// take waits for pending data and swaps the buffers. It returns false if the ring is closed.
func (r *Ring) take() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.next.responses) == 0 && !r.closed {
		r.changed.Wait()
	}
	r.next, r.other = r.other, r.next
	r.changed.Broadcast()
	return !r.closed
}

// commit runs group commits in a loop. After an error, it sends no more responses.
func (r *Ring) commit(size int64) {
	defer close(r.done)
	for r.take() {
		b := r.other.bytes[:(len(r.other.bytes)+ringBlock-1)/ringBlock*ringBlock]
		if r.at+int64(len(b)) > size {
			r.at = 0
		}
		_, err := r.file.WriteAt(b, r.at)
		if err == nil {
			err = unix.Fdatasync(int(r.file.Fd()))
		}
		if err != nil {
			r.end(err)
			return
		}
		r.at += int64(len(b))
		for c, responses := range r.other.responses { // any order: the connections are independent
			_, _ = c.Write(responses) // The connection's reader detects a failure.
		}
		r.other.bytes = r.other.bytes[:0]
		clear(r.other.responses)
	}
}

func (r *Ring) end(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed, r.err = true, errors.Join(r.err, err)
	r.changed.Broadcast()
}

// Close stops the ring. It returns the error that stopped the ring earlier, if any.
func (r *Ring) Close() error {
	r.end(nil)
	<-r.done
	return errors.Join(r.err, r.file.Close(), unix.Munmap(r.next.bytes[:maxGroupBytes]),
		unix.Munmap(r.other.bytes[:maxGroupBytes]))
}
