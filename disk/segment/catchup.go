package segment

import (
	"errors"
	"fmt"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/prewrite"
	"odradek/disk/vfs"
)

// A replica that catches up brings megabytes, and nobody waits for them. So its batches are put into
// their file ahead of their Appends, beside the use of the Dir, and sent to the disk. The Appends then
// only enter them, and the round that acknowledgements share with them has little left to write. The
// files of its first segment are made ahead of their Roll in the same way.
//
// Invariant: up to Log.placed the last segment's file holds the batches of the Appends that come next,
// and nothing else is written there. A power loss meanwhile meets an append that was not reported.

// placing is the next batches of one log.
type placing struct {
	log   *Log
	first *firstSegment // that is to be made for them; nil: the log has a segment
	prewrite.Run
}

// firstSegment is what the Roll of a log without segments makes.
type firstSegment struct {
	folder string
	base   record.Offset
	index  stream.IndexLimits
}

// beginsLog reports whether an operation is such a Roll, with nothing else to write.
func (l *Log) beginsLog(op *contract.DiskOp) bool {
	return op.Kind == contract.DiskRoll && op.State == nil && l.last() == nil && !l.missing && op.Base >= l.next
}

// placings finds the Appends of replicas that catch up which come first of their streams in ops.
func (d *Dir) placings(ops []contract.DiskOp) (found []placing) {
	const ended = -1
	of := map[stream.ID]int{} // in found
	for i := range ops {
		op := &ops[i]
		at, seen := of[op.Stream]
		l := d.logs[op.Stream]
		if !seen && op.CatchesUp && l != nil && l.beginsLog(op) {
			of[op.Stream] = len(found)
			found = append(found, placing{l, &firstSegment{l.folder, op.Base, op.Index}, prewrite.Run{Stream: l.id}})
			continue
		}
		placeable := op.CatchesUp && op.Kind == contract.DiskAppend && l != nil && l.placed == 0
		if at == ended || !placeable || !seen && l.last() == nil {
			of[op.Stream] = ended
			continue
		}
		if !seen {
			s := l.last()
			at, of[op.Stream] = len(found), len(found)
			found = append(found, placing{log: l, Run: prewrite.Run{Stream: l.id, File: s.file, From: int64(s.size)}})
		}
		found[at].Add(op)
	}
	for i := range found {
		if p := &found[i]; p.first == nil {
			p.Room = p.log.last().roomFor(p.From + p.Size)
		}
	}
	return found
}

// write puts the batches into the file. It touches nothing of the Dir.
func (p *placing) write(d *Dir) {
	if p.first != nil {
		if p.File, p.Err = p.first.create(d); p.Err != nil {
			return
		}
	}
	p.Write()
	from, to := p.From/hastenStep*hastenStep, (p.From+p.Size)/hastenStep*hastenStep
	if h, ok := p.File.(vfs.Hastener); ok && p.Err == nil && from < to {
		h.Hasten(from, to-from)
	}
}

// create makes the segment's files, and returns that of its batches.
func (s *firstSegment) create(d *Dir) (vfs.File, error) {
	file, err := d.fs.Create(s.folder + "/" + formats.LogName(s.base))
	if err != nil {
		return nil, err
	}
	if err := d.createIndexFiles(s.folder, s.base); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// take has the Appends find their batches.
func (p *placing) take(d *Dir) {
	if s := p.first; s != nil {
		p.log.setLimits(s.index)
		p.log.next = s.base
		d.addSegment(p.log, s.base, p.File)
	}
	if p.log.placed = p.From + p.Size; p.Room > 0 {
		p.log.last().gotRoom(p.Room, p.GotRoom)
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
		err = fmt.Errorf("%s at byte %d: short write, %d of %d bytes written: %w", l.path(s.base), s.size, n, size,
			vfs.ErrIO)
	}
	return err
}
