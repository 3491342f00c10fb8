package segment

import (
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/internal/roundrobin"
	"odradek/disk/segment/formats"
)

// All maintenance runs in tasks, which do their I/O without exclusive access to the Dir (design record 91):
//
//	Submit → backlog → BeginTask → Task.Run → EndTask → the host delivers the events → Resume

const (
	// sharedTasks is the number of tasks in a log directory from which only a class without any task may begin one.
	// The long tasks of one class therefore cannot delay another class.
	sharedTasks = 32
	// maxTasks is the number of maintenance tasks that run at a time in one log directory.
	maxTasks = 96
	// filesPerTask lowers maxTasks in a process with few descriptors, relative to Options.MaxUnsyncedFiles.
	filesPerTask = 8
)

// scheduler holds the maintenance of a Dir that is waiting or running.
type scheduler struct {
	byName         map[string]*backlog
	byStream       map[stream.ID]*backlog
	ready          roundrobin.Queue[record.UUID, *backlog]
	syncs          []*logSync // they complete earlier tasks, so they go first
	voids          voidQueue
	running        int // between BeginTask and EndTask
	runningByClass map[record.UUID]int

	// journalLost stops new tasks, because the replacement of a removed journal syncs the files of all logs.
	// Appends sync their own segments meanwhile.
	journalLost bool
	// journalBlocked is set while a detached log keeps the oldest part of a full journal in use.
	journalBlocked bool
}

// Task is one piece of maintenance.
type Task struct {
	dir      *Dir
	stream   stream.ID
	class    record.UUID
	backlog  *backlog // nil if the task holds back no operations
	work     work
	done     int // operations of the backlog that the task has executed
	prepared int // appends of the backlog that the task has prepared
}

// work is what a Task does. Only end has exclusive access to the Dir.
type work interface {
	run()
	end(t *Task, events []contract.Event) []contract.Event
}

// Stream identifies the log whose View the task may change. It is zero if there is none.
func (t *Task) Stream() stream.ID { return t.stream }

// Run does the task's I/O. It needs no exclusive access to the Dir.
func (t *Task) Run() { t.work.run() }

// Busy reports whether any maintenance is waiting or running.
func (d *Dir) Busy() bool { return len(d.tasks.byName)+len(d.tasks.syncs)+d.tasks.running > 0 }

// BeginTask returns the next task, or nil if none can begin. It does no I/O. After every other call that changes the
// Dir, call it until it returns nil.
func (d *Dir) BeginTask() *Task {
	s := &d.tasks
	if !d.Busy() || s.running >= d.taskLimit() || d.fenced == nil && (s.journalLost || d.Failed()) {
		return nil
	}
	t := d.nextTask()
	if t != nil {
		t.dir = d
		s.running++
		s.runningByClass[t.class]++
	}
	return t
}

func (d *Dir) taskLimit() int {
	limit := d.options.Limits.Of(maxTasks)
	if files := d.options.MaxUnsyncedFiles; files > 0 {
		return min(limit, 1+files/filesPerTask)
	}
	return limit
}

func (d *Dir) mayBegin(class record.UUID) bool {
	shared := min(d.options.Limits.Of(sharedTasks), max(d.taskLimit()/2, 1))
	return d.tasks.running < shared || d.tasks.runningByClass[class] == 0
}

func (d *Dir) nextTask() *Task {
	s := &d.tasks
	for {
		if len(s.syncs) > 0 {
			return d.beginLogSync()
		}
		if s.voids.state == voidsDue {
			s.voids.state = voidsRunning
			return &Task{work: voidWrite{}}
		}
		b, ok := s.ready.Pop(d.mayBegin)
		if !ok {
			return nil
		}
		if b.state != backlogReady {
			continue
		}
		b.state = backlogParked
		if t := d.taskFor(b); t != nil {
			b.state, t.backlog, t.class = backlogRunning, b, b.class()
			return t
		}
	}
}

// taskFor returns the task for the first operation of a backlog, or nil if that operation must wait.
func (d *Dir) taskFor(b *backlog) *Task {
	if d.fenced != nil || len(b.doomed) > 0 || !d.needsTask(&b.ops[0]) {
		return d.beginRemoval(b)
	}
	op := &b.ops[0]
	l := d.logs[op.Stream]
	if op.Kind == contract.DiskAppend && l.files.last() != nil {
		return d.beginPreparation(b, l)
	}
	if l == nil { // A Create must first move the log of a deleted topic out of its way.
		l = d.folders[formats.FolderName(op.Topic, op.Stream.Partition)]
	}
	if l == nil {
		return d.detach(b, nil)
	}
	d.join(b, l.ID())
	switch {
	case l.durability.isQueued() || l.durability.awaitsCommit() || l.use != logIdle || d.swapping(l):
	case !l.needsVoid(op):
		return d.detach(b, l)
	case l.since != 0: // The entries are the only durable copy of some batches.
		d.queueLogSync(l, b.class())
	default:
		d.queueVoid(l)
	}
	return nil
}

// EndTask applies the result of a task that has run. It returns the operations that are complete, and their events.
func (d *Dir) EndTask(t *Task, events []contract.Event) (done []contract.DiskOp, _ []contract.Event) {
	events = t.work.end(t, events)
	d.tasks.running--
	d.tasks.runningByClass[t.class]--
	if d.tasks.runningByClass[t.class] == 0 {
		delete(d.tasks.runningByClass, t.class)
	}
	if t.backlog != nil {
		done = t.backlog.take(t.done)
	}
	return done, d.retryJournalCheck(events)
}

// Resume continues with the operations that waited for a task, and returns those that it has executed. Call it after
// the events of EndTask are delivered, so that no later event of the log overtakes them.
func (d *Dir) Resume(t *Task, events []contract.Event) (done []contract.DiskOp, _ []contract.Event) {
	if t.backlog == nil {
		return nil, events
	}
	return d.advance(t.backlog, t.prepared, events)
}

// removal removes the directories of deleted logs. Without any, it only lets Resume advance the backlog.
type removal struct {
	writer  fileWriter
	folders []string
	err     error
}

func (d *Dir) beginRemoval(b *backlog) *Task {
	r := &removal{writer: d.taskWriter(nil)}
	if d.fenced == nil {
		r.folders = b.doomed
	}
	b.doomed = nil
	return &Task{work: r}
}

func (r *removal) run() {
	for i := 0; i < len(r.folders) && r.err == nil; i++ {
		r.err = r.writer.removeFolder(r.folders[i])
	}
}

func (r *removal) end(t *Task, events []contract.Event) []contract.Event {
	if r.err != nil {
		return t.dir.fence(t.backlog.streams[0], r.err, events)
	}
	return events
}
