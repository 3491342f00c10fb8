package sim

import (
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/sim/mark"
)

// upkeepHost lends a process's directories to whoever moves, scrubs and mends.
type upkeepHost struct{ n *node }

func (h upkeepHost) View(id stream.ID) (segment.View, func(), bool) { return h.n.viewed(id) }

func (h upkeepHost) Dir(id stream.DirID) *segment.Dir { return h.n.p.dirs[id].dir }

func (h upkeepHost) With(dir stream.DirID, _ stream.ID, do func(*segment.Dir)) { do(h.Dir(dir)) }

// route queues an operation where its stream lies, unless it has to wait.
func (n *node) route(op *contract.DiskOp) {
	p := n.p
	dir, ok := p.router.Route(op)
	if !ok {
		return
	}
	if op.Kind == contract.DiskCreate {
		p.where[op.Stream] = p.dirs[dir]
	}
	p.dirs[dir].queue = append(p.dirs[dir].queue, *op)
}

// endHolds goes on behind those of ops that keep others back. They are carried out.
func (d *logDir) endHolds(ops []contract.DiskOp) {
	for i := range ops {
		switch op := &ops[i]; {
		case op.Kind == contract.DiskMove:
			d.n.p.handover, d.n.p.handsOver = d.dir.HandOver(op), *op.Move
			d.n.later(evHandover, 0)
		case op.Returns:
			d.n.resume(op.Stream)
		}
	}
}

// isBehind reports whether the files of an operation's stream lack more than its queue shows.
func (n *node) isBehind(op contract.DiskOp) bool {
	return segment.Holds(&op) || n.p.router.Holding(op.Stream)
}

// resume queues what was kept back of a stream.
func (n *node) resume(id stream.ID) {
	ops := n.p.router.Release(id)
	for i := range ops {
		n.route(&ops[i])
	}
	for _, d := range n.p.dirs {
		d.arm()
	}
}

// handoverStep makes the next step of a handover, with other events between them.
func (n *node) handoverStep() {
	p := n.p
	n.w.faultHooks.BeforeHandoverStep(n)
	more := p.handover.Step(p.upkeep)
	if n.cut {
		return
	}
	if more {
		n.later(evHandover, 0)
		return
	}
	id, dir, events := p.handover.End()
	p.router.Found(id, dir)
	if p.where[id], p.handover = p.dirs[dir], nil; dir == p.handsOver.Dir {
		n.logs.HandedOver(&p.handsOver, p.dirs[dir].known())
		n.w.mendedAll()
	}
	n.upkept(events)
	n.resume(id)
}

// upkeep carries out a job that moves, scrubs or mends.
func (n *node) upkeep(job *contract.Job) {
	if events := n.p.upkeep.Do(job); !n.cut {
		n.upkept(events)
	}
}

func (n *node) upkept(events []contract.Event) {
	for _, d := range n.p.dirs {
		d.checkPassedOver()
		d.takeChanges()
	}
	for i := range events {
		n.tell(laneOf(&events[i]), events[i])
	}
}

// noteUpkeep takes what a Step tells operators of damage and of moves.
func (n *node) noteUpkeep(note *contract.Note) {
	switch note.Kind {
	case contract.NoteMoved:
		n.w.reach(mark.DirMoveEnded)
	case contract.NoteMoveGivenUp:
		n.w.reach(mark.DirMoveGivenUp)
	case contract.NoteMended:
		n.w.reach(mark.RangeMended)
		n.w.mendedAll()
	case contract.NoteDamagedCopied:
		n.w.reach(mark.NotMended)
	case contract.NoteDamaged:
		if n.lastStep().Event.Kind == contract.EvScrubbed {
			n.w.reach(mark.ScrubFound)
		}
	}
}

// swaps reports whether a file is taking the place of a log's segments, as far as the core knows.
func (n *node) swaps(id stream.ID) bool {
	return n.p != nil && (n.p.swapping[id] > 0 || n.p.where[id] != nil && n.p.where[id].dir.Swapping(id))
}

// leftOfMoves lists the folders that moves have left in a node's directories, with their roots.
func (n *node) leftOfMoves() (folders []string) {
	for i := range n.w.opt.Dirs {
		names, _ := n.disk.Names(strings.TrimSuffix(n.disk.Root(i), "/"))
		for _, name := range names {
			if strings.HasSuffix(name, "-future") || strings.HasSuffix(name, "-moved") {
				folders = append(folders, n.disk.Root(i)+name)
			}
		}
	}
	return folders
}

// markMoves notes what a start is about to find of moves.
func (n *node) markMoves() {
	left := n.leftOfMoves()
	if slices.ContainsFunc(left, func(name string) bool { return strings.HasSuffix(name, "-moved") }) {
		n.w.reach(mark.HandoverCut)
	}
	n.moveCut = n.moveCut || len(left) > 0
}

// mayLack reports whether a start may find of a log no more than what a move has left: its directory
// was lost, or the replica went before its copy did.
func (n *node) mayLack(id stream.ID) bool {
	if n.moveCut && n.logs.PromisedNothing(id) {
		n.p.lacks = append(n.p.lacks, id)
	}
	return slices.Contains(n.p.lacks, id)
}
