package segment

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/stream"
)

// logUse says who may sync a log's files. Linux reports a failed write-back once, so of two overlapping syncs of a
// file, one could report lost bytes as durable.
type logUse uint8

const (
	logIdle     logUse = iota
	logSyncing         // a Round has it, or a logSync is queued; appends continue
	logDetached        // a task works on its copy
)

// detached executes operations on a copy of their log, in a private Dir that has no other log and no journal. The
// original stays readable, and takes over the state of the copy at the end.
type detached struct {
	dir, private *Dir
	log, copy    *Log              // nil if the first operation creates the log
	ops          []contract.DiskOp // none: the log's directory is moved aside
	done         int
	events       []contract.Event
}

// private returns an empty Dir for the same files. It counts as low on space, which disables zero-filling.
func (d *Dir) private() *Dir {
	return &Dir{fs: &sharedFS{d.fs, &d.rootSync}, id: d.id, options: d.options, list: d.list, report: d.report,
		later: true, scarce: true, marker: d.marker, logs: map[stream.ID]*Log{}, folders: map[string]*Log{}}
}

func (d *Dir) detach(b *backlog, l *Log) *Task {
	w := &detached{dir: d, log: l, private: d.private()}
	if l == nil || l.id == b.ops[0].Stream {
		w.ops = b.ops[:countDetachable(b.ops, l)]
	}
	if l == nil {
		return &Task{stream: b.ops[0].Stream, work: w}
	}
	d.journal.noteDeletions(l, w.ops)
	c := *l
	c.segs, c.dirty, c.entered, c.mended = slices.Clone(l.segs), slices.Clone(l.dirty), 0, nil
	if len(w.ops) > 0 && removesLog(&w.ops[0]) {
		c.mended, l.mended = l.mended, nil
	}
	w.copy, w.private.logs[l.id] = &c, &c
	if d.folders[l.folder] == l {
		w.private.folders[l.folder] = &c
	}
	l.use, l.cleaned = logDetached, nil
	return &Task{stream: l.id, work: w}
}

func removesLog(op *contract.DiskOp) bool {
	return op.Kind == contract.DiskDelete && (op.All || op.Stray) || op.Kind == contract.DiskMove
}

// countDetachable returns how many operations one task executes. It includes the appends to a new segment, which need
// a sync of that file anyway, and leaves other final appends to the journal.
func countDetachable(ops []contract.DiskOp, l *Log) int {
	count, rolled := 1, l == nil || l.last() == nil
	for i := range ops {
		op := &ops[i]
		if op.Stream != ops[0].Stream || removesLog(op) || op.Kind == contract.DiskSwap && !op.All ||
			l != nil && l.needsVoid(op) {
			break
		}
		rolled = rolled || op.Kind == contract.DiskRoll
		if isMaintenance(op) || rolled && !op.CatchesUp {
			count = i + 1
		}
		if op.Kind == contract.DiskCheckpoint {
			break
		}
	}
	return count
}

func (w *detached) run() {
	switch {
	case w.dir.Failed():
	case len(w.ops) == 0:
		w.private.fenced = w.private.moveAside(w.copy)
	default:
		w.done, w.events = w.private.Write(w.ops, nil)
	}
	if w.private.fenced != nil {
		w.dir.failed.Store(true)
	}
}

func (w *detached) end(t *Task, events []contract.Event) []contract.Event {
	d, p := w.dir, w.private
	t.done, t.backlog.doomed = w.done, p.doomed
	d.opened, d.gone, d.beside = append(d.opened, p.opened...), append(d.gone, p.gone...), d.beside+p.beside
	d.hasAppended = d.hasAppended || p.hasAppended
	w.attach(t, p.logs[t.stream])
	d.tasks.voids.retry()
	d.tasks.journalBlocked = false
	switch {
	case p.foundDisplaced && !d.foundDisplaced:
		d.restoreOthers(d.logs[t.stream])
	case d.foundDisplaced && !p.foundDisplaced && d.logs[t.stream] != nil:
		d.restoreIfDisplaced(d.logs[t.stream])
	}
	if p.fenced != nil {
		return d.fence(t.stream, p.fenced, events)
	}
	if d.Failed() {
		return events
	}
	return append(events, w.events...)
}

// attach puts the result into the Dir. c is nil if the log does not exist.
func (w *detached) attach(t *Task, c *Log) {
	d, l := w.dir, w.log
	wantsSync := c != nil && c.durability.isQueued()
	switch {
	case l == nil && c == nil:
		return
	case l == nil:
		l, c.durability.round = c, noRound
		d.logs[l.id], d.folders[l.folder] = l, l
	default:
		if d.folders[l.folder] == l && w.private.folders[l.folder] == nil {
			delete(d.folders, l.folder)
		}
		l.adopt(w.copy)
	}
	switch {
	case c == nil:
		d.forget(l)
	case wantsSync && l.closed: // At a shutdown, one large group commit delays no client.
		d.wantSync(l)
	case wantsSync:
		d.queueLogSync(l, t.class)
	}
}

// adopt takes over the state of a copy, except for the fields that the Dir maintains while the log is detached.
func (l *Log) adopt(c *Log) {
	c.durability.round = l.durability.round
	if l.durability.awaitsSync() {
		c.durability.await()
	}
	c.entered, c.listed, c.queuedTail = l.entered, l.listed, l.queuedTail
	c.cleaned = append(c.cleaned, l.cleaned...)
	if l.mended != nil {
		c.mended = l.mended
	}
	*l = *c
}
