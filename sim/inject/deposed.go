package inject

import (
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// deposedLeaderFault is a fault that partitions a leader from the other nodes while clients can still reach it. Soon
// afterwards, it crashes or partitions the next leader. The first leader therefore returns with a log that may be
// longer than the others but has an older epoch. Elections and followers must distinguish the two.
type deposedLeaderFault struct {
	node *cluster.Node // the partitioned leader, or nil
	// The node leads this topic's first partition or, if topic is empty, the metadata quorum.
	topic            string
	reconnectAt      Time // time by which it is reconnected
	successorFailsAt Time // when its successor fails; 0 until there is one
	params           cluster.Strike
}

// isolationRenewInterval is the interval at which the network partition is renewed.
const isolationRenewInterval = 10 * Millisecond

// currentLeader returns the node that considers itself the leader in the highest epoch, or nil.
func (d *deposedLeaderFault) currentLeader(w *Injector) (leader *cluster.Node) {
	if d.topic != "" {
		leader, _, _ = w.Leads(d.topic, 0)
		return leader
	}
	latest := record.NoEpoch
	for _, n := range w.Voters() {
		if n.P == nil || !n.P.Booted {
			continue
		}
		if q := n.Quorum(); cluster.Leads(&q) && q.Epoch > latest {
			leader, latest = n, q.Epoch
		}
	}
	return leader
}

// depose starts to isolate the leader of the quorum, or of a topic that clients write to.
func (w *Injector) depose(b *cluster.Strike) bool {
	d := deposedLeaderFault{reconnectAt: w.Now + 6*Second, params: *b}
	if len(w.Opt.Topics) > 0 && (b.Small%2 == 0 || len(w.Voters()) < 3) {
		d.topic = w.Opt.Topics[b.Small/2%len(w.Opt.Topics)].Name
	}
	if d.node = d.currentLeader(w); w.deposed.node != nil || d.node == nil {
		return false
	}
	w.deposed = d
	w.keepLeaderIsolated()
	return true
}

// keepLeaderIsolated keeps the old leader isolated until its successor fails.
func (w *Injector) keepLeaderIsolated() {
	d := &w.deposed
	next := d.currentLeader(w)
	succeeded := next != nil && next != d.node
	if w.Phase != cluster.PhaseSafety || w.Now >= d.reconnectAt ||
		d.successorFailsAt > 0 && w.Now >= d.successorFailsAt {
		if w.Phase == cluster.PhaseSafety && succeeded {
			w.failSuccessor(next)
		}
		d.node = nil
		return
	}
	if d.successorFailsAt == 0 && succeeded {
		d.successorFailsAt = w.Now + Time(1+d.params.Small)*isolationRenewInterval
	}
	w.Isolate(d.node, 2*isolationRenewInterval)
	w.After(isolationRenewInterval, cluster.Event{Kind: cluster.EvDeposed})
}

// failSuccessor crashes or isolates the new leader.
func (w *Injector) failSuccessor(n *cluster.Node) {
	switch b := &w.deposed.params; {
	case b.Half:
		w.Isolate(n, 2*Second+b.Size)
	case b.Size%2 == 0:
		n.Strike(scenario.PowerLoss)
	default:
		n.Strike(scenario.ProcessCrash)
	}
}
