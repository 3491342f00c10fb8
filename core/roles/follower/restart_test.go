package follower

import (
	"slices"
	"testing"

	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/core/replica/remote"
)

func TestRestartIsDroppedOnceTieringIsDisabled(t *testing.T) {
	for _, tiered := range []bool{true, false} {
		c, rep := newNode(t)
		rep.Assign(partition.Assignment{Leader: 2, LeaderEpoch: 1, Replicas: []record.NodeID{1, 2}}, 0,
			&partition.Facts{})
		rep.Pointer.Tiered, c.follower.replica.LocalChanges = tiered, nil
		c.follower.Restart(remote.Restart{Stream: rep.ID, Base: 10})
		reassigned := c.follower.state(rep.ID).reapply || slices.Contains(c.follower.replica.LocalChanges, rep.ID)
		if rep.Cutting() != tiered || !reassigned {
			t.Errorf("tiered: %t, discards its log: %t, gets a role again: %t", tiered, rep.Cutting(), reassigned)
		}
	}
}
