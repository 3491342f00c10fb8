package mirror

import (
	"errors"
	"fmt"
	"math"

	"odradek/core/errcode"
	"odradek/core/record"
)

// Action is the operation that an AlterRequest performs.
type Action int8

// These are the actions. Each can safely be retried. Sync and the actions after it require AlterRequest.Generation.
const (
	Create Action = iota + 1
	Alter
	Pause
	Resume // also restarts the copying of stopped topics
	Delete
	// Sync creates the topics in Topics, adds partitions and sets configs, or records a conflict with an existing local
	// topic. It applies the valid changes even if it returns an error for another topic.
	Sync
	Release  // removes conflicting topics from the mirror
	SetPoint // stores Point, if its Sequence is the next one
	Stop
	Promote
	ReportSeals // stores leaders' Seals; a topic is Promoted when all of its partitions have one
	Hold        // makes conflicting or stopped topics read-only in a new leader epoch
	Rejoin      // truncates or recreates Held topics, and resumes copying them
)

func (a Action) String() string {
	if a < Create || a > Rejoin {
		return "unknown"
	}
	return [...]string{"create", "alter", "pause", "resume", "delete", "sync", "release", "set-point", "stop",
		"promote", "report-seals", "hold", "rejoin"}[a-Create]
}

// AlterRequest is the request of the AlterMirror API. Brokers forward it to the active controller.
type AlterRequest struct {
	Version      int16
	Action       Action
	ValidateOnly bool
	Close        bool // for Promote: sets Mirror.Closed
	Name         string
	Generation   record.Offset // the expected generation of the mirror, or 0 for any
	Source       string        // for Create: the source's cluster ID
	Spec         Spec          // for Create and Alter
	Point        Point
	Topics       []TopicChange
}

// TopicChange is one topic of an AlterRequest.
type TopicChange struct {
	Name       string
	Generation record.Offset // the expected generation; for Sync, 0 means that the topic is not mirrored yet
	SourceID   record.UUID
	Since      record.UnixMillis
	Partitions int32
	Replicas   int16 // the replication factor on the source
	Recreate   bool
	Reason     string
	Configs    []Config
	// For ReportSeals, Offsets holds the seal of each partition. For Rejoin, Seal.Copied is the offset to which the
	// partition is truncated.
	Offsets []PartitionChange
}

// PartitionChange is one partition of a TopicChange.
type PartitionChange struct {
	Partition int32
	Seal      Seal
}

// Weight returns an upper bound on the number of metadata records that the change needs, provided that Partitions is
// set.
func (t *TopicChange) Weight() int { return 4 + max(int(t.Partitions), 0) + len(t.Configs) }

// AlterResponse is the response to an AlterRequest.
type AlterResponse struct {
	Version   int16
	ErrorCode errcode.Code
	Message   string
}

// Batch is a record batch from the source cluster. It is a separate type, so that flight recordings can preserve the
// transaction markers in it.
type Batch record.Batch

// AppendRequest is the request of the MirrorAppend API. The copier on a broker sends it to that same broker.
type AppendRequest struct {
	Version    int16
	TimeoutMs  int32
	Partitions []Append
}

// Append is one partition of an AppendRequest.
type Append struct {
	TopicID     record.UUID
	Partition   int32
	LeaderEpoch record.Epoch
	Generation  record.Offset
	// End is the expected log end offset. If it is NoOffset, the leader changes nothing and only reports its offsets.
	End record.Offset
	// SourceEpoch is the source's leader epoch at the time when the copier verified that both logs match up to End.
	SourceEpoch record.Epoch
	SourceStart record.Offset
	// Skips is set if the source has no records between End and SourceStart, so the log continues at SourceStart.
	Skips   bool
	Batches []Batch
}

// maxOffset is the highest base offset of a copied batch. The offsets above it are reserved for records that are
// produced after a promotion.
const maxOffset = math.MaxInt64 / 2

// CheckBatch validates a batch that must begin at or after an offset. It decompresses nothing.
func CheckBatch(b *record.Batch, from record.Offset) error {
	transactional := b.Attributes&record.AttrTransactional != 0
	switch {
	case b.Size > MaxBatchBytes:
		return fmt.Errorf("it has %d bytes, but a mirror copies batches of at most %d bytes", b.Size, MaxBatchBytes)
	case b.BaseOffset < from || b.BaseOffset > maxOffset:
		return fmt.Errorf("its offset is out of order, after offset %d", from-1)
	case b.LastOffsetDelta < 0 || b.Count < 0 || int64(b.Count) > int64(b.LastOffsetDelta)+1:
		return fmt.Errorf("it has %d records and the last offset delta %d", b.Count, b.LastOffsetDelta)
	case b.Attributes.Codec() > record.CodecZstd:
		return fmt.Errorf("it has the unknown compression %v", b.Attributes.Codec())
	case transactional && !b.Idempotent():
		return errors.New("it is transactional, but has no producer ID")
	case b.Control() && b.Count > 0 && !readableControl(b):
		return errors.New("it is a malformed transaction marker")
	}
	return b.CheckCRC()
}

// readableControl reports whether a control batch is a valid marker, or has another type, which readers ignore.
func readableControl(b *record.Batch) bool {
	records := b.Records(nil, nil)
	if !records.Next() {
		return false
	}
	kind, err := record.ParseControlKey(records.Record.Key)
	_, marker := b.Marker()
	return marker || err == nil && kind != record.ControlAbort && kind != record.ControlCommit
}

// AppendResponse is the response to an AppendRequest. The broker sends it when the appended batches are committed, or
// after the request's timeout.
type AppendResponse struct {
	Version    int16
	ErrorCode  errcode.Code
	Message    string
	Partitions []Appended // in the order of the request
}

// Appended is the result of an Append.
type Appended struct {
	ErrorCode                 errcode.Code
	Start, HighWatermark, End record.Offset
	Skipped                   int64 // the number of offsets that the source deleted before they were copied
	Seal                      Seal  // set during a promotion, once the sealed log is committed
}

// DescribeRequest is the request of the DescribeMirrors API. Each broker responds with its view of the metadata and the
// state of the partitions that it leads.
type DescribeRequest struct {
	Version int16
	Name    string // empty: all mirrors
	// Probe is an ID that the client chooses for a connection test. If it is not 0, the broker tests the source cluster
	// of the mirror Name, using Spec. The client repeats the request until the response contains the result.
	Probe int64
	Spec  Spec
}

// DescribeResponse is the response to a DescribeRequest.
type DescribeResponse struct {
	Version   int16
	ErrorCode errcode.Code
	Message   string

	Broker  record.NodeID
	Now     record.UnixMillis
	Offset  record.Offset // the offset of the broker's metadata image
	Mirrors []Description

	Probed     bool
	ProbeCode  errcode.Code
	ProbeError string
	Source     string // the cluster ID that the probe has found
}

// Description is one mirror of a DescribeResponse.
type Description struct {
	Mirror
	Topics  []TopicDescription // sorted by name
	Error   string             // the error of this broker's copier or sync rounds, if any
	Waiting string             // describes what the current sync round is waiting for
	// SourceChecked is when this broker last read the source's end offsets of all promoted topics, or 0.
	SourceChecked record.UnixMillis
	Coverage      Coverage
	Quota         string // describes a quota that delays the mirror, or is empty
}

// Coverage describes the state of the source that a mirror's cluster lacks. Earlier releases do not report it.
type Coverage struct {
	Surveyed     bool     // this broker has compared the clusters since it started
	Gaps         []string // each names state that differs, and the remedy
	OffsetsHeld  bool     // a stopped topic holds back committed offsets and the recovery point
	SchemasTopic string   // the topic of this broker's schema registry, or empty if the broker serves none
}

// TopicDescription is one topic of a Description.
type TopicDescription struct {
	Topic
	Name       string
	ID         record.UUID
	Compacted  bool
	Epochs     []record.Epoch // the leader epoch of each partition
	Logs       []Log
	SourceEnds []record.Offset // the source's end offsets; empty or NoOffset where this broker does not have them
}

// Log is the state of a partition at its leader.
type Log struct {
	Partition                         int32
	LeaderEpoch                       record.Epoch
	Start, Stable, HighWatermark, End record.Offset
	// Fixed is the offset below which the log cannot be truncated, because it is compacted, uploaded or corrupt.
	Fixed        record.Offset
	Transactions int32 // the number of open transactions
	// Checked is set if the copier has compared the log with the log of the source's leader in SourceEpoch.
	Checked     bool
	SourceEpoch record.Epoch
	// SeparateIDs is set if no producer ID requires a reset marker at the promotion. An earlier release always appends
	// one, and does not set it.
	SeparateIDs bool
}
