package share

import "odradek/core/record"

// Write is an update for the share coordinator. Start and Completed hold once it commits.
type Write struct {
	Start     record.Offset
	Completed int64
	Batches   []StateBatch
}

// maxFragments bounds the state batches that finished records occupy at the coordinator. It merges
// only neighbours of equal state and count, and with Rules.Unfinished any number of records can
// finish behind a slow one. After this many batches, a write overwrites each finished span as a
// whole.
const maxFragments = 4096

// Dirty reports whether changes are waiting for a write.
func (p *Partition) Dirty() bool { return p.dirty }

// BeginWrite returns the queued changes. Call Committed or Refused before the next BeginWrite, and
// repeat the write for as long as its outcome is unknown.
func (p *Partition) BeginWrite() Write {
	w := Write{Start: p.start}
	consolidate := p.fragments > maxFragments
	for i := range p.spans {
		s := &p.spans[i]
		state := s.state
		if s.phase == queued {
			s.phase, state = sent, s.target
		}
		if state.finished() && s.First == w.Start {
			w.Start = s.Next
		} else if state.finished() {
			w.Completed += s.Len()
		}
		if s.phase == sent || consolidate && state.finished() {
			w.add(StateBatch{s.Range, state, s.count})
		}
	}
	if p.fragments += len(w.Batches); consolidate || w.Completed == 0 {
		p.fragments = 0
	}
	p.dirty = false
	return w
}

func (w *Write) add(b StateBatch) {
	if n := len(w.Batches); n > 0 {
		if last := &w.Batches[n-1]; last.Next == b.First && last.State == b.State && last.Count == b.Count {
			last.Next = b.Next
			return
		}
	}
	w.Batches = append(w.Batches, b)
}

// Committed applies the write in flight, and returns the number of archived offsets by cause.
func (p *Partition) Committed(r *Rules, now int64) (archived [Causes]int64) {
	for i := range p.spans {
		s := &p.spans[i]
		if s.phase != sent {
			continue
		}
		s.status = status{state: s.target, cause: s.cause, count: s.count, unit: s.unit, stamp: s.stamp}
		switch s.state {
		case Available:
			p.setDeadline(&s.status, r.availableAt(s.count, now))
		case Archiving:
			p.archiving = true
		case Archived:
			archived[s.cause] += s.Len()
			p.finished += s.Len()
		case Acknowledged:
			p.finished += s.Len()
		}
	}
	p.tidy()
	return archived
}

// Refused ends a write that was certainly not stored. Members get their locks back, unless those
// have expired. All other changes go into the next write.
func (p *Partition) Refused(r *Rules, now int64) {
	for i := range p.spans {
		switch s := &p.spans[i].status; {
		case s.phase != sent:
		case s.state != Acquired:
			p.propose(s, s.target, s.cause)
		case s.deadline <= now:
			p.release(s, r)
		default:
			s.phase, s.target, s.cause = stored, Available, NoCause
			p.setDeadline(s, s.deadline)
		}
	}
	p.merge(0, len(p.spans))
}
