package segment

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
)

// logSync is a Round for one log, which completes its roll or checkpoint, or precedes its void entry. It runs
// concurrently with the group commits of the other logs, and with the log's own appends and commits.
type logSync struct {
	log   *Log
	class record.UUID

	writer fileWriter
	round  *Round   // nil if the log directory has failed
	files  logFiles // has the fields that the steps after the sync need
	err    error
}

func (d *Dir) queueLogSync(l *Log, class record.UUID) {
	l.use = logSyncing
	d.tasks.syncs = append(d.tasks.syncs, &logSync{log: l, class: class})
}

func (d *Dir) beginLogSync() *Task {
	w := d.tasks.syncs[0]
	d.tasks.syncs = slices.Delete(d.tasks.syncs, 0, 1)
	l := w.log
	if d.fenced != nil {
		return &Task{class: w.class, work: w}
	}
	d.assignWaiting() // A commit acknowledges small appends sooner.
	if l.durability.isQueued() {
		d.want = slices.DeleteFunc(d.want, func(other *Log) bool { return other == l })
	}
	w.writer, w.round = d.taskWriter(l), d.newRound()
	w.files = logFiles{folder: l.files.folder, unsealed: l.files.unsealed, segs: slices.Clone(l.files.segs),
		snapshots: l.files.snapshots, superseded: l.files.superseded}
	d.addToRound(w.round, l)
	return &Task{class: w.class, work: w}
}

func (w *logSync) run() {
	r := w.round
	if r == nil || r.failed.Load() {
		return
	}
	r.Run()
	if !r.failed.Load() && !slices.ContainsFunc(r.steps, func(s roundStep) bool { return s.err != nil }) {
		w.err = r.streams[0].afterSync(&w.writer, &w.files)
	}
}

func (w *logSync) end(t *Task, events []contract.Event) []contract.Event {
	d, l := t.dir, w.log
	if w.round == nil {
		l.use = logIdle
		return events
	}
	return d.endRound(w.round, events, func(*Log, *roundStream) error {
		kept := map[record.Offset]bool{}
		for _, at := range w.files.snapshots {
			kept[at] = true
		}
		l.files.forgetSnapshots(func(at record.Offset) bool { return !kept[at] })
		l.files.superseded = w.files.superseded
		return w.err
	})
}

// Round returns the round that the task runs, or nil. It is only for statistics.
func (t *Task) Round() *Round {
	if w, ok := t.work.(*logSync); ok {
		return w.round
	}
	return nil
}
