package remote

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/tier"
	"odradek/internal/testkit/parts"
)

func TestCorruptReplicaWaitsForTheStoreUnlessProducersNeedIt(t *testing.T) {
	for minISR, wantWait := range map[int32]bool{1: true, 2: false} { // any order: independent
		node := parts.New(t)
		logs := replica.New(node.Env, node.Dirs, node.Metadata)
		rep := logs.Open(node.ID, node.Topic, node.Log, false)
		rep.Assign(partition.Assignment{Leader: 2, Replicas: []record.NodeID{1, 2}, ISR: []record.NodeID{2}}, 0,
			&partition.Facts{})
		rep.Pointer, rep.MinInsync, rep.MinInsyncUnset = tier.Pointer{Tiered: true, End: 10}, minISR, false
		h := New(node.Env, node.Dirs, node.Lifecycle, logs)
		p := &partitionState{rep: rep, recopy: recopyChecking, job: 1} // The job prevents real ones.
		for range maxDiscardUploads + 1 {
			p.discard.started = true
			h.onDiscardChecked(p, &runningJob{}, &contract.TierDone{Failure: contract.TierUnavailable})
		}
		if waits := h.checkBeforeDiscard(p); waits != wantWait {
			t.Errorf("minimum ISR %d: the replica waits: %t", minISR, waits)
		} else if !waits && len(h.rescue(p)) == 0 {
			t.Errorf("minimum ISR %d: the replica deletes unchecked files", minISR)
		}
	}
}
