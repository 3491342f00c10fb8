package follower

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
)

// newCopy returns a follower of broker 2 that keeps former segments.
func newCopy(t *testing.T, free int64, isr ...record.NodeID) (*node, *replica.Replica) {
	n, rep := newNode(t)
	rep.Assign(partition.Assignment{Leader: 2, LeaderEpoch: 1, PartitionEpoch: 1, Replicas: []record.NodeID{2, 1, 3},
		ISR: isr}, 0, &partition.Facts{})
	n.follower.CopyFromLeader(rep)
	rep.SetKeepsSegments(true)
	n.logdir.Dirs[0].Free = free
	return n, rep
}

// takeRelease returns the release that the follower starts now, or nil.
func (n *node) takeRelease() *contract.Mend {
	n.Effects.Jobs = nil
	if n.follower.RepairSlice(); len(n.Effects.Jobs) == 1 && n.Effects.Jobs[0].Mend.Release {
		return n.Effects.Jobs[0].Mend
	}
	return nil
}

func TestCopyKeepsItsSegmentsWhileItFits(t *testing.T) {
	n, rep := newCopy(t, 2*logdir.ScarceSpace, 2, 3)
	n.deliverRecord(t, rep, rep.Ends.Log)
	if step := n.takeRelease(); step != nil {
		t.Errorf("the follower starts %+v", step)
	}
}

func TestCopyTakesTheSpaceOfItsKeptSegments(t *testing.T) {
	for _, result := range []contract.Mended{{Released: releaseBytes, KeepsSegments: true}, {}} {
		n, rep := newCopy(t, logdir.ScarceSpace, 2, 3)
		n.follower.Repair(rep, n.replica.CommittedPartition(rep))
		if step := n.takeRelease(); step != nil {
			t.Fatalf("the follower starts %+v before the leader has sent a batch", step)
		}
		p, end := leaderResponse(t, rep, 1, rep.Ends.Log), rep.Ends.Log
		n.follower.processPartitionData(rep, &p)
		if step := n.takeRelease(); rep.Ends.Log != end || step == nil || step.Bytes < releaseBytes {
			t.Fatalf("the log end moves from %d to %d, and the follower starts %+v", end, rep.Ends.Log, step)
		}
		n.follower.OnRepairStepDone(&result)
		n.deliverRecord(t, rep, rep.Ends.Log)
	}
}

func TestCompleteCopyReleasesOnlyWhatItHasReplaced(t *testing.T) {
	n, rep := newCopy(t, 1<<40, 2, 1)
	n.follower.Repair(rep, n.replica.CommittedPartition(rep))
	if step := n.takeRelease(); step == nil || step.Base != rep.Ends.Durable || step.Bytes != 0 {
		t.Errorf("the follower starts %+v, want a release below offset %d", step, rep.Ends.Durable)
	}
}
