package streams

import (
	"cmp"
	"slices"
)

// StickyAssignor is the name of the assignor that Assign implements.
const StickyAssignor = "sticky"

// Member is what the assignor knows of a member.
type Member struct {
	Process  string
	Previous Assignment // its last target
	Offsets  []Offset   // of the state in its process's state directory
}

// Assign returns the target of each member. The members' numbers of active tasks differ by at most one. Within that
// limit a task goes to its previous owner, else to a previous standby, else to the process with the most state. Each
// stateful task also gets the given number of standbys, as far as there are other processes.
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
	tasks     []*placement // by subtopology, then by partition
}

// worker is a member during an assignment.
type worker struct {
	process         *process
	active, standby []Task
}

func (w *worker) load() int { return len(w.active) + len(w.standby) }

type process struct {
	workers []*worker
	load    int
}

// placement is a task during an assignment.
type placement struct {
	Task
	stateful bool
	claims   []claim    // the best first
	holders  []*process // the first one has the active task
}

// claim is a reason to give a task to a worker.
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
		w.claim(m, byTask)
	}
	a.processes = len(processes)
	for _, t := range a.tasks {
		slices.SortStableFunc(t.claims, func(a, b claim) int {
			return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(b.offset, a.offset))
		})
	}
	return a
}

func (w *worker) claim(m Member, byTask map[Task]*placement) {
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

// byPartition orders the tasks so that a member that keeps only some of its tasks keeps some of each subtopology.
func (a *assignor) byPartition() []*placement {
	return slices.SortedStableFunc(slices.Values(a.tasks), func(a, b *placement) int {
		return cmp.Compare(a.Partition, b.Partition)
	})
}

func (a *assignor) assignActive() {
	share, extra := len(a.tasks)/len(a.workers), len(a.tasks)%len(a.workers)
	hasRoom := func(w *worker) bool { return w.load() < share || w.load() == share && extra > 0 }
	give := func(t *placement, w *worker) {
		if w.load() == share {
			extra--
		}
		w.active = append(w.active, t.Task)
		t.heldBy(w)
	}
	ordered := a.byPartition()
	for kind := wasActive; kind <= hasState; kind++ {
		for _, t := range ordered {
			for _, c := range t.claims {
				if c.kind != kind || len(t.holders) > 0 {
					continue
				}
				if w := c.taker(hasRoom); w != nil {
					give(t, w)
				}
			}
		}
	}
	for _, t := range a.tasks {
		if len(t.holders) == 0 {
			give(t, leastLoaded(a.workers, hasRoom))
		}
	}
}

// taker returns the claimant if it has capacity. Otherwise another member of its process can use the same state, except
// that the surplus of a previous owner is left for the other claims and for new processes.
func (c claim) taker(hasRoom func(*worker) bool) *worker {
	switch {
	case c.kind != hasState && hasRoom(c.worker):
		return c.worker
	case c.kind == wasActive:
		return nil
	}
	return leastLoaded(c.worker.process.workers, hasRoom)
}

func (a *assignor) assignStandbys(copies int) {
	stateful := slices.DeleteFunc(a.byPartition(), func(t *placement) bool { return !t.stateful })
	total := len(a.tasks) + copies*len(stateful)
	hasRoom := func(w *worker) bool { return w.load()*len(a.workers) < total }
	give := func(t *placement, w *worker) {
		w.standby = append(w.standby, t.Task)
		t.heldBy(w)
	}
	for _, t := range stateful {
		for _, c := range t.claims {
			if len(t.holders) <= copies && t.admits(c.worker) {
				if w := c.taker(hasRoom); w != nil {
					give(t, w)
				}
			}
		}
	}
	for _, t := range stateful {
		for len(t.holders) <= copies {
			give(t, leastLoaded(a.workers, t.admits))
		}
	}
}

// admits reports whether a worker's process is free of the task: the threads of a process share a state directory.
func (t *placement) admits(w *worker) bool { return !slices.Contains(t.holders, w.process) }

func (t *placement) heldBy(w *worker) {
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
