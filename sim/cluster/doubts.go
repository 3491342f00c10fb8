package cluster

import (
	"fmt"
	"slices"

	"odradek/core/replica/doubt"
	"odradek/core/stream"
)

// noteDoubts follows the kept journals and the holes as the production host does. It deletes no files, so each later
// start reviews them again.
func (n *Node) noteDoubts() {
	var stored []byte
	for _, d := range n.P.Dirs {
		for _, f := range d.Dir.Findings() {
			f.Name = d.root + f.Name
			x := doubt.New(f, n.storedDoubts)
			n.P.doubts, stored = append(n.P.doubts, x), x.AppendTo(stored)
		}
	}
	n.storedDoubts = stored
}

// reviewDoubts verifies that a log counts as confirmed only when it has what was committed before the node's start.
func (n *Node) reviewDoubts() {
	p := n.P
	if !p.Ready || n.Forked || n.anyDirFailed() {
		return
	}
	for i := range p.doubts {
		d := &p.doubts[i]
		before := slices.Clone(d.Waiting)
		if d.Review(p.View.Image, n.Self(), p.Core.VoterIDs()) && d.State == doubt.NeedsOperator {
			n.storedDoubts = nil
		}
		for _, id := range before {
			if !slices.Contains(d.Waiting, id) {
				n.checkConfirmed(d.Name, id)
			}
		}
	}
}

func (n *Node) checkConfirmed(name string, id stream.ID) {
	t, exists := n.P.View.Image.TopicByID(id.Topic)
	if !exists || int(id.Partition) >= len(t.Partitions) {
		return
	}
	log, _ := n.P.Core.LookAtLog(id)
	committed := min(n.P.comeback.committed[id], n.W.Replicas.CommittedEnds()[id])
	if slices.Contains(t.Partitions[id.Partition].Replicas, n.Self()) && log.LogEnd < committed {
		n.W.Fail(Correctness, "doubt", fmt.Sprintf("broker %s no longer needs %s for %s-%d, but that log ends at "+
			"offset %d, and offsets below %d were committed before it started", n.Name, name, t.Name, id.Partition,
			log.LogEnd, committed))
	}
}
