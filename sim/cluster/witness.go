package cluster

import (
	"odradek/core"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/replay"
)

// Witness passes the replayed steps of real nodes' flight recordings to oracle.Witness, which checks them.
type Witness struct {
	// Broken receives each finding. The first one is the one to report.
	Broken func(oracle, found string)

	checker *oracle.Witness
	core    *core.Core
	life    uint32
}

type witnessRun struct{ w *Witness }

func (r witnessRun) Broken(oracle, found string) { r.w.Broken(oracle, found) }
func (r witnessRun) Stuck(oracle, found string)  { r.w.Broken(oracle, found) }
func (witnessRun) Reach(mark.Mark)               {}
func (witnessRun) Event() int64                  { return 0 }

// Observe checks the step that a player has just run.
func (w *Witness) Observe(node record.NodeID, p *replay.Player) {
	if w.checker == nil {
		w.checker = oracle.NewWitness(witnessRun{w})
	}
	if w.core != p.Core {
		w.core, w.life = p.Core, w.life+1
	}
	if p.Core.Committed == nil {
		return
	}
	w.checker.Observe(&oracle.Replayed{Now: p.Step.Now.Mono,
		Step: oracle.Step{Node: node, Life: w.life, Event: p.Step.Event, Effects: &p.Effects,
			Core: CoreView{newCurrentMachine(p.Core)}, Image: p.Core.Committed},
		Durable: func(id stream.ID) bool {
			state, _ := p.Core.Look(id)
			return state.Syncs
		}})
}

// End runs the checks that span all nodes, and returns the number of acknowledgements checked.
func (w *Witness) End() int {
	if w.checker == nil {
		return 0
	}
	w.checker.End()
	return w.checker.Acknowledged
}
