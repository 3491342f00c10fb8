package target

import (
	"errors"
	"fmt"
	"net"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// Ring makes bytes durable in the cheapest way that is known here: all that has come goes into one
// file that has its blocks already, by one write past the page cache and one fdatasync. It keeps no
// log and no index: a broker that syncs what it acknowledges has all this to do, and more.
type Ring struct {
	file *os.File
	at   int64

	mu      sync.Mutex
	changed *sync.Cond
	next    round // gathers while the other one is written
	other   round
	closed  bool
	err     error
	done    chan struct{}
}

// round is bytes that become durable together, and the answers that wait for that.
type round struct {
	bytes   []byte
	answers map[net.Conn][]byte
}

const (
	ringBlock = 4096
	roundMost = 2 * frameMax
	// RingSize is a size at which the disk meets each block again only after a while.
	RingSize = 8 * roundMost
)

// NewRing makes its file in dir. size is a multiple of 32 MiB.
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

// prepare takes memory that is aligned, and writes all of the file once.
func (r *Ring) prepare(size int64) error {
	for _, each := range []*round{&r.next, &r.other} {
		memory, err := unix.Mmap(-1, 0, roundMost, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
		if err != nil {
			return err
		}
		each.bytes, each.answers = memory[:0], map[net.Conn][]byte{}
	}
	for at := int64(0); at < size; at += roundMost {
		if _, err := r.file.WriteAt(r.next.bytes[:roundMost], at); err != nil {
			return err
		}
	}
	return r.file.Sync()
}

// put has an answer sent when the batches are durable.
func (r *Ring) put(batches [][]byte, c net.Conn, answer []byte) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.next.bytes) > roundMost-frameMax && !r.closed {
		r.changed.Wait()
	}
	if r.closed {
		return errors.Join(net.ErrClosed, r.err)
	}
	for _, b := range batches {
		r.next.bytes = append(r.next.bytes, b...)
	}
	r.next.answers[c] = append(r.next.answers[c], answer...)
	r.changed.Broadcast()
	return nil
}

// take waits for something to write; false: the ring is closed.
func (r *Ring) take() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.next.answers) == 0 && !r.closed {
		r.changed.Wait()
	}
	r.next, r.other = r.other, r.next
	r.changed.Broadcast()
	return !r.closed
}

// commit runs one round after another. After an error nothing is answered any more.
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
		for c, answers := range r.other.answers { // any order: each connection has its own
			_, _ = c.Write(answers) // its reader finds out
		}
		r.other.bytes = r.other.bytes[:0]
		clear(r.other.answers)
	}
}

func (r *Ring) end(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed, r.err = true, errors.Join(r.err, err)
	r.changed.Broadcast()
}

// Close ends it, and returns the error that has stopped it, if one has.
func (r *Ring) Close() error {
	r.end(nil)
	<-r.done
	return errors.Join(r.err, r.file.Close(), unix.Munmap(r.next.bytes[:roundMost]),
		unix.Munmap(r.other.bytes[:roundMost]))
}
