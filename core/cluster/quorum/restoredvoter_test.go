package quorum

import (
	"slices"
	"testing"
)

// The leader is paused, and the other two voters commit in a new epoch. One of them is then restored from a disk
// snapshot of the old epoch, just as the former leader resumes. The cluster fails the test if the logs diverge.
func TestRestoredVoterGivesNoMajorityToADeposedLeader(t *testing.T) {
	for seed := range uint64(20) {
		c := newCluster(t, seed, 3, 0)
		settle := func() int {
			c.run(c.now + 10_000*ms)
			i := slices.IndexFunc(c.nodes, func(m *member) bool { return m.q != nil && m.q.Ready() })
			if i < 0 {
				t.Fatalf("seed %d: there is no leader", seed)
			}
			return i
		}
		deposed := settle()
		var snapshots []member
		for _, m := range c.nodes {
			snapshots = append(snapshots, member{state: m.state, log: slices.Clone(m.log), synced: m.synced})
		}
		paused := c.nodes[deposed].q
		c.nodes[deposed].q = nil
		leader := settle()
		restored := 3 - leader - deposed

		m := c.nodes[restored]
		m.state, m.log, m.synced = snapshots[restored].state, snapshots[restored].log, snapshots[restored].synced
		c.start(restored)
		c.cut[[2]int{leader, deposed}], c.cut[[2]int{deposed, leader}] = true, true
		paused.GraceMs = 60_000 // a pause extends the timeouts, so the former leader does not resign at once
		c.nodes[deposed].q = paused
		c.add(deposed)
		committed := paused.HighWatermark()
		c.run(c.now + 5000*ms)
		if m.q.Epoch() < c.nodes[leader].q.Epoch() || paused.Active() && paused.HighWatermark() > committed {
			t.Errorf("seed %d: the restored voter is in epoch %d", seed, m.q.Epoch())
		}
	}
}
