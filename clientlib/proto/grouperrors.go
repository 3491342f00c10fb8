package proto

import (
	"errors"

	"odradek/core/errcode"
)

// Error codes that are specific to groups.
const (
	illegalGeneration    = errcode.IllegalGeneration
	inconsistentProtocol = errcode.InconsistentGroupProtocol
	unknownMemberID      = errcode.UnknownMemberID
	rebalanceInProgress  = errcode.RebalanceInProgress
	memberIDRequired     = errcode.MemberIDRequired
	fencedInstanceID     = errcode.FencedInstanceID
	unstableOffsetCommit = errcode.UnstableOffsetCommit
	fencedMemberEpoch    = errcode.FencedMemberEpoch
	unreleasedInstanceID = errcode.UnreleasedInstanceID
	staleMemberEpoch     = errcode.StaleMemberEpoch
)

// ErrLostPartitions is returned for a commit of partitions that the member no longer owns. Another member may already
// be consuming them.
var ErrLostPartitions = errors.New("the partition has been reassigned to another member of the consumer group")

// ErrNoCommittedOffset is returned for a partition without a committed offset if auto.offset.reset is none.
var ErrNoCommittedOffset = errors.New("the group has no committed offset")
