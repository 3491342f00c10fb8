package cluster

import (
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/sim/mark"
)

// upkeepHost lends a process's directories to whoever moves, scrubs and mends.
type upkeepHost struct{ n *Node }

func (h upkeepHost) View(id stream.ID) (segment.View, func(), bool) { return h.n.viewed(id) }

func (h upkeepHost) Dir(id stream.DirID) *segment.Dir { return h.n.P.Dirs[id].Dir }

func (h upkeepHost) With(dir stream.DirID, _ stream.ID, do func(*segment.Dir)) { do(h.Dir(dir)) }

// route queues an operation where its stream lies, unless it has to wait.
func (n *Node) route(op *contract.DiskOp) {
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

// endHolds goes on behind those of ops that keep others back. They are carried out.
func (d *LogDir) endHolds(ops []contract.DiskOp) {
	for i := range ops {
		switch op := &ops[i]; {
		case op.Kind == contract.DiskMove:
			d.n.P.handover, d.n.P.handsOver = d.Dir.HandOver(op), *op.Move
			d.n.later(EvHandover, 0)
		case op.Returns:
			d.n.resume(op.Stream)
		}
	}
}

// isBehind reports whether the files of an operation's stream lack more than its queue shows.
func (n *Node) isBehind(op contract.DiskOp) bool {
	return segment.Holds(&op) || n.P.router.Holding(op.Stream)
}

// resume queues what was kept back of a stream.
func (n *Node) resume(id stream.ID) {
	ops := n.P.router.Release(id)
	for i := range ops {
		n.route(&ops[i])
	}
	for _, d := range n.P.Dirs {
		d.arm()
	}
}

// handoverStep makes the next step of a handover, with other events between them.
func (n *Node) handoverStep() {
	p := n.P
	n.W.FaultHooks.BeforeHandoverStep(n)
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
	if p.Where[id], p.handover = p.Dirs[dir], nil; dir == p.handsOver.Dir {
		n.Logs.HandedOver(&p.handsOver, p.Dirs[dir].known())
		n.W.mendedAll()
	}
	n.upkept(events)
	n.resume(id)
}

// upkeep carries out a job that moves, scrubs or mends.
func (n *Node) upkeep(job *contract.Job) {
	if events := n.P.upkeep.Do(job); !n.Cut {
		n.upkept(events)
	}
}

func (n *Node) upkept(events []contract.Event) {
	for _, d := range n.P.Dirs {
		d.checkPassedOver()
		d.takeChanges()
	}
	for i := range events {
		n.Tell(laneOf(&events[i]), events[i])
	}
}

// noteUpkeep takes what a Step tells operators of damage and of moves.
func (n *Node) noteUpkeep(note *contract.Note) {
	switch note.Kind {
	case contract.NoteMoved:
		n.W.Reach(mark.DirMoveEnded)
	case contract.NoteMoveGivenUp:
		n.W.Reach(mark.DirMoveGivenUp)
	case contract.NoteMended:
		n.W.Reach(mark.RangeMended)
		n.W.mendedAll()
	case contract.NoteDamagedCopied:
		n.W.Reach(mark.NotMended)
	case contract.NoteDamaged:
		if n.lastStep().Event.Kind == contract.EvScrubbed {
			n.W.Reach(mark.ScrubFound)
		}
	}
}

// swaps reports whether a file is taking the place of a log's segments, as far as the core knows.
func (n *Node) swaps(id stream.ID) bool {
	return n.P != nil && (n.P.swapping[id] > 0 || n.P.Where[id] != nil && n.P.Where[id].Dir.Swapping(id))
}

// leftOfMoves lists the folders that moves have left in a node's directories, with their roots.
func (n *Node) leftOfMoves() (folders []string) {
	for i := range n.W.Opt.Dirs {
		names, _ := n.Disk.Names(strings.TrimSuffix(n.Disk.Root(i), "/"))
		for _, name := range names {
			if strings.HasSuffix(name, "-future") || strings.HasSuffix(name, "-moved") {
				folders = append(folders, n.Disk.Root(i)+name)
			}
		}
	}
	return folders
}

// markMoves notes what a start is about to find of moves.
func (n *Node) markMoves() {
	left := n.leftOfMoves()
	if slices.ContainsFunc(left, func(name string) bool { return strings.HasSuffix(name, "-moved") }) {
		n.W.Reach(mark.HandoverCut)
	}
	n.moveCut = n.moveCut || len(left) > 0
}

// mayLack reports whether a start may find of a log no more than what a move has left: its directory
// was lost, or the replica went before its copy did.
func (n *Node) mayLack(id stream.ID) bool {
	if n.moveCut && n.Logs.PromisedNothing(id) {
		n.P.lacks = append(n.P.lacks, id)
	}
	return slices.Contains(n.P.lacks, id)
}
