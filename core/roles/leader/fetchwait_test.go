package leader

import (
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
)

// Otherwise, an idle cluster would exchange a hundred fetches per second on each connection.
func TestFollowerPollsOnlyBrieflyAfterALeaderChange(t *testing.T) {
	n, _ := newNode(t)
	n.leader.newLeaderUntil = map[record.NodeID]contract.Instant{2: 1000}
	for now, want := range map[contract.Instant]int64{999: newLeaderWaitMs, 1000: 500} {
		n.leader.Now.Mono = now
		if got := n.leader.fetchWait(&api.FetchRequest{ReplicaID: 2, MaxWaitMs: 500}); got != want {
			t.Errorf("at %d, the fetch waits %d ms, want %d", now, got, want)
		}
	}
}
