package segment

import (
	"errors"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// Submit executes only appends and operations without I/O. Any other operation waits in its partition's backlog for a
// Task, and the later operations of that partition wait behind it (design record 91).

// backlog holds the waiting operations of one partition name. A recreated topic shares it with its predecessor, because
// both use the same directory.
type backlog struct {
	name    string
	streams []stream.ID // the logs whose operations go here
	ops     []contract.DiskOp
	doomed  []string // directories of deleted logs, which are removed before the next operation
	state   backlogState
	urgent  bool // a client or a leader waits for one of the operations
}

type backlogState uint8

const (
	backlogParked  backlogState = iota // waits for a sync, a swap or a void entry, whose end calls wake
	backlogReady                       // in scheduler.ready
	backlogRunning                     // has a Task
	backlogEnded
)

// Submit takes operations in their order for each log, and never waits for maintenance. It moves those that it has
// executed to the front of ops and returns them, with the same events as Write. EndTask and Resume return the others.
// Call BeginTask afterwards. Do not call Write while the Dir is Busy.
func (d *Dir) Submit(ops []contract.DiskOp, events []contract.Event) ([]contract.DiskOp, []contract.Event) {
	done := 0
	for i := range ops {
		op := &ops[i]
		if d.HasBacklog(op.Stream) || d.needsTask(op) {
			d.postpone(op)
			continue
		}
		events = d.executeNow(op, events)
		if done < i {
			ops[done] = *op
		}
		done++
	}
	return ops[:done], d.finish(events)
}

func (d *Dir) executeNow(op *contract.DiskOp, events []contract.Event) []contract.Event {
	if d.fenced != nil {
		return events
	}
	events, err := d.execute(op, events)
	// Once the run file exists, tasks can create the markers of all further logs.
	if err == nil && d.marker == "" && IsBufferable(op) && d.usesTails() {
		if err = d.createRunFile(); errors.Is(err, vfs.ErrNoSpace) {
			return events
		}
	}
	if err != nil {
		return d.fail(op.Stream, err, events)
	}
	return events
}

// needsTask reports whether an operation needs any I/O other than the write of its batch.
func (d *Dir) needsTask(op *contract.DiskOp) bool {
	l := d.logs[op.Stream]
	switch {
	case d.fenced != nil:
		return false
	case l == nil:
		return op.Kind == contract.DiskCreate
	case op.Kind == contract.DiskAppend:
		return l.files.last() == nil || op.CatchesUp || d.needsMarker(l, op) || l.files.needsIndexSpace(op)
	}
	return isMaintenance(op) || l.needsVoid(op)
}

func isMaintenance(op *contract.DiskOp) bool {
	switch op.Kind {
	case contract.DiskAppend, contract.DiskSync, contract.DiskForget:
		return false
	case contract.DiskSwap:
		return op.All
	}
	return true
}

func isUrgent(op *contract.DiskOp) bool {
	return op.Kind == contract.DiskAppend && !op.CatchesUp || op.Kind == contract.DiskSync ||
		op.Kind == contract.DiskTruncate
}

func (d *Dir) postpone(op *contract.DiskOp) {
	b := d.tasks.byStream[op.Stream]
	if b == nil {
		b = d.backlogFor(op)
		d.join(b, op.Stream)
	}
	b.ops = append(b.ops, *op)
	if !b.urgent && isUrgent(op) {
		b.urgent = true
		if b.state == backlogReady {
			d.schedule(b) // BeginTask skips the entry that it reaches second.
		}
	}
	if b.state == backlogParked && len(b.ops) == 1 {
		d.schedule(b)
	}
}

func (d *Dir) backlogFor(op *contract.DiskOp) *backlog {
	topic, s := op.Topic, &d.tasks
	if l := d.logs[op.Stream]; l != nil {
		topic = l.files.topic
	}
	if s.byName == nil {
		s.byName, s.byStream = map[string]*backlog{}, map[stream.ID]*backlog{}
		s.runningByClass = map[record.UUID]int{}
	}
	name := strings.ToLower(formats.FolderName(topic, op.Stream.Partition)) // The file system may ignore case.
	if s.byName[name] == nil {
		s.byName[name] = &backlog{name: name}
	}
	return s.byName[name]
}

// join makes the further operations of a log wait in b.
func (d *Dir) join(b *backlog, id stream.ID) {
	if d.tasks.byStream[id] == nil {
		d.tasks.byStream[id], b.streams = b, append(b.streams, id)
	}
}

// class returns the class of scheduler.ready: one for the urgent backlogs of each topic, and one for all others.
func (b *backlog) class() record.UUID {
	if b.urgent {
		return b.streams[len(b.streams)-1].Topic
	}
	return record.UUID{}
}

func (d *Dir) schedule(b *backlog) {
	b.state = backlogReady
	d.tasks.ready.Push(b.class(), b)
}

// wake makes BeginTask examine the backlog of a log again.
func (d *Dir) wake(id stream.ID) {
	if b := d.tasks.byStream[id]; b != nil && b.state == backlogParked {
		d.schedule(b)
	}
}

func (d *Dir) wakeAll() {
	for _, name := range d.tasks.sortedNames() {
		d.wake(d.tasks.byName[name].streams[0])
	}
}

// take removes the first n operations.
func (b *backlog) take(n int) []contract.DiskOp {
	ops := b.ops[:n:n]
	b.ops = b.ops[n:]
	return ops
}

// advance executes the operations at the front of a backlog that need no task. The first prepared ones need none.
func (d *Dir) advance(b *backlog, prepared int, events []contract.Event) ([]contract.DiskOp, []contract.Event) {
	n := 0
	for ; n < len(b.ops) && (n < prepared || !d.needsTask(&b.ops[n])); n++ {
		events = d.executeNow(&b.ops[n], events)
	}
	done := b.take(n)
	if len(b.ops)+len(b.doomed) > 0 {
		d.schedule(b)
		return done, d.finish(events)
	}
	b.state, b.ops = backlogEnded, nil
	delete(d.tasks.byName, b.name)
	for _, id := range b.streams {
		delete(d.tasks.byStream, id)
	}
	return done, d.finish(events)
}

// HasBacklog reports whether a new operation of a log would have to wait.
func (d *Dir) HasBacklog(id stream.ID) bool { return d.tasks.byStream[id] != nil }

// Backlog appends the operations that Submit has taken and that are not complete, in their order for each log.
func (d *Dir) Backlog(ops []contract.DiskOp) []contract.DiskOp {
	for _, name := range d.tasks.sortedNames() {
		ops = append(ops, d.tasks.byName[name].ops...)
	}
	return ops
}

func (s *scheduler) sortedNames() (names []string) {
	for name := range s.byName { // any order: sorted below
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}
