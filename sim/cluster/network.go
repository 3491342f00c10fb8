package cluster

import (
	"fmt"

	"odradek/core/api"
	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/sim/mark"
	"odradek/sim/simnet"
)

// Bottleneck limits the bandwidth of each connection between a node and the other nodes.
type Bottleneck struct {
	BytesPerSecond int64
	Until          Time
}

// bandwidth returns the limit of a connection in bytes per second, or 0 if it has none.
func (ch *Channel) bandwidth() int64 {
	if ch.From == nil {
		return 0
	}
	for _, n := range [...]*Node{ch.From, ch.Node} {
		if ch.w.Now < n.Bottleneck.Until {
			return n.Bottleneck.BytesPerSecond
		}
	}
	return 0
}

// transfer tracks the progress of the data transfer on a connection between two nodes, for the oracles.
type transfer struct {
	lastProgress   Time // when bytes last arrived at either end
	receivingSince Time // when the current response began to arrive without a pause, or 0
	handshakeDone  bool // the handshake has completed
}

// maxProgressGap is the longest pause in a transfer that still counts as making progress. Every timeout between nodes
// is longer.
const maxProgressGap = 2 * Time(simnet.PieceTime)

// reportProgress notifies the connecting node that the other host has received bytes. In production, the node learns
// that from TCP_INFO.
func (ch *Channel) reportProgress() {
	l, ok := ch.End.(*PeerLane)
	if !ok || !ch.throttled || l.Ch != ch || ch.orphaned() {
		return
	}
	if peer, ok := l.m.(interface{ Progress(contract.Instant) }); ok {
		peer.Progress(l.n.mono())
		l.transfer.lastProgress, l.slowMoved = ch.w.Now, ch.w.Now
	}
}

// received records that bytes of a response have arrived, and whether more of it will follow.
func (t *transfer) received(now Time, complete bool) {
	switch {
	case complete:
		t.receivingSince = 0
	case t.receivingSince == 0 || now > t.lastProgress+maxProgressGap:
		t.receivingSince = now
	}
	t.lastProgress = now
}

// checkTimeout checks that a timeout has not closed a connection that is making progress. A forwarded
// request is exempt, because it has its client's timeout.
func (l *PeerLane) checkTimeout() {
	w := l.n.W
	if l.fx.Down != "" && l.Ch != nil && l.Ch.throttled && l.Lane != contract.LaneForward &&
		w.Now <= l.transfer.lastProgress+maxProgressGap {
		w.Fail(Liveness, "timeout", fmt.Sprintf("%s closed connection %s, although the transfer had made progress %s "+
			"earlier: %s", l.n.Name, l.Ch.Name, w.Now-l.transfer.lastProgress, l.fx.Down))
	}
}

// lastForwardProgress returns when a request that this node forwards last made progress on a slow link, or left the
// queue. As in Kafka, a broker forwards one request at a time, and the request's timeout starts at the controller.
func lastForwardProgress(n *Node) (moved Time) {
	for _, l := range n.P.Peers {
		if l.Lane == contract.LaneForward {
			moved = max(moved, l.slowMoved, l.dequeued)
		}
	}
	return moved
}

// responseNoticedAfter is how long a response must have been arriving before the core is guaranteed to have noticed it.
const responseNoticedAfter = 400 * Millisecond

// receivingFrom returns the quorum leader from which this follower is receiving a long response, or nil.
func receivingFrom(n *Node) *Node {
	for _, l := range n.P.Peers {
		t := &l.transfer
		if l.Lane != contract.LaneQuorum || l.Ch == nil || !l.Ch.throttled || !t.handshakeDone ||
			t.receivingSince == 0 ||
			n.W.Now < t.receivingSince+responseNoticedAfter || n.W.Now > t.lastProgress+maxProgressGap {
			continue
		}
		if q, leader := n.Quorum(), n.W.QuorumLeader(); q.Role == quorum.Follower && leader == l.Ch.Node &&
			q.Leader == leader.Self() && q.Epoch == leader.Quorum().Epoch {
			return leader
		}
	}
	return nil
}

// checkContact checks that a follower has not abandoned the leader whose response it is receiving.
func checkContact(n *Node, leader *Node) {
	if leader == nil {
		return
	}
	if n.W.Reach(mark.SlowMetadataTransfer); n.Quorum().Role == quorum.Prospective {
		n.W.Fail(Liveness, "timeout", fmt.Sprintf("%s started an election while it was receiving metadata from the "+
			"quorum leader %s", n.Name, leader.Name))
	}
}

// resolve returns the address that a node really reaches when it connects to addr.
func resolve(n *Node, addr string) string {
	intended, control := n.W.listens(addr)
	if to := n.Misrouted[intended]; to != nil {
		if other, _ := n.W.listens(to.Address(control)); other != nil {
			return to.Address(control)
		}
	}
	return addr
}

// checkIdentity checks that a node sends nothing but the handshake to a node that it did not mean to
// reach. Bootstrap servers are exempt, because their IDs are not known in advance.
func (c *serverConn) checkIdentity(key api.Key) {
	l, ok := c.ch.End.(*PeerLane)
	if !ok || !c.ch.misrouted || l.To < 0 || l.To == c.n.Self() {
		return
	}
	if c.n.W.Reach(mark.WrongNodeReached); key != api.ApiVersions {
		c.n.W.Fail(Correctness, "identity", fmt.Sprintf("%s sent a %v request for node %d to node %d, which had "+
			"taken over the address", l.n.Name, key, l.To, c.n.Self()))
	}
}
