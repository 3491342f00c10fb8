package workload

import (
	"odradek/core/base/prng"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// recreationFault cuts the power of a single node just after the node has acknowledged records of a topic that was
// deleted and recreated. The journal then has entries of both topics for the same paths. Oracle S1 checks the journal
// replay.
type recreationFault struct {
	driver  *Driver
	rng     prng.Source
	actor   cluster.ActorID
	written int // number of recreated topics that have received all their records since the last power loss
}

// journaledBatches is the minimum number of batches that each topic receives.
const journaledBatches = 3

func newRecreation(w *Driver) *recreationFault {
	r := &recreationFault{driver: w, rng: scenario.Source(w.Opt.Seed, scenario.ForRecreation)}
	r.actor = w.AddActor(r)
	return r
}

// configs returns topic configs with which most appends go through the journal. Segments must hold several batches,
// because the first append to a segment bypasses the journal.
func (*recreationFault) configs() []string {
	return []string{"flush.messages", "1", "internal.segment.bytes", "2000"}
}

// onTopicFilled is called when the last record of a topic has been acknowledged.
func (r *recreationFault) onTopicFilled() {
	if r.written++; r.written > 1 && r.rng.IntN(4) > 0 {
		r.driver.WakeAt(r.driver.Now, r.actor)
	}
}

// Wake implements cluster.Actor.
func (r *recreationFault) Wake() {
	if n := r.driver.Nodes[0]; r.driver.Phase == cluster.PhaseSafety && n.Strike(scenario.PowerLoss) {
		r.written = 0
		r.driver.RecordFault(scenario.PowerLoss, n.Name)
		r.driver.Reach(mark.RecreatedTopicCut)
	}
}
