package contract

// The log events of tiered storage and backup.
const (
	NoteStoreFailing     NoteKind = "store-failing"
	NoteStoreRecovered   NoteKind = "store-recovered"
	NoteStoreBlocked     NoteKind = "store-blocked"
	NoteObjectsMissing   NoteKind = "objects-missing"
	NoteReplicaRestarted NoteKind = "replica-restarted"
	NoteBackupDelayed    NoteKind = "backup-delayed"
)
