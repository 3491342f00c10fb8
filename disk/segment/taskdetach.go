package segment

import (
	"slices"
	"sync/atomic"

	"odradek/core/contract"
)

// logUse says who may sync a log's files. Linux reports a failed write-back once, so of two overlapping syncs of a
// file, one could report lost bytes as durable.
type logUse uint8

const (
	logIdle     logUse = iota
	logSyncing         // a Round has it, or a logSync is queued; appends continue
	logDetached        // a task works on a clone of its files
)

// detached executes operations on a clone of a log's files. The original stays readable until the clone replaces it.
type detached struct {
	log    *Log         // only end uses it; nil if the first operation creates the log
	failed *atomic.Bool // of the Dir
	scarce bool         // Dir.scarce when the task began

	writer   fileWriter
	files    logFiles
	ops      []contract.DiskOp // none: the log's directory is moved aside
	obsolete []replacementFile // the operations delete them

	done   int
	events []contract.Event
	err    error
}

func (d *Dir) detach(b *backlog, l *Log) *Task {
	w := &detached{log: l, failed: &d.failed, scarce: d.scarce, writer: d.taskWriter(l)}
	if l == nil || l.ID() == b.ops[0].Stream {
		w.ops = b.ops[:countDetachable(b.ops, l)]
	}
	if l == nil {
		return &Task{stream: b.ops[0].Stream, work: w}
	}
	d.journal.noteDeletions(l, w.ops)
	for i := range w.ops {
		w.obsolete = append(w.obsolete, l.takeObsolete(&w.ops[i])...)
	}
	w.files = l.files.clone()
	l.use = logDetached
	return &Task{stream: l.ID(), work: w}
}

func deletesLog(op *contract.DiskOp) bool {
	return op.Kind == contract.DiskDelete && (op.All || op.Stray)
}

func removesLog(op *contract.DiskOp) bool { return deletesLog(op) || op.Kind == contract.DiskMove }

// countDetachable returns how many operations one task executes. It includes the appends to a new segment, which need
// a sync of that file anyway, and leaves other final appends to the journal.
func countDetachable(ops []contract.DiskOp, l *Log) int {
	count, rolled := 1, l == nil || l.files.last() == nil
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
	closeReplacements(w.obsolete)
	switch {
	case w.failed.Load():
	case len(w.ops) == 0:
		w.err = w.writer.moveAside(&w.files)
	default:
		w.done, w.events, w.err = w.writer.apply(&w.files, w.ops)
	}
	if w.err != nil {
		w.failed.Store(true)
	}
}

func (w *detached) end(t *Task, events []contract.Event) []contract.Event {
	d := t.dir
	t.done, t.backlog.doomed = w.done, w.writer.changes.doomed
	if w.files.exists() {
		w.attach(t)
	}
	d.tasks.voids.retry()
	d.tasks.journalBlocked = false
	if w.err != nil {
		return d.fence(t.stream, w.err, events)
	}
	if d.Failed() {
		return events
	}
	return append(events, w.events...)
}

// attach gives the log its new files, and schedules the sync that they need.
func (w *detached) attach(t *Task) {
	d, l, changes := t.dir, w.log, &w.writer.changes
	if l == nil {
		l = &Log{}
		d.logs[w.files.id], d.folders[w.files.folder] = l, l
	}
	l.files, l.use = w.files, logIdle
	if slices.ContainsFunc(w.ops[:w.done], func(op contract.DiskOp) bool { return voidsEntries(&op) }) {
		l.safeIn = nil // The log's earlier journal entries are void.
	}
	d.takeOver(l, changes)
	if changes.removed {
		return
	}
	if d.foundDisplaced && !changes.displaced {
		d.restoreIfDisplaced(l) // restoreOthers has skipped it.
	}
	if d.scarce && !w.scarce {
		l.files.assumePreallocated() // SetScarce has skipped it.
	}
	if changes.sync == needsDurability {
		l.durability.await()
	}
	switch {
	case changes.sync == needsNoSync:
	case l.files.closed: // At a shutdown, one large group commit delays no client.
		d.wantSync(l)
	default:
		d.queueLogSync(l, t.class)
	}
}
