package replica

import (
	"testing"

	"odradek/core/evidence"
	"odradek/core/partition"
	"odradek/core/record"
	"odradek/internal/parts"
)

// The log has three uncommitted records of epoch 0, and the replica gets a role in epoch 2.
func TestReplicaWaitsForItsRole(t *testing.T) {
	for _, leader := range []record.NodeID{1, 2} {
		p := parts.New(t)
		l := New(p.Env, p.Dirs, p.Metadata)
		l.AdoptRoles(nil)
		p.Log.HighWatermark = 0
		rep := l.Open(p.ID, p.Topic, p.Log, true)
		l.RecordRole(rep, leader, 2, 2)
		rep.Assign(partition.Assignment{Leader: leader, LeaderEpoch: 2, Replicas: []record.NodeID{1, 2},
			ISR: []record.NodeID{leader}}, 0, &partition.Facts{})
		takesPart := func() bool { return rep.HighWatermark() == 3 || rep.Following() && !rep.Position().Pending }
		if takesPart() {
			t.Errorf("leader %d: the replica takes part before its role is durable", leader)
		}
		p.Dirs.StoreRoles()
		store := l.Effects.Stores[0]
		role := evidence.ParseHistory(store.Bytes).Roles[p.ID]
		if role.Epoch != 2 || role.Matched == 2 != (leader == 1) {
			t.Errorf("leader %d: the stored role is %+v", leader, role)
		}
		if early := l.TakeRecorded(0, store.Version-1); len(early) > 0 {
			t.Errorf("leader %d: an earlier write ends the wait", leader)
		}
		for _, rep := range l.TakeRecorded(0, store.Version) {
			rep.RoleRecorded(&partition.Facts{})
		}
		if !takesPart() {
			t.Errorf("leader %d: the replica still waits", leader)
		}
	}
}
