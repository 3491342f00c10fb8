package proto

import (
	"errors"

	"odradek/core/errcode"
)

// Error codes that only groups meet.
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

// ErrLostPartitions is why offsets of partitions cannot be committed that the member no longer has:
// another one may have gone on with them.
var ErrLostPartitions = errors.New("the partition has been reassigned to another member of the consumer group")

// ErrNoCommittedOffset is why a group cannot begin to read a partition where auto.offset.reset is
// none.
var ErrNoCommittedOffset = errors.New("the group has no committed offset")
