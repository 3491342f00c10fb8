package tcp

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"odradek/net/wire"
)

const (
	// sendfileMin is the size from which an extent is sent from its file; smaller ones are read into the response and go with it in one write.
	sendfileMin = 8 << 10
	// inlineCopyMax is the same limit for a small response, which then takes one write. Otherwise each extent needs
	// a packet of its own, and a check of the page cache.
	inlineCopyMax = 32 << 10
	// inlineMax is how much the extents of a response have together when their sending is left to the
	// connection's own goroutine: whoever brings a reply may be running the core's Steps, and a
	// megabyte to copy, or a page to read from the disk, must not hold those up.
	inlineMax = 128 << 10
	// gatherMax is how many bytes of responses to pipelined requests go out in one piece.
	gatherMax = 16 << 10
	// itemsKept is the number of items for which a connection keeps memory between responses.
	itemsKept = 1024
)

// item is a part of a response: bytes, or bytes of a pinned file.
type item struct {
	b    []byte
	more bool // more of the same response follows: the kernel need not send a short packet
	pin  Pin
	off  int64
	n    int64 // bytes left of the file's
	sent *extents

	copied bool            // the file range is read into a buffer
	held   int64           // the memory that is counted for it; 0 until it is queued
	shared *sharedResponse // contains b, or is nil
}

// sender is the writing side of a conn, under its mu. Invariant: while writing, either the poll set watches for room in the socket, or a goroutine runs
// writeQueue, and nobody else writes to it; otherwise queue is empty.
type sender struct {
	queue    []item
	queued   atomic.Int64 // bytes of memory in queue, and in the items that are being written
	writing  bool
	items    []item
	gathered []byte // small responses that go out in one piece
	full     int64  // since when the socket takes nothing, in Unix nanoseconds; 0: it takes more

	flushBegan atomic.Int64 // when a stream began the write that is in progress, or 0
}

// fault is why a connection must close: empty when the peer has just gone, or we are done with it.
type fault struct {
	kind        kind
	cause, hint string
}

// send writes a response, or queues what the socket does not take. One behind which the next is there already goes with that. The caller holds mu.
func (c *conn) send(out wire.Outgoing) *fault {
	if len(out.Pieces) == 1 && !out.Pieces[0].IsExtent {
		if b := out.Pieces[0].Bytes; len(c.gathered)+len(b) <= gatherMax && (len(c.gathered) > 0 || c.machine.HasNext()) {
			c.gathered = append(c.gathered, b...)
			return nil
		}
	}
	if err := c.sendGathered(); err != nil {
		return err
	}
	items, err := c.assemble(out)
	if err != nil {
		return err
	}
	return c.sendItems(items)
}

// sendGathered sends what waited for more. The caller holds mu.
func (c *conn) sendGathered() *fault {
	if len(c.gathered) == 0 {
		return nil
	}
	c.items = append(c.items[:0], item{b: c.gathered})
	c.gathered = c.gathered[:0]
	return c.sendItems(c.items)
}

// sendItems writes items as far as that needs no waiting, and queues the rest. The caller may be running the core or an
// event loop.
func (c *conn) sendItems(items []item) (failed *fault) {
	inFiles := int64(0)
	for i := range items {
		inFiles += items[i].n
	}
	first, rest, full := items[0].b, items, false
	if !c.writing && inFiles < inlineMax {
		if inFiles >= sendfileMin {
			preferCopies(items)
		}
		rest, full, failed = c.writeItems(items, memoryOnly)
	}
	switch {
	case failed != nil:
		c.discard(rest)
	case len(rest) > 0:
		if len(items) == 1 && len(rest[0].b) >= sharedMin {
			c.s.share(&rest[0], first)
		}
		c.enqueue(rest, full)
	}
	if cap(c.items) > itemsKept {
		c.items = nil
	}
	return failed
}

// readMode says whether a writer may wait for the disk.
type readMode int

const (
	memoryOnly readMode = iota
	mayBlock
)

// writeItems writes and discards items. It returns the others when the socket is full, a write fails, or the mode does
// not allow the next read.
func (c *conn) writeItems(items []item, mode readMode) (rest []item, full bool, failed *fault) {
	for len(items) > 0 && !full && failed == nil {
		if count, size := c.gatherable(items); count > 1 || items[0].copied {
			before := len(items)
			if items, full, failed = c.writeGathered(items, count, size, mode); len(items) == before {
				break
			}
			continue
		}
		it := &items[0]
		if it.n > 0 && mode == memoryOnly && !it.resident() {
			break
		}
		it.more = len(items) > 1
		left, blocked, err := c.write(*it)
		if blocked {
			*it = left
			return items, true, nil
		}
		c.discard(items[:1])
		items, failed = items[1:], faultOf(left, err)
	}
	return items, full, failed
}

// gatherable returns how many leading items can be copied into one buffer, and their size.
func (c *conn) gatherable(items []item) (count, size int) {
	for limit := c.bufferLimit(); count < len(items); count++ {
		it := &items[count]
		if it.n > 0 && !it.copied || count > 0 && size+len(it.b)+int(it.n) > limit {
			break
		}
		size += len(it.b) + int(it.n)
	}
	return count, size
}

// writeGathered sends up to count items in one write. Its results are those of writeItems.
func (c *conn) writeGathered(items []item, count, size int, mode readMode) (rest []item, full bool, failed *fault) {
	buf := getBuffer(size)
	defer putBuffer(buf)
	done := 0
	for ; done < count; done++ {
		it := &items[done]
		if !it.copied {
			buf = append(buf, it.b...)
			continue
		}
		records := buf[len(buf) : len(buf)+int(it.n)]
		if mode == mayBlock {
			if n, err := it.pin.File().ReadAt(records, it.off); n < len(records) {
				return items, false, shortFile(it.off, err)
			}
		} else if !readResident(it.pin.File(), records, it.off) {
			break
		}
		buf = buf[:len(buf)+len(records)]
		c.s.extents.small.Add(it.n)
	}
	if done == 0 || done == 1 && !items[0].copied { // a header is not worth a write of its own
		return items, false, nil
	}
	c.discard(items[:done])
	left, full, err := c.write(item{b: buf, more: done < len(items)})
	if full {
		done--
		items[done] = left
		c.hold(items[done : done+1])
	}
	return items[done:], full, faultOf(left, err)
}

// write writes an item until it is done or the socket is full, and returns the rest.
func (c *conn) write(it item) (rest item, full bool, err error) {
	if before := c.s.cfg.BeforeWrite; before != nil {
		before()
	}
	return c.socket.write(it)
}

// assemble turns the pieces of a response into items, which take over their pins from c.pins.
func (c *conn) assemble(out wire.Outgoing) ([]item, *fault) {
	c.items = slices.Grow(c.items[:0], len(out.Pieces))
	pins := c.pins
	for i := range out.Pieces {
		switch p := &out.Pieces[i]; {
		case !p.IsExtent && len(p.Bytes) == 0:
		case !p.IsExtent:
			c.items = append(c.items, item{b: p.Bytes})
		case len(pins) == 0 || pins[0].Len() != int64(p.Extent.Len):
			return nil, &fault{kindBug, fmt.Sprintf("internal error: a response refers to a file range of %d bytes "+
				"that does not match its %d open segment references", p.Extent.Len, len(pins)),
				"this is a bug in the broker; please report it"}
		default:
			c.items = append(c.items, item{pin: pins[0], off: pins[0].Off(), n: pins[0].Len(), sent: &c.s.extents,
				copied: p.Extent.Len < sendfileMin})
			pins = pins[1:]
		}
	}
	c.pins = slices.Delete(c.pins, 0, len(c.pins)-len(pins))
	return c.items, nil
}

func shortFile(off int64, err error) *fault {
	return &fault{kindDisk, fmt.Sprintf("cannot read a segment file at byte %d: %v", off, err),
		"check the disk, and whether another process truncated the file"}
}

func faultOf(it item, err error) *fault {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, errShort):
		return shortFile(it.off, err)
	}
	return &fault{} // the peer has gone: no line
}

var errShort = errors.New("the file ends before the end of the requested range")
