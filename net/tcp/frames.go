package tcp

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"odradek/core/record"
)

// Buffers come in classes, with four sizes from one power of two to the next. A larger frame gets a buffer of its own
// that is not kept.
const (
	classFirst = 4 << 10
	classCount = 49 // 4 KiB to 16 MiB
	// While memory is plentiful, frames up to coarseMax use only the powers of four. Their buffers are then reused more
	// often, and rarely have to grow.
	coarseStep  = 8
	coarseMax   = 4 << 20
	chunkFrames = 256
	chunksMax   = 4096 // a million frames at once

	// FramesBudget is the default budget: bytes that frames may hold before connections stop reading new ones.
	FramesBudget = 512 << 20
	// framesIdle is the default limit for the bytes of buffers kept for later.
	framesIdle = 64 << 20
)

// Frames is the pool of the buffers that Produce frames are read into, and the budget of bytes in flight. Buffers are counted: whoever reads a frame
// has one reference; a holder that passes bytes on takes one more for them; with the last Release the buffer may be overwritten.
//
// The budget stops frames that have not begun. A small one that has begun is read to its end, since only whole frames
// are ever released. A large one needs a reservation.
type Frames struct {
	budget int64
	poison bool
	used   atomic.Int64
	large  reservations

	chunks [chunksMax]atomic.Pointer[[chunkFrames]frame]

	mu      sync.Mutex
	freed   sync.Cond // broadcast when used falls below budget, and by wake
	free    [classCount][]uint32
	bare    []uint32 // frames without a buffer
	next    uint32   // frames ever made
	idle    int64
	waiter  int
	idleMax int64
	unused  [classCount]int // the smallest length of each free list since the last trim
}

type frame struct {
	refs  atomic.Int32
	turn  uint32 // rises with each Get; half of the id, so that a stale id is found out
	class int8   // −1: a buffer of its own
	buf   []byte
}

// NewFrames returns a pool with a budget in bytes; 0 stands for FramesBudget. With poison, returned buffers are overwritten with 0xDB: for tests.
func NewFrames(budget int64, poison bool) *Frames {
	if budget == 0 {
		budget = FramesBudget
	}
	p := &Frames{budget: budget, poison: poison, idleMax: framesIdle}
	p.freed.L = &p.mu
	return p
}

// Get returns a buffer of size bytes or more, with one reference. It never waits.
func (p *Frames) Get(size int) ([]byte, record.FrameID) {
	class, bytes := p.classOf(size)
	p.mu.Lock()
	index, fresh := p.slot(class)
	p.mu.Unlock()
	f := p.at(index)
	if fresh {
		f.buf = make([]byte, bytes)
		f.class = int8(class)
	}
	f.turn++
	f.refs.Store(1)
	p.used.Add(int64(len(f.buf)))
	return f.buf, record.FrameID(f.turn)<<32 | record.FrameID(index+1)
}

// classOf returns the class of a frame, or -1, and the size of its buffer.
func (p *Frames) classOf(size int) (class, bytes int) {
	step := 1
	if size <= coarseMax && p.used.Load() < p.budget/2 {
		step = coarseStep
	}
	for ; class < classCount; class += step {
		if bytes = (4 + class%4) * (classFirst / 4) << (class / 4); size <= bytes {
			return class, bytes
		}
	}
	return -1, size
}

// slot returns a frame for a class; fresh: without a buffer. The caller holds mu.
func (p *Frames) slot(class int) (index uint32, fresh bool) {
	if class >= 0 {
		if l := p.free[class]; len(l) > 0 {
			index = l[len(l)-1]
			p.free[class] = l[:len(l)-1]
			p.unused[class] = min(p.unused[class], len(l)-1)
			p.idle -= int64(len(p.at(index).buf))
			return index, false
		}
	}
	if n := len(p.bare); n > 0 {
		index = p.bare[n-1]
		p.bare = p.bare[:n-1]
		return index, true
	}
	index = p.next
	p.next++
	if index%chunkFrames == 0 {
		if index/chunkFrames >= chunksMax {
			panic("net/tcp: request buffer leak: a million frames are in use")
		}
		p.chunks[index/chunkFrames].Store(new([chunkFrames]frame))
	}
	return index, true
}

func (p *Frames) at(index uint32) *frame {
	return &p.chunks[index/chunkFrames].Load()[index%chunkFrames]
}

// held returns the frame of an id that somebody holds. Anything else is a broken count, and bytes may already have been overwritten: it panics.
func (p *Frames) held(id record.FrameID) (*frame, uint32) {
	index := uint32(id) - 1
	if id == record.NoFrame || index/chunkFrames >= chunksMax || p.chunks[index/chunkFrames].Load() == nil {
		panic(fmt.Sprintf("net/tcp: frame %#x does not exist", uint64(id)))
	}
	f := p.at(index)
	if f.refs.Load() <= 0 || f.turn != uint32(id>>32) {
		panic(fmt.Sprintf("net/tcp: frame %#x was already released", uint64(id)))
	}
	return f, index
}

// Retain takes one more reference to a frame that the caller holds.
func (p *Frames) Retain(id record.FrameID) {
	f, _ := p.held(id)
	f.refs.Add(1)
}

// Release gives one reference back.
func (p *Frames) Release(id record.FrameID) {
	f, index := p.held(id)
	left := f.refs.Add(-1)
	if left > 0 {
		return
	}
	if left < 0 {
		panic(fmt.Sprintf("net/tcp: frame %#x was released too many times", uint64(id)))
	}
	size := int64(len(f.buf))
	if p.poison {
		for i := range f.buf {
			f.buf[i] = 0xDB
		}
	}
	p.mu.Lock()
	if f.class >= 0 && p.idle+size <= p.idleMax {
		p.free[f.class] = append(p.free[f.class], index)
		p.idle += size
	} else {
		f.buf = nil
		p.bare = append(p.bare, index)
	}
	p.mu.Unlock()
	p.charge(-size)
}

// InUse is the number of bytes in flight: buffers held, and frames in ordinary memory not yet answered.
func (p *Frames) InUse() int64 { return p.used.Load() }

// charge counts bytes in flight that lie in ordinary memory; negative ones are done with.
func (p *Frames) charge(n int64) {
	before := p.used.Add(n) - n
	if n < 0 && before >= p.budget && before+n < p.budget {
		p.wake()
	}
	if n < 0 && p.large.queued.Load() > 0 {
		p.grant()
	}
}

// wake lets everybody in wait look again.
func (p *Frames) wake() {
	p.mu.Lock()
	p.freed.Broadcast() // under mu: whoever has found its condition wanting is in Wait by now
	p.mu.Unlock()
}

// room reports whether a new frame may be begun.
func (p *Frames) room() bool { return p.used.Load() < p.budget }

// wait returns when a new frame may be begun, or stop says so, which must take no lock.
func (p *Frames) wait(stop func() bool) {
	if p.room() {
		return
	}
	p.mu.Lock()
	p.waiter++
	for !p.room() && !stop() {
		p.freed.Wait()
	}
	p.waiter--
	p.mu.Unlock()
}

// LimitIdle sets how many bytes of buffers the pool keeps for reuse.
func (p *Frames) LimitIdle(bytes int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idleMax = bytes
}

// trim releases the buffers that have not been used since its last call.
func (p *Frames) trim() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for class, unused := range p.unused {
		for _, index := range p.free[class][:unused] {
			f := p.at(index)
			p.idle -= int64(len(f.buf))
			f.buf = nil
			p.bare = append(p.bare, index)
		}
		p.free[class] = slices.Delete(p.free[class], 0, unused)
		p.unused[class] = len(p.free[class])
	}
}

// waiting is the number of connections that wait for room.
func (p *Frames) waiting() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.waiter + int(p.large.queued.Load())
}
