package streamsgroup

import (
	"cmp"
	"slices"
)

// StickyAssignor is the name of the assignor that Assign implements.
const StickyAssignor = "sticky"

// Member is the assignor's input for one member.
type Member struct {
	Process  string
	Previous Assignment // the member's previous target assignment
	Offsets  []Offset   // the offsets of the task state in its process's state directory
}

// Assign returns the target assignment of each member. The members' numbers of active tasks differ by at most one.
// Within that limit, Assign prefers a task's previous owner, then a member that had it as a standby, and then the
// process with the most state for it. Each stateful task also gets the given number of standbys, if there are enough
// other processes.
func Assign(l *Layout, members []Member, standbys int) []Assignment {
	if len(members) == 0 {
		return nil
	}
	a := newAssignor(l, members)
	a.assignActive()
	a.assignStandbys(min(standbys, a.processes-1))
	targets := make([]Assignment, len(members))
	for i, w := range a.workers {
		targets[i] = Assignment{Active: Sorted(w.active), Standby: Sorted(w.standby)}
	}
	return targets
}

type assignor struct {
	workers   []*worker
	processes int
	tasks     []*placement // sorted by subtopology, then by partition
}

// worker holds the tasks that the assignor has given to one member so far.
type worker struct {
	process         *process
	active, standby []Task
}

func (w *worker) load() int { return len(w.active) + len(w.standby) }

type process struct {
	workers []*worker
	load    int
}

// placement holds the assignor's state for one task.
type placement struct {
	Task
	stateful bool
	claims   []claim    // sorted by descending priority
	holders  []*process // the processes that have the task; the first one runs the active task
}

// claim records that a worker is a preferred candidate for a task, because it ran the task before or has state for it.
type claim struct {
	worker *worker
	kind   claimKind
	offset int64
}

type claimKind uint8

const (
	wasActive claimKind = iota
	wasStandby
	hasState
)

func newAssignor(l *Layout, members []Member) *assignor {
	a, byTask := &assignor{}, map[Task]*placement{}
	for _, s := range l.Subtopologies {
		for p := range s.Tasks {
			t := &placement{Task: Task{s.ID, p}, stateful: len(s.Changelogs) > 0}
			a.tasks, byTask[t.Task] = append(a.tasks, t), t
		}
	}
	processes := map[string]*process{}
	for _, m := range members {
		if processes[m.Process] == nil {
			processes[m.Process] = &process{}
		}
		w := &worker{process: processes[m.Process]}
		a.workers, w.process.workers = append(a.workers, w), append(w.process.workers, w)
		w.addClaims(m, byTask)
	}
	a.processes = len(processes)
	for _, t := range a.tasks {
		slices.SortStableFunc(t.claims, func(a, b claim) int {
			return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(b.offset, a.offset))
		})
	}
	return a
}

func (w *worker) addClaims(m Member, byTask map[Task]*placement) {
	offsets := make(map[Task]int64, len(m.Offsets))
	add := func(kind claimKind, tasks ...Task) {
		for _, task := range tasks {
			if t := byTask[task]; t != nil {
				t.claims = append(t.claims, claim{w, kind, offsets[task]})
			}
		}
	}
	for _, o := range m.Offsets {
		offsets[o.Task] = o.Sum
		add(hasState, o.Task)
	}
	add(wasActive, m.Previous.Active...)
	add(wasStandby, m.Previous.Standby...)
}

// byPartition sorts the tasks by partition. A member that keeps only some of its tasks then keeps tasks of each
// subtopology.
func (a *assignor) byPartition() []*placement {
	return slices.SortedStableFunc(slices.Values(a.tasks), func(a, b *placement) int {
		return cmp.Compare(a.Partition, b.Partition)
	})
}

func (a *assignor) assignActive() {
	quota, extra := len(a.tasks)/len(a.workers), len(a.tasks)%len(a.workers)
	hasCapacity := func(w *worker) bool { return w.load() < quota || w.load() == quota && extra > 0 }
	give := func(t *placement, w *worker) {
		if w.load() == quota {
			extra--
		}
		w.active = append(w.active, t.Task)
		t.addHolder(w)
	}
	ordered := a.byPartition()
	for kind := wasActive; kind <= hasState; kind++ {
		for _, t := range ordered {
			for _, c := range t.claims {
				if c.kind != kind || len(t.holders) > 0 {
					continue
				}
				if w := c.selectWorker(hasCapacity); w != nil {
					give(t, w)
				}
			}
		}
	}
	for _, t := range a.tasks {
		if len(t.holders) == 0 {
			give(t, leastLoaded(a.workers, hasCapacity))
		}
	}
}

// selectWorker returns the worker that should get the claimed task, or nil. It selects the claiming worker if that has
// capacity. Otherwise it selects another worker of the same process, which can use the same state. The exception is a
// claim of a previous owner without capacity: its excess tasks are left for other claims and for new processes.
func (c claim) selectWorker(hasCapacity func(*worker) bool) *worker {
	switch {
	case c.kind != hasState && hasCapacity(c.worker):
		return c.worker
	case c.kind == wasActive:
		return nil
	}
	return leastLoaded(c.worker.process.workers, hasCapacity)
}

func (a *assignor) assignStandbys(copies int) {
	stateful := slices.DeleteFunc(a.byPartition(), func(t *placement) bool { return !t.stateful })
	total := len(a.tasks) + copies*len(stateful)
	hasCapacity := func(w *worker) bool { return w.load()*len(a.workers) < total }
	give := func(t *placement, w *worker) {
		w.standby = append(w.standby, t.Task)
		t.addHolder(w)
	}
	for _, t := range stateful {
		for _, c := range t.claims {
			if len(t.holders) <= copies && t.canPlaceOn(c.worker) {
				if w := c.selectWorker(hasCapacity); w != nil {
					give(t, w)
				}
			}
		}
	}
	for _, t := range stateful {
		for len(t.holders) <= copies {
			give(t, leastLoaded(a.workers, t.canPlaceOn))
		}
	}
}

// canPlaceOn reports whether a worker's process does not hold the task yet. A process can hold a task only once,
// because its threads share a state directory.
func (t *placement) canPlaceOn(w *worker) bool { return !slices.Contains(t.holders, w.process) }

func (t *placement) addHolder(w *worker) {
	t.holders = append(t.holders, w.process)
	w.process.load++
}

// leastLoaded returns the eligible worker with the fewest tasks, or nil. The load per thread of their processes
// breaks a tie.
func leastLoaded(workers []*worker, eligible func(*worker) bool) (best *worker) {
	for _, w := range workers {
		lighter := best == nil || w.load() < best.load() || w.load() == best.load() &&
			w.process.load*len(best.process.workers) < best.process.load*len(w.process.workers)
		if lighter && eligible(w) {
			best = w
		}
	}
	return best
}
