package segment

import (
	"odradek/core/contract"
	"odradek/core/stream"
)

// preparation does the I/O that the next appends of a log need first: it creates the journal marker, extends the index
// files, and writes the batches of a replica that is catching up. Syncs and swaps of the log continue meanwhile.
type preparation struct {
	private *Dir
	log     *Log
	copy    Log // has only the active segment
	appends int
	size    stream.Pos
	marks   bool
	ahead   *Ahead
	err     error
}

func (d *Dir) needsMarker(l *Log, op *contract.DiskOp) bool {
	return !l.isMarked() && d.marker != "" && IsBufferable(op) && d.usesTails()
}

// needsIndexSpace reports whether an append, after the gathered ones, changes the index files.
func (l *Log) needsIndexSpace(op *contract.DiskOp) bool {
	s, n := l.last(), len(l.pending)+1
	if s.index.hasSpace(n) {
		return false
	}
	return !s.index.grows() || s.entriesToClaim(n, s.size+stream.Pos(l.gathered)+stream.Pos(op.Batch.Size)) > 0
}

func (d *Dir) beginPreparation(b *backlog, l *Log) *Task {
	p := &preparation{private: d.private(), log: l,
		copy: Log{id: l.id, folder: l.folder, limits: l.limits, segs: []segment{*l.last()}}}
	for ; p.appends < len(b.ops); p.appends++ {
		op := &b.ops[p.appends]
		if op.Stream != l.id || op.Kind != contract.DiskAppend {
			break
		}
		p.copy.setLimits(op.Index)
		p.size, p.marks = p.size+stream.Pos(op.Batch.Size), p.marks || d.needsMarker(l, op)
	}
	p.ahead = d.Ahead(b.ops[:p.appends])
	return &Task{stream: l.id, work: p, prepared: p.appends}
}

func (p *preparation) run() {
	l, s := &p.copy, p.copy.last()
	if p.marks {
		p.err = p.private.markJournaled(l)
	}
	if p.err == nil && !s.index.grows() {
		p.err = p.private.growIndex(l, s)
	}
	if p.err == nil {
		p.err = p.private.claimIndex(l.folder, s, p.appends, s.size+p.size)
	}
	for i := 0; p.err == nil && p.ahead != nil && i < p.ahead.Steps(); i++ {
		p.ahead.Step(i)
	}
}

func (p *preparation) end(t *Task, events []contract.Event) []contract.Event {
	d, l := t.dir, p.log
	l.last().index, l.last().limit = p.copy.last().index, p.copy.last().limit
	l.marker = max(l.marker, p.copy.marker)
	d.gone = append(d.gone, p.private.gone...)
	if p.err != nil {
		return d.fence(l.id, p.err, events)
	}
	if p.ahead != nil {
		return d.Take(p.ahead, events)
	}
	return events
}
