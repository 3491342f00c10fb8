package cluster

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// beginStop has the process stop in order: the core is told, and says when it is done. Until then everything may happen that happens to a process.
func (n *Node) beginStop() bool {
	if n.P.Ends() {
		return false
	}
	if n.W.Opt.LeavesFirst() && n.P.Booted { // one that has not booted ends at once
		n.P.leaving = true
		n.Tell(Lane{Kind: contract.EvStop}, contract.Event{Kind: contract.EvLeave})
		return true
	}
	n.stop()
	return true
}

// Ends reports whether a process is stopping, or about to.
func (p *process) Ends() bool { return p.Stopping || p.leaving }

// stop ends what the process does for others, as the production host does when they can do without: nobody connects any more.
func (n *Node) stop() {
	n.P.leaving, n.P.Stopping = false, true
	n.Tell(Lane{Kind: contract.EvStop}, contract.Event{Kind: contract.EvStop})
}

// finishStop ends the process as the production host does: what is queued is carried out. After a clean stop that is no more than the removal of streams
// that are gone, and nothing is left to sync; a node that was not ready has synced nothing, and the host does. The power may still fail in here.
func (n *Node) finishStop(clean bool) {
	w := n.W
	for i := range n.P.Fx.Halts { // of the very Step that ends it: a directory may fail at its mark
		if h := &n.P.Fx.Halts[i]; h.Scope == contract.HaltDir {
			n.P.Dirs[h.Dir].Lost = true
		}
	}
	for _, d := range n.P.Dirs {
		d.finish(clean)
		if n.Cut {
			return // the present event notices
		}
	}
	if clean {
		for _, d := range n.P.Dirs {
			n.Logs.CheckStopped(d.oracleView(), n.P.View.Image, n.P.lacks, d.removedLogs())
		}
	}
	// one without a mark, and the controller cannot tell
	if !clean || slices.ContainsFunc(n.P.Dirs, func(d *LogDir) bool { return d.Lost || d.failed }) {
		n.W.Replicas.EndedUnclean(n.Self())
	}
	for _, d := range n.P.Dirs {
		if d.Dir.Err() != nil {
			continue
		}
		if err := d.Dir.CloseFiles(); err != nil && !n.Cut && n.injected == "" {
			w.Fail(Crash, "stop", err.Error())
		}
		n.injected = "" // the process reports the error as it exits
		if n.Cut {
			return
		}
	}
	if w.Alone() { // of several one has synced it, and another may come to lead
		w.Records.Stopped(func(topic string, partition int32) bool {
			d := n.DirOf(topic, partition)
			return d == nil || d.Lost || d.failed
		})
	}
	n.Disk.Crash()
	n.ended = w.Phase == PhaseStop
	n.Down("stopped")
	if n.ended && !slices.ContainsFunc(w.Nodes, func(n *Node) bool { return !n.ended }) {
		w.Phases.Enter(PhaseDone)
	}
}

// finish carries out what a directory has queued, and syncs what is left.
func (d *LogDir) finish(clean bool) {
	d.confirmPrewrites()
	d.finishCommits()
	d.endRound()
	d.Dir.Submit(d.queue, nil)
	d.queue = nil
	d.finishMaintenance()
	if !d.n.Cut && d.Dir.Err() == nil {
		d.Dir.WantAll()
		if d.round = d.Dir.BeginSync(); d.round != nil {
			if clean && d.round.Steps() > 0 && !d.hasOnlyRemovedLogsToSync() {
				d.n.W.Fail(Crash, "stop",
					fmt.Sprintf("a graceful shutdown should sync all logs to disk, but left %d logs unsynced",
						d.round.Streams()))
			}
			d.round.Run()
			d.Dir.EndSync(d.round, nil)
		}
	}
	d.failed = d.Dir.Err() != nil
}

// endRound ends the round in flight at once.
func (d *LogDir) endRound() {
	if d.round == nil {
		return
	}
	for _, i := range d.steps {
		d.round.Step(i)
	}
	d.Dir.EndSync(d.round, nil)
	d.round, d.steps = nil, nil
}

// hasOnlyRemovedLogsToSync reports whether the last round has no more logs than the removed replicas that are still on
// disk. The core syncs those only through the journal.
func (d *LogDir) hasOnlyRemovedLogsToSync() bool {
	removed := d.removedLogs()
	only := len(removed) > 0 && d.round.Streams() <= len(removed)
	return oracle.Exempt(findings{d.n.W}, only, mark.ExemptRemovedTieredLog)
}

// removedLogs returns the logs that are on disk, but that the core does not host.
func (d *LogDir) removedLogs() []stream.ID {
	return slices.DeleteFunc(slices.Clone(d.Dir.Streams()), func(id stream.ID) bool {
		_, hosted := d.n.P.Core.logState(id)
		return hosted || id == stream.Metadata
	})
}
