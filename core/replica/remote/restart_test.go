package remote

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/tier"
	"odradek/internal/testkit/parts"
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

// A replica that waits for a restart neither leads nor fetches, so every new pointer must lead to a new assignment.
func TestNewPointerReassignsAWaitingReplica(t *testing.T) {
	for _, c := range []struct {
		name     string
		pointer  tier.Pointer
		restarts bool
	}{
		{"the log is still behind", tier.Pointer{Sequence: 2, Tiered: true, End: 10}, true},
		{"the log reaches the tier end", tier.Pointer{Sequence: 2, Tiered: true, End: 3}, false},
		{"tiering is disabled", tier.Pointer{Sequence: 2, LogStart: 10, End: 10}, false},
	} {
		node := parts.New(t)
		node.Env.Config.Tier.URL = "file:///store"
		logs := replica.New(node.Env, node.Dirs, node.Metadata)
		rep := logs.Open(node.ID, node.Topic, node.Log, false)
		rep.Assign(node.Assigned, 0, &partition.Facts{})
		h := New(node.Env, node.Dirs, node.Lifecycle, logs)
		commitStore(t, h, earlierStore)
		p := &partitionState{rep: rep, restart: restartState{wanted: true}}
		h.parts[rep.ID] = p
		var err error
		if h.Committed, err = h.Committed.Replay([]image.Record{&image.TierPointerRecord{TopicID: node.ID.Topic,
			Pointer: c.pointer}}, image.At{Offset: h.Committed.Offset() + 1}); err != nil {
			t.Fatal(err)
		}
		if applied := h.PointerChanged(rep.ID); applied || p.restart.wanted != c.restarts {
			t.Errorf("%s: assigned again: %t, restarts: %t", c.name, !applied, p.restart.wanted)
		}
	}
}
