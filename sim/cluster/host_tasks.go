package cluster

import (
	"slices"

	"odradek/core/contract"
)

// A maintenance task (design record 91) begins as soon as it can. One disk delay later, a random one of the tasks in
// progress runs and ends, so the appends, commits and syncs of other logs fall in between.

// beginTasks starts the tasks that can begin.
func (d *LogDir) beginTasks() {
	for t := d.Dir.BeginTask(); t != nil; t = d.Dir.BeginTask() {
		d.tasks = append(d.tasks, t)
		d.later(EvTask)
	}
}

func (d *LogDir) taskStep() {
	n, i := d.n, d.n.RNG.IntN(len(d.tasks))
	t := d.tasks[i]
	d.tasks = slices.Delete(d.tasks, i, i+1)
	n.Recovers = true // A truncation reads like a recovery.
	t.Run()
	n.Recovers = false
	if n.Cut {
		return
	}
	if d.report(d.Dir.EndTask(t, nil)); !n.Cut {
		d.report(d.Dir.Resume(t, nil))
	}
}

// finishTasks runs the tasks in progress and those that can begin, and reports whether there were any.
func (d *LogDir) finishTasks() bool {
	for t := d.Dir.BeginTask(); t != nil; t = d.Dir.BeginTask() {
		d.tasks = append(d.tasks, t)
	}
	tasks := d.tasks
	d.tasks = nil
	for _, t := range tasks {
		t.Run()
		d.Dir.EndTask(t, nil)
		d.Dir.Resume(t, nil)
	}
	return len(tasks) > 0
}

// pendingOps returns the operations that the disk has not completed.
func (d *LogDir) pendingOps() []contract.DiskOp {
	if !d.Dir.Busy() {
		return d.queue
	}
	return append(d.Dir.Backlog(nil), d.queue...)
}

// finishMaintenance completes all backlogs, and the commits, rounds and swaps for which they wait.
func (d *LogDir) finishMaintenance() {
	for d.Dir.Busy() && !d.n.Cut && d.Dir.Err() == nil {
		progress := d.finishTasks()
		if c := d.Dir.BeginCommit(); c != nil {
			c.Run()
			d.Dir.EndCommit(c, nil)
			progress = true
		}
		if r := d.Dir.BeginSync(); r != nil {
			r.Run()
			d.Dir.EndSync(r, nil)
			progress = true
		}
		if !progress && !d.finishSwap() {
			d.n.W.Fail(Crash, "stop", d.n.Name+" cannot complete its disk operations")
			return
		}
	}
}

// finishSwap completes one swap, and reports whether there was any.
func (d *LogDir) finishSwap() bool {
	s := d.Swap
	if s == nil {
		s = d.Dir.BeginSwap()
	}
	if s == nil {
		return false
	}
	for s.Step() {
	}
	d.Dir.EndSwap(s, nil)
	d.Swap = d.Dir.BeginSwap()
	return true
}
