package leader

import (
	"testing"

	"odradek/core/controller"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
)

// leaderWithFullFollower returns the leader of a partition with three replicas and min.insync.replicas=2. The disk of
// broker 3 is full.
func leaderWithFullFollower(t *testing.T, isr ...record.NodeID) (*node, *replica.Replica) {
	n, rep := newNode(t)
	n.registerBroker(t, 2, 5)
	n.registerBroker(t, 3, 6)
	n.assign(rep, n.Self, isr...)
	rep.MinInsync = 2
	n.lifecycle.SetFullDirs(controller.FullDirs{{Broker: 3, Dir: image.DirUnassigned}})
	return n, rep
}

func TestWriteThatNeedsAFullFollowerIsRejected(t *testing.T) {
	n, rep := leaderWithFullFollower(t, 1, 3)
	end := rep.Ends.Log
	if got := n.produce(t, rep, 0); got.Err != errcode.NotEnoughReplicas || rep.Ends.Log != end {
		t.Errorf("got %v, and the log end moved from %d to %d", got.Err, end, rep.Ends.Log)
	}
}

func TestFullFollowerIsProposedOnlyWhenNeeded(t *testing.T) {
	for _, c := range []struct {
		isr      []record.NodeID
		proposed bool
	}{{[]record.NodeID{1, 2}, false}, {[]record.NodeID{1}, true}} {
		n, rep := leaderWithFullFollower(t, c.isr...)
		n.fetch(rep, 3, "", rep.Ends.Log)
		if got := n.leader.propose(); got != c.proposed {
			t.Errorf("ISR %v: the idle follower is proposed: %t", c.isr, got)
		}
		n.lifecycle.SetFullDirs(nil)
		if n.leader.BrokersChanged(); !c.proposed && !n.leader.propose() {
			t.Errorf("ISR %v: the idle follower is not proposed when it has space again", c.isr)
		}
	}
}
