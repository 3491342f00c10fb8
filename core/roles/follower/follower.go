// Package follower replicates the partitions that other brokers lead. It fetches records, truncates diverged logs,
// repairs corrupt segments and moves replicas between log directories. Start with Follower.FetchSlice.
package follower

import (
	"odradek/core/cluster/lifecycle"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/remote"
	"odradek/core/replica/repair"
	"odradek/core/roles/leader"
	"odradek/core/security/quota"
	"odradek/core/stream"
)

// Follower replicates the partitions that other brokers lead.
type Follower struct {
	*env.Env
	logdir    *logdir.Dirs
	lifecycle *lifecycle.Lifecycle
	replica   *replica.Logs
	leader    *leader.Leader
	remote    *remote.Host

	states             map[stream.ID]*state
	delayedTruncations []stream.ID // the logs whose truncation waits for checkpoint files

	throttled quota.Replicas
	pace      quota.Pace // the throttle of the throttled replicas' fetches

	committed    committedTruncations
	hasKeptStart bool // see keepsStart

	Repairs     Repairs
	repairQueue repair.Mends
	movePace    quota.Pace

	fetchersPerDir int         // the number of regular fetchers for each leader and directory; 0 until it is needed
	moved          []stream.ID // possibly on the wrong fetcher, after a move or a change of fetchersPerDir

	// These fields report the log directory of each replica to the controller.
	reportingEnabled bool        // set once recovery is complete
	unreported       []stream.ID // not reported yet
	report           *report     // the request in flight, or nil
}

// Repairs counts the repairs and the moves between log directories since startup.
type Repairs struct {
	MendedSegments, MendedBytes     int64 // repaired segments, and the bytes fetched from leaders to repair them
	CopiedAnew                      int64 // corrupt logs that had to be copied again in full
	Moved, MovesGivenUp, MovedBytes int64 // finished and abandoned moves between log directories
}

// New returns a Follower that uses the given components.
func New(env *env.Env, logdir *logdir.Dirs, lifecycle *lifecycle.Lifecycle, replica *replica.Logs,
	leader *leader.Leader) *Follower {
	return &Follower{Env: env, logdir: logdir, lifecycle: lifecycle, replica: replica, leader: leader,
		throttled: quota.Replicas{Key: config.FollowerThrottledReplicas}}
}

// UseRemote gives the follower access to the object store.
func (f *Follower) UseRemote(host *remote.Host) { f.remote = host }

// state is the follower's state for one replica.
type state struct {
	delayedTruncation *truncation         // the truncation that waits for checkpoint files
	firstBatch        *record.Batch       // the batch to append after the running truncation
	truncatesAll      bool                // the running truncation removes all records
	epochs            []stream.EpochStart // the initial leader epochs, from the object store
	reapply           bool                // the metadata changed during the truncation and must be applied again

	reported          record.UUID // the directory that the controller has recorded, or zero
	reportedInEpoch   int32       // the partition epoch in which it was reported
	reportUnconfirmed bool        // a report was sent, but not confirmed

	failedReadOffset record.Offset // the last offset at which a read failed
	readFailures     int           // the number of failures there

	unrepairableReason string // the reason why a repair is impossible
	wantsSalvage       bool   // the leader cannot read the batch at the end of this log

	release *contract.Mend // the deletion of kept segments that waits in the repair queue, or nil

	leaderStart leaderStart
	protectedBy protectingLeader
}

func (f *Follower) state(id stream.ID) *state {
	s := f.states[id]
	if s == nil {
		if f.states == nil {
			f.states = map[stream.ID]*state{}
		}
		s = &state{}
		f.states[id] = s
	}
	return s
}

// Forget discards the state of a removed replica.
func (f *Follower) Forget(id stream.ID) {
	f.cancelRepair(id)
	delete(f.states, id)
	delete(f.committed.uncleanEpochs, id)
	delete(f.committed.rejectedEpochs, id)
}
