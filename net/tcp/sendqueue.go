package tcp

import (
	"bytes"
	"slices"
	"sync"
	"time"
)

// This file holds the parts of responses that could not be written at once, and counts their memory. Records stay in
// their files until the socket has room for them.

const (
	// itemBytes is the memory of a queued item and its pin, without its bytes.
	itemBytes = 160
	// coldReaders is the number of clients that may wait for the disk at a time, in addition to as many whose reads
	// were not checked. Each takes a thread and a buffer.
	coldReaders = 64
	// sharedMin is the size from which connections share one copy of equal responses.
	sharedMin = 32 << 10
	// sharedCandidates is the number of recent responses with which a new one is compared.
	sharedCandidates = 8
)

// sharedResponses lets connections share equal responses. After a failover, all clients ask for the same metadata.
type sharedResponses struct {
	mu     sync.Mutex // also guards the users of each response
	recent []*sharedResponse
}

type sharedResponse struct {
	bytes []byte
	users int
}

// share makes an item, which is the end of whole, refer to a shared copy.
func (s *Server) share(it *item, whole []byte) {
	all := &s.shared
	all.mu.Lock()
	defer all.mu.Unlock()
	i := slices.IndexFunc(all.recent, func(r *sharedResponse) bool { return bytes.HasSuffix(r.bytes, it.b) })
	if i < 0 {
		if len(all.recent) == sharedCandidates {
			all.recent = slices.Delete(all.recent, 0, 1)
		}
		i = len(all.recent)
		all.recent = append(all.recent, &sharedResponse{bytes: slices.Clone(whole)})
		s.chargeResponses(int64(len(whole)))
	}
	it.shared = all.recent[i]
	it.shared.users++
	it.b = it.shared.bytes[len(it.shared.bytes)-len(it.b):]
}

func (s *Server) unshare(r *sharedResponse) {
	all := &s.shared
	all.mu.Lock()
	defer all.mu.Unlock()
	r.users--
	if r.users == 0 {
		all.recent = slices.DeleteFunc(all.recent, func(other *sharedResponse) bool { return other == r })
		s.chargeResponses(-int64(len(r.bytes)))
	}
}

// hold copies the bytes of items that must outlive their buffer, and counts their memory.
func (c *conn) hold(items []item) {
	var queued, own int64
	for i := range items {
		it := &items[i]
		if it.held > 0 {
			continue
		}
		it.held = itemBytes + int64(len(it.b))
		queued += it.held
		if it.shared == nil {
			it.b = slices.Clone(it.b)
			own += it.held
		}
	}
	c.queued.Add(queued)
	c.s.chargeResponses(own)
}

// discard releases the pins and the memory of items.
func (c *conn) discard(items []item) {
	var queued, own int64
	for i := range items {
		it := &items[i]
		if it.pin != nil {
			it.pin.Release()
		}
		queued += it.held
		if it.shared != nil {
			c.s.unshare(it.shared)
		} else {
			own += it.held
		}
	}
	clear(items)
	if queued > 0 {
		c.queued.Add(-queued)
		c.s.chargeResponses(-own)
	}
}

// enqueue leaves items to a goroutine, which starts when the socket has room. The caller holds mu.
func (c *conn) enqueue(items []item, full bool) {
	c.hold(items)
	c.queue = append(c.queue, items...)
	clear(items)
	if c.writing {
		return
	}
	c.writing = true
	if full {
		c.awaitRoom()
	} else {
		c.goWrite()
	}
}

// awaitRoom has writable called when the socket takes more. The caller holds mu.
func (c *conn) awaitRoom() {
	c.full = clock(time.Now())
	c.socket.awaitRoom()
}

// writable is called when the socket takes more. A goroutine writes the queue, which may have to be read from disk.
// The caller holds mu.
func (c *conn) writable() {
	if c.closed || c.full == 0 {
		return
	}
	c.full = 0
	c.goWrite()
}

// goWrite starts writeQueue. The caller holds mu.
func (c *conn) goWrite() {
	c.users++
	c.s.conns.Add(1) // never from zero: the owner of the connection still counts
	go c.writeQueue()
}

// writeQueue writes queued items until there are none, or the socket is full. It owns the items that it has taken.
func (c *conn) writeQueue() {
	defer c.s.conns.Done()
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.letGo()
	defer c.turn.Broadcast()
	for !c.closed && len(c.queue) > 0 {
		taken := c.queue
		c.queue = nil
		c.mu.Unlock()
		c.yield()
		rest, failed := c.writeFromDisk(taken)
		c.mu.Lock()
		if failed != nil {
			c.closeLocked(*failed)
		}
		switch {
		case c.closed:
			c.discard(rest)
		case len(rest) > 0:
			if len(taken) <= itemsKept { // keep the capacity for the next response
				rest = slices.Delete(taken, 0, len(taken)-len(rest))
			}
			c.queue = append(rest, c.queue...)
			c.awaitRoom()
			return
		case c.queue == nil && cap(taken) <= itemsKept:
			c.queue = taken[:0]
		}
	}
	c.writing = false
}

// writeFromDisk writes items until the socket is full or the connection is closed. While many connections do so, a
// client needs a slot for records that are not in memory.
func (c *conn) writeFromDisk(items []item) (rest []item, failed *fault) {
	defer c.s.writers.Add(-1)
	if c.s.writers.Add(1) > coldReaders && c.origin() != fromNode {
		var full bool
		if items, full, failed = c.writeItems(items, memoryOnly); full || failed != nil || len(items) == 0 {
			return items, failed
		}
		select {
		case c.s.coldReads <- struct{}{}:
			defer func() { <-c.s.coldReads }()
		case <-c.done:
			return items, nil
		}
	}
	rest, _, failed = c.writeItems(items, mayBlock)
	return rest, failed
}
