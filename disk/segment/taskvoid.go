package segment

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment/internal/journal"
)

// Before a log is truncated or moved, or loses the segment of its latest journal entry, its files are synced. A void
// entry then invalidates its journal entries. The void entries of all waiting logs share one journal record, which
// delays other logs like one commit.

// voidQueue lists the logs that wait for a void entry.
type voidQueue struct {
	logs  []*Log
	state voidState
}

type voidState uint8

const (
	voidsParked voidState = iota // there are none, or the journal cannot take them before some sync has ended
	voidsDue
	voidsRunning
)

func (q *voidQueue) retry() {
	if q.state == voidsParked && len(q.logs) > 0 {
		q.state = voidsDue
	}
}

// needsVoid reports whether a replay of the journal could undo an operation. A replay writes to the segment of the
// log's latest entry, unless a later segment exists. Another process can remove that one.
func (l *Log) needsVoid(op *contract.DiskOp) bool {
	switch {
	case l.entered == 0:
		return false
	case op.Kind == contract.DiskSwap && !op.All:
		return l.lastEnd.Base < l.files.last().base
	case op.Kind == contract.DiskDelete && !deletesLog(op):
		return l.lastEnd.Next <= op.To
	}
	return voidsEntries(op)
}

func (d *Dir) queueVoid(l *Log) {
	q := &d.tasks.voids
	if !slices.Contains(q.logs, l) {
		q.logs = append(q.logs, l)
	}
	q.retry()
}

// voidWrite writes the waiting void entries. It needs exclusive use of the journal, so it does that in end.
type voidWrite struct{}

func (voidWrite) run() {}

func (voidWrite) end(t *Task, events []contract.Event) []contract.Event {
	t.dir.tasks.voids.state = voidsParked
	return t.dir.writeVoids(events)
}

// writeVoids writes as many of the waiting void entries as fit into one record.
func (d *Dir) writeVoids(events []contract.Event) []contract.Event {
	q, j := &d.tasks.voids, &d.journal
	if len(q.logs) == 0 || d.Failed() {
		return events
	}
	if events = d.finishCommits(events); d.Failed() {
		return events
	}
	if events = d.dropAbandonedJournal(events); d.Failed() || j.abandoned {
		return events
	}
	d.endVoids(func(_ int, l *Log) bool { return !j.retainsPart(l.entered) })
	if len(q.logs) == 0 {
		return events
	}
	count, size := d.fitVoids(q.logs)
	if count == 0 { // Only the removal of the journal can void these entries.
		j.abandoned = true
	} else if !j.reserve(size) {
		for _, l := range j.blockingLogs() {
			d.wantRound(l, roundRequired)
		}
		return events
	} else if err := d.commitVoids(q.logs[:count]); err != nil {
		return d.fence(stream.ID{}, err, events)
	}
	d.endVoids(func(i int, _ *Log) bool { return i < count && !j.abandoned && !d.Failed() })
	q.retry()
	return events
}

// endVoids resumes the logs that have no valid journal entries left.
func (d *Dir) endVoids(isVoid func(i int, l *Log) bool) {
	var left []*Log
	for i, l := range d.tasks.voids.logs {
		if isVoid(i, l) {
			l.entered = 0
			d.wake(l.ID())
		} else {
			left = append(left, l)
		}
	}
	d.tasks.voids.logs = left
}

// fitVoids returns for how many of the logs one record has space, and the size of that record.
func (d *Dir) fitVoids(logs []*Log) (count int, size int64) {
	unpadded := int64(journal.RecordHeader)
	for _, l := range logs {
		unpadded += journal.EntryHeader + int64(len(l.files.folder))
		next := d.paddedSize(unpadded)
		if next > d.commitCapacity() {
			break
		}
		count, size = count+1, next
	}
	return count, size
}
