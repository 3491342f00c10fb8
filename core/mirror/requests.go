package mirror

import (
	"errors"
	"fmt"
	"math"

	"odradek/core/errcode"
	"odradek/core/record"
)

// Action is what an AlterRequest does.
type Action int8

// The actions. Each can be repeated. Those from Sync on require AlterRequest.Generation.
const (
	Create Action = iota + 1
	Alter
	Pause
	Resume // also lets the stopped topics copy again
	Delete
	// Sync creates Topics, adds partitions and sets configs, or records a conflict. It applies the valid changes even
	// if it returns an error for another topic.
	Sync
	Release  // forgets conflicts
	SetPoint // stores Point, if its Sequence is the next one
	Stop
	Promote
	ReportSeals // stores the seals of promoting topics. The last one makes a topic Promoted
	Hold        // makes conflicting or stopped topics read-only in a new leader epoch
	Rejoin      // truncates or recreates held topics, and lets them copy
)

func (a Action) String() string {
	if a < Create || a > Rejoin {
		return "unknown"
	}
	return [...]string{"create", "alter", "pause", "resume", "delete", "sync", "release", "set-point", "stop",
		"promote", "report-seals", "hold", "rejoin"}[a-Create]
}

// AlterRequest is AlterMirror. Brokers forward it to the active controller.
type AlterRequest struct {
	Version      int16
	Action       Action
	ValidateOnly bool
	Close        bool // with Promote
	Name         string
	Generation   record.Offset // of the mirror; 0: any
	Source       string        // with Create
	Spec         Spec          // with Create and Alter
	Point        Point
	Topics       []TopicChange
}

// TopicChange is one topic of an AlterRequest.
type TopicChange struct {
	Name       string
	Generation record.Offset // that the topic must have; with Sync, 0 for a topic that the mirror does not have yet
	SourceID   record.UUID
	Since      record.UnixMillis
	Partitions int32
	Replicas   int16 // of the source
	Recreate   bool
	Reason     string
	Configs    []Config
	// Offsets has the seals of ReportSeals. With Rejoin, Seal.Copied is the offset to truncate a partition to.
	Offsets []PartitionChange
}

// PartitionChange is one partition of a TopicChange.
type PartitionChange struct {
	Partition int32
	Seal      Seal
}

// Weight is an upper bound of the metadata records that the change needs, if Partitions is set.
func (t *TopicChange) Weight() int { return 4 + max(int(t.Partitions), 0) + len(t.Configs) }

// AlterResponse answers an AlterRequest.
type AlterResponse struct {
	Version   int16
	ErrorCode errcode.Code
	Message   string
}

// Batch is a batch of the source. It has a type of its own, so that flight recordings can keep its markers.
type Batch record.Batch

// AppendRequest is MirrorAppend. A copier sends it to its own broker.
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
	// End is the expected log end. With NoOffset the leader changes nothing, and only reports its offsets.
	End record.Offset
	// SourceEpoch is the source's leader epoch, in which the copier has found that both logs agree up to End.
	SourceEpoch record.Epoch
	SourceStart record.Offset
	// Skips says that the source has no records, so the log continues at SourceStart.
	Skips   bool
	Batches []Batch
}

// maxOffset leaves room for the records that follow a promotion.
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

// AppendResponse answers an AppendRequest when the appended batches are committed, or after its timeout.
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
	Skipped                   int64 // offsets that the source had deleted before they were copied
	Seal                      Seal  // of a promoting partition, once it is committed
}

// DescribeRequest is DescribeMirrors. Each broker responds with its metadata and the partitions that it leads.
type DescribeRequest struct {
	Version int16
	Name    string // empty: all mirrors
	// Probe is a number of the client's choice. If it is not 0, the broker tests the source of Name with Spec. The
	// client repeats the request until the response has the result.
	Probe int64
	Spec  Spec
}

// DescribeResponse answers a DescribeRequest.
type DescribeResponse struct {
	Version   int16
	ErrorCode errcode.Code
	Message   string

	Broker  record.NodeID
	Now     record.UnixMillis
	Offset  record.Offset // of the broker's metadata
	Mirrors []Description

	Probed     bool
	ProbeCode  errcode.Code
	ProbeError string
	Source     string // the cluster ID that the probe has found
}

// Description is one mirror of a DescribeResponse.
type Description struct {
	Mirror
	Topics  []TopicDescription // by name
	Error   string             // of this broker's copier or rounds
	Waiting string             // what the current round waits for
}

// TopicDescription is one topic of a Description.
type TopicDescription struct {
	Topic
	Name       string
	ID         record.UUID
	Compacted  bool
	Epochs     []record.Epoch // the leader epoch of each partition
	Logs       []Log
	SourceEnds []record.Offset // as far as this broker knows them: empty, or NoOffset for some partitions
}

// Log is the state of a partition at its leader.
type Log struct {
	Partition                         int32
	LeaderEpoch                       record.Epoch
	Start, Stable, HighWatermark, End record.Offset
	// Fixed is the offset below which the log cannot be truncated, because it is compacted, uploaded or corrupt.
	Fixed        record.Offset
	Transactions int32 // that are open
	// Checked says that the copier has compared the log with that of the source's leader in SourceEpoch.
	Checked     bool
	SourceEpoch record.Epoch
}
