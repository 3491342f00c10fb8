package segment

import (
	"odradek/core/contract"
	"odradek/core/stream"
)

// scrub verifies the next part of a segment, and stops at the first corrupt range.
func (u *Upkeep) scrub(id stream.ID, plan *contract.Scrub) *contract.Scrubbed {
	v, done, ok := u.host.View(id)
	if !ok {
		return &contract.Scrubbed{Done: true}
	}
	defer done()
	i := v.indexOf(plan.Base)
	if i < 0 {
		return &contract.Scrubbed{Done: true}
	}
	s := v.segment(i)
	if s.base != plan.Base || s.number != plan.File {
		return &contract.Scrubbed{Done: true}
	}
	out := &contract.Scrubbed{}
	w := segmentReader{s: s, path: v.path(s), pos: int64(plan.Pos), next: plan.Next, buf: &u.scrubBuf}
	for out.Read < plan.Bytes && !w.ended() {
		batches, h, err := w.nextBatches(plan.Bytes - out.Read)
		if h != nil {
			out.Lost = h.lost()
			w.skip(h)
		}
		if h != nil || err != nil {
			break
		}
		out.Read += int64(len(batches))
	}
	out.Pos, out.Next, out.Done = stream.Pos(w.pos), w.next, w.ended()
	if out.Done && out.Lost.From == out.Lost.To {
		if lost := s.lostByTxnIndex(w.path, s.next); lost != nil {
			out.Lost = *lost
		}
	}
	return out
}
