// Package leader holds what the leader of partitions does: produce, fetch, offsets, transaction
// markers, the in-sync replicas.
package leader

import (
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/lifecycle"
	"odradek/core/logdir"
	"odradek/core/partition"
	"odradek/core/quota"
	"odradek/core/record"
	"odradek/core/remote"
	"odradek/core/replica"
	"odradek/core/stream"
)

// Leader serves the partitions that this node leads.
type Leader struct {
	*env.Env
	logdir    *logdir.Dirs
	lifecycle *lifecycle.Lifecycle
	replica   *replica.Logs
	remote    *remote.Host

	// What waits, by its number.
	delayedProduces map[uint64]*delayedProduce
	delayedMarkers  map[uint64]*pendingMarkers
	delayedMirrors  map[uint64]*delayedMirrorAppend
	slowMarkers     slowMarkers
	delayedDeletes  []*delayedDelete
	reads           map[contract.JobID]*pendingRead // for the disk
	verifying       verifications                   // for coordinators of transactions
	early           []earlyFetch                    // for the metadata
	timeLookups     map[uint64]timeLookup           // for the object store

	alterPartition altering
	newLeaderUntil map[record.NodeID]contract.Instant // followers whose fetches wait briefly, until then
	facts          partition.Facts                    // of onWritten and onDurable, used again

	throttled quota.Replicas
	pace      quota.Pace // of what is sent of them

	// Facts, which the root carries on.
	unreadable []Damage    // places that reads have found damaged
	givenUp    []stream.ID // replicas that an error of the code has cost
}

// New returns a Leader on the parts below it.
func New(env *env.Env, logdir *logdir.Dirs, lifecycle *lifecycle.Lifecycle, replica *replica.Logs) *Leader {
	return &Leader{Env: env, logdir: logdir, lifecycle: lifecycle, replica: replica,
		delayedProduces: map[uint64]*delayedProduce{}, reads: map[contract.JobID]*pendingRead{},
		alterPartition: newAltering(), throttled: quota.Replicas{Key: config.LeaderThrottledReplicas}}
}

// UseRemote gives the leader access to the object store.
func (l *Leader) UseRemote(host *remote.Host) { l.remote = host }

// TakeUnreadable returns the damage that reads have found since that was asked last.
func (l *Leader) TakeUnreadable() []Damage {
	found := l.unreadable
	l.unreadable = nil
	return found
}

// TakeGivenUp returns the replicas that an error of the code has cost since that was asked last.
func (l *Leader) TakeGivenUp() []stream.ID {
	lost := l.givenUp
	if lost != nil { // this is asked after each event
		l.givenUp = nil
	}
	return lost
}
