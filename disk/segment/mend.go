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

// A damaged segment is written anew beside itself: its own batches where they are good, and those
// that the core brings where they are not. The file takes its place as a cleaner's does (swap.go).

// mendedSuffix ends the names of its files until then. To a start they are a cleaner's.
const mendedSuffix = ".mended" + formats.CleanedSuffix

// mending is a segment that is being written anew.
type mending struct {
	id   stream.ID
	out  *rewritten
	pos  int64 // in the damaged file: up to here it is copied, or passed over
	hole *hole // what the core is to bring; nil: nothing
	kept bool  // the file is its log's, until its Swap
}

// mend makes one step.
func (u *Upkeep) mend(id stream.ID, plan *contract.Mend) (*contract.Mended, []contract.Event) {
	out := &contract.Mended{}
	if plan.Drop {
		return out, u.dropMending()
	}
	if u.mending != nil && u.mending.kept { // it was swapped in
		u.mending = nil
	}
	v, done, ok := u.host.View(id)
	if !ok {
		out.Err, out.Why = errcode.KafkaStorageError, "the log no longer exists"
		return out, nil
	}
	defer done()
	err := u.mendOn(&v, plan, out)
	if err == nil {
		return out, nil
	}
	var events []contract.Event
	out.Err, events = u.failure(v.dir, id, err)
	out.Why = err.Error()
	return out, events
}

func (u *Upkeep) mendOn(v *View, plan *contract.Mend, out *contract.Mended) error {
	s, bound := v.sealedAt(plan.Base)
	if s == nil {
		return fmt.Errorf("%w: %s: no closed segment begins at offset %d", errLater, v.folder, plan.Base)
	}
	if u.mending == nil {
		file, err := u.host.Dir(v.dir).rewrite(s, v.folder, mendedSuffix, plan.Index)
		if err != nil {
			return err
		}
		u.mending = &mending{id: v.id, out: file}
	}
	m := u.mending
	if !m.out.isOf(s) {
		return fmt.Errorf("segment file %s changed during the repair", v.path(s))
	}
	if err := m.fill(plan.Batches); err != nil {
		return err
	}
	w := walk{s: s, path: v.path(s), pos: m.pos, next: m.out.next, buf: &u.mendBuf}
	if err := m.copyOwn(&w, bound, plan.Bytes); err != nil {
		return err
	}
	switch {
	case m.hole != nil:
		out.Wants = contract.OffsetRange{From: m.out.next, To: m.hole.To}
	case w.ended():
		err := u.keepMended(s)
		out.Done = err == nil
		return err
	}
	return nil
}

// fill appends what the core has brought for the hole.
func (m *mending) fill(batches []byte) error {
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

// copyOwn copies about so many bytes of good batches, up to a hole. What is missing between the
// last one and the segment at bound is one, too.
func (m *mending) copyOwn(w *walk, bound record.Offset, bytes int64) error {
	defer func() { m.pos = w.pos }()
	for m.hole == nil && bytes > 0 && !w.ended() {
		batches, h, err := w.piece(bytes)
		switch {
		case err != nil:
			return unread(w.path, err)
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
	if m.hole == nil && w.ended() && m.out.next < bound {
		m.hole = &hole{OffsetRange: contract.OffsetRange{From: m.out.next, To: bound}}
	}
	return nil
}

// keepMended makes the file durable, and gives it to its log.
func (u *Upkeep) keepMended(s *segment) error {
	m := u.mending
	if err := m.out.end(s, true); err != nil {
		return err
	}
	if err := m.out.dir.fs.SyncDir(m.out.folder); err != nil {
		return err
	}
	u.host.With(m.out.dir.id, m.id, func(d *Dir) {
		if l := d.logs[m.id]; l != nil && d.fenced == nil && l.folder == m.out.folder {
			l.mended, m.kept = &cleaned{segment: m.out.segment, last: m.out.base, suffix: mendedSuffix}, true
		}
	})
	if !m.kept {
		return errors.New("the log no longer exists")
	}
	return nil
}

// dropMending removes what was written, unless its Swap was asked for or its log has gone.
func (u *Upkeep) dropMending() []contract.Event {
	m := u.mending
	if u.mending = nil; m == nil {
		return nil
	}
	d := m.out.dir
	if m.kept {
		u.host.With(d.id, m.id, func(d *Dir) {
			if l := d.logs[m.id]; l != nil && l.mended != nil {
				l.mended, m.kept = nil, false
			}
		})
	}
	switch {
	case m.kept:
	case d.failed.Load():
		m.out.close()
	default:
		_, events := u.failure(d.id, m.id, m.out.remove())
		return events
	}
	return nil
}
