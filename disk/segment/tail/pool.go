package tail

import (
	"slices"
	"sync"
	"sync/atomic"
)

// Memory provides large blocks that are aligned for direct I/O.
type Memory interface {
	// Map returns a block of the given size, or nil if there is none.
	Map(size int) []byte
	// Unmap releases a block that Map has returned.
	Unmap(block []byte)
}

// Config describes a Pool. Sizes are in bytes.
type Config struct {
	Budget    int64  // above it, tails are written to their files
	PageSize  int    // default: 4 KiB
	BlockSize int    // a multiple of PageSize; default: 2 MiB, which is one huge page
	Memory    Memory // nil: the Go heap
}

const (
	defaultPageSize  = 4 << 10
	defaultBlockSize = 2 << 20
)

// Pool holds the memory for the tails and the journal writes of a node. It is safe for concurrent use.
type Pool struct {
	config Config
	used   atomic.Int64 // bytes in pages that belong to tails

	mu     sync.Mutex
	blocks []*Block // pages come from the first blocks, so that the last ones become empty and can be released
	spare  []*Block // buffers that nobody has borrowed
}

// Block is one allocation from the Memory. It is either divided into pages or borrowed as a whole.
type Block struct {
	Bytes []byte

	mapped bool    // it must be returned to the Memory
	free   []int32 // positions of the unused pages
	recent bool    // it has been used since the last Trim
}

type page struct {
	block *Block
	at    int32
}

// NewPool returns a pool that has not allocated anything yet.
func NewPool(c Config) *Pool {
	if c.PageSize == 0 {
		c.PageSize = defaultPageSize
	}
	if c.BlockSize == 0 {
		c.BlockSize = defaultBlockSize
	}
	return &Pool{config: c}
}

// Used returns the number of bytes in the pages of all tails.
func (p *Pool) Used() int64 { return p.used.Load() }

// Budget returns Config.Budget.
func (p *Pool) Budget() int64 { return p.config.Budget }

// Limit returns the memory use above which appends must bypass the tails.
func (p *Pool) Limit() int64 { return p.config.Budget + p.config.Budget/2 }

// Cost returns an upper bound for the memory that an append of the given size adds to a tail.
func (p *Pool) Cost(size int64) int64 {
	pageSize := int64(p.config.PageSize)
	return (size + 2*pageSize - 1) / pageSize * pageSize
}

// BlockSize returns the size of the buffers that Borrow returns.
func (p *Pool) BlockSize() int { return p.config.BlockSize }

// Borrow returns a buffer with arbitrary contents. Pass it to Return afterwards.
func (p *Pool) Borrow() *Block {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := len(p.spare) - 1
	if last < 0 {
		return p.allocate()
	}
	b := p.spare[last]
	p.spare = slices.Delete(p.spare, last, last+1)
	return b
}

// Return takes a borrowed buffer back.
func (p *Pool) Return(b *Block) {
	p.mu.Lock()
	defer p.mu.Unlock()
	b.recent, p.spare = true, append(p.spare, b)
}

// Trim releases the blocks that have been unused since the previous call.
func (p *Pool) Trim() {
	var idle []*Block
	isIdle := func(b *Block, unused bool) bool {
		release := unused && !b.recent
		if b.recent = false; release {
			idle = append(idle, b)
		}
		return release
	}
	p.mu.Lock()
	p.spare = slices.DeleteFunc(p.spare, func(b *Block) bool { return isIdle(b, true) })
	p.blocks = slices.DeleteFunc(p.blocks, func(b *Block) bool { return isIdle(b, len(b.free) == cap(b.free)) })
	p.mu.Unlock()
	for _, b := range idle {
		if b.mapped {
			p.config.Memory.Unmap(b.Bytes)
		}
	}
}

func (p *Pool) allocate() *Block {
	if m := p.config.Memory; m != nil {
		if bytes := m.Map(p.config.BlockSize); bytes != nil {
			return &Block{Bytes: bytes, mapped: true}
		}
	}
	return &Block{Bytes: make([]byte, p.config.BlockSize)} // Go aligns large allocations to pages
}

// take appends n unused pages to pages.
func (p *Pool) take(pages []page, n int) []page {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := 0; n > 0; i++ {
		if i == len(p.blocks) {
			p.blocks = append(p.blocks, p.divide(p.allocate()))
		}
		b := p.blocks[i]
		for ; n > 0 && len(b.free) > 0; n-- {
			last := len(b.free) - 1
			pages, b.free, b.recent = append(pages, page{b, b.free[last]}), b.free[:last], true
		}
	}
	return pages
}

func (p *Pool) divide(b *Block) *Block {
	b.free = make([]int32, p.config.BlockSize/p.config.PageSize)
	for i := range b.free {
		b.free[i] = int32((len(b.free) - 1 - i) * p.config.PageSize)
	}
	return b
}

func (p *Pool) release(pages []page) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, x := range slices.Backward(pages) { // take then returns adjacent pages in ascending order
		x.block.free = append(x.block.free, x.at)
	}
}

// Account counts the part of a Pool that the files of one log directory use.
type Account struct {
	Pool *Pool
	used atomic.Int64
}

// Used returns the number of bytes in the pages of the account's tails.
func (a *Account) Used() int64 { return a.used.Load() }

// count adds a number of pages, which may be negative, to the memory use of the account and of its pool.
func (a *Account) count(pages int) {
	bytes := int64(pages * a.Pool.config.PageSize)
	a.used.Add(bytes)
	a.Pool.used.Add(bytes)
}
