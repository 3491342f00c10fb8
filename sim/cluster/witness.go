package cluster

import (
	"odradek/core"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/replay"
)

// Witness shows replays of real nodes to the oracle that can judge them.
type Witness struct {
	// Broken takes each finding; the first one counts.
	Broken func(oracle, found string)

	judge *oracle.Witness
	core  *core.Core
	life  uint32
}

type witnessRun struct{ w *Witness }

func (r witnessRun) Broken(oracle, found string) { r.w.Broken(oracle, found) }
func (r witnessRun) Stuck(oracle, found string)  { r.w.Broken(oracle, found) }
func (witnessRun) Reach(mark.Mark)               {}
func (witnessRun) Event() int64                  { return 0 }

// Observe takes the Step that a player has run.
func (w *Witness) Observe(node record.NodeID, p *replay.Player) {
	if w.judge == nil {
		w.judge = oracle.NewWitness(witnessRun{w})
	}
	if w.core != p.Core {
		w.core, w.life = p.Core, w.life+1
	}
	if p.Core.Committed == nil {
		return
	}
	w.judge.Observe(&oracle.Replayed{Now: p.Step.Now.Mono,
		Step: oracle.Step{Node: node, Life: w.life, Event: p.Step.Event, Effects: &p.Effects,
			Core: CoreView{todays(p.Core)}, Image: p.Core.Committed},
		Durable: func(id stream.ID) bool {
			state, _ := p.Core.Look(id)
			return state.Syncs
		}})
}

// End judges all nodes together, and returns how many acknowledgements were judged.
func (w *Witness) End() int {
	if w.judge == nil {
		return 0
	}
	w.judge.End()
	return w.judge.Acknowledged
}
