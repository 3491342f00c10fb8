package group

import "odradek/core/errcode"

// shareOrStreamsType returns the group type if this is a share group or a streams group. It returns "" for classic and
// consumer groups.
func (g *group) shareOrStreamsType() string {
	switch {
	case g == nil || g.consumer != nil || g.metadata.exists:
	case g.share != nil:
		return shareType
	case g.streams != nil:
		return streamsType
	}
	return ""
}

func (g *group) notConsumerGroupError() *rejection {
	return reject(groupIDNotFound, "Group %s is not a consumer group.", g.id)
}

// rejectShareGroup rejects offset requests for a share group, which has no committed offsets.
func (g *group) rejectShareGroup() errcode.Code {
	if g.shareOrStreamsType() == shareType {
		return groupIDNotFound
	}
	return errcode.None
}
