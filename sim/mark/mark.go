// Package mark names rare states that some seeds must reach: a sweep lists those that none did. A
// test that never comes near a state proves nothing of it.
package mark

// Mark is a rare state.
type Mark uint8

// The marks.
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
	LoadedCompacted
	RecordGivenUp
	HandsCrossed
	TxnIDExpired
	ProducerExpired
	JoinedAmidWrites
	CoordinatorStruck
	SmallFileFailed
	AnswerUnread
	StableAmidFaults
	GenerationAmidQuestion
	EpochAmidQuestion
	LeadReturned
	AskedAfterSuccessor
	Kinds
)

// Names are the marks' names, in their order.
var Names = [Kinds]string{
	CutInRecovery:      "the power failed while recovery wrote",
	TornTail:           "recovery cut a torn tail",
	ReplayedTwice:      "a process died before it was ready",
	NoRoomAtStart:      "a start failed for want of space",
	DirLost:            "one of two directories was given up",
	WholeLost:          "the node was given up with its metadata directory",
	OutOfOrder:         "a batch came out of order",
	RefusedFull:        "a batch was refused with KAFKA_STORAGE_ERROR",
	Rolled:             "a segment was rolled",
	Retained:           "retention deleted a segment",
	RetainedAll:        "retention deleted the active segment",
	Trimmed:            "records were deleted by request",
	LostRange:          "recovery found lost offsets",
	LostAtEnd:          "recovery found the log's end lost",
	CorruptTold:        "a fetch was answered CORRUPT_MESSAGE",
	CorruptServed:      "a reader refused what the disk changed",
	HaltedByRot:        "damaged metadata stopped a start",
	HaltedByWipe:       "a wiped metadata directory stopped a start",
	DirWiped:           "a wiped directory took its partitions offline",
	Snapshot:           "a snapshot of the metadata was stored",
	ParkedWoken:        "a parked fetch was woken by records",
	ParkedExpired:      "a parked fetch expired",
	ManyExtents:        "a fetch was answered from several segments",
	StaleAfterStop:     "an answer of an ended process arrived",
	RelaxedLost:        "a power loss took acknowledged records of a relaxed topic",
	CleanStart:         "a start followed a clean stop",
	IndexRoom:          "an index had room set aside when recovery was done",
	RotAtLoss:          "a file rotted while the power failed",
	HaltedBySpoiled:    "a damaged file stopped a start",
	SnapshotPassedOver: "a damaged snapshot of the metadata was passed over",
	SpoiledOffline:     "a partition was offline for want of its partition.metadata",
	SequenceWrapped:    "a producer's sequences began at 0 again",
	LeaderChanged:      "another node led the metadata quorum",
	MetadataCut:        "a metadata log was cut",
	VoterWiped:         "a node's disk was wiped",
	VoterAdded:         "a voter was added",
	VoterRemoved:       "a voter was removed",
	LeaderRemoved:      "the leader of the quorum removed itself",
	VotersRaised:       "a static quorum became a dynamic one",
	VotersCut:          "a change of the voters was cut from a log",
	DiskPutBack:        "a controller got an old disk back",
	StaticReplaced:     "a static voter began with an empty disk, and abstained",
	ReplicaCut:         "a replica was cut",
	SnapshotFetched:    "a metadata log began anew with a fetched snapshot",
	ISRJoined:          "a replica joined an ISR",
	ReplicaWiped:       "a replica's disk came back empty",
	Dark:               "the power of all nodes failed at once",
	RelaxedGone:        "a power loss took batches of a replica of a relaxed topic",
	RelaxedOverrun:     "a leader of a relaxed topic lacked what more replicas had lost than may",
	ReplicaMended:      "a damaged replica was whole again",
	HurtLeads:          "a damaged replica led, for want of another",
	DirReplaced:        "a log directory came back empty",
	UnclearBatch:       "a batch of unclear fate was refused as out of order to the end",
	NextTaken:          "a start took in a segment that had begun before what was before it was durable",
	NextDropped:        "a start removed such a segment",
	Filled:             "a log's file ended with a step of zeros",
	FilledAtStart:      "a start found a log's file that ended with zeros",
	FolderMoved:        "a partition's folder was moved to the other directory",
	GroupsCompared:     "a coordinator's state was compared with its log",
	Rebalanced:         "a group dealt its partitions anew",
	ElrOff:             "eligible leader replicas were turned off",
	Shared:             "members of a group shared partitions",
	OffsetRemoved:      "a committed offset was removed",
	CoordinatorMoved:   "another node came to coordinate groups",
	AssignedByBroker:   "a coordinator assigned partitions to several members",
	Swapped:            "a compacted file took the place of segments",
	TxnHidden:          "a reader of what is committed passed over an aborted record",
	Zombie:             "two processes had one transactional id",
	TxnOverlap:         "a marker came late, and by the first protocol ended the next transaction",
	TxnLate:            "a request of a transaction arrived when the producer's next one had begun",
	EpochsUsedUp:       "a producer had used up its epochs, and got another id",
	IndexMade:          "a start made index files anew that somebody had removed",
	MoveEnded:          "a partition moved to other brokers",
	MoveCancelled:      "a move was cancelled",
	MoveRetargeted:     "a move got another target on its way",
	BrokerDrained:      "a broker was emptied and taken out",
	Throttled:          "a throttled replica fetched",
	ClientThrottled:    "a client was above its quota",
	FollowerRead:       "a consumer read from a follower",
	DirMoveEnded:       "a replica moved to another log directory",
	DirMoveGivenUp:     "such a move was given up",
	HandoverCut:        "a start found a folder that had handed over to its copy",
	ScrubFound:         "a scrub found damage",
	RangeMended:        "a damaged segment was mended from its leader",
	NotMended:          "a damaged replica could not be mended, and was emptied",
	TwoReleases:        "two releases ran together",
	WentBack:           "a node went back to the release",
	ReleaseLeads:       "a follower of today copied from a released leader",
	TodayLeads:         "a released follower copied from a leader of today",
	ReleaseControls:    "a node of today copied metadata from a released controller",
	TodayControls:      "a released node copied metadata from a controller of today",
	LevelRefused:       "today's metadata.version was refused during an upgrade",
	LevelRaised:        "higher levels were finalized after an upgrade",
	StayedUp:           "a process went on as it was when faults had stopped",
	LoadedCompacted:    "a coordinator loaded a log that was compacted",
	RecordGivenUp:      "a program lost patience with a record of its transaction",
	HandsCrossed:       "a transaction was committed whose offset had been replaced or deleted",
	TxnIDExpired:       "a transactional id expired",
	ProducerExpired:    "a leader had forgotten a silent producer",
	JoinedAmidWrites:   "a broker was let in while metadata were written without pause",
	CoordinatorStruck:  "a fault fell at a step of a coordinator",
	SmallFileFailed:    "a write or a sync of a small file failed",
	AnswerUnread:       "a meddler hung up on requests that it had sent in no order",

	StableAmidFaults:       "a last stable offset passed a transaction while a replica was away",
	GenerationAmidQuestion: "a group got a new generation while a transaction was asked about for its offsets",
	EpochAmidQuestion:      "a partition got a new leader epoch while its leader asked about a transaction",
	LeadReturned:           "a coordinator's partition went to another node, and was back within a second",
	AskedAfterSuccessor:    "a request reached a coordinator whose successor had answered the same client",
}
