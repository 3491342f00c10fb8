package local

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/oracle"
)

// leadership tracks a node's role in the metadata quorum.
type leadership struct {
	previous oracle.QuorumState // the quorum state after the previous step
	stored   image.QuorumState  // the latest quorum-state that this process has written
	// Versions of the latest quorum-state that was written, and of the latest on disk.
	version, durable         uint64
	pendingFetch             *contract.Cancel // the pending fetch of the metadata log, or nil
	booted, stopping, halted bool
}

// checkLeadership verifies that the quorum-state file matches the node's epoch and leader. It also verifies that a
// leader that resigns voluntarily sends EndQuorumEpoch to its successors. Without that request, the quorum has no
// leader until a fetch times out.
func (c *Checker) checkLeadership(s *oracle.Step) {
	l, ev := &c.leadership, s.Event
	halts := func(h contract.Halt) bool { return h.Scope == contract.HaltNode }
	l.booted = l.booted || ev.Kind == contract.EvBoot
	if l.halted = l.halted || slices.ContainsFunc(s.Effects.Halts, halts); l.halted || !l.booted {
		return // the core has no quorum state
	}
	l.stopping = l.stopping || ev.Kind == contract.EvStop
	if ev.Kind == contract.EvStored && ev.Slot == contract.QuorumStateSlot {
		l.durable = max(l.durable, ev.Version)
	}
	now := s.Core.Quorum()
	c.checkCancels(s, now.Leader)
	for i := range s.Effects.Stores {
		if store := &s.Effects.Stores[i]; store.Slot == contract.QuorumStateSlot && !store.Remove {
			c.checkStoredState(store)
		}
	}
	if l.version > 0 && (l.stored.Epoch != now.Epoch || now.Leads && l.stored.Leader != s.Node) {
		c.fail("resign", "quorum-state has leader %d and epoch %d, but the node is in epoch %d (leader: %t)",
			l.stored.Leader, l.stored.Epoch, now.Epoch, now.Leads)
	}
	// A resignation after a timeout may be involuntary, because the leader may have lost its majority. The node holds
	// back requests until quorum-state is on disk.
	voluntary := l.stopping && ev.Kind != contract.EvTimeout || ev.Kind == contract.EvSpace
	resigns := l.previous.Leads && !now.Leads && l.previous.Epoch == now.Epoch
	if l.previous = now; resigns && voluntary && l.durable == l.version && !c.checkSuccessors(s) {
		c.fail("resign", "the leader of quorum epoch %d resigned without an EndQuorumEpoch request", now.Epoch)
	}
}

// checkStoredState verifies that a quorum-state file is valid, and has the node's own vote completely.
func (c *Checker) checkStoredState(store *contract.Store) {
	l := &c.leadership
	state, err := image.ParseQuorumState(store.Bytes)
	// A vote of an earlier step may have been cast before the upgrade of kraft.version.
	fresh := l.stored.Epoch > 0 && state.Epoch > l.stored.Epoch
	l.stored, l.version = state, store.Version
	if err != nil {
		c.fail("resign", "the node wrote a quorum-state file that cannot be parsed: %v", err)
	} else if fresh && state.Version > 0 && state.Voted == c.node.ID && state.VotedDirectory.IsZero() {
		c.fail("Q2", "the stored vote of epoch %d names no directory", state.Epoch)
	}
}

// checkSuccessors reports whether a step sends EndQuorumEpoch. Exactly the named successors must get the request.
func (c *Checker) checkSuccessors(s *oracle.Step) bool {
	var named, receivers []record.NodeID
	for i := range s.Effects.Calls {
		req, ok := s.Effects.Calls[i].Body.(*kmsg.EndQuorumEpochRequest)
		if !ok {
			continue
		}
		p := &req.Topics[0].Partitions[0]
		named, receivers = named[:0], append(receivers, s.Effects.Calls[i].Node)
		for _, candidate := range p.PreferredCandidates {
			named = append(named, record.NodeID(candidate.CandidateID))
		}
	}
	slices.Sort(named)
	if slices.Sort(receivers); !slices.Equal(named, receivers) || slices.Contains(named, s.Node) {
		c.fail("resign", "EndQuorumEpoch names the successors %v, and goes to %v", named, receivers)
	}
	return len(receivers) > 0
}

// checkCancels verifies that a node cancels its fetch of the metadata log exactly when it learns of another leader.
func (c *Checker) checkCancels(s *oracle.Step, leader record.NodeID) {
	l := &c.leadership
	if l.pendingFetch != nil && s.Event.Kind == contract.EvAnswered && s.Event.Call == l.pendingFetch.ID {
		l.pendingFetch = nil
	}
	for i := range s.Effects.Calls {
		if call := &s.Effects.Calls[i]; call.Lane == contract.LaneQuorum && call.Body.Key() == int16(kmsg.Fetch) {
			l.pendingFetch = &contract.Cancel{ID: call.ID, Node: call.Node, Lane: call.Lane}
		}
	}
	if l.pendingFetch == nil {
		return
	}
	deposed := l.pendingFetch.Node >= 0 && leader != record.NoNode && leader != l.pendingFetch.Node
	if cancelled := slices.Contains(s.Effects.Cancels, *l.pendingFetch); cancelled && !deposed ||
		!cancelled && deposed && leader != l.previous.Leader && !l.stopping {
		c.fail("deposed", "the node knows quorum leader %d, and its fetch from node %d has cancelled=%t", leader,
			l.pendingFetch.Node, cancelled)
	} else if cancelled {
		l.pendingFetch = nil
	}
}
