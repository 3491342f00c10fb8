package tiermsg

// AbandonedElsewhere is the coordinator's BackupBlocked if it does not know why a restore point was abandoned. The
// broker that has abandoned the restore point reports the cause in its own response.
const AbandonedElsewhere = "the latest point was abandoned: a leader has changed, or another broker could not take part"
