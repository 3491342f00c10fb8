package segment

import (
	"odradek/core/contract"
	"odradek/core/stream"
)

// preparation does the I/O that the next appends of a log need first: it creates the journal marker, extends the index
// files, and writes the batches of a replica that is catching up. Syncs and swaps of the log continue meanwhile.
type preparation struct {
	log     *Log // only end uses it
	writer  fileWriter
	files   logFiles // has only the active segment
	appends int
	size    stream.Pos
	marker  string // the marker to create, if any
	ahead   *Ahead
	err     error
}

func (d *Dir) needsMarker(l *Log, op *contract.DiskOp) bool {
	return !l.files.isMarked() && d.marker != "" && IsBufferable(op) && d.usesTails()
}

// needsIndexSpace reports whether an append, after the gathered ones, changes the index files.
func (l *logFiles) needsIndexSpace(op *contract.DiskOp) bool {
	s, n := l.last(), len(l.pending)+1
	if s.index.hasSpace(n) {
		return false
	}
	return !s.index.grows() || s.entriesToClaim(n, s.size+stream.Pos(l.gathered)+stream.Pos(op.Batch.Size)) > 0
}

func (d *Dir) beginPreparation(b *backlog, l *Log) *Task {
	p := &preparation{log: l, writer: d.taskWriter(l)}
	p.files = logFiles{id: l.ID(), folder: l.files.folder, limits: l.files.limits, segs: []segment{*l.files.last()}}
	for ; p.appends < len(b.ops); p.appends++ {
		op := &b.ops[p.appends]
		if op.Stream != l.ID() || op.Kind != contract.DiskAppend {
			break
		}
		p.files.setLimits(op.Index)
		p.size += stream.Pos(op.Batch.Size)
		if d.needsMarker(l, op) {
			p.marker = d.marker
		}
	}
	p.ahead = d.Ahead(b.ops[:p.appends])
	return &Task{stream: l.ID(), work: p, prepared: p.appends}
}

func (p *preparation) run() {
	l, s := &p.files, p.files.last()
	if p.marker != "" {
		p.err = p.writer.createMarker(l, p.marker)
	}
	if p.err == nil && !s.index.grows() {
		p.err = p.writer.growIndex(l, s)
	}
	if p.err == nil {
		p.err = p.writer.claimIndex(l.folder, s, p.appends, s.size+p.size)
	}
	for i := 0; p.err == nil && p.ahead != nil && i < p.ahead.Steps(); i++ {
		p.ahead.Step(i)
	}
}

func (p *preparation) end(t *Task, events []contract.Event) []contract.Event {
	d, l := t.dir, &p.log.files
	l.last().index, l.last().limit = p.files.last().index, p.files.last().limit
	l.marker = max(l.marker, p.files.marker)
	d.takeOver(p.log, &p.writer.changes)
	if p.err != nil {
		return d.fence(l.id, p.err, events)
	}
	if p.ahead != nil {
		return d.Take(p.ahead, events)
	}
	return events
}
