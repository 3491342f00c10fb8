package cluster

import (
	"odradek/core/base/prng"
	"odradek/sim/scenario"
)

// Source returns the PRNG for random choices that are not recorded as decisions. Edit.Salt varies them in a replay.
func (w *World) Source(p scenario.Purpose) prng.Source {
	if w.Cfg.Edit != nil {
		p |= scenario.Purpose(w.Cfg.Edit.Salt << 16)
	}
	return scenario.Source(w.Opt.Seed, p)
}

// RecordDecision records a fault in the run's list of decisions, so that a replay can repeat it. drawn is the position
// of the fault's PRNG.
func (w *World) RecordDecision(k scenario.FaultKind, from scenario.Origin, drawn uint64) {
	w.Decisions.Faults = append(w.Decisions.Faults,
		scenario.Blow{Kind: scenario.Fault(k), At: w.Now, From: from, Drawn: drawn})
}

// Strike holds the random parameters of one injected fault. N is the target node, and Half is true half of the time.
// All parameters are generated for every fault, even if its kind ignores them.
type Strike struct {
	RNG   *prng.Source // the PRNG of the fault kind, for further random choices
	N     *Node
	Size  Time // a random duration of less than a second
	Small int  // a random number below 40
	Half  bool
}

// RecordFault counts an injected fault, and adds it to the trace.
func (w *World) RecordFault(k scenario.FaultKind, who string) {
	w.Counts[k]++
	switch k {
	case scenario.BitRot, scenario.MisdirectedWrite, scenario.MisdirectedRead, scenario.StaleRead, scenario.StateRot,
		scenario.SegmentLost, scenario.StorageFault:
		if w.dataFaults == nil {
			w.dataFaults = map[string]int{}
		}
		w.dataFaults[who]++
	case scenario.WriteError, scenario.ShortWrite, scenario.SyncError, scenario.FailedWriteback,
		scenario.SegmentRemoved, scenario.CleanupJob:
		for _, n := range w.Nodes {
			if n.Name == who {
				n.recordDiskFault()
			}
		}
	}
	w.Note(who, "fault "+scenario.FaultTable[k].Name)
}

// OpenLinks returns the connections that neither side knows to be broken.
func (w *World) OpenLinks() []*Channel {
	var open []*Channel
	for _, ch := range w.Links {
		if !ch.broken {
			open = append(open, ch)
		}
	}
	return open
}

// DeferredFault is a fault that is deferred until the next power loss.
type DeferredFault struct {
	Kind scenario.FaultKind
	Blow Strike
}
