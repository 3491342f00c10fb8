package contract

// The log events of tiered storage and backup.
const (
	NoteStoreFailing     NoteKind = "store-failing"
	NoteStoreRecovered   NoteKind = "store-recovered"
	NoteStoreBlocked     NoteKind = "store-blocked"
	NoteObjectsMissing   NoteKind = "objects-missing"
	NoteReplicaRestarted NoteKind = "replica-restarted"
	NoteRecordsRescued   NoteKind = "records-rescued"
	NoteStoreDiffered    NoteKind = "store-differed"
	NoteBackupForked     NoteKind = "backup-forked"
	NoteBackupDelayed    NoteKind = "backup-delayed"
)

// NoteMirrorSkipped is the log event for offsets that a source has deleted before its mirror copied them.
const NoteMirrorSkipped NoteKind = "mirror-skipped"
