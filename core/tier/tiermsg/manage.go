package tiermsg

import (
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/tier"
)

// Action is what a ManageTierRequest does. Every action returns the status at once: a client polls for the end of the
// work that it has started.
type Action uint8

// The actions. Status needs Describe on the cluster, and the others need Alter.
const (
	Status Action = iota
	// Verify starts an audit of the named partitions that the broker leads. An audit has finished when the partition's
	// Auditing is false.
	Verify
	// Claim makes the broker write a new owner token and remove the conflict object. It has finished when the
	// response's Claiming is false.
	Claim
	// CreatePoint makes the store coordinator start restore points until one is stored whose number is above the
	// response's Backup.Number. Other brokers respond with NOT_COORDINATOR.
	CreatePoint
)

// ManageTierRequest reads the state of tiered storage and backup from one broker, or starts work there.
type ManageTierRequest struct {
	Version   int16
	Action    Action
	AllTopics bool
	Topics    []string // unless AllTopics
}

// ManageTierResponse answers a ManageTierRequest.
type ManageTierResponse struct {
	Version   int16
	ErrorCode errcode.Code
	Message   string

	URL         string // the broker's tier.url
	Store       record.UUID
	Coordinator record.NodeID
	StoreError  string // why the broker's latest request to the store has failed; empty if it has succeeded
	FailingMs   int64  // for how long requests have been failing
	Conflict    bool   // another cluster uses the same store ID
	Claiming    bool

	BackupEnabled    bool
	BackupIntervalMs int64
	BackupAgeMs      int64  // of the latest complete point, or since the broker became ready if there is none
	BackupBlocked    string // on the coordinator: why no point can start, or why the last one was abandoned
	Backup           tier.Backup

	Partitions []PartitionStatus // those that the broker leads and that use the store, sorted by topic and number
}

// PartitionStatus is the state of a partition on its leader.
type PartitionStatus struct {
	Topic     string
	Partition int32
	Tiered    bool

	LogStart, LocalStart, TierEnd, LogEnd record.Offset

	LocalBytes    int64
	StoredBytes   int64
	PendingBytes  int64 // in closed segments that are not stored yet
	BorrowedBytes int64
	// CopyBytes is what a new replica would copy from the leader.
	CopyBytes int64

	Auditing       bool
	DamagedOffsets int64
	Missing        []Range // found by this leader's latest audit or read
	Error          string  // why the partition's latest job has failed, or what the partition waits for

	Restoring bool // the topic is being restored
	Restored  bool // with Restoring: all of the partition's offsets are committed
}

// Range is the offsets from From up to, but not including, To.
type Range struct{ From, To record.Offset }
