// Package mirror defines the metadata and the requests of cluster mirroring, which copies topics from a source cluster.
// The controller and the partition leaders use them to keep a mirrored topic read-only until the operator promotes it
// to a writable topic. The records are copied by a client, called the copier, in odradek/internal/services/mirroring.
package mirror

import (
	"slices"

	"odradek/core/record"
)

// Feature is finalized when the first mirror is created. Nodes register it only if mirror.sources.dir is set.
const Feature = "odradek.mirror.version"

// These are the limits of a cluster and of a request.
const (
	MaxMirrors    = 16
	MaxPatterns   = 1000 // the total number of topic, group and ACL patterns in one mirror
	MaxBatchBytes = 64 << 20
	// MaxWeight limits the sum of TopicChange.Weight in a request, so that its metadata records fit in one atomic
	// batch.
	MaxWeight = 9_990
	// MaxReason is the longest Topic.Reason, in bytes.
	MaxReason = 1000
	// MaxCuts is the maximum length of Partition.Cuts.
	MaxCuts = 16
)

// Mirror is the configuration and state of one mirror.
type Mirror struct {
	Name string
	// Generation is the metadata offset at which the mirror was created. It distinguishes mirrors that had the same
	// name.
	Generation record.Offset
	Source     string // the source's cluster ID
	Created    record.UnixMillis
	Spec       Spec
	Paused     bool
	Closed     bool // all topics were promoted, so the mirror no longer copies new topics or ACLs
	Point      Point
	// Retired lists the topics that were promoted and then deleted, sorted by name. They are not copied again.
	Retired []string
	// KeepsLowestProducer is true while every broker has had LowestProducerFeature since the mirror was created.
	// Otherwise, a replica's producer state does not show whether its log has a shared producer ID.
	KeepsLowestProducer bool
}

// Accepts reports whether the mirror may start to copy a topic of the source.
func (m *Mirror) Accepts(topic string) bool { return !m.Closed && m.Selects(topic) }

// Selects reports whether a topic matches the mirror's patterns and is not retired.
func (m *Mirror) Selects(topic string) bool {
	_, retired := slices.BinarySearch(m.Retired, topic)
	return !retired && m.Spec.Selects(topic)
}

// Point is a recovery point: a time up to which the mirror has copied everything that the source had committed.
type Point struct {
	Time     record.UnixMillis // 0 if there is no recovery point yet
	Covers   record.Offset     // the recovery point applies to Copying topics whose Generation is at most this offset
	Sequence int64             // the number of recovery points so far
}

// State is the state of a mirrored topic.
type State int8

// These are the states of a mirrored topic.
const (
	// Released means that the topic no longer belongs to a mirror. Its record keeps the Cuts and Seals, which replicas
	// that were offline still need.
	Released State = iota
	// Copying means that the topic is read-only and receives the source's records.
	Copying
	// Stopped means that the topic is read-only and receives no records. Topic.Reason has the cause.
	Stopped
	// Promoting means that a promotion has started, and waits for a Seal from the leader of each partition.
	Promoting
	// Promoted means that the promotion is complete and clients can write to the topic.
	Promoted
	// Conflict means that a local topic already had the name of a source topic, which is therefore not copied.
	Conflict
)

func (s State) String() string {
	if s < Released || s > Conflict {
		return "unknown"
	}
	return [...]string{"released", "copying", "stopped", "promoting", "promoted", "conflict"}[s]
}

// Topic is the mirror state of a local topic. Metadata images share it, so it must not be modified.
type Topic struct {
	Mirror string // empty if the topic is Released
	State  State
	// Generation is the metadata offset of the latest change of State or Held. Requests include the generation that
	// they expect, so that a delayed request cannot act on a later state.
	Generation record.Offset
	SourceID   record.UUID // zero if the source has no topic IDs
	Reason     string      // why the topic is Stopped
	// Held is set for a Stopped topic whose records were produced to this cluster, and which odradek mirror rejoin has
	// made read-only. Local coordinators can still end its transactions. Only a rejoin or a promotion changes its
	// state.
	Held bool
	// Since is a time at which the source had not yet removed any tombstone or transaction marker that the topic still
	// has to copy.
	Since record.UnixMillis
	// Point is the recovery point as of Generation, or 0.
	Point record.UnixMillis
	// PromotedAt is the time of the latest promotion. It is 0 if there was none, or an earlier release made it.
	PromotedAt record.UnixMillis
	// Partitions is empty until the first promotion or truncation. It omits partitions that were added later.
	Partitions []Partition
}

// Partition holds the promotion and truncation state that the replicas of one partition need.
type Partition struct {
	Fence record.Epoch // the first leader epoch of the promotion
	Seal  Seal
	Cuts  []Cut // sorted by both offset and epoch
}

// Seal is a leader's report that the copied records, and any markers that a promotion appends, are committed. The
// zero value means that the leader has not reported yet.
type Seal struct {
	Copied record.Offset // the end of the copied records
	End    record.Offset // the offset after the reset marker, or Copied+1 if the partition needs none
	Epoch  record.Epoch  // the leader epoch of the reporting leader
}

// Cut is a required truncation. A replica must remove the records from Offset on, unless its log ends in Epoch or a
// later leader epoch.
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

// RecoveryPoint returns the time up to which the topic has everything that the source had committed, or 0 if there is
// no such time.
func (t *Topic) RecoveryPoint(m *Mirror) record.UnixMillis {
	if t.State == Copying && t.Generation <= m.Point.Covers {
		return m.Point.Time
	}
	return t.Point
}

// WithCut returns the list of truncations with next added. It drops the truncations at or above the offset of next.
func WithCut(cuts []Cut, next Cut) []Cut {
	var kept []Cut
	for _, c := range cuts[max(len(cuts)-MaxCuts+1, 0):] {
		if c.Offset < next.Offset {
			kept = append(kept, c)
		}
	}
	return append(kept, next)
}

// MissedTruncation reports whether a log has missed one of the truncations, and returns the offset to truncate it to.
// end is the log end offset, and last is the epoch of the last record.
func MissedTruncation(cuts []Cut, end record.Offset, last record.Epoch) (to record.Offset, missed bool) {
	for _, c := range cuts {
		if last < c.Epoch && end > c.Offset {
			return c.Offset, true
		}
	}
	return 0, false
}
