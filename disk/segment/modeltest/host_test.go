package modeltest

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/segment/prewrite"
	"odradek/disk/segment/routing"
)

// process is one run of the node. It schedules the disk's work like disk/store, but in a random order.
type process struct {
	dirs      []*logDir
	router    routing.Router
	upkeep    *segment.Upkeep
	readAhead *segment.ReadAhead
	work      []func() // steps that may run in any order

	compaction *compaction
	move       *move
	repair     *repair

	closing     bool // a graceful shutdown has begun
	faulted     bool // a file operation has failed
	mustSurvive bool // its only fault is a lack of space for the journal, which is optional
	failed      bool // a log directory is offline, so the core issues nothing more
}

type logDir struct {
	*segment.Dir
	queue []contract.DiskOp
	// Only one of each of these stages runs at a time.
	writing, syncing, swapping bool
	tailWrites                 int
}

func (p *process) View(id stream.ID) (segment.View, func(), bool) {
	for _, d := range p.dirs {
		if v, ok := d.View(id); ok {
			return v, func() {}, true
		}
	}
	return segment.View{}, nil, false
}

func (p *process) Dir(id stream.DirID) *segment.Dir { return p.dirs[id].Dir }

func (p *process) With(dir stream.DirID, _ stream.ID, do func(*segment.Dir)) { do(p.Dir(dir)) }

// later schedules steps that run in their order, with other work in between.
func (p *process) later(steps ...func()) {
	if len(steps) > 0 {
		p.work = append(p.work, func() { steps[0](); p.later(steps[1:]...) })
	}
}

// repeat schedules step until it returns false, and then end.
func (p *process) repeat(step func() bool, end func()) {
	p.later(func() {
		if step() {
			p.repeat(step, end)
		} else {
			p.later(end)
		}
	})
}

func (w *world) issue(l *log, op contract.DiskOp) {
	if w.p.failed {
		return
	}
	op.Stream, op.Dir, op.Generation = l.id, l.dir, l.generation
	w.Logf("%v: %v", l, printedOp{&op})
	w.generated.ops[op.Kind] = true
	l.inFlight++
	l.voidsEntries = l.voidsEntries || op.Kind == contract.DiskTruncate || op.Kind == contract.DiskMove
	w.route(op)
}

func (w *world) route(op contract.DiskOp) {
	if dir, ok := w.p.router.Route(&op); ok {
		w.p.dirs[dir].queue = append(w.p.dirs[dir].queue, op)
	}
}

func (w *world) release(l *log) {
	for _, op := range w.p.router.Release(l.id) {
		w.route(op)
	}
}

// runHost takes up to the given number of steps, and reports whether the host has become idle.
func (w *world) runHost(steps int) (idle bool) {
	for range steps {
		p := w.p
		if len(p.work) > 0 && w.oneIn(2) || !w.beginWork() {
			if len(p.work) == 0 {
				return true
			}
			i := w.rng.IntN(len(p.work))
			step := p.work[i]
			p.work = slices.Delete(p.work, i, i+1)
			step()
		}
		w.closeReleasedFiles()
		for _, l := range w.logs {
			if l.changed && l.phase == open && l.cut == nil {
				w.check(l)
			}
		}
	}
	return false
}

// beginWork starts one random stage that has work, and reports whether there was any.
func (w *world) beginWork() bool {
	stages := [...]func(*world, *logDir) bool{(*world).beginWrite, (*world).beginTask, (*world).beginCommit,
		(*world).beginRound, (*world).beginTailWrites, (*world).beginSwap}
	n := len(stages) * w.dirs
	first := w.rng.IntN(n)
	// A stage can make work for another one without beginning any itself.
	for i := range 2 * n {
		if k := (first + i) % n; stages[k%len(stages)](w, w.p.dirs[k/len(stages)]) {
			return true
		}
	}
	return false
}

func (w *world) beginWrite(d *logDir) bool {
	if d.writing || len(d.queue) == 0 {
		return false
	}
	n := pick(w.rng, len(d.queue), 1+w.rng.IntN(len(d.queue)))
	ops := slices.Clone(d.queue[:n])
	d.queue = d.queue[n:]
	if !w.prewrites || slices.ContainsFunc(ops, func(op contract.DiskOp) bool { return op.CatchesUp }) {
		w.submit(d, ops, nil)
		return true
	}
	var set prewrite.Set
	d.GatherRuns(&set, ops)
	d.Reserve(set.Runs)
	d.writing = true
	w.p.later(func() {
		for i := range set.Runs {
			set.Runs[i].Write()
		}
	}, func() {
		d.writing = false
		w.submit(d, ops, d.Confirm(set.Runs, nil))
	})
	return true
}

func (w *world) submit(d *logDir, ops []contract.DiskOp, events []contract.Event) {
	done, events := d.Submit(ops, events)
	w.report(d, done, events)
}

func (w *world) report(d *logDir, done []contract.DiskOp, events []contract.Event) {
	for i := range done {
		if d.Err() == nil { // An offline log directory returns its operations without executing them.
			w.completed(&done[i])
		}
	}
	w.deliver(events)
}

func (w *world) beginTask(d *logDir) bool {
	t := d.BeginTask()
	if t != nil {
		w.p.later(t.Run, func() {
			done, events := d.EndTask(t, nil)
			w.report(d, done, events)
		}, func() {
			done, events := d.Resume(t, nil)
			w.report(d, done, events)
		})
	}
	return t != nil
}

func (w *world) beginCommit(d *logDir) bool {
	if d.Tails() == nil || !d.CommitDue() {
		return false
	}
	c := d.BeginCommit()
	if c != nil {
		w.p.later(c.Run, func() {
			d.ObserveCommit(c, pick[int64](w.rng, 50, 5000))
			w.deliver(d.EndCommit(c, nil))
		})
	}
	return c != nil
}

func (w *world) beginRound(d *logDir) bool {
	if d.syncing {
		return false
	}
	r := d.BeginSync()
	if r == nil {
		return false
	}
	d.syncing = true
	steps := w.rng.Perm(r.Steps())
	step := func() bool {
		if len(steps) == 0 {
			return false
		}
		i := steps[0]
		steps = steps[1:]
		return r.Step(i) && len(steps) > 0
	}
	if w.oneIn(3) {
		step = func() bool { r.Run(); return false }
	}
	w.p.repeat(step, func() {
		d.syncing = false
		w.deliver(d.EndSync(r, nil))
	})
	return true
}

func (w *world) beginTailWrites(d *logDir) bool {
	if d.tailWrites > 0 || !d.TailsDue() {
		return false
	}
	for _, write := range d.TailWrites(nil) {
		d.tailWrites++
		w.p.later(func() {
			if err := write.Run(); err != nil {
				w.deliver(d.GiveUp(write.Stream, err, nil))
			}
			d.tailWrites--
		})
	}
	return d.tailWrites > 0
}

func (w *world) beginSwap(d *logDir) bool {
	if d.swapping {
		return false
	}
	s := d.BeginSwap()
	if d.swapping = s != nil; d.swapping {
		w.p.repeat(s.Step, func() {
			d.swapping = false
			w.deliver(d.EndSwap(s, nil))
		})
	}
	return d.swapping
}

// closeReleasedFiles makes any later use of a file that has left its log fail.
func (w *world) closeReleasedFiles() {
	for _, d := range w.p.dirs {
		for _, change := range d.TakeChanges(nil) {
			if change.Gone {
				_ = change.File.Close() // Its contents no longer matter.
			}
			for _, m := range change.Maps {
				_ = m.Unmap()
			}
		}
	}
}

// tick does the work that the host does once per second.
func (w *world) tick(*log) {
	w.Logf("tick")
	for _, d := range w.p.dirs {
		d.AgeTails()
		w.deliver(d.AgeJournal(nil))
		w.deliver(d.CheckSegments(d.Streams(), nil))
		if !d.syncing {
			w.deliver(d.CheckJournal(nil))
		}
	}
}

func (w *world) limitSpace(l *log) {
	d, scarce := w.p.dirs[l.dir], !w.oneIn(3)
	w.Logf("log directory %d is short of space: %t", l.dir, scarce)
	if d.SetScarce(scarce); scarce {
		w.deliver(d.Reclaim(func(stream.ID) bool { return d.writing }, nil))
	}
}

// settle runs the host until it is idle. By then, the disk must have done everything that it was asked for.
func (w *world) settle() {
	if !w.runHost(100_000) {
		w.Fatalf("the disk never becomes idle")
	}
	for _, l := range w.logs {
		switch {
		case w.p.failed || l.phase == deleted:
		case l.inFlight > 0 || l.cut != nil:
			w.Fatalf("%v: the disk is idle, but %d operations are incomplete", l, l.inFlight)
		case l.written < l.end || l.durable < l.syncedTo:
			w.Fatalf("%v: the disk is idle, but reports %d as written, and %d of %d as durable", l, l.written,
				l.durable, l.syncedTo)
		}
	}
}

func (w *world) settleAndCheck(*log) {
	w.settle()
	for _, l := range w.logs {
		if l.phase == open {
			w.check(l)
		}
	}
}
