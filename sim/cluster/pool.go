package cluster

import (
	"fmt"
	"slices"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/record"
)

// poison fills buffers that were given back: whoever still reads one finds bytes that fail every check.
const poison = 0xDB

// pool is a wire.Pool that counts references and poisons what comes back. Buffers are used again only sometimes, so that late writers are found too.
type pool struct {
	rng  *prng.Source
	live map[record.FrameID]*frame
	free [][]byte
	last record.FrameID

	earlier []record.Batch // see reuseEarly
}

type frame struct {
	bytes []byte
	refs  int
}

func newPool(rng *prng.Source) *pool { return &pool{rng: rng, live: map[record.FrameID]*frame{}} }

// Get returns a buffer with one reference. It may be larger than asked, as those of production are: then several requests come to lie in it.
func (p *pool) Get(size int) ([]byte, record.FrameID) {
	p.last++
	var b []byte
	if n := len(p.free); n > 0 && cap(p.free[n-1]) >= size && p.rng.IntN(4) == 0 {
		b, p.free = p.free[n-1][:size], p.free[:n-1]
	} else {
		b = make([]byte, size+size*p.rng.IntN(4))
	}
	p.live[p.last] = &frame{bytes: b, refs: 1}
	return b, p.last
}

// Retain adds a reference.
func (p *pool) Retain(id record.FrameID) { p.get(id).refs++ }

// Release gives a reference back.
func (p *pool) Release(id record.FrameID) {
	f := p.get(id)
	if f.refs--; f.refs > 0 {
		return
	}
	Spoil(f.bytes)
	delete(p.live, id)
	p.free = append(p.free, f.bytes)
}

// reuseEarly overwrites each appended batch with an earlier one of the same size, if there is one.
func (p *pool) reuseEarly(ops []contract.DiskOp) {
	for i := range ops {
		b := ops[i].Batch
		fits := func(e record.Batch) bool { return e.Size == b.Size && e.Count == b.Count }
		if at := slices.IndexFunc(p.earlier, fits); at >= 0 {
			copy(b.Data, p.earlier[at].Data)
		} else {
			b.Data = slices.Clone(b.Data)
			p.earlier = append(p.earlier, b)
		}
	}
}

// CheckFrames is asked at the end of a run, when no Produce is under way: every frame must have come back, but those that connections still fill. Where
// something is still to happen to a request, nothing is said.
func (n *Node) CheckFrames() {
	p := n.P
	if p == nil {
		return
	}
	for _, d := range p.Dirs {
		if len(d.pendingOps()) > 0 {
			return
		}
	}
	for i := range n.W.Heap.entries {
		if e := &n.W.Heap.entries[i]; e.Kind == EvCore && e.Life == n.Life &&
			(e.Core.Kind == contract.EvRequest || e.Core.Frame != record.NoFrame) {
			return
		}
	}
	held := 0
	for _, c := range p.Conns { // any order: a sum
		if c.holds || c.reader.Partial() {
			held++
		}
	}
	for _, l := range p.Peers {
		if l.m.Partial() {
			held++
		}
	}
	if len(p.pool.live) > held {
		n.W.Fail(Crash, "frames", fmt.Sprintf("memory leak: the broker never released %d request buffers",
			len(p.pool.live)-held))
	}
}

func (p *pool) get(id record.FrameID) *frame {
	f := p.live[id]
	if f == nil {
		panic(fmt.Sprintf("invariant: request buffer %d was already released", id))
	}
	return f
}
