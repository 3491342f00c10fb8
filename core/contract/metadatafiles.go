package contract

import (
	"fmt"

	"odradek/core/record"
	"odradek/core/stream"
)

// MetadataDir holds the metadata log: metadata.log.dir, by default the first of log.dirs.
const MetadataDir stream.DirID = 0

// QuorumStateSlot holds the quorum's vote and epoch.
var QuorumStateSlot = Slot{Dir: MetadataDir, Name: stream.MetadataName + "-0/quorum-state"}

// ReplacesSlot is a marker file. It exists while the directory replaces the lost disk of a static voter and has not
// caught up yet.
var ReplacesSlot = Slot{Dir: MetadataDir, Name: stream.MetadataName + "-0/replaces-lost-disk"}

// QuorumStart holds the startup options for the quorum that are not part of the node's configuration.
type QuorumStart struct {
	// Joins is set if controller.quorum.bootstrap.servers lists other nodes, so that this controller does not form a
	// quorum by itself. Only the runtime can determine whether an address is local.
	Joins bool
	// Founds lets a node with an empty log create a new quorum even if Joins is set, unless a bootstrap server reports
	// an existing quorum.
	Founds bool
	// AwaitsAll lets a node with an empty log lead only after all configured controllers have reported empty logs.
	AwaitsAll bool

	Replaces bool // ReplacesSlot exists
	Leaves   bool // Leave first removes the node from the voters

	Standalone  bool   // with Founds, each bootstrap server is queried only once
	Conflict    []byte // the contents of ConflictSlot, or nil
	AcceptsLoss bool   // the operator lets the node vote, lead and truncate despite possible data loss
	// PausesDeletions is set if a broker starts with --discard-metadata. See env.Env.LostMetadata.
	PausesDeletions bool
}

// These are the log events of the quorum.
const (
	NoteVoters     NoteKind = "voters"      // lists the voters at startup and after each change
	NoteVotesAgain NoteKind = "votes-again" // a replacement disk has caught up
	NoteLeftQuorum NoteKind = "left-quorum" // a stopping node has left the voters
	NoteStaysVoter NoteKind = "stays-voter" // a stopping node failed to leave the voters
)

// Snapshot identifies a snapshot of the metadata log that contains all records below End. Its file name follows Kafka's
// format.
type Snapshot struct {
	End   record.Offset
	Epoch record.Epoch // of the last record contained
	Bytes int64
	Last  UnixMillis // append time of the last record contained
}

func (s Snapshot) Name() string { return fmt.Sprintf("%020d-%010d.checkpoint", s.End, s.Epoch) }

// SnapshotFolder is the subdirectory of the metadata directory that holds snapshots. BootstrapName is the file that
// kafka-storage format writes to the metadata directory. It holds the initial records of a new cluster in the snapshot
// format.
const (
	SnapshotFolder = stream.MetadataName + "-0"
	BootstrapName  = "bootstrap.checkpoint"
)

func (s Snapshot) Slot() Slot {
	return Slot{Dir: MetadataDir, Name: SnapshotFolder + "/" + s.Name()}
}
