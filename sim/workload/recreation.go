package workload

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/prng"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// recreation cuts the power of a single node just after it has acknowledged records of a topic that was deleted and
// created again. The journal then has entries of both topics for the same paths. Oracle S1 checks the replay.
type recreation struct {
	w       *Driver
	rng     prng.Source
	actor   cluster.ActorID
	written int // topics of this name that have received all their records since the last power loss
}

// journaledBatches is the least number of batches that each topic receives.
const journaledBatches = 3

func newRecreation(w *Driver) *recreation {
	r := &recreation{w: w, rng: scenario.Source(w.Opt.Seed, scenario.ForRecreation)}
	r.actor = w.AddActor(r)
	return r
}

// configs returns topic configs with which most appends go through the journal: the first append to a segment does not.
func (*recreation) configs() []kmsg.CreateTopicsRequestTopicConfig {
	return []kmsg.CreateTopicsRequestTopicConfig{{Name: "flush.messages", Value: new("1")},
		{Name: "internal.segment.bytes", Value: new("2000")}}
}

// filled is called when the last record of a topic has been acknowledged.
func (r *recreation) filled() {
	if r.written++; r.written > 1 && r.rng.IntN(4) > 0 {
		r.w.WakeAt(r.w.Now, r.actor)
	}
}

// Wake implements cluster.Actor.
func (r *recreation) Wake() {
	if n := r.w.Nodes[0]; r.w.Phase == cluster.PhaseSafety && n.Strike(scenario.PowerLoss) {
		r.written = 0
		r.w.Struck(scenario.PowerLoss, n.Name)
		r.w.Reach(mark.RecreatedTopicCut)
	}
}
