// Package chunks tracks the files of the tiered storage read cache, and decides which of them to evict.
package chunks

import (
	"cmp"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
)

// Chunk is one file of the cache. It serves the offsets from Base up to, but not including, Next.
type Chunk struct {
	Stream     stream.ID
	Base, Next record.Offset
	Bytes      int64
	File       uint32

	// Readers counts the disk jobs that are reading the file. It is not evicted while there are any.
	Readers int
	// KeepUntil protects a chunk that a client is waiting for, or is about to use again. It is in milliseconds.
	KeepUntil int64
	Served    bool // a client has read from it

	used uint64 // position in the order of use
}

// Cache holds the chunks of all partitions. The zero value is empty.
type Cache struct {
	byStream map[stream.ID][]*Chunk // by ascending Base; no two overlap
	all      []*Chunk
	bytes    int64
	uses     uint64
}

// Bytes returns the size of all chunks.
func (c *Cache) Bytes() int64 { return c.bytes }

// Len returns the number of chunks.
func (c *Cache) Len() int { return len(c.all) }

// search returns the position of the first chunk that ends above an offset.
func search(list []*Chunk, offset record.Offset) int {
	i, _ := slices.BinarySearchFunc(list, offset+1, func(x *Chunk, o record.Offset) int {
		return cmp.Compare(x.Next, o)
	})
	return i
}

// Find returns the chunk that serves an offset, or nil.
func (c *Cache) Find(id stream.ID, offset record.Offset) *Chunk {
	list := c.byStream[id]
	if i := search(list, offset); i < len(list) && list[i].Base <= offset {
		return list[i]
	}
	return nil
}

// Names reports whether the file of an Extent is still in the cache.
func (c *Cache) Names(x stream.Extent) bool {
	return slices.ContainsFunc(c.byStream[x.Stream], func(chunk *Chunk) bool { return chunk.File == x.File })
}

// Add adds a chunk that was downloaded for an offset. It returns false if the cache already serves that offset. If the
// chunk overlaps others, because an object was uploaded again, it serves only the offsets between them.
func (c *Cache) Add(chunk *Chunk, offset record.Offset) bool {
	list := c.byStream[chunk.Stream]
	i := search(list, offset)
	if i < len(list) && list[i].Base <= offset {
		return false
	}
	if i > 0 {
		chunk.Base = max(chunk.Base, list[i-1].Next)
	}
	if i < len(list) {
		chunk.Next = min(chunk.Next, list[i].Base)
	}
	if c.byStream == nil {
		c.byStream = map[stream.ID][]*Chunk{}
	}
	c.byStream[chunk.Stream], c.all = slices.Insert(list, i, chunk), append(c.all, chunk)
	c.bytes += chunk.Bytes
	c.Use(chunk)
	return true
}

// Use makes a chunk the most recently used one.
func (c *Cache) Use(chunk *Chunk) {
	c.uses++
	chunk.used = c.uses
}

// Remove removes a chunk, and reports whether it was in the cache.
func (c *Cache) Remove(chunk *Chunk) bool {
	at := slices.Index(c.all, chunk)
	if at < 0 {
		return false
	}
	c.all, c.bytes = slices.Delete(c.all, at, at+1), c.bytes-chunk.Bytes
	list := slices.DeleteFunc(c.byStream[chunk.Stream], func(x *Chunk) bool { return x == chunk })
	if c.byStream[chunk.Stream] = list; len(list) == 0 {
		delete(c.byStream, chunk.Stream)
	}
	return true
}

// Of returns a copy of the list of a partition's chunks.
func (c *Cache) Of(id stream.ID) []*Chunk { return slices.Clone(c.byStream[id]) }

// Victim returns the chunk to evict, or nil if the cache is within its limits. It chooses the least recently used chunk
// that is no longer needed.
func (c *Cache) Victim(maxBytes int64, maxFiles int, now int64) (victim *Chunk) {
	if c.bytes <= maxBytes && len(c.all) <= maxFiles {
		return nil
	}
	for _, x := range c.all {
		if x.Readers == 0 && x.KeepUntil <= now && (victim == nil || x.used < victim.used) {
			victim = x
		}
	}
	return victim
}
