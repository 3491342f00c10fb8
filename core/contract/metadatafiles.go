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

// ReplacesSlot is there while the directory stands in for a lost one of a static voter, and has never
// caught up.
var ReplacesSlot = Slot{Dir: MetadataDir, Name: stream.MetadataName + "-0/replaces-lost-disk"}

// QuorumStart is how a node takes part in the quorum, as far as its configuration does not say it.
type QuorumStart struct {
	// Joins: controller.quorum.bootstrap.servers names others, and so this controller is no quorum by
	// itself. Whether an address is its own only the host can tell.
	Joins bool
	// Founds: with an empty log it begins one all the same, unless one of them knows of a quorum.
	Founds   bool
	Replaces bool // ReplacesSlot is there
	Leaves   bool // a Leave takes it out of the voters first

	Standalone  bool   // with Founds: it asks each bootstrap server only once
	Conflict    []byte // the text of ConflictSlot; nil: there is none
	AcceptsLoss bool   // the operator lets the node vote, lead and truncate although that can lose data
}

// What operators are told of the quorum.
const (
	NoteVoters     NoteKind = "voters"      // who they are, at a start and after each change
	NoteVotesAgain NoteKind = "votes-again" // a disk that stands in for a lost one has caught up
	NoteLeftQuorum NoteKind = "left-quorum" // a node that stops is no voter
	NoteStaysVoter NoteKind = "stays-voter" // it was to leave, and has not
)

// Snapshot names one snapshot of the metadata log: all below End is in it. Its name is that of Kafka's file.
type Snapshot struct {
	End   record.Offset
	Epoch record.Epoch // of the last record contained
	Bytes int64
	Last  UnixMillis // append time of the last record contained
}

func (s Snapshot) Name() string { return fmt.Sprintf("%020d-%010d.checkpoint", s.End, s.Epoch) }

// SnapshotFolder is where snapshots lie below the metadata directory. BootstrapName is the file at its root that kafka-storage format writes: in a snapshot's
// layout, what a new cluster is to begin with.
const (
	SnapshotFolder = stream.MetadataName + "-0"
	BootstrapName  = "bootstrap.checkpoint"
)

func (s Snapshot) Slot() Slot {
	return Slot{Dir: MetadataDir, Name: SnapshotFolder + "/" + s.Name()}
}
