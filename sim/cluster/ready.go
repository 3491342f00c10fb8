package cluster

import (
	"fmt"
	"slices"

	"odradek/core"
	"odradek/core/record"
	"odradek/core/stream"
)

// readinessTarget is the committed data that a restarted process must have before it may report that it is ready.
type readinessTarget struct {
	reportedReady bool                        // the process has reported that it is ready
	metadata      record.Offset               // offset of the last committed metadata record when the process started
	committed     map[stream.ID]record.Offset // committed end offset of each partition when the process started
}

func (w *World) newReadinessTarget() readinessTarget {
	if !w.Opt.Operated || w.Newest == nil {
		return readinessTarget{}
	}
	return readinessTarget{metadata: w.Newest.Offset(), committed: w.Replicas.CommittedEnds()}
}

// Readyz reports whether /readyz would succeed. The production runtime ignores a missing controller and
// stalled metadata for some seconds, so they are ignored here.
func Readyz(n *Node) bool {
	if !n.Serving() || n.P.Ends() || n.P.Withdrawn() {
		return false
	}
	if t := n.P.Core.Trouble(); t.Diverged || t.NoVote || t.Fenced || t.Keeps || t.Full {
		return false
	}
	return n.P.comeback.reportedReady || !n.W.Opt.Nodes[n.ID].Broker ||
		len(core.OutOfSync(n.P.View.Image, n.Self(), n.anyDirFailed())) == 0
}

// checkReady runs when a process first reports that it is ready. It verifies that a rolling restart can safely stop the
// next node: this node must be able to vote, and must have everything that was committed before it started.
func checkReady(n *Node) {
	w, p := n.W, n.P
	if w.Alone() || n.Forked || p.comeback.reportedReady || p.View.Image == nil || !Readyz(n) {
		return
	}
	p.comeback.reportedReady = true
	if w.Opt.Nodes[n.ID].Voter && p.comeback.metadata > 0 && w.Quorum.EndOf(n.Self()) <= p.comeback.metadata &&
		p.View.Image.Offset() < p.comeback.metadata {
		w.Fail(Correctness, "ready", fmt.Sprintf("controller %s reports that it is ready, but lacks the metadata up "+
			"to offset %d, which was committed before it started", n.Name, p.comeback.metadata))
	}
	if n.anyDirFailed() {
		return
	}
	for t := range p.View.Image.Topics() {
		for i, part := range t.Partitions {
			id := stream.ID{Topic: t.ID, Partition: int32(i)}
			if part.Leader == record.NoNode || !slices.Contains(part.Replicas, n.Self()) ||
				slices.Contains(part.Adding, n.Self()) { // nothing depends on a replica that is still being added
				continue
			}
			if log, _ := p.Core.Look(id); log.LogEnd < p.comeback.committed[id] {
				w.Fail(Correctness, "ready", fmt.Sprintf("broker %s reports that it is ready, but its replica of "+
					"%s-%d ends at offset %d, and offsets below %d were committed before it started",
					n.Name, t.Name, i, log.LogEnd, p.comeback.committed[id]))
			}
		}
	}
}
