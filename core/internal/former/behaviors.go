package former

// These are the revisions that releases write to their recordings. Each is below contract.LatestRevision.
const (
	until050 Behavior = 0 // 0.5.0 (f3086921) and all earlier releases, whose recordings have no revision
	until060 Behavior = 3 // 0.6.0 (fac32c06)
)

// newestRelease is the revision of the latest release.
const newestRelease = until060

// This is the table of former behaviors. Each row names what the core did, and the last release that did it.
const (
	// Overload and demotion

	// IgnoresOverload did not extend timeouts while the node's own timers fired late.
	IgnoresOverload = until050
	// CountsPastDeadlinesAsLate measured the delay of a timer from its deadline, even if the timer was set after it.
	CountsPastDeadlinesAsLate = until050
	// MeasuresNoWaits neither measured waits nor reported them in heartbeats, so no broker was demoted or withdrew.
	MeasuresNoWaits = until050
	// DemotesOneBroker demoted one broker at a time, assumed a speed of the disk, and did not check the result.
	DemotesOneBroker = until060
	// IgnoresDemotionForNewReplicas placed replicas and held unclean elections without regard to demotion.
	IgnoresDemotionForNewReplicas = until060
	// HandsOverAtOnce deposed a leader without waiting until its followers had the records of acks=1.
	HandsOverAtOnce = until060

	// Replication

	// LogsNoISRChanges wrote no log event when an ISR shrank or expanded.
	LogsNoISRChanges = until050
	// DropsLagCheckWhileProposalsWait scheduled no further lag check for partitions with a queued ISR proposal.
	DropsLagCheckWhileProposalsWait = until050
	// OrdersCatchUpByLag ordered the partitions of a catch-up fetch by lag alone.
	OrdersCatchUpByLag = until050
	// IgnoresEpochAheadOfLeader did not treat a follower's log with an epoch above the leader's as diverged.
	IgnoresEpochAheadOfLeader = until050
	// IgnoresMissedTombstones let a returning follower continue a compacted log whose tombstones may have expired.
	IgnoresMissedTombstones = until050
	// ReportsUnstoredLogStart let a follower report a log start offset before it was in a checkpoint file.
	ReportsUnstoredLogStart = until050
	// RecreatesReplicaAsClean did not treat the election of a recreated, empty replica as unclean.
	RecreatesReplicaAsClean = until050
	// IgnoresNumReplicaFetchers had one fetcher for each leader and log directory, whatever was configured.
	IgnoresNumReplicaFetchers = until060

	// Produce and fetch

	// RejectsOvertakingBatch returned OUT_OF_ORDER_SEQUENCE_NUMBER for a sequence gap right after a leader change.
	RejectsOvertakingBatch = until050
	// AcceptsAnyFirstSequence never waited for the earlier batches of a producer without state.
	AcceptsAnyFirstSequence = until060
	// ContinuesProducerIDsWithoutGap made a new active controller assign the next block of producer IDs.
	ContinuesProducerIDsWithoutGap = until050
	// SkipsFixedNumberOfProducerIDs added no random gap after a restore from a backup, or after lost metadata.
	SkipsFixedNumberOfProducerIDs = until060
	// FetchesOnlyEmptyBatches let the size limit end a fetch response before its first batch with records.
	FetchesOnlyEmptyBatches = until050
	// LimitsFetchSessionsOnlyByCount neither limited the memory of fetch sessions nor reclaimed unused ones.
	LimitsFetchSessionsOnlyByCount = until050

	// Checkpoints

	// CheckpointsInBursts kept 64 checkpoints in progress in a fixed order, stored their recovery points only at the
	// end of the pass, and began no pass for an interval that had ended during the previous one.
	CheckpointsInBursts = until060
	// SkipsNoSmallCheckpoints checkpointed a partition in every pass, however little data it had received.
	SkipsNoSmallCheckpoints = until060

	// Data corruption

	// FetchesIntoCorruptRange did not end a fetch of recent batches before a known corrupt range.
	FetchesIntoCorruptRange = until050
	// LeavesSessionsUnmarkedAtTruncation left a truncated partition out of a follower's next incremental responses.
	LeavesSessionsUnmarkedAtTruncation = until060
	// SendsOldTailUnverified did not verify a fetch of the last 64 batches, however long ago they were appended.
	SendsOldTailUnverified = until060
	// HidesEpochOfStaleReplica did not report a sole replica that was not eligible, even if its epoch was ahead.
	HidesEpochOfStaleReplica = until060
	// FailsFollowerOfFullCache returned an error for a follower's fetch that made its session too large for the cache.
	FailsFollowerOfFullCache = until060
	// IgnoresKeptSegments only retried a fetch of offsets that the leader had lost.
	IgnoresKeptSegments = until060
	// FailsConsumerOnCorruption returned CORRUPT_MESSAGE to a consumer although another replica was in sync.
	FailsConsumerOnCorruption = until050
	// LooksUpTimePastLostRange returned the offset after lost records as the result of a lookup by time.
	LooksUpTimePastLostRange = until050
	// LowersRecoveryPointBeforeRoll lowered the recovery point of a corrupt log without closing its active segment.
	LowersRecoveryPointBeforeRoll = until050
	// HidesCorruptReplicaFromUncleanElection reported the directory of an ineligible corrupt replica as lost.
	HidesCorruptReplicaFromUncleanElection = until050
	// ConfirmsRemovalUnverified let a leader confirm the removal of all other replicas without verifying its log.
	ConfirmsRemovalUnverified = until060

	// Metadata, coordinators and ACLs

	// IgnoresMetadataOrigin neither preserved the time of the metadata log's first batch nor compared it with a peer's.
	IgnoresMetadataOrigin = until050
	// SendsMetadataUnverified did not verify the last 64 batches of the metadata log or a snapshot before it sent them,
	// and did not replace corrupt ones.
	SendsMetadataUnverified = until060
	// RecordsMetadataEndOnce stored the committed offset in the metadata directory's history only at the registration.
	RecordsMetadataEndOnce = until060
	// SetsCoordinatorDeleteRetention created the offsets and transaction topics with a delete.retention.ms of a week.
	SetsCoordinatorDeleteRetention = until050
	// DeletesMembershipsByWildcard let an ACL filter delete group memberships without naming their user or group.
	DeletesMembershipsByWildcard = until050
	// ReadmitsBrokerWithoutGroupACLs let a known broker that ignores group ACLs register again after a restart.
	ReadmitsBrokerWithoutGroupACLs = until050

	// Tiered storage

	// ForgetsDeletedOffset left the offset of DeleteRecords out of a tier pointer.
	ForgetsDeletedOffset = until060
	// VerifiesOnlyFooters did not read the content of a stored object before it deleted a local copy.
	VerifiesOnlyFooters = until050
	// LeavesMissingObjectsToLeader did not let a follower upload the records that its check found missing.
	LeavesMissingObjectsToLeader = until050
	// RemovesTieredReplicaUnchecked deleted a removed replica without checking that the store has its records.
	RemovesTieredReplicaUnchecked = until050

	// Mirrors

	// SharesProducerIDsWithSource had no private range of producer IDs, and did not track the copied IDs outside it.
	SharesProducerIDsWithSource = until050
	// MarksEveryPromotedPartition appended a marker that reset all producers to each partition at a promotion.
	MarksEveryPromotedPartition = until050
	// StoresNoPromotionTime left the time of a promotion out of the metadata.
	StoresNoPromotionTime = until050
	// ExpiresMirroredOffsets let the committed offsets of a topic expire while a mirror copied them.
	ExpiresMirroredOffsets = until050
)
