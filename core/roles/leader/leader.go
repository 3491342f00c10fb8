// Package leader serves the partitions that this node leads. It handles produce, fetch and offset requests, writes
// transaction markers and maintains the ISR. Start with the type Leader.
package leader

import (
	"odradek/core/cluster/lifecycle"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/replica/remote"
	"odradek/core/security/quota"
	"odradek/core/stream"
)

// Leader serves the partitions that this node leads.
type Leader struct {
	*env.Env
	logdir    *logdir.Dirs
	lifecycle *lifecycle.Lifecycle
	replica   *replica.Logs
	remote    *remote.Host

	// These fields hold the waiting requests.
	delayedProduces map[uint64]*delayedProduce
	delayedMarkers  map[uint64]*pendingMarkers
	delayedMirrors  map[uint64]*delayedMirrorAppend
	slowMarkers     slowMarkers
	delayedDeletes  []*delayedDelete
	reads           map[contract.JobID]*pendingRead // waiting for the disk
	verifying       verifications                   // waiting for transaction coordinators
	earlyFetches    []earlyFetch                    // waiting for metadata
	timeLookups     map[uint64]timeLookup           // waiting for the object store

	firstBatches   firstBatches
	alterPartition altering
	bounds         boundsRequests
	newLeaderUntil map[record.NodeID]contract.Instant // until when each follower's fetches use a short wait
	contactMs      map[record.NodeID]int64            // when each follower last fetched
	facts          partition.Facts                    // scratch space for onWritten and onDurable

	throttled quota.Replicas
	pace      quota.Pace // the throttle of those replicas

	// The root package collects these results.
	unreadable     []Damage    // corruption that reads have found
	failedReplicas []stream.ID // replicas that went offline after a panic

	holding []stream.ID // the partitions that hold acknowledgements for a handover
}

// New returns a Leader that uses the given components.
func New(env *env.Env, logdir *logdir.Dirs, lifecycle *lifecycle.Lifecycle, replica *replica.Logs) *Leader {
	return &Leader{Env: env, logdir: logdir, lifecycle: lifecycle, replica: replica,
		delayedProduces: map[uint64]*delayedProduce{}, reads: map[contract.JobID]*pendingRead{},
		alterPartition: newAltering(), throttled: quota.Replicas{Key: config.LeaderThrottledReplicas}}
}

// UseRemote gives the leader access to the object store.
func (l *Leader) UseRemote(host *remote.Host) { l.remote = host }

// TakeUnreadable returns the corruption that reads have found since the last call.
func (l *Leader) TakeUnreadable() []Damage {
	found := l.unreadable
	l.unreadable = nil
	return found
}

// TakeFailedReplicas returns the replicas that went offline after a panic since the last call.
func (l *Leader) TakeFailedReplicas() []stream.ID {
	lost := l.failedReplicas
	if lost != nil { // avoids a write, because this runs after every event
		l.failedReplicas = nil
	}
	return lost
}
