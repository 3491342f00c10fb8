// Package mirror defines the metadata and the requests of cluster mirroring. The controller and the leaders use them
// to keep a mirrored topic read-only until its promotion. The copier is a client, in odradek/internal/mirroring.
package mirror

import (
	"odradek/core/record"
)

// Feature is finalized by the first mirror. Nodes announce it only if they have mirror.sources.dir.
const Feature = "odradek.mirror.version"

// Limits of a cluster and of a request.
const (
	MaxMirrors    = 16
	MaxPatterns   = 1000 // of all kinds in one mirror
	MaxBatchBytes = 64 << 20
	// MaxWeight bounds the sum of TopicChange.Weight, so that the records of a request are one atomic batch.
	MaxWeight = 9_990
	// MaxReason is the longest Topic.Reason, in bytes.
	MaxReason = 1000
	// MaxCuts bounds Partition.Cuts.
	MaxCuts = 16
)

// Mirror is the configuration and state of one mirror.
type Mirror struct {
	Name string
	// Generation is the metadata offset of the mirror's creation. It tells mirrors of the same name apart.
	Generation record.Offset
	Source     string // the source's cluster ID
	Created    record.UnixMillis
	Spec       Spec
	Paused     bool
	Closed     bool // a promotion of all topics has ended the copying of new topics and ACLs
	Point      Point
}

// Point is a recovery point.
type Point struct {
	Time     record.UnixMillis // 0: there is none
	Covers   record.Offset     // it applies to the copying topics whose Generation is not above this metadata offset
	Sequence int64             // the number of recovery points so far
}

// State is the state of a mirrored topic.
type State int8

// The states.
const (
	// Released is a topic that no longer belongs to a mirror. Its record keeps the cuts and seals for late replicas.
	Released State = iota
	Copying
	Stopped
	Promoting
	Promoted
	Conflict
)

func (s State) String() string {
	if s < Released || s > Conflict {
		return "unknown"
	}
	return [...]string{"released", "copying", "stopped", "promoting", "promoted", "conflict"}[s]
}

// Topic is the mirror state of a local topic. Images share it, so it must not be modified.
type Topic struct {
	Mirror string // empty if the topic is Released
	State  State
	// Generation is the metadata offset of the latest change of State or Held. Requests name it, so that a delayed
	// request cannot act on a later state.
	Generation record.Offset
	SourceID   record.UUID // zero if the source has no topic IDs
	Reason     string      // why the topic is Stopped
	// Held marks a Stopped topic whose records were written locally, and which a rejoin has made read-only. Local
	// coordinators can still end its transactions, and only a rejoin or a promotion changes its state.
	Held bool
	// Since is a time at which the source still had every tombstone and marker that the topic needs.
	Since record.UnixMillis
	// Point is the recovery point as of Generation, or 0.
	Point record.UnixMillis
	// Partitions is empty until the first promotion or truncation. It omits partitions that were added later.
	Partitions []Partition
}

// Partition is what the replicas of one partition must know about promotions and truncations.
type Partition struct {
	Fence record.Epoch // the first leader epoch of the promotion
	Seal  Seal
	Cuts  []Cut // ascending in both fields
}

// Seal is a leader's report that its reset marker is committed. The zero value is no report.
type Seal struct {
	Copied record.Offset // the end of the copied records
	End    record.Offset // the offset after the reset marker
	Epoch  record.Epoch  // of the leader
}

// Cut orders replicas to remove the records from Offset on, unless their logs end in Epoch or a later leader epoch.
type Cut struct {
	Offset record.Offset
	Epoch  record.Epoch
}

// ReadOnly reports whether clients cannot write to the topic. The topic may be nil.
func (t *Topic) ReadOnly() bool {
	return t != nil && (t.State == Copying || t.State == Stopped || t.State == Promoting)
}

// Partition returns the state of a partition, which may be zero. The topic may be nil.
func (t *Topic) Partition(index int32) Partition {
	if t == nil || index < 0 || int(index) >= len(t.Partitions) {
		return Partition{}
	}
	return t.Partitions[index]
}

// RecoveryPoint returns the time before which the topic has everything that the source committed, or 0.
func (t *Topic) RecoveryPoint(m *Mirror) record.UnixMillis {
	if t.State == Copying && t.Generation <= m.Point.Covers {
		return m.Point.Time
	}
	return t.Point
}

// WithCut returns the cuts after a further one, which replaces those at or above its offset.
func WithCut(cuts []Cut, next Cut) []Cut {
	var kept []Cut
	for _, c := range cuts[max(len(cuts)-MaxCuts+1, 0):] {
		if c.Offset < next.Offset {
			kept = append(kept, c)
		}
	}
	return append(kept, next)
}

// MissedCut returns the offset to which a log must be truncated, given its end and the epoch of its last record.
func MissedCut(cuts []Cut, end record.Offset, last record.Epoch) (to record.Offset, missed bool) {
	for _, c := range cuts {
		if last < c.Epoch && end > c.Offset {
			return c.Offset, true
		}
	}
	return 0, false
}
