package cluster

import (
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/segment/routing"
	"odradek/sim/mark"
)

// This file runs the maintenance ("upkeep") jobs of a node, which move, scrub and repair logs. A handover is the last
// part of a move between log directories, in which the copy replaces the original replica.

// upkeepHost implements segment.Host for the jobs that move, scrub and repair logs.
type upkeepHost struct{ n *Node }

func (h upkeepHost) View(id stream.ID) (segment.View, func(), bool) { return h.n.viewed(id) }

func (h upkeepHost) Dir(id stream.DirID) *segment.Dir { return h.n.P.Dirs[id].Dir }

func (h upkeepHost) With(dir stream.DirID, _ stream.ID, do func(*segment.Dir)) { do(h.Dir(dir)) }

// routeOp queues an operation in the log directory that holds its log, unless it must be held back.
func (n *Node) routeOp(op *contract.DiskOp) {
	p := n.P
	dir, ok := p.router.Route(op)
	if !ok {
		return
	}
	if op.Kind == contract.DiskCreate {
		p.Where[op.Stream] = p.Dirs[dir]
	}
	p.Dirs[dir].queue = append(p.Dirs[dir].queue, *op)
}

// releaseHeldOps resumes the logs whose later operations were waiting for one of the executed operations in ops.
func (d *LogDir) releaseHeldOps(ops []contract.DiskOp) {
	for i := range ops {
		switch op := &ops[i]; {
		case op.Kind == contract.DiskMove:
			d.n.P.handover, d.n.P.handsOver, d.n.P.handoverSteps = d.Dir.HandOver(op), *op.Move, 0
			d.n.later(EvHandover, 0)
		case op.Returns:
			d.n.resumeStream(op.Stream)
		}
	}
}

// hasHeldOps reports whether the log of op has pending operations that its queue does not show.
func (n *Node) hasHeldOps(op contract.DiskOp) bool {
	return routing.Holds(&op) || n.P.router.Holding(op.Stream)
}

// settledDir returns the log directory of a log, or nil while the core and the disk may disagree about it.
func (p *process) settledDir(id stream.ID) *LogDir {
	if p.router.Holding(id) || p.handoverUnreported && p.handsOver.Stream == id {
		return nil
	}
	return p.Where[id]
}

// resumeStream queues the operations of a log that were held back.
func (n *Node) resumeStream(id stream.ID) {
	ops := n.P.router.Release(id)
	for i := range ops {
		n.routeOp(&ops[i])
	}
	for _, d := range n.P.Dirs {
		d.arm()
	}
}

// HandoverTarget returns the root of the log directory that receives the replica of the current handover. last is set
// if the next step gives the copy its name there.
func (n *Node) HandoverTarget() (root string, last bool) {
	return n.P.Dirs[n.P.handsOver.Dir].root, n.P.handoverSteps == 2
}

// handoverStep runs the next step of a handover. Its steps are interleaved with other events.
func (n *Node) handoverStep() {
	p := n.P
	n.W.FaultHooks.BeforeHandoverStep(n)
	p.handoverSteps++
	more := p.handover.Step(p.upkeep)
	if n.Cut {
		return
	}
	if more {
		n.later(EvHandover, 0)
		return
	}
	id, dir, events := p.handover.End()
	p.router.Found(id, dir)
	p.handoverUnreported = true
	if p.Where[id], p.handover = p.Dirs[dir], nil; dir == p.handsOver.Dir {
		n.Logs.HandedOver(&p.handsOver, p.Dirs[dir].oracleView())
		n.W.mendedAll()
	}
	n.deliverUpkeep(events)
	n.resumeStream(id)
}

// upkeep runs a job that moves, scrubs or repairs a log.
func (n *Node) upkeep(job *contract.Job) {
	if events := n.P.upkeep.Do(job); !n.Cut {
		n.deliverUpkeep(events)
	}
}

func (n *Node) deliverUpkeep(events []contract.Event) {
	for _, d := range n.P.Dirs {
		d.checkPassedOver()
		d.takeChanges()
	}
	for i := range events {
		n.Tell(laneOf(&events[i]), events[i])
	}
}

// markUpkeep records the coverage marks for a log event about corruption or a move.
func (n *Node) markUpkeep(note *contract.Note) {
	switch note.Kind {
	case contract.NoteMoved:
		n.W.Reach(mark.DirMoveEnded)
	case contract.NoteMoveGivenUp:
		n.W.Reach(mark.DirMoveGivenUp)
	case contract.NoteMended:
		n.W.Reach(mark.RangeMended)
		n.W.mendedAll()
	case contract.NoteSalvaged:
		n.W.Reach(mark.Salvaged)
	case contract.NoteDamagedCopied:
		n.W.Reach(mark.NotMended)
	case contract.NoteDamaged:
		if n.lastStep().Event.Kind == contract.EvScrubbed {
			n.W.Reach(mark.ScrubFound)
			n.checkScrubFinding(n.lastStep().Event.Stream)
		}
	}
}

// isSwapping reports whether a log has a swap that is running, or that the core has not learned of yet.
func (n *Node) isSwapping(id stream.ID) bool {
	return n.P != nil && (n.P.swapping[id] > 0 || n.P.Where[id] != nil && n.P.Where[id].Dir.Swapping(id))
}

// moveLeftovers returns the paths of the directories that moves have left in the node's log directories.
func (n *Node) moveLeftovers() (dirs []string) {
	for i := range n.W.Opt.Dirs {
		names, _ := n.Disk.Names(strings.TrimSuffix(n.Disk.Root(i), "/"))
		for _, name := range names {
			if strings.HasSuffix(name, "-future") || strings.HasSuffix(name, "-moved") {
				dirs = append(dirs, n.Disk.Root(i)+name)
			}
		}
	}
	return dirs
}

// markMoves records the leftovers of moves that recovery is about to find.
func (n *Node) markMoves() {
	left := n.moveLeftovers()
	if slices.ContainsFunc(left, func(name string) bool { return strings.HasSuffix(name, "-moved") }) {
		n.W.Reach(mark.HandoverCut)
	}
	n.moveCut = n.moveCut || len(left) > 0
}

// mayMissLog reports whether recovery may legitimately find only the leftovers of a move instead of the log. That
// happens if the log directory was lost, or if the replica was removed before its copy.
func (n *Node) mayMissLog(id stream.ID) bool {
	mayLackDestination := n.W.Refusal != nil && slices.Contains(n.W.Refusal.Wiped, true)
	if n.moveCut && (mayLackDestination || n.Logs.PromisedNothing(id)) {
		n.P.lacks = append(n.P.lacks, id)
	}
	return slices.Contains(n.P.lacks, id)
}

// MissesLog reports whether the process has found only the leftovers of a log's move, and mayMissLog allows that.
func (n *Node) MissesLog(id stream.ID) bool { return slices.Contains(n.P.lacks, id) }
