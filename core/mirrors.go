package core

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/request"
)

// onAlterMirror rejects the request with the name of a node that does not support mirrors, if there is one. It checks
// this before forwarding, because an active controller without mirror support would just close the connection.
func (c *Core) onAlterMirror(r *contract.Request) {
	req := r.Body.(*mirror.AlterRequest)
	switch why := c.controller().MissingMirrorSupport(c.Committed); {
	case why == "" || !c.lifecycle.FromClient(r):
		c.onControl(r)
	case req.Action == mirror.Create:
		c.Answer(r, &mirror.AlterResponse{ErrorCode: errcode.UnsupportedVersion, Message: why})
	default:
		c.Answer(r, &mirror.AlterResponse{ErrorCode: errcode.ResourceNotFound, Message: "the cluster has no mirrors"})
	}
}

// rejectFencedMirrorCommit rejects a mirror's OffsetCommit for a topic that has been promoted, and reports whether it
// did.
func (c *Core) rejectFencedMirrorCommit(r *contract.Request) bool {
	req, ok := r.Body.(*kmsg.OffsetCommitRequest)
	if !ok {
		return false
	}
	if _, copied := api.Tagged(&req.UnknownTags, api.TagMirrorCommit); !copied {
		return false
	}
	fenced := slices.ContainsFunc(req.Topics, func(asked kmsg.OffsetCommitRequestTopic) bool {
		t, ok := c.Committed.Topic(asked.Topic)
		if !ok {
			return true
		}
		state := c.Committed.Mirrored(t.ID)
		return state == nil || state.State != mirror.Copying
	})
	if fenced {
		c.Answer(r, request.Refuse(req, errcode.FencedStateEpoch))
	}
	return fenced
}
