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
	// Claim makes the broker write a new owner token and remove the conflict object, and starts a review of all
	// partitions. The broker has finished when the response's Claiming is false.
	Claim
	// CreatePoint makes the store coordinator start restore points until one is stored whose number is above the
	// response's Backup.Number. Other brokers respond with NOT_COORDINATOR.
	CreatePoint
	// Compare reports what Claim would find, and changes nothing. It has finished when Claiming and the Auditing of
	// all partitions are false.
	Compare
)

// ManageTierRequest reads the state of tiered storage and backup from one broker, or starts work there.
type ManageTierRequest struct {
	Version   int16
	Action    Action
	AllTopics bool
	Topics    []string // unless AllTopics
	Options
}

// Options modify an action.
type Options struct {
	ReadData      bool // Verify: download and check all content
	DeleteUnknown bool // Verify: delete unknown objects and expired points, whatever they contain
	AllowEmpty    bool // Claim: accept a store that has nothing of this cluster
	KeepLogEnd    bool // Claim and Compare: do not extend logs beyond their local ends
	Compared      bool // Status: describe the partitions as the latest Compare has found them
}

// ManageTierResponse is the response to a ManageTierRequest.
type ManageTierResponse struct {
	Version   int16
	ErrorCode errcode.Code
	Message   string

	URL         string // the broker's tier.url
	Store       record.UUID
	Coordinator record.NodeID
	StoreError  string // why the broker may not write to the store, or else the reason of the oldest of Failures
	FailingMs   int64  // for how long that has been so
	Conflict    bool   // another cluster uses the same store ID
	Claiming    bool

	BackupEnabled    bool
	BackupIntervalMs int64
	BackupAgeMs      int64  // of the latest complete point, or since the broker became ready if there is none
	BackupBlocked    string // on the coordinator: why no point can start, or why the last one was abandoned
	Backup           tier.Backup

	Partitions []PartitionStatus // those that the broker leads and that use the store, sorted by topic and number

	// Reviews is set by the brokers that know these fields, Options and Compare. The others delete unknown objects.
	Reviews  bool
	Stalled  string    // why the controller has not committed this broker's changes for some time
	Failures []Failure // oldest first
	Survey   Survey    // of the latest Claim or Compare on this broker
	Checking bool      // on the coordinator: a Verify of the newest restore point has not finished
	Keys     []KeyUse  // on the coordinator: the result of the latest complete count
	KeysMs   int64     // the age of that count
}

// Failure is a kind of operation on the store whose latest attempt has failed.
type Failure struct {
	Operation, Reason string
	Ms                int64 // for how long it has been failing
}

// Survey is how the store as a whole differs from the metadata.
type Survey struct {
	Error       string // why the store could not be compared, or was not claimed
	Empty       bool   // it has nothing of this cluster
	LaterPoints Points // that the metadata does not know
	// UnknownTopics have objects in the store, but neither exist nor were deleted according to the metadata.
	UnknownTopics []record.UUID
	// UnknownPartitions, as TOPIC-N, have objects too, but do not exist or do not use the store.
	UnknownPartitions []string
}

// Points is the restore points from First to Last. The zero value has none.
type Points struct{ First, Last int64 }

// KeyUse counts the objects that an encryption key has encrypted.
type KeyUse struct {
	ID         uint64 // 0: the objects are not encrypted
	Objects    int64
	Configured bool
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

	Adopted     Range         // the offsets that this leader's latest review has taken from the store
	Expiring    record.Offset // the topic's retention deletes those below it at once
	Unknown     int64         // segment objects that no manifest names
	UnknownFrom record.Offset // the lowest base offset among those that this leader has seen
	Kept        bool          // they may belong to another history of the log
}

// Range is the offsets from From up to, but not including, To.
type Range struct{ From, To record.Offset }
