package cluster

import (
	"odradek/core/prng"
	"odradek/sim/scenario"
)

// Source is that of a part of the world whose draws no decision names.
func (w *World) Source(p scenario.Purpose) prng.Source {
	if w.Cfg.Edit != nil {
		p |= scenario.Purpose(w.Cfg.Edit.Salt << 16)
	}
	return scenario.Source(w.Opt.Seed, p)
}

// Decided writes down that a fault falls, whose generator stood at drawn.
func (w *World) Decided(k scenario.FaultKind, from scenario.Origin, drawn uint64) {
	w.Decisions.Faults = append(w.Decisions.Faults,
		scenario.Blow{Kind: scenario.Fault(k), At: w.Now, From: from, Drawn: drawn})
}

// Strike is what is drawn for each fault, whether its kind uses it or not.
type Strike struct {
	RNG   *prng.Source // of the kind, for what else it draws
	N     *Node
	Size  Time // below a second
	Small int  // below 40
	Half  bool
}

// Struck counts a fault.
func (w *World) Struck(k scenario.FaultKind, who string) {
	w.Counts[k]++
	w.Note(who, "fault "+scenario.FaultTable[k].Name)
}

// OpenLinks are the connections that neither side knows to be broken.
func (w *World) OpenLinks() []*Channel {
	var open []*Channel
	for _, ch := range w.Links {
		if !ch.broken {
			open = append(open, ch)
		}
	}
	return open
}

// Awaited is a blow that falls with the next power loss.
type Awaited struct {
	Kind scenario.FaultKind
	Blow Strike
}
