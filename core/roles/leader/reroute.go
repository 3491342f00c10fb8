package leader

import (
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/record"
)

// RerouteVerifications sends pending verifications to the transactions' current coordinators.
func (l *Leader) RerouteVerifications() {
	env.RerouteBundles(l.Env, &l.verifying.out, l.verificationBundling())
}

// coordinatorOf returns the broker that coordinates a verification's transaction.
func (l *Leader) coordinatorOf(v *verification) (record.NodeID, bool) {
	t, ok := l.Committed.Topic(config.TransactionsTopic)
	if !ok || len(t.Partitions) == 0 {
		return record.NoNode, false
	}
	return l.ReachableLeader(config.TransactionsTopic, coordinator.PartitionFor(v.id, int32(len(t.Partitions))))
}
