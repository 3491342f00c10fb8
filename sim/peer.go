package sim

import (
	"fmt"

	"odradek/sim/cluster"
	"odradek/sim/workload/mirrored"
)

// A run with a mirror has a second cluster, its peer. The peer is a complete run with its own event queue, faults,
// phases and oracles. Both share one clock.

// PeerName is the name of the peer. It precedes the peer's lines in the trace.
const PeerName = "west"

// addPeer creates the second cluster, and the workload that connects the two.
func (w *run) addPeer() {
	cfg := cluster.Config{Options: w.Opt.SecondCluster(), Codec: w.Codec, BlackBox: w.Cfg.BlackBox,
		JudgesOnly: w.Cfg.JudgesOnly, Silenced: w.Cfg.Silenced, Warn: w.Cfg.Warn, Shadow: w.Cfg.Shadow}
	if trace := w.Cfg.Trace; trace != nil {
		cfg.Trace = func(line []byte) { trace(append([]byte(PeerName+" "), line...)) }
	}
	if c := w.Cfg.Capture; c != nil {
		c.Peer = &cluster.Capture{DisksAt: c.DisksAt}
		cfg.Capture = c.Peer
	}
	w.peer = newRun(cfg)
	first, second := mirrored.New(w.Driver, w.peer.Driver)
	w.workloads, w.peer.workloads = append(w.workloads, first), append(w.peer.workloads, second)
}

// running reports whether any cluster has work left, and none has failed.
func (w *run) running() bool {
	if w.peer == nil {
		return w.Failure == nil && w.Phase != cluster.PhaseDone
	}
	if f := w.peer.Failure; f != nil && w.Failure == nil {
		if w.Fail(f.Outcome, f.Oracle, "in the cluster "+PeerName+": "+f.Found); w.Failure != nil {
			w.Failure.Position = inPeer(f.Position)
		}
	}
	return w.Failure == nil && (w.Phase != cluster.PhaseDone || w.peer.Phase != cluster.PhaseDone)
}

func inPeer(at cluster.Position) cluster.Position {
	at.Cluster = PeerName
	return at
}

// positionOfPanic returns the position of the node that was active in either cluster.
func (w *run) positionOfPanic() cluster.Position {
	if w.peer != nil && w.peer.HasActiveNode() {
		return inPeer(w.peer.PositionOf(""))
	}
	return w.PositionOf("")
}

// nextToRun returns the cluster whose event is next.
func (w *run) nextToRun() *run {
	if w.peer == nil || w.peer.Phase == cluster.PhaseDone {
		return w
	}
	if w.Phase == cluster.PhaseDone || w.peer.Heap.NextAt() < w.Heap.NextAt() {
		return w.peer
	}
	return w
}

// closePeer adds the peer's events and statistics to those of the run.
func (w *run) closePeer() {
	p := w.peer
	p.FinishCapture()
	w.Note("world", fmt.Sprintf("the cluster %s has ended with the digest %v", PeerName, p.Trace.Digest()))
	w.Events, w.Silenced = w.Events+p.Events, w.Silenced || p.Silenced
	for k, n := range p.Counts {
		w.Counts[k] += n
	}
	for m, reached := range p.Marks {
		w.Marks[m] = w.Marks[m] || reached
	}
}
