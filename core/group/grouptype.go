package group

import "odradek/core/errcode"

// elsewhere is the type of a share group or a streams group. It is "" for classic and consumer groups.
func (g *group) elsewhere() string {
	switch {
	case g == nil || g.consumer != nil || g.metadata.known:
	case g.shared != nil:
		return shareType
	case g.streams != nil:
		return streamsType
	}
	return ""
}

func (g *group) notConsumer() *refusal {
	return reject(groupIDNotFound, "Group %s is not a consumer group.", g.id)
}

// checkOther rejects offset requests for a share group, which has no committed offsets.
func (g *group) checkOther() errcode.Code {
	if g.elsewhere() == shareType {
		return groupIDNotFound
	}
	return errcode.None
}
