package cluster

import (
	"fmt"

	"odradek/core"
	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/record"
)

// Quorum returns the node's state in the metadata quorum.
func (n *Node) Quorum() core.QuorumState { return n.P.Core.Quorum() }

// wakeUp returns the time of the next timeout that the core has requested.
func (n *Node) wakeUp() contract.Instant {
	if at, ok := n.P.Core.Deadline(); ok {
		return at
	}
	return n.mono() + contract.Instant(3600*Second)
}

// Leads reports whether a node considers itself the quorum leader.
func Leads(q *core.QuorumState) bool { return q.Role == quorum.Leader }

// QuorumLeader returns the leader of the latest quorum epoch, or nil if there is none.
func (w *World) QuorumLeader() *Node {
	for _, n := range w.Voters() {
		if n.P == nil || !n.P.Booted || n.Forked {
			continue
		}
		if q := n.Quorum(); Leads(&q) && q.Epoch == w.Quorum.Epoch() {
			return n
		}
	}
	return nil
}

// States describes each node's view of the quorum, for failure messages.
func (w *World) States() (text string) {
	for _, n := range w.Nodes {
		if n.P == nil || !n.P.Booted {
			text += n.Name + " is down; "
			continue
		}
		q := n.Quorum()
		text += fmt.Sprintf("node %s reports quorum leader %d, epoch %d, high watermark %d and log end offset %d; ",
			n.Name, q.Leader, q.Epoch, q.HighWatermark,
			q.LogEnd)
	}
	return text
}

// DescribeDisagreement describes how the nodes' metadata differs. It returns "" if there is one leader, and all nodes
// have the same, fully committed and applied metadata log.
func (w *World) DescribeDisagreement() string {
	leaders := 0
	end := record.NoOffset
	for _, n := range w.Nodes {
		if n.P == nil || !n.P.Booted {
			return w.States()
		}
		q := n.Quorum()
		if Leads(&q) {
			leaders++
		}
		if end < 0 {
			end = q.LogEnd
		}
		if q.LogEnd != end || q.HighWatermark != end || n.P.View.Image == nil || n.P.View.Image.Offset() != end-1 {
			return w.States()
		}
	}
	if leaders != 1 {
		return fmt.Sprintf("the quorum has %d leaders, expected 1: %s", leaders, w.States())
	}
	return ""
}
