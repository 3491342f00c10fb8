package segment

import (
	"errors"
	"fmt"
	"math"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
)

// A corrupt segment is repaired by writing a new file next to it. The file gets the segment's own batches where they
// are intact, and batches supplied by the core where they are not. It then replaces the segment in the same way as a
// compacted file (swap.go).

// repairSuffix marks the files of a repair until the swap. Recovery treats them like the files of a compaction.
const repairSuffix = ".mended" + formats.CleanedSuffix

// segmentRepair is the repair of one segment in progress.
type segmentRepair struct {
	id         stream.ID
	out        *segmentCopy
	pos        int64 // position in the corrupt file up to which data has been copied or skipped
	hole       *hole // the range that the core must supply next, or nil
	handedOver bool  // the log owns the file until its Swap
}

// repair runs one step of a repair.
func (u *Upkeep) repair(id stream.ID, plan *contract.Mend) (*contract.Mended, []contract.Event) {
	out := &contract.Mended{}
	if plan.Drop {
		return out, u.abortRepair()
	}
	if u.activeRepair != nil && u.activeRepair.handedOver { // The file has been swapped in.
		u.activeRepair = nil
	}
	v, done, ok := u.host.View(id)
	if !ok && plan.Salvage { // the log may still be waiting for its creation, and the follower asks again
		return out, nil
	}
	if !ok {
		out.Err, out.Why = errcode.KafkaStorageError, "the log no longer exists"
		return out, nil
	}
	defer done()
	if plan.Salvage {
		out.Salvaged = u.salvage(&v, plan.Base, plan.Bytes)
		return out, nil
	}
	step := u.repairStep
	if plan.Release {
		step = u.releaseKept
	}
	err := step(&v, plan, out)
	if err == nil {
		return out, nil
	}
	var events []contract.Event
	out.Err, events = u.failure(v.dir, id, err)
	out.Why = err.Error()
	return out, events
}

func (u *Upkeep) repairStep(v *View, plan *contract.Mend, out *contract.Mended) error {
	s, nextBase := v.closedSegmentAt(plan.Base)
	if s == nil {
		return fmt.Errorf("%w: %s: no closed segment begins at offset %d", errRetryLater, v.folder, plan.Base)
	}
	if u.activeRepair == nil {
		file, err := u.host.Dir(v.dir).rewrite(s, v.folder, repairSuffix, plan.Index)
		if err != nil {
			return err
		}
		u.activeRepair = &segmentRepair{id: v.id, out: file}
	}
	m := u.activeRepair
	if !m.out.isCopyOf(s) {
		return fmt.Errorf("segment file %s changed during the repair", v.path(s))
	}
	if err := m.fill(plan.Batches); err != nil {
		return err
	}
	w := segmentReader{s: s, path: v.path(s), pos: m.pos, next: m.out.next, buf: &u.repairBuf}
	if err := m.copyIntact(&w, nextBase, plan.Bytes); err != nil {
		return err
	}
	switch {
	case m.hole != nil:
		out.Wants = contract.OffsetRange{From: m.out.next, To: m.hole.To}
		out.WantsBytes = m.holeBytes(s)
	case w.ended():
		err := u.finishRepair(s)
		out.Done = err == nil
		return err
	}
	return nil
}

// holeBytes returns the size that the missing batches have if they are identical to the lost ones. If the hole extends
// to the end of the segment, only the label may know where that was.
func (m *segmentRepair) holeBytes(s *segment) int64 {
	end := m.pos
	if label, ok := formats.ParseLabel(s.label); ok && end >= int64(s.size) {
		end = max(end, label.Size)
	}
	if end-int64(m.out.size) < record.HeaderSize { // the label does not know the size either
		return 0
	}
	return end - int64(m.out.size)
}

// fill appends the batches that the core supplied for the corrupt range.
func (m *segmentRepair) fill(batches []byte) error {
	if len(batches) == 0 {
		return nil
	}
	if m.hole == nil || int64(m.out.size)+int64(len(batches)) > math.MaxInt32 {
		return fmt.Errorf("%s cannot hold %d more bytes of repaired data", m.out.pathOf(formats.LogName(m.out.base)),
			len(batches))
	}
	if err := m.out.add(batches); err != nil {
		return err
	}
	if m.out.next >= m.hole.To {
		m.hole = nil
	}
	return nil
}

// copyIntact copies about the given number of bytes of intact batches, and stops at a corrupt range. A gap between the
// last batch and the next segment, which starts at nextBase, also counts as corrupt.
func (m *segmentRepair) copyIntact(w *segmentReader, nextBase record.Offset, bytes int64) error {
	defer func() { m.pos = w.pos }()
	for m.hole == nil && bytes > 0 && !w.ended() {
		batches, h, err := w.nextBatches(bytes)
		switch {
		case err != nil:
			return sourceReadError(w.path, err)
		case h != nil:
			if w.skip(h); h.To > m.out.next {
				m.hole = h
			}
		case int64(m.out.size)+int64(len(batches)) > math.MaxInt32:
			return fmt.Errorf("%s would exceed the maximum segment size after the repair", w.path)
		default:
			if err := m.out.add(batches); err != nil {
				return err
			}
			bytes -= int64(len(batches))
		}
	}
	if m.hole == nil && w.ended() && m.out.next < nextBase {
		m.hole = &hole{OffsetRange: contract.OffsetRange{From: m.out.next, To: nextBase}}
	}
	return nil
}

// finishRepair makes the file durable and hands it to its log.
func (u *Upkeep) finishRepair(s *segment) error {
	m := u.activeRepair
	if err := m.out.end(s, true); err != nil {
		return err
	}
	if err := m.out.dir.fs.SyncDir(m.out.folder); err != nil {
		return err
	}
	u.host.With(m.out.dir.id, m.id, func(d *Dir) {
		if l := d.logs[m.id]; l != nil && d.fenced == nil && l.files.folder == m.out.folder {
			l.mended, m.handedOver = &replacementFile{segment: m.out.segment, last: m.out.base, suffix: repairSuffix},
				true
		}
	})
	if !m.handedOver {
		return errors.New("the log no longer exists")
	}
	return nil
}

// abortRepair removes the repair's files, unless their Swap has been requested or the log no longer exists.
func (u *Upkeep) abortRepair() []contract.Event {
	m := u.activeRepair
	if u.activeRepair = nil; m == nil {
		return nil
	}
	d := m.out.dir
	if m.handedOver {
		u.host.With(d.id, m.id, func(d *Dir) {
			if l := d.logs[m.id]; l != nil && l.mended != nil {
				l.mended, m.handedOver = nil, false
			}
		})
	}
	switch {
	case m.handedOver:
	case d.failed.Load():
		m.out.close()
	default:
		_, events := u.failure(d.id, m.id, m.out.remove())
		return events
	}
	return nil
}
