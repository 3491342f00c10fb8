package segment

import (
	"fmt"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/vfs"
)

// A replica that catches up brings megabytes, and nobody waits for them. So its batches are put into
// their file ahead of their Appends, beside the use of the Dir, and sent to the disk. The Appends then
// only enter them, and the round that acknowledgements share with them has little left to write.
//
// Invariant: up to Log.placed the last segment's file holds the batches of the Appends that come next,
// and nothing else is written there. A power loss meanwhile meets an append that was not reported.

// placing is the next batches of one log.
type placing struct {
	log      *Log
	file     vfs.File
	bufs     [][]byte
	from, to int64
	room     int64 // to be set aside from from on; 0: none
	gotRoom  bool
	err      error
}

// placings finds the Appends of replicas that catch up which come first of their streams in ops.
func (d *Dir) placings(ops []contract.DiskOp) (found []placing) {
	const ended = -1
	of := map[stream.ID]int{} // in found
	for i := range ops {
		op := &ops[i]
		at, seen := of[op.Stream]
		l := d.logs[op.Stream]
		if at == ended || !op.CatchesUp || l == nil || l.last() == nil || l.placed > 0 {
			of[op.Stream] = ended
			continue
		}
		if !seen {
			s := l.last()
			at, of[op.Stream] = len(found), len(found)
			found = append(found, placing{log: l, file: s.file, from: int64(s.size), to: int64(s.size)})
		}
		op.Batch.Stamp()
		found[at].bufs = append(found[at].bufs, op.Batch.Data)
		found[at].to += int64(len(op.Batch.Data))
	}
	for i := range found {
		found[i].room = found[i].log.last().roomFor(found[i].to)
	}
	return found
}

// write puts the batches into the file. It touches nothing of the Dir.
func (p *placing) write() {
	p.gotRoom = p.room > 0 && allocate(p.file, p.from, p.room)
	n, err := p.file.WriteAt(p.bufs, p.from)
	if p.err = err; err == nil && n != p.to-p.from {
		p.err = fmt.Errorf("%s at %d: %d of %d bytes written: %w", p.log.id, p.from, n, p.to-p.from, vfs.ErrIO)
	}
	if h, ok := p.file.(vfs.Hastener); ok && p.err == nil && n > journalEach { // less may go into the journal
		h.Hasten(p.from, n)
	}
}

// take has the Appends find their batches.
func (p *placing) take() {
	if p.log.placed = p.to; p.room > 0 {
		p.log.last().gotRoom(p.room, p.gotRoom)
	}
}

// put writes what is gathered behind the last batch of s, unless it is there.
func (l *Log) put(s *segment, size int64) error {
	end := int64(s.size) + size
	there := end <= l.placed
	if end >= l.placed {
		l.placed = 0
	}
	if there {
		return nil
	}
	s.makeRoom(end)
	n, err := s.file.WriteAt(l.bufs, int64(s.size))
	if err == nil && n != size {
		err = fmt.Errorf("%s at %d: %d of %d bytes written: %w", l.path(s.base), s.size, n, size, vfs.ErrIO)
	}
	return err
}
