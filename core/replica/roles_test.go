package replica

import (
	"testing"

	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/internal/testkit/parts"
)

// The log has three uncommitted records of epoch 0, and the replica is assigned in epoch 2. It must not acknowledge or
// commit these records until that epoch is recorded on disk.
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

// The broker has crashed, so the role is the only stored description of the log. The directory has offsets 0 to 2, all
// of epoch 0.
func TestRoleDetectsRestoredLog(t *testing.T) {
	for _, c := range []struct {
		name string
		role evidence.Role
		want bool
	}{
		{"the same log", evidence.Role{Epoch: 3, Matched: 3, End: 3, Tail: 0}, false},
		{"a diverged copy of the same length", evidence.Role{Epoch: 3, Matched: 3, End: 3, Tail: 2}, true},
		{"a longer diverged copy", evidence.Role{Epoch: 3, Matched: 3, End: 2, Tail: 2}, true},
		{"a power loss has removed the end", evidence.Role{Epoch: 3, Matched: 3, End: 4, Tail: 2}, false},
		{"a later leader may have replaced the end", evidence.Role{Epoch: 4, Matched: 3, End: 3, Tail: 2}, false},
	} {
		for _, ranKafka := range []bool{false, true} {
			p := parts.New(t)
			l := New(p.Env, p.Dirs, p.Metadata)
			l.AdoptRoles(nil)
			p.Dirs.SetRole(0, p.ID, c.role)
			p.Dirs.SetRanKafka(ranKafka) // Kafka truncates logs without updating their roles
			if got := l.Open(p.ID, p.Topic, p.Log, true).Superseded; got != (c.want && !ranKafka) {
				t.Errorf("%s (Kafka has run: %t): superseded is %t", c.name, ranKafka, got)
			}
		}
	}
}
