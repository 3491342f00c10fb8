package group

import "odradek/core/errcode"

// These are short names for the error codes of group requests.
const (
	offsetMetadataTooLarge    = errcode.OffsetMetadataTooLarge
	illegalGeneration         = errcode.IllegalGeneration
	inconsistentGroupProtocol = errcode.InconsistentGroupProtocol
	invalidGroupID            = errcode.InvalidGroupID
	unknownMemberID           = errcode.UnknownMemberID
	invalidSessionTimeout     = errcode.InvalidSessionTimeout
	rebalanceInProgress       = errcode.RebalanceInProgress
	nonEmptyGroup             = errcode.NonEmptyGroup
	groupIDNotFound           = errcode.GroupIDNotFound
	memberIDRequired          = errcode.MemberIDRequired
	groupMaxSizeReached       = errcode.GroupMaxSizeReached
	fencedInstanceID          = errcode.FencedInstanceID
	groupSubscribedToTopic    = errcode.GroupSubscribedToTopic
	unstableOffsetCommit      = errcode.UnstableOffsetCommit
	fencedMemberEpoch         = errcode.FencedMemberEpoch
	unreleasedInstanceID      = errcode.UnreleasedInstanceID
	unsupportedAssignor       = errcode.UnsupportedAssignor
	staleMemberEpoch          = errcode.StaleMemberEpoch
	invalidRegularExpression  = errcode.InvalidRegularExpression
)
