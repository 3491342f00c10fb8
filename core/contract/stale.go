package contract

import "odradek/core/evidence"

// ConflictSlot holds the evidence.Conflict of the metadata log.
var ConflictSlot = Slot{Dir: MetadataDir, Name: evidence.ConflictFile}

// These log events report state that is older than the cluster expects.
const (
	// NoteStaleReplicas: a broker has lost records that it had, and may not lead these partitions.
	NoteStaleReplicas NoteKind = "stale-replicas"
	// NoteUnverifiedReplicas: after a crash, replicas wait to be compared with their peers.
	NoteUnverifiedReplicas NoteKind = "unverified-replicas"
	// NoteReplicaWithheld reports that a partition is in a different log directory than the metadata specifies.
	NoteReplicaWithheld NoteKind = "replica-withheld"
	// NoteTruncationRefused: a follower keeps committed records that its leader lacks.
	NoteTruncationRefused NoteKind = "truncation-refused"
	// NoteVoterBehind: a restored or wiped controller abstains until it has caught up.
	NoteVoterBehind NoteKind = "voter-behind"
	// NoteMetadataConflict: two nodes have committed different metadata at the same offset.
	NoteMetadataConflict NoteKind = "metadata-conflict"
)
