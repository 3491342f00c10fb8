package cluster

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// This file ends the exemptions whose cause is a fault. oracle.CauseTracker ends those that follow from the inputs of
// a process.

const (
	// longestGrace bounds the time by which an overloaded cluster extends its failover timeouts.
	longestGrace = 9 * Second
	// overloadMemory is how long after an overload an extended timeout may still run. A controller remembers the
	// overload for 10 s, and the other nodes remember its report for as long (design record 8).
	overloadMemory = 20*Second + longestGrace
	// A process that is paused overloadPauses times within overloadWindow cannot tell that from an overload.
	overloadPauses = 5
	overloadWindow = 10 * Second
	// faultyReadMemory is how long after a faulty read a healthy node may still respond with its result.
	faultyReadMemory = 5 * Second
)

// Exempt calls oracle.Exempt for this run.
func (w *World) Exempt(applies bool, exemption mark.Mark) bool {
	return oracle.Exempt(w, applies, exemption)
}

// faultyRead is a read of a partition's log that has returned wrong bytes.
type faultyRead struct {
	part *partLedger
	at   Time
}

// RecordFaultyRead records that a read of a partition's log has returned wrong bytes.
func (n *Node) RecordFaultyRead(topic int, partition int32) {
	part := n.W.Ledger.Part(topic, partition)
	part.Doubts++
	n.P.faultyReads = append(n.P.faultyReads, faultyRead{part, n.W.Now})
}

func (n *Node) recordDiskFault() {
	if n.P != nil {
		n.P.diskFault = true
	}
}

// checkScrubFinding verifies that the scrubber reports corruption only after a fault, because several oracles exempt a
// log that the core considers corrupt. checkLost does the same for recovery.
func (n *Node) checkScrubFinding(id stream.ID) {
	part := n.ledgerOf(id)
	if part == nil || n.W.Refusal != nil || n.P.diskFault || n.W.dataFaults[n.Name] > 0 {
		return
	}
	if !slices.Contains(n.Outdated, id) {
		n.W.Fail(Correctness, "damage", n.Name+": the scrubber reported corruption in "+id.String()+
			", but no fault had corrupted that node's data")
	}
}

// trackPauses returns the number of the process's recent pauses if another one has just ended, and otherwise 0.
func (n *Node) trackPauses() int {
	p, end := n.P, n.PausedUntil
	if end == 0 || end > n.W.Now || slices.Contains(p.pauseEnds, end) {
		return 0
	}
	p.pauseEnds = slices.DeleteFunc(p.pauseEnds, func(at Time) bool { return end-at > overloadWindow })
	p.pauseEnds = append(p.pauseEnds, end)
	return len(p.pauseEnds)
}

// trackCauses updates the causes of exemptions after a step.
func (n *Node) trackCauses() {
	w, p := n.W, n.P
	if n.Impairment == scenario.Overload || n.trackPauses() >= overloadPauses {
		w.graceUntil = w.Now + overloadMemory
	}
	if w.Now < w.graceUntil {
		p.did.Grace = longestGrace
	}
	p.faultyReads = slices.DeleteFunc(p.faultyReads, func(r faultyRead) bool {
		return w.Now > max(r.at, n.PausedUntil, n.SlowUntil+SlowMost)+faultyReadMemory
	})
	if !p.Booted || p.Core.Released() || w.Cfg.BlackBox || p.did.Event.Kind == contract.EvBoot && n.halts() {
		return
	}
	if p.causes == nil {
		p.causes = &oracle.CauseTracker{Run: findings{w}, Working: p.Core.WorkingImage}
	}
	p.did.Causes = p.causes.Observe(&p.did)
	switch {
	case !w.Quorum.IsReplaced(n.Self()):
	case !n.hasRejoinedQuorum():
		p.behindAt = w.Now
	case w.Now > max(p.behindAt, n.PausedUntil, n.SlowUntil+SlowMost)+Second:
		w.Quorum.Rejoined(n.Self())
	}
}

// hasRejoinedQuorum reports whether a wiped or restored node is ready, and no second cluster exists. All nodes must
// also have read the new registration of a controller, because they distrust it until then.
func (n *Node) hasRejoinedQuorum() bool {
	return n.P.Ready && !n.Abstains() && !slices.ContainsFunc(n.W.Nodes, func(other *Node) bool {
		if other.Forked || other.P == nil || other.P.View.Image == nil {
			return true
		}
		c := other.P.View.Image.Controller(n.Self())
		return n.Cfg.Controller && (c == nil || c.IncarnationID != n.P.Incarnation)
	})
}

// outdatedReplicas returns the partitions with a wiped or restored replica that has not been in sync since.
func (w *World) outdatedReplicas() (list []stream.ID) {
	for _, n := range w.Nodes {
		list = append(list, n.Outdated...)
	}
	return list
}

// PausedForSecondCluster reports whether the node's metadata pauses deletions after a second cluster has appeared.
func (n *Node) PausedForSecondCluster() bool {
	return n.W.Exempt(n.W.hadSecondCluster && n.P.configAt(n.P.View.Image).DeletionPaused, mark.ExemptSecondCluster)
}

func (w *World) isOutdated(node record.NodeID, id stream.ID) bool {
	return slices.Contains(w.Nodes[node-1].Outdated, id)
}
