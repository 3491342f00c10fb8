// Package errcode holds the error codes of the Kafka protocol under Kafka's names.
package errcode

import "strconv"

// Code is a Kafka protocol error code; 0 is success.
type Code int16

// The error codes in use, under Kafka's names.
const (
	UnknownServerError           Code = -1
	None                         Code = 0
	OffsetOutOfRange             Code = 1
	CorruptMessage               Code = 2
	UnknownTopicOrPartition      Code = 3
	InvalidFetchSize             Code = 4
	LeaderNotAvailable           Code = 5
	NotLeaderOrFollower          Code = 6
	RequestTimedOut              Code = 7
	ReplicaNotAvailable          Code = 9
	MessageTooLarge              Code = 10
	OffsetMetadataTooLarge       Code = 12
	NetworkException             Code = 13
	CoordinatorLoadInProgress    Code = 14
	CoordinatorNotAvailable      Code = 15
	NotCoordinator               Code = 16
	InvalidTopicException        Code = 17
	RecordListTooLarge           Code = 18
	NotEnoughReplicas            Code = 19
	NotEnoughReplicasAppend      Code = 20
	InvalidRequiredAcks          Code = 21
	IllegalGeneration            Code = 22
	InconsistentGroupProtocol    Code = 23
	InvalidGroupID               Code = 24
	UnknownMemberID              Code = 25
	InvalidSessionTimeout        Code = 26
	RebalanceInProgress          Code = 27
	InvalidCommitOffsetSize      Code = 28
	TopicAuthorizationFailed     Code = 29
	GroupAuthorizationFailed     Code = 30
	ClusterAuthorizationFailed   Code = 31
	InvalidTimestamp             Code = 32
	UnsupportedSaslMechanism     Code = 33
	IllegalSaslState             Code = 34
	UnsupportedVersion           Code = 35
	TopicAlreadyExists           Code = 36
	InvalidPartitions            Code = 37
	InvalidReplicationFactor     Code = 38
	InvalidReplicaAssignment     Code = 39
	InvalidConfig                Code = 40
	NotController                Code = 41
	InvalidRequest               Code = 42
	PolicyViolation              Code = 44
	OutOfOrderSequenceNumber     Code = 45
	DuplicateSequenceNumber      Code = 46
	InvalidProducerEpoch         Code = 47
	InvalidTxnState              Code = 48
	InvalidProducerIDMapping     Code = 49
	InvalidTxnTimeout            Code = 50
	ConcurrentTransactions       Code = 51
	TransactionCoordinatorFenced Code = 52
	TxnIDAuthorizationFailed     Code = 53
	SecurityDisabled             Code = 54
	OperationNotAttempted        Code = 55
	KafkaStorageError            Code = 56
	LogDirNotFound               Code = 57
	SaslAuthenticationFailed     Code = 58
	UnknownProducerID            Code = 59
	TokenAuthDisabled            Code = 61
	TokenNotFound                Code = 62
	TokenOwnerMismatch           Code = 63
	TokenRequestNotAllowed       Code = 64
	TokenAuthorizationFailed     Code = 65
	TokenExpired                 Code = 66
	InvalidPrincipalType         Code = 67
	NonEmptyGroup                Code = 68
	GroupIDNotFound              Code = 69
	FetchSessionIDNotFound       Code = 70
	InvalidFetchSessionEpoch     Code = 71
	ListenerNotFound             Code = 72
	TopicDeletionDisabled        Code = 73
	FencedLeaderEpoch            Code = 74
	UnknownLeaderEpoch           Code = 75
	UnsupportedCompressionType   Code = 76
	StaleBrokerEpoch             Code = 77
	OffsetNotAvailable           Code = 78
	MemberIDRequired             Code = 79
	PreferredLeaderNotAvailable  Code = 80
	GroupMaxSizeReached          Code = 81
	FencedInstanceID             Code = 82
	EligibleLeadersNotAvailable  Code = 83
	ElectionNotNeeded            Code = 84
	NoReassignmentInProgress     Code = 85
	GroupSubscribedToTopic       Code = 86
	InvalidRecord                Code = 87
	UnstableOffsetCommit         Code = 88
	ThrottlingQuotaExceeded      Code = 89
	ProducerFenced               Code = 90
	ResourceNotFound             Code = 91
	DuplicateResource            Code = 92
	UnacceptableCredential       Code = 93
	InconsistentVoterSet         Code = 94
	InvalidUpdateVersion         Code = 95
	PrincipalDeserialization     Code = 97
	SnapshotNotFound             Code = 98
	PositionOutOfRange           Code = 99
	UnknownTopicID               Code = 100
	DuplicateBrokerRegistration  Code = 101
	BrokerIDNotRegistered        Code = 102
	InconsistentTopicID          Code = 103
	InconsistentClusterID        Code = 104
	TxnIDNotFound                Code = 105
	FetchSessionTopicIDError     Code = 106
	IneligibleReplica            Code = 107
	NewLeaderElected             Code = 108
	OffsetMovedToTieredStorage   Code = 109
	FencedMemberEpoch            Code = 110
	UnreleasedInstanceID         Code = 111
	UnsupportedAssignor          Code = 112
	StaleMemberEpoch             Code = 113
	MismatchedEndpointType       Code = 114
	UnsupportedEndpointType      Code = 115
	UnknownSubscriptionID        Code = 117
	TelemetryTooLarge            Code = 118
	InvalidRegistration          Code = 119
	TransactionAbortable         Code = 120
	InvalidRecordState           Code = 121
	ShareSessionNotFound         Code = 122
	InvalidShareSessionEpoch     Code = 123
	FencedStateEpoch             Code = 124
	InvalidVoterKey              Code = 125
	DuplicateVoter               Code = 126
	VoterNotFound                Code = 127
	InvalidRegularExpression     Code = 128
	RebootstrapRequired          Code = 129
	StreamsInvalidTopology       Code = 130
	StreamsInvalidTopologyEpoch  Code = 131
	ShareSessionLimitReached     Code = 133
	ControllerIDNotRegistered    Code = 136
)

var codeNames = map[Code]string{
	UnknownServerError: "UNKNOWN_SERVER_ERROR", None: "NONE", OffsetOutOfRange: "OFFSET_OUT_OF_RANGE", CorruptMessage: "CORRUPT_MESSAGE",
	UnknownTopicOrPartition: "UNKNOWN_TOPIC_OR_PARTITION", InvalidFetchSize: "INVALID_FETCH_SIZE", LeaderNotAvailable: "LEADER_NOT_AVAILABLE",
	NotLeaderOrFollower: "NOT_LEADER_OR_FOLLOWER", RequestTimedOut: "REQUEST_TIMED_OUT", MessageTooLarge: "MESSAGE_TOO_LARGE",
	NetworkException: "NETWORK_EXCEPTION", CoordinatorLoadInProgress: "COORDINATOR_LOAD_IN_PROGRESS", NotCoordinator: "NOT_COORDINATOR",
	CoordinatorNotAvailable: "COORDINATOR_NOT_AVAILABLE", InvalidTopicException: "INVALID_TOPIC_EXCEPTION", RecordListTooLarge: "RECORD_LIST_TOO_LARGE",
	NotEnoughReplicas: "NOT_ENOUGH_REPLICAS", NotEnoughReplicasAppend: "NOT_ENOUGH_REPLICAS_AFTER_APPEND", InvalidRequiredAcks: "INVALID_REQUIRED_ACKS",
	TopicAuthorizationFailed: "TOPIC_AUTHORIZATION_FAILED", GroupAuthorizationFailed: "GROUP_AUTHORIZATION_FAILED",
	ClusterAuthorizationFailed: "CLUSTER_AUTHORIZATION_FAILED", SaslAuthenticationFailed: "SASL_AUTHENTICATION_FAILED",
	InvalidTimestamp: "INVALID_TIMESTAMP", UnsupportedVersion: "UNSUPPORTED_VERSION", TopicAlreadyExists: "TOPIC_ALREADY_EXISTS",
	InvalidPartitions: "INVALID_PARTITIONS", InvalidReplicationFactor: "INVALID_REPLICATION_FACTOR", InvalidReplicaAssignment: "INVALID_REPLICA_ASSIGNMENT",
	InvalidConfig: "INVALID_CONFIG", NotController: "NOT_CONTROLLER", InvalidRequest: "INVALID_REQUEST", PolicyViolation: "POLICY_VIOLATION",
	OutOfOrderSequenceNumber: "OUT_OF_ORDER_SEQUENCE_NUMBER", DuplicateSequenceNumber: "DUPLICATE_SEQUENCE_NUMBER",
	InvalidProducerEpoch: "INVALID_PRODUCER_EPOCH", InvalidTxnState: "INVALID_TXN_STATE", TransactionCoordinatorFenced: "TRANSACTION_COORDINATOR_FENCED", TxnIDAuthorizationFailed: "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", SecurityDisabled: "SECURITY_DISABLED", KafkaStorageError: "KAFKA_STORAGE_ERROR", UnknownProducerID: "UNKNOWN_PRODUCER_ID",
	FetchSessionIDNotFound: "FETCH_SESSION_ID_NOT_FOUND", InvalidFetchSessionEpoch: "INVALID_FETCH_SESSION_EPOCH",
	LogDirNotFound:           "LOG_DIR_NOT_FOUND",
	ListenerNotFound:         "LISTENER_NOT_FOUND",
	FetchSessionTopicIDError: "FETCH_SESSION_TOPIC_ID_ERROR",
	TopicDeletionDisabled:    "TOPIC_DELETION_DISABLED", FencedLeaderEpoch: "FENCED_LEADER_EPOCH", UnknownLeaderEpoch: "UNKNOWN_LEADER_EPOCH",
	OffsetMovedToTieredStorage: "OFFSET_MOVED_TO_TIERED_STORAGE",
	UnsupportedCompressionType: "UNSUPPORTED_COMPRESSION_TYPE", OffsetNotAvailable: "OFFSET_NOT_AVAILABLE", InvalidRecord: "INVALID_RECORD",
	StaleBrokerEpoch: "STALE_BROKER_EPOCH", InconsistentVoterSet: "INCONSISTENT_VOTER_SET", InvalidUpdateVersion: "INVALID_UPDATE_VERSION", SnapshotNotFound: "SNAPSHOT_NOT_FOUND", PositionOutOfRange: "POSITION_OUT_OF_RANGE", DuplicateBrokerRegistration: "DUPLICATE_BROKER_REGISTRATION", BrokerIDNotRegistered: "BROKER_ID_NOT_REGISTERED", InconsistentClusterID: "INCONSISTENT_CLUSTER_ID", IneligibleReplica: "INELIGIBLE_REPLICA", NewLeaderElected: "NEW_LEADER_ELECTED", InvalidRegistration: "INVALID_REGISTRATION", InvalidVoterKey: "INVALID_VOTER_KEY", ReplicaNotAvailable: "REPLICA_NOT_AVAILABLE",
	PreferredLeaderNotAvailable: "PREFERRED_LEADER_NOT_AVAILABLE", EligibleLeadersNotAvailable: "ELIGIBLE_LEADERS_NOT_AVAILABLE", ElectionNotNeeded: "ELECTION_NOT_NEEDED",
	NoReassignmentInProgress: "NO_REASSIGNMENT_IN_PROGRESS",
	UnsupportedSaslMechanism: "UNSUPPORTED_SASL_MECHANISM", IllegalSaslState: "ILLEGAL_SASL_STATE", ResourceNotFound: "RESOURCE_NOT_FOUND", DuplicateResource: "DUPLICATE_RESOURCE",
	UnacceptableCredential:  "UNACCEPTABLE_CREDENTIAL",
	ThrottlingQuotaExceeded: "THROTTLING_QUOTA_EXCEEDED", UnknownTopicID: "UNKNOWN_TOPIC_ID", MismatchedEndpointType: "MISMATCHED_ENDPOINT_TYPE", UnsupportedEndpointType: "UNSUPPORTED_ENDPOINT_TYPE", InconsistentTopicID: "INCONSISTENT_TOPIC_ID",
	RebootstrapRequired:       "REBOOTSTRAP_REQUIRED",
	ControllerIDNotRegistered: "CONTROLLER_ID_NOT_REGISTERED",
	OffsetMetadataTooLarge:    "OFFSET_METADATA_TOO_LARGE",
	IllegalGeneration:         "ILLEGAL_GENERATION",
	InconsistentGroupProtocol: "INCONSISTENT_GROUP_PROTOCOL",
	InvalidGroupID:            "INVALID_GROUP_ID",
	UnknownMemberID:           "UNKNOWN_MEMBER_ID",
	InvalidSessionTimeout:     "INVALID_SESSION_TIMEOUT",
	RebalanceInProgress:       "REBALANCE_IN_PROGRESS",
	TokenAuthDisabled:         "DELEGATION_TOKEN_AUTH_DISABLED",
	TokenNotFound:             "DELEGATION_TOKEN_NOT_FOUND",
	TokenOwnerMismatch:        "DELEGATION_TOKEN_OWNER_MISMATCH",
	TokenRequestNotAllowed:    "DELEGATION_TOKEN_REQUEST_NOT_ALLOWED",
	TokenAuthorizationFailed:  "DELEGATION_TOKEN_AUTHORIZATION_FAILED",
	TokenExpired:              "DELEGATION_TOKEN_EXPIRED",
	InvalidPrincipalType:      "INVALID_PRINCIPAL_TYPE",
	NonEmptyGroup:             "NON_EMPTY_GROUP",
	GroupIDNotFound:           "GROUP_ID_NOT_FOUND",
	MemberIDRequired:          "MEMBER_ID_REQUIRED",
	GroupMaxSizeReached:       "GROUP_MAX_SIZE_REACHED",
	FencedInstanceID:          "FENCED_INSTANCE_ID",
	GroupSubscribedToTopic:    "GROUP_SUBSCRIBED_TO_TOPIC",
	UnstableOffsetCommit:      "UNSTABLE_OFFSET_COMMIT",
	FencedMemberEpoch:         "FENCED_MEMBER_EPOCH",
	UnreleasedInstanceID:      "UNRELEASED_INSTANCE_ID",
	UnsupportedAssignor:       "UNSUPPORTED_ASSIGNOR",
	StaleMemberEpoch:          "STALE_MEMBER_EPOCH",
	PrincipalDeserialization:  "PRINCIPAL_DESERIALIZATION_FAILURE",
	DuplicateVoter:            "DUPLICATE_VOTER",
	VoterNotFound:             "VOTER_NOT_FOUND",
	InvalidRegularExpression:  "INVALID_REGULAR_EXPRESSION",
	InvalidProducerIDMapping:  "INVALID_PRODUCER_ID_MAPPING",
	InvalidTxnTimeout:         "INVALID_TRANSACTION_TIMEOUT",
	ConcurrentTransactions:    "CONCURRENT_TRANSACTIONS",
	OperationNotAttempted:     "OPERATION_NOT_ATTEMPTED",
	ProducerFenced:            "PRODUCER_FENCED",
	TxnIDNotFound:             "TRANSACTIONAL_ID_NOT_FOUND",
	TransactionAbortable:      "TRANSACTION_ABORTABLE",
	InvalidRecordState:        "INVALID_RECORD_STATE",
	UnknownSubscriptionID:     "UNKNOWN_SUBSCRIPTION_ID",
	TelemetryTooLarge:         "TELEMETRY_TOO_LARGE",
	ShareSessionNotFound:      "SHARE_SESSION_NOT_FOUND",
	InvalidShareSessionEpoch:  "INVALID_SHARE_SESSION_EPOCH",
	FencedStateEpoch:          "FENCED_STATE_EPOCH",
	StreamsInvalidTopology:    "STREAMS_INVALID_TOPOLOGY",
	ShareSessionLimitReached:  "SHARE_SESSION_LIMIT_REACHED",
	InvalidCommitOffsetSize:   "INVALID_COMMIT_OFFSET_SIZE",

	StreamsInvalidTopologyEpoch: "STREAMS_INVALID_TOPOLOGY_EPOCH",
}

// String returns Kafka's name of c.
func (c Code) String() string {
	if s, ok := codeNames[c]; ok {
		return s
	}
	return "ERROR_" + strconv.Itoa(int(c))
}
