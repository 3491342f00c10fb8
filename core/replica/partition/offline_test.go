package partition

import (
	"testing"

	"odradek/core/record"
)

// An election after a crash waits until the replicas have no pending writes or syncs. If the topic is changed to
// require fsync in the meantime, the replica must sync, or the partition would stay offline forever.
func TestOfflineReplicaSyncsWhenTopicBecomesDurable(t *testing.T) {
	p := leader(t, 1000)
	end := add(p, 3)
	p.OnWritten(p.Generation, end, &Facts{})
	p.Assign(Assignment{Leader: record.NoNode, LeaderEpoch: 4, Replicas: []record.NodeID{1, 2}}, 0, &Facts{})
	durable := p.Settings
	durable.FlushMessages = 1
	if sync := p.Configure(durable, &Facts{}); !sync || p.Settled() {
		t.Fatalf("sync requested: %t, settled: %t; expected a sync of the unsettled log", sync, p.Settled())
	}
	if p.OnDurable(p.Generation, end, &Facts{}); !p.Settled() {
		t.Error("the replica is not settled after the sync")
	}
}
