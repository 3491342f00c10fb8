package follower

import (
	"testing"

	"odradek/core/config"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica/partition"
)

func TestFollowerUsesTheReserveOnlyWhenNeeded(t *testing.T) {
	inSync, notNeeded, needed := []record.NodeID{2, 1}, []record.NodeID{2, 3}, []record.NodeID{2}
	for _, c := range []struct {
		topic  string
		isr    []record.NodeID
		free   int64
		copies bool
	}{
		{"a", notNeeded, 2 * logdir.DiskReserve, true},
		{"a", notNeeded, logdir.DiskReserve, false},
		{config.GroupsTopic, notNeeded, logdir.DiskReserve, false},
		{"a", inSync, logdir.DiskReserve, true},
		{"a", needed, logdir.DiskReserve, true},
		{"a", inSync, logdir.CopyFloor, false},
		{config.GroupsTopic, inSync, logdir.TransactionFloor, true},
		{config.GroupsTopic, inSync, logdir.ControlCopyFloor, false},
	} {
		n, rep := newNode(t)
		rep.Assign(partition.Assignment{Leader: 2, LeaderEpoch: 1, PartitionEpoch: 1,
			Replicas: []record.NodeID{2, 1, 3}, ISR: c.isr}, 0, &partition.Facts{})
		n.follower.CopyFromLeader(rep)
		rep.Topic, rep.MinInsync, n.logdir.Dirs[0].Free = c.topic, 2, c.free
		p, end := leaderResponse(t, rep, 1, rep.Ends.Log), rep.Ends.Log
		if n.follower.processPartitionData(rep, &p); (rep.Ends.Log > end) != c.copies {
			t.Errorf("%+v: the log end moved from %d to %d", c, end, rep.Ends.Log)
		}
	}
}
