package tiermsg

import (
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/tier"
)

// Action is the operation that a ManageTierRequest performs. Every action returns the status immediately, and the
// client polls until the work is complete.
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

	// The remaining actions are a Verify that also gives up one kind of data. Earlier releases treat them as Status.

	// DeleteKept deletes the objects that no manifest references.
	DeleteKept
	// ReleasePoint lets the restore point expire that may have the last copy of records of the named topics.
	ReleasePoint
	// ReleaseLostKey lets the restore points expire whose encryption key is not configured. It needs AllTopics.
	ReleaseLostKey
	// AcceptCorruption omits the corrupt offsets of the named compacted topics from new restore points.
	AcceptCorruption
)

// Verifies reports whether the action starts an audit.
func (a Action) Verifies() bool { return a == Verify || a >= DeleteKept && a <= AcceptCorruption }

// Permits reports whether the request includes an action that gives up data. DeleteUnknown includes all of them.
func (m *ManageTierRequest) Permits(loss Action) bool {
	return m.Action == loss || m.Action == Verify && m.DeleteUnknown
}

// ManageTierRequest reads the state of tiered storage and backup from one broker, or starts work there.
type ManageTierRequest struct {
	Version   int16
	Action    Action
	AllTopics bool
	Topics    []string // ignored if AllTopics is set
	Options
}

// Options modify an action.
type Options struct {
	ReadData      bool // Verify: download and check all content
	DeleteUnknown bool // Verify: delete unknown objects and expired points, whatever they contain
	AllowEmpty    bool // Claim: accept a store that has no objects of this cluster
	KeepLogEnd    bool // Claim and Compare: do not extend logs beyond their local ends
	Compared      bool // Status: return the findings of the latest Compare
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
	FailingMs   int64  // how long that failure has lasted
	Conflict    bool   // another cluster uses the same store ID
	Claiming    bool

	BackupEnabled    bool
	BackupIntervalMs int64
	BackupAgeMs      int64  // the age of the latest complete restore point, or else the time since readiness
	BackupBlocked    string // why no restore point can start, or why the last one was aborted
	Backup           tier.Backup

	Partitions []PartitionStatus // the led partitions that use the store, sorted by topic and number

	// Reviews is set by brokers that support the following fields, Options and Compare. Older brokers delete unknown
	// objects.
	Reviews  bool
	Stalled  string    // why the controller has not committed this broker's changes for some time
	Failures []Failure // oldest first
	Survey   Survey    // the result of the latest Claim or Compare on this broker
	Checking bool      // on the coordinator: a Verify of the newest restore point has not finished
	Keys     []KeyUse  // on the coordinator: the result of the latest complete count
	KeysMs   int64     // the age of that count
}

// Failure is a kind of operation on the store whose latest attempt has failed.
type Failure struct {
	Operation, Reason string
	Ms                int64 // for how long it has been failing
}

// Survey describes the cluster-wide differences between the store and the metadata.
type Survey struct {
	Error       string // why the store could not be compared, or was not claimed
	Empty       bool   // the store has no objects of this cluster
	LaterPoints Points // the restore points that are newer than the metadata
	// UnknownTopics lists the topics that have objects in the store, but that the metadata has neither as existing nor
	// as deleted.
	UnknownTopics []record.UUID
	// UnknownPartitions lists, as TOPIC-N, the partitions that have objects but do not exist or do not use the store.
	UnknownPartitions []string
}

// Points is the range of restore points from First to Last. The zero value is empty.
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
	// CopyBytes is the amount of data that a new replica would copy from the leader.
	CopyBytes int64

	Auditing       bool
	DamagedOffsets int64
	Missing        []Range // found by this leader's latest audit or read
	Error          string  // why the partition's latest job has failed, or what the partition waits for

	Restoring bool // the topic is being restored
	Restored  bool // with Restoring: all of the partition's offsets are committed

	Adopted     Range         // the offsets that the latest review has recovered from the store
	Expiring    record.Offset // retention deletes the adopted offsets below this one immediately
	Unknown     int64         // the number of segment objects that no manifest lists
	UnknownFrom record.Offset // the lowest base offset of these objects
	Kept        bool          // these objects may come from a diverged version of the log
}

// Range is the range of offsets from From up to, but not including, To.
type Range struct{ From, To record.Offset }
