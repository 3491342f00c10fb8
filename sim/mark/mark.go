// Package mark defines coverage marks: rare states that some seeds must reach. A sweep lists the marks that no seed
// reached, because a test that never reaches a state proves nothing about it. Start reading at Names, which describes
// each mark.
package mark

// Mark identifies a rare state.
type Mark uint8

// These are the coverage marks. Names describes each of them.
const (
	CutInRecovery Mark = iota
	TornTail
	ReplayedTwice
	NoRoomAtStart
	DirLost
	WholeLost
	OutOfOrder
	RefusedFull
	Rolled
	Retained
	RetainedAll
	Trimmed
	LostRange
	LostAtEnd
	CorruptTold
	CorruptServed
	UnreadableSegment
	UnreadableState
	UnreadableSent
	SeveralReplicasCorrupt
	MarkerCorrupt
	LogEndDamaged
	Salvaged
	HaltedByRot
	HaltedByWipe
	DirWiped
	Snapshot
	ParkedWoken
	ParkedExpired
	ManyExtents
	StaleAfterStop
	RelaxedLost
	CleanStart
	IndexRoom
	RotAtLoss
	HaltedBySpoiled
	SnapshotPassedOver
	SpoiledOffline
	SequenceWrapped
	LeaderChanged
	MetadataCut
	VoterWiped
	VoterAdded
	VoterRemoved
	LeaderRemoved
	VotersRaised
	VotersCut
	DiskPutBack
	StaticReplaced
	ReplicaCut
	SnapshotFetched
	ISRJoined
	ReplicaWiped
	Dark
	RelaxedGone
	RelaxedOverrun
	ReplicaMended
	HurtLeads
	DirReplaced
	UnclearBatch
	NextTaken
	NextDropped
	Filled
	FilledAtStart
	FolderMoved
	GroupsCompared
	Rebalanced
	ElrOff
	Shared
	OffsetRemoved
	CoordinatorMoved
	AssignedByBroker
	Swapped
	TxnHidden
	Zombie
	TxnOverlap
	TxnLate
	EpochsUsedUp
	IndexMade
	MoveEnded
	MoveCancelled
	MoveRetargeted
	BrokerDrained
	Throttled
	FollowerRead
	ClientThrottled
	DirMoveEnded
	DirMoveGivenUp
	HandoverCut
	ScrubFound
	RangeMended
	NotMended
	TwoReleases
	WentBack
	ReleaseLeads
	TodayLeads
	ReleaseControls
	TodayControls
	LevelRefused
	LevelRaised
	StayedUp
	DrillSkipped
	DrillOutage
	DrillFailover
	PermanentSurvived
	PermanentInsufficient
	ExemptShortenedFollower
	ExemptReordered
	ExemptRemovedReplica
	ExemptRestoredReplica
	HistoryRolledBack
	ExemptForkedLog
	ExemptRestartState
	LoadedCompacted
	RecordGivenUp
	HandsCrossed
	TxnIDExpired
	JoinedAmidWrites
	CoordinatorStruck
	SmallFileFailed
	AnswerUnread
	StableAmidFaults
	GenerationAmidQuestion
	EpochAmidQuestion
	LeadReturned
	AskedAfterSuccessor
	LastReplicaRestored
	TruncatedTailRestored
	RestoredWhileMoving
	OperatorElected
	OlderMetadata
	ReserveUsed
	JournalRestored
	MarkersRemoved
	CacheRewritten
	CommitOvertook
	SlowMetadataTransfer
	WrongNodeReached
	WrongClockOnBroker
	RolledOut
	SecondCluster
	ShortLogFound
	ShareLockExpired
	ShareExhausted
	ShareAckNotHeld
	ShareWindowFull
	ShareBackedOff
	ShareAbortedSkipped
	ShareDeadLetter
	ShareArchivingLoaded
	ShareHoleLoaded
	ShareWriteFailed
	ShareLateWrite
	ShareDeposedWrite
	SharePruned
	ShareReset
	ExemptShareReset
	ExemptShareUnassigned
	ExemptShareDeposedLeader
	StoreResponseLost
	StoreAppliedLate
	TierLocalDeleted
	TierExpired
	TierReplicaRestarted
	TierLeaderLacked
	TierObjectLost
	TierLossReported
	TierConflict
	PointStored
	PointPartial
	PointAbandoned
	PointExpired
	PointDecidedOpen
	PointRestored
	PointBorrowed
	PointSalvaged
	PointExcludesTopic
	TierLagged
	RecreatedTopicCut
	TierObjectCorrupt
	TierRescued
	TierUnknownKept
	TierClockJumped
	TierCloneRan
	TierMetadataRestored
	TierAdopted
	PointDamaged
	PointRepaired
	PointGivenUp
	MirrorPoint
	MirrorGapFilled
	MirrorOvertaken
	MirrorStopped
	MirrorLeaderLacked
	MirrorLocalMarker
	MirrorPromoted
	MirrorFailedOver
	MirrorSaved
	MirrorTruncated
	MirrorRecreated
	ExemptReplicaNeedsStore
	ExemptCorruptOrphan
	ExemptOfflineTransaction
	ExemptRestoredVoter
	ExemptUnsyncedRecord
	RejectedForSpace
	ExemptFullReplica
	ExemptOfflineDir
	ExemptReplacedDisk
	ExemptAdoption
	ExemptProducerLimit
	ExemptUntrackedVoters
	ExemptUncleanMirror
	ExemptFailedRepair
	ExemptNoProducerIDs
	ExemptSessionCache
	ExemptCorruptResponse
	ExemptPausedCoordinator
	ExemptClockJump
	ExemptReplacedVoter
	ExemptOverload
	ExemptUnverifiedTxn
	ExemptSecondCluster
	ExemptCorruptFiles
	ExemptLostProducer
	ExemptBlockedRetry
	ExemptOnlyCopyCorrupt
	ExemptCompactedCopies
	ExemptDelayedRequest
	ExemptDemotedReplica
	ExemptLostObject
	Demoted
	Withdrawn
	Readmitted
	SeveralDemoted
	DemotionUndone
	HandoverPrepared
	OperatorEmptiedBroker
	ExemptNeededReplica
	TableLateCommit
	TableRolledBack
	TableCloneCommitted
	TableResumed
	TableAheadOfLog
	TableLogDeleted
	TableLogCompacted
	ExemptRemovedEvidence
	ExemptCloneTime
	ExemptReturnedLog
	ExemptRemovedTieredLog
	ExemptUndoneMove
	ExemptTinyLimit
	ExemptLostTxnState
	ExemptFailedPack
	Kinds
)

// Names holds the description of each mark.
var Names = [Kinds]string{
	CutInRecovery:          "a node lost power while log recovery was writing to disk",
	TornTail:               "recovery truncated a partially written batch",
	ReplayedTwice:          "a broker process died before it finished starting",
	NoRoomAtStart:          "startup failed because the disk was full",
	DirLost:                "one of two log directories went offline",
	WholeLost:              "a node halted because its metadata directory failed",
	OutOfOrder:             "a producer's batch arrived with an out-of-order sequence number",
	RefusedFull:            "a batch was rejected with KAFKA_STORAGE_ERROR",
	Rolled:                 "a segment was rolled",
	Retained:               "retention deleted a segment",
	RetainedAll:            "retention deleted the active segment",
	Trimmed:                "DeleteRecords deleted records",
	LostRange:              "log recovery found a range of offsets whose records were lost",
	LostAtEnd:              "log recovery found that records were lost at the end of a log",
	CorruptTold:            "a fetch returned CORRUPT_MESSAGE",
	CorruptServed:          "a consumer rejected a batch that an earlier release had not verified",
	UnreadableSegment:      "a block of a segment became unreadable",
	UnreadableState:        "an index, snapshot or checkpoint became unreadable",
	UnreadableSent:         "a connection broke because the records of its response were unreadable",
	SeveralReplicasCorrupt: "several replicas of a partition were corrupt at once",
	MarkerCorrupt:          "a fault destroyed a transaction marker",
	LogEndDamaged:          "a fault hit the journal or the end of a log",
	Salvaged:               "a replica took the batches that its leader had lost from its former segments",
	HaltedByRot:            "corrupt metadata prevented startup",
	HaltedByWipe:           "a wiped metadata directory prevented startup",
	DirWiped:               "partitions went offline because their log directory was wiped",
	Snapshot:               "a metadata snapshot was stored",
	ParkedWoken:            "a waiting fetch completed because records arrived",
	ParkedExpired:          "a waiting fetch timed out",
	ManyExtents:            "a fetch returned data from several segments",
	StaleAfterStop:         "a client received a response from a broker process that had since exited",
	RelaxedLost:            "a power loss destroyed acknowledged records in a topic that does not use fsync",
	CleanStart:             "a node started after a graceful shutdown",
	IndexRoom:              "an index file still had unused preallocated space after log recovery",
	RotAtLoss:              "a file was corrupted during a power loss",
	HaltedBySpoiled:        "a corrupt file prevented startup",
	SnapshotPassedOver:     "a corrupt metadata snapshot was ignored",
	SpoiledOffline:         "a partition was offline because its partition.metadata was unreadable",
	SequenceWrapped:        "a producer's sequence numbers wrapped around to 0",
	LeaderChanged:          "the quorum leader changed",
	MetadataCut:            "a metadata log was truncated",
	VoterWiped:             "a node's disk was wiped",
	VoterAdded:             "a voter was added",
	VoterRemoved:           "a voter was removed",
	LeaderRemoved:          "the quorum leader removed itself from the voters",
	VotersRaised:           "a static quorum was upgraded to a dynamic quorum",
	VotersCut:              "an uncommitted change to the quorum voters was truncated from a metadata log",
	DiskPutBack:            "a controller restarted from an outdated copy of its disk",
	StaticReplaced:         "a voter in a static quorum started with an empty disk and abstained from elections",
	ReplicaCut:             "a replica was truncated",
	SnapshotFetched:        "a metadata log was replaced by a fetched snapshot",
	ISRJoined:              "a replica joined an ISR",
	ReplicaWiped:           "a replica restarted with an empty disk",
	Dark:                   "all nodes lost power at once",
	RelaxedGone:            "a power loss destroyed batches on one replica of a topic that does not use fsync",
	RelaxedOverrun: "a topic that does not use fsync lost committed batches, because too many replicas lost " +
		"their unsynced data",
	ReplicaMended: "a replica with corrupt data was fully restored",
	HurtLeads:     "a corrupt replica became leader because no intact replica was available",
	DirReplaced:   "a log directory was replaced by an empty directory",
	UnclearBatch: "a producer retried a batch whose outcome was unknown, and the broker rejected every retry " +
		"as out of sequence",
	NextTaken: "log recovery kept a segment that had been rolled before the preceding segment was " +
		"synced to disk",
	NextDropped: "log recovery deleted a segment that had been rolled before the preceding segment was " +
		"synced to disk",
	Filled:           "a segment file ended with preallocated zeros",
	FilledAtStart:    "recovery found a segment file that ended with zeros",
	FolderMoved:      "a partition directory was moved to the other log directory while the node was down",
	GroupsCompared:   "the simulator checked a coordinator's in-memory state against the coordinator's log",
	Rebalanced:       "a group rebalanced",
	ElrOff:           "eligible leader replicas were disabled",
	Shared:           "a group divided its partitions among several members",
	OffsetRemoved:    "a committed offset was removed",
	CoordinatorMoved: "a group coordinator moved to another node",
	AssignedByBroker: "a coordinator assigned partitions to several members",
	Swapped:          "a compacted segment replaced the original segments",
	TxnHidden:        "a read_committed consumer skipped an aborted record",
	Zombie:           "two producers used the same transactional ID",
	TxnOverlap: "a delayed transaction marker ended the producer's next transaction (possible with " +
		"transaction.version 1)",
	TxnLate:         "a transactional request arrived after the producer's next transaction had begun",
	EpochsUsedUp:    "a producer exhausted its epochs and received a new producer ID",
	IndexMade:       "recovery rebuilt deleted index files",
	MoveEnded:       "a partition reassignment completed",
	MoveCancelled:   "a partition reassignment was cancelled",
	MoveRetargeted:  "a partition reassignment in progress was given a new target replica list",
	BrokerDrained:   "a broker was drained and unregistered",
	Throttled:       "a throttled replica fetched",
	ClientThrottled: "a client exceeded its quota",
	FollowerRead:    "a consumer read from a follower",
	DirMoveEnded:    "a replica moved to another log directory",
	DirMoveGivenUp:  "a replica's move to another log directory was aborted",
	HandoverCut: "log recovery found that a crash had interrupted the last step of a replica's move between " +
		"log directories",
	ScrubFound:      "a scrub found corruption",
	RangeMended:     "a corrupt segment was repaired from the leader",
	NotMended:       "a corrupt replica could not be repaired, so the broker deleted it to replicate it again",
	TwoReleases:     "two releases ran together",
	WentBack:        "a node rolled back to the previous release",
	ReleaseLeads:    "a follower on the new release replicated from a leader on the previous release",
	TodayLeads:      "a follower on the previous release replicated from a leader on the new release",
	ReleaseControls: "a node on the new release replicated metadata from a controller on the previous release",
	TodayControls:   "a node on the previous release replicated metadata from a controller on the new release",
	LevelRefused:    "the new metadata.version was rejected during an upgrade",
	LevelRaised:     "higher feature levels were finalized after an upgrade",
	StayedUp:        "a broker process kept running, without a restart, after fault injection ended",
	DrillSkipped:    "the final drill was skipped, because of an offline replica or a cordoned broker",
	DrillOutage:     "a node was out for a long time during the final drill",
	DrillFailover:   "the active controller was out for a long time during the final drill",

	PermanentSurvived:     "the workloads finished while some nodes had permanent faults",
	PermanentInsufficient: "permanent faults ended early, because a metadata change made one of their nodes necessary",

	ExemptShortenedFollower: "exemption from R3: a restored follower has an uncommitted batch, and awaits repair",
	ExemptReordered:         "exemption from order: the producer's settings allow records to be reordered",
	ExemptRemovedReplica:    "exemption from R1: a reassignment removed a replica of a batch without fsync",
	ExemptRestoredReplica:   "exemption from M1, R2, R5 and R9: a replica confirmed a batch before it was restored",

	HistoryRolledBack: "the history checker continued past records whose loss the guarantees allow",

	ExemptForkedLog:    "exemption from O1, B1 and B2: a partition has lost committed batches above the tier end",
	ExemptRestartState: "exemption from O6: an object was lost, tiering was disabled, or the replica was removed",
	LoadedCompacted:    "a coordinator loaded a compacted log",
	RecordGivenUp:      "a transactional producer's record exceeded its delivery timeout",
	HandsCrossed: "a transaction committed after the consumer offset that it contained had been " +
		"overwritten or deleted",
	TxnIDExpired:      "a transactional ID expired",
	JoinedAmidWrites:  "the controller unfenced a broker while the metadata log was under constant write load",
	CoordinatorStruck: "a fault was injected during a coordinator operation",
	SmallFileFailed:   "a write or fsync of a small state file, such as a checkpoint, failed",
	AnswerUnread:      "a client that sends random requests disconnected with requests in flight",

	StableAmidFaults:       "the last stable offset advanced past a transaction while a replica was offline",
	GenerationAmidQuestion: "a group's generation changed while a transactional offset commit was being verified",
	EpochAmidQuestion: "a partition's leader epoch changed while the leader was verifying a transaction with " +
		"the coordinator",
	LeadReturned: "a coordinator moved to another node and back within one second",
	AskedAfterSuccessor: "a request reached a former coordinator after the new coordinator had responded to the " +
		"same client",
	LastReplicaRestored: "a replica was restored or wiped while it was the last in its ISR, or in the ELR",

	TruncatedTailRestored: "a restore brought back records that the replica had truncated",
	RestoredWhileMoving:   "a replica was restored or wiped during a reassignment of its partition",

	OlderMetadata:        "the cluster started again with an earlier copy of a node's metadata",
	OperatorElected:      "a partition stayed offline after a restore until the operator elected a leader",
	ReserveUsed:          "a node with a full disk wrote a transaction marker or a record of an internal topic",
	JournalRestored:      "a node did not start until the operator restored the journal that a cleanup job had removed",
	MarkersRemoved:       "a node refused a restored partition without its journal, and the operator accepted the loss",
	CacheRewritten:       "recovery rewrote data that a failed fsync had left only in the page cache",
	CommitOvertook:       "a journal write became durable before the one that preceded it",
	SlowMetadataTransfer: "a timer of a quorum follower fired while the leader's response was arriving slowly",
	WrongNodeReached:     "a node reached another node than the one whose address it used",
	WrongClockOnBroker:   "the wall clock of a running broker became wrong by days",
	RolledOut:            "a rolling restart that waits for readiness has restarted every node",
	SecondCluster:        "a wiped controller with --standalone started a second cluster",
	ShortLogFound:        "recovery found that a restored partition directory lacked records",

	ShareLockExpired:     "a record lock expired",
	ShareExhausted:       "a record reached its share group's delivery limit",
	ShareAckNotHeld:      "a share consumer acknowledged a record that it did not hold",
	ShareWindowFull:      "a share partition's window was full",
	ShareBackedOff:       "a record was redelivered after a back-off",
	ShareAbortedSkipped:  "a share group skipped an aborted record",
	ShareDeadLetter:      "a dead letter was committed",
	ShareArchivingLoaded: "a leader loaded records whose dead letters were pending",
	ShareHoleLoaded:      "a leader loaded share state with a hole between its batches",
	ShareWriteFailed:     "a share coordinator returned an error for a write",
	ShareLateWrite:       "a write of share state was repeated later",
	ShareDeposedWrite:    "a write of a deposed leader reached a share coordinator",
	SharePruned:          "the share state log was pruned",
	ShareReset:           "an operator reset or deleted a share partition",
	ExemptShareReset:     "exemption from H2 and H3: a leader delivered from the state before a reset",

	ExemptShareUnassigned:    "exemption from H2 and H4: a partition was fetched before its first assignment",
	ExemptShareDeposedLeader: "exemption from H2 and H3: a deposed leader delivered a record",

	StoreResponseLost:    "the object store applied a request whose response was lost",
	StoreAppliedLate:     "the object store applied a request after its timeout",
	TierLocalDeleted:     "a replica deleted local segments that the object store has",
	TierExpired:          "retention moved the log start offset in a run with an object store",
	TierReplicaRestarted: "a replica started at the tier end, with state from the object store",
	TierLeaderLacked:     "a leader lacked committed records above the tier end",
	TierObjectLost:       "the simulator removed an object from the store",
	TierLossReported:     "a fetch of a lost object failed with CORRUPT_MESSAGE",
	TierConflict:         "another cluster took over the owner object",
	PointStored:          "a restore point was stored",
	PointPartial:         "a partial restore point was stored",
	PointAbandoned:       "a restore point was abandoned",
	PointExpired:         "a restore point expired",
	PointDecidedOpen:     "a restore point had an open transaction that was decided as committed",
	PointRestored:        "a topic was restored from a restore point",
	PointBorrowed:        "a restored topic borrowed objects",
	PointSalvaged:        "a restore skipped the lost offsets of a damaged point",
	PointExcludesTopic:   "a restore point left out an excluded topic",
	TierLagged:           "a segment was uploaded after its upload lag",
	RecreatedTopicCut:    "the power failed just after appends to a topic that was created again",
	TierObjectCorrupt:    "the simulator corrupted or truncated an object",
	TierRescued:          "a replica that restarted from the store had the last copy of a batch",
	TierUnknownKept:      "an unknown object stayed because it may have the only copy of a batch",
	TierClockJumped:      "a wall clock jumped by days in a run with an object store",
	TierCloneRan:         "a clone ran on the same object store as its original",
	TierMetadataRestored: "a majority of the controllers was restored, and the other nodes kept their records",
	TierAdopted:          "a restored cluster adopted objects that its metadata did not know",
	PointDamaged:         "the cluster reported its newest restore point as damaged",
	PointRepaired:        "a restore point was restorable after objects had been damaged",
	PointGivenUp:         "the operator gave up an expired point that a lost object had kept",

	MirrorPoint:        "a mirror stored a recovery point",
	MirrorGapFilled:    "a mirror filled offsets that its source had removed",
	MirrorOvertaken:    "the source's log start overtook a mirror that had producers",
	MirrorStopped:      "a mirrored topic stopped because its source had changed its history",
	MirrorLeaderLacked: "an unclean election lost records in a run with a mirror",
	MirrorLocalMarker:  "a local coordinator ended a transaction in a read-only topic",
	MirrorPromoted:     "a mirror was promoted",
	MirrorFailedOver:   "a mirror failed over while its source had producers",
	MirrorSaved:        "a rejoin saved diverged records",
	MirrorTruncated:    "a rejoin truncated a partition",
	MirrorRecreated:    "a rejoin deleted a topic and copied it again",

	Demoted:               "a broker was demoted",
	Withdrawn:             "a broker with a stalled metadata log disconnected its clients",
	Readmitted:            "a demoted broker rejoined its ISRs without a restart",
	SeveralDemoted:        "several brokers were demoted at the same time",
	DemotionUndone:        "the controller stopped demoting, because the waits were caused by load",
	HandoverPrepared:      "a leader held the acknowledgements of acks=1 before a handover",
	OperatorEmptiedBroker: "an operator emptied a broker while self-healing was on",
	ExemptNeededReplica:   "exemption from half-dead: a client waits for an ISR that needs the impaired broker",

	TableLateCommit:       "a commit to an Iceberg table arrived after its timeout",
	TableRolledBack:       "another engine rolled an Iceberg table back",
	TableCloneCommitted:   "a clone committed to an Iceberg table",
	TableResumed:          "a stopped Iceberg table was resumed",
	TableAheadOfLog:       "a log lost records that its Iceberg table had",
	TableLogDeleted:       "the log start of a topic with an Iceberg table advanced",
	TableLogCompacted:     "a topic with an Iceberg table was compacted",
	ExemptRemovedEvidence: "exemption from I1: a log has removed records after a rollback or a replacement",
	ExemptReturnedLog:     "exemption from I1: a clone or a lost log has written again after a resume",
	ExemptCloneTime:       "exemption from I4: completeThrough comes from a clone",

	ExemptRemovedTieredLog: "exemption from stop: a removed tiered replica has no recovery point",
	ExemptLostTxnState:     "exemption from T4: __transaction_state has lost committed records",
	ExemptTinyLimit:        "exemption from model: a request may have reached a limit that the run has made tiny",
	ExemptUndoneMove:       "exemption from healing: the replacement of a dead broker undoes an earlier move",

	RejectedForSpace:        "a request was rejected because its log directory had little free space",
	ExemptFullReplica:       "exemption from model, demotion and precondition: a broker reports a full log directory",
	ExemptOfflineDir:        "exemption from model: the replica's log directory has failed",
	ExemptReplacedDisk:      "exemption from model: a wiped or restored replica is not in sync yet",
	ExemptProducerLimit:     "exemption from model: a new producer waits at a broker with a producer limit",
	ExemptUntrackedVoters:   "exemption from the quorum rules: a sole controller has made its voters dynamic",
	ExemptUncleanMirror:     "exemption from X3, X4 and X7: a mirrored topic has had an unclean election",
	ExemptFailedRepair:      "exemption from repair: the disk has failed, or the segments have changed",
	ExemptAdoption:          "exemption from model: the leader adopts records from the object store",
	ExemptNoProducerIDs:     "exemption from model: the controller has not granted the broker any producer IDs",
	ExemptSessionCache:      "exemption from model: the cache of fetch sessions may be full",
	ExemptCorruptResponse:   "exemption from model: a response comes from a corrupt replica or a faulty read",
	ExemptPausedCoordinator: "exemption from model: a restore point or a newer coordinator delays a transaction",
	ExemptClockJump:         "exemption from model: an expiry is due after a jump of the wall clock",
	ExemptReplacedVoter:     "exemption from the quorum rules: a wiped or restored node has not caught up",
	ExemptOverload:          "exemption from precondition: an overload has extended a failover timeout",
	ExemptFailedPack:        "exemption from L10: a restore point holds a log while its pack is uploaded again",
	ExemptUnverifiedTxn:     "exemption from O4: an unverified transaction of a prober may hold back uploads",
	ExemptSecondCluster:     "exemption from the quorum and replica oracles: a node belongs to a second cluster",
	ExemptCorruptFiles:      "exemption from the oracles that read files: a replica is corrupt or a stale copy",
	ExemptLostProducer:      "exemption from P1, order and refused: corruption has destroyed a producer's state",
	ExemptBlockedRetry:      "exemption from L1 and drain: the stored original of a retried batch is corrupt",
	ExemptCompactedCopies:   "exemption from L2 and drain: several replicas of a compacted partition were corrupt",
	ExemptOnlyCopyCorrupt:   "exemption from drain: clients wait for a partition whose only copy is corrupt",
	ExemptDelayedRequest:    "exemption from T1, T5 and G6: a request was delayed with transaction.version 1",
	ExemptDemotedReplica:    "exemption from L2 and M4: a replica's broker was demoted",
	ExemptLostObject:        "exemption from O3, O4, B1 and B3: a fault has destroyed data of a restore point",

	ExemptReplicaNeedsStore: "exemption from O5: producers wait for a replica that must start from the object store",

	ExemptCorruptOrphan:      "exemption from O4: an unlisted object stays, and a replica of its partition is corrupt",
	ExemptOfflineTransaction: "exemption from refused: a transactional batch for an offline directory timed out",
	ExemptRestoredVoter:      "exemption from Q3 and V3: a voter confirmed a batch before it was restored",
	ExemptUnsyncedRecord:     "exemption from R4: an offset without fsync was reused after a power loss or election",
}
