package partition

import (
	"testing"

	"odradek/core/errcode"
	"odradek/core/record"
)

// reassigningLeader returns the only replica of a partition that is being reassigned to broker 2.
func reassigningLeader(t *testing.T, change func(*Assignment)) *Partition {
	p := leader(t, 1)
	a := Assignment{Leader: 1, LeaderEpoch: 3, PartitionEpoch: 1, Replicas: []record.NodeID{2, 1},
		ISR: []record.NodeID{1}, Adding: []record.NodeID{2}, Leaves: true}
	if change != nil {
		change(&a)
	}
	p.Assign(a, 0, &Facts{})
	return p
}

func TestAddingReplicasDoNotRaiseMinISR(t *testing.T) {
	p := reassigningLeader(t, nil)
	if p.MinInsync = 2; p.CanAppend(-1) != errcode.None {
		t.Errorf("acks=all waits for the copy: %v", p.CanAppend(-1))
	}
	p = reassigningLeader(t, func(a *Assignment) { a.Eligible = true })
	if p.MinInsync = 2; p.CanAppend(-1) != errcode.NotEnoughReplicas {
		t.Error("the leader accepts records that the ELR would lack")
	}
}

func TestDepartingLeaderWaitsForNewReplica(t *testing.T) {
	p := reassigningLeader(t, nil)
	acked := func() bool {
		var facts Facts
		end := add(p, 1)
		p.Park(1, end, uint64(end), 0)
		p.OnWritten(p.Generation, end, &facts)
		p.OnDurable(p.Generation, end, &facts)
		return len(facts.Acked) == 1
	}
	if !acked() {
		t.Fatal("acks=1 waits for the copy")
	}
	p.Heard(2, 7, 7, 1, 0, 0, &Facts{})
	p.Proposed(p.Propose(0, 1000, func(record.NodeID) (int64, bool) { return 7, true }))
	if acked() {
		t.Fatal("a record that only the departing replica has was acknowledged")
	}
	var facts Facts
	if p.Heard(2, 7, 7, 2, 0, 0, &facts); len(facts.Acked) != 1 {
		t.Fatalf("after replication: %+v", facts.Acked)
	}
}
