package remote

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/partition"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/internal/parts"
)

// If a follower cannot restart its log from the object store, it copies from the leader when the object is missing or
// when waiting would block producers.
func TestFailedRestartFallsBackToTheLeader(t *testing.T) {
	for _, c := range []struct {
		failure contract.TierFailure
		isr     []record.NodeID
		want    bool
	}{
		{contract.TierUnavailable, []record.NodeID{2, 3}, false},
		{contract.TierUnavailable, []record.NodeID{2}, true},
		{contract.TierMissing, []record.NodeID{2, 3}, true},
		{contract.TierMissing, []record.NodeID{2}, true},
	} {
		node := parts.New(t)
		logs := replica.New(node.Env, node.Dirs, node.Metadata)
		rep := logs.Open(node.ID, node.Topic, node.Log, false)
		rep.Assign(partition.Assignment{Leader: 2, Replicas: []record.NodeID{1, 2, 3}, ISR: c.isr}, 0,
			&partition.Facts{})
		rep.MinInsync = 2
		p := &partitionState{rep: rep, restart: restartState{wanted: true}}
		New(node.Env, node.Dirs, node.Lifecycle, logs).onRestartLoaded(p, &runningJob{},
			&contract.TierDone{Failure: c.failure})
		if p.restart.copiesFromLeader != c.want {
			t.Errorf("failure %d with the ISR %v: copies from the leader: %t", c.failure, c.isr,
				p.restart.copiesFromLeader)
		}
	}
}
