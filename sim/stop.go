package sim

import (
	"fmt"
	"slices"

	"odradek/core/contract"
)

// beginStop has the process stop in order: the core is told, and says when it is done. Until then everything may happen that happens to a process.
func (n *node) beginStop() bool {
	if n.p.ends() {
		return false
	}
	if n.w.opt.leavesFirst() && n.p.booted { // one that has not booted ends at once
		n.p.leaving = true
		n.tell(lane{kind: contract.EvStop}, contract.Event{Kind: contract.EvLeave})
		return true
	}
	n.stop()
	return true
}

// ends reports whether a process is stopping, or about to.
func (p *process) ends() bool { return p.stopping || p.leaving }

// stop ends what the process does for others, as the production host does when they can do without: nobody connects any more.
func (n *node) stop() {
	n.p.leaving, n.p.stopping = false, true
	n.tell(lane{kind: contract.EvStop}, contract.Event{Kind: contract.EvStop})
}

// finishStop ends the process as the production host does: what is queued is carried out. After a clean stop that is no more than the removal of streams
// that are gone, and nothing is left to sync; a node that was not ready has synced nothing, and the host does. The power may still fail in here.
func (n *node) finishStop(clean bool) {
	w := n.w
	for i := range n.p.fx.Halts { // of the very Step that ends it: a directory may fail at its mark
		if h := &n.p.fx.Halts[i]; h.Scope == contract.HaltDir {
			n.p.dirs[h.Dir].lost = true
		}
	}
	for _, d := range n.p.dirs {
		d.finish(clean)
		if n.cut {
			return // the present event notices
		}
	}
	if clean {
		for _, d := range n.p.dirs {
			n.logs.CheckStopped(d.known(), n.p.view.Image)
		}
	}
	if !clean || slices.ContainsFunc(n.p.dirs, func(d *logDir) bool { return d.lost || d.failed }) { // one without a mark, and the controller cannot tell
		n.w.replicas.EndedUnclean(n.self())
	}
	for _, d := range n.p.dirs {
		if d.dir.Err() != nil {
			continue
		}
		if err := d.dir.CloseFiles(); err != nil && !n.cut {
			w.fail(Crash, "stop", err.Error())
		}
		if n.cut {
			return
		}
	}
	if w.alone() { // of several one has synced it, and another may come to lead
		w.records.Stopped(func(topic string, partition int32) bool {
			d := n.dirOf(topic, partition)
			return d == nil || d.lost || d.failed
		})
	}
	n.disk.Crash()
	n.ended = w.phase == phaseStop
	n.down("stopped")
	if n.ended && !slices.ContainsFunc(w.nodes, func(n *node) bool { return !n.ended }) {
		w.phases.enter(phaseDone)
	}
}

// finish carries out what a directory has queued, and syncs what is left.
func (d *logDir) finish(clean bool) {
	for d.endRound(); len(d.queue) > 0; d.endRound() {
		ops := d.queue
		done, _ := d.dir.Write(ops, nil)
		d.queue = ops[done:]
		if d.n.cut || d.dir.Err() != nil {
			break
		}
		if done < len(ops) { // what is left waits for a round (segment.Dir.Write)
			if d.round = d.dir.BeginSync(); d.round != nil {
				d.round.Run()
				d.dir.EndSync(d.round, nil)
				d.round = nil
			}
		}
	}
	if !d.n.cut && d.dir.Err() == nil {
		d.dir.WantAll()
		if d.round = d.dir.BeginSync(); d.round != nil {
			if clean {
				d.n.w.fail(Crash, "stop", fmt.Sprintf("%d streams are not synced after a clean stop", d.round.Streams()))
			}
			d.round.Run()
			d.dir.EndSync(d.round, nil)
		}
	}
	d.failed = d.dir.Err() != nil
}

// endRound ends the round in flight at once.
func (d *logDir) endRound() {
	if d.round == nil {
		return
	}
	for _, i := range d.steps {
		d.round.Step(i)
	}
	d.dir.EndSync(d.round, nil)
	d.round, d.steps = nil, nil
}
