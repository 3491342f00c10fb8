package group

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/request"
)

// Refuse answers a request for which no shard is there to ask: the partition is led elsewhere, has
// no leader, or is still being loaded.
func Refuse(req kmsg.Request, code errcode.Code) kmsg.Response {
	if _, ok := req.(*kmsg.HeartbeatRequest); ok && code == errcode.CoordinatorLoadInProgress {
		return req.ResponseKind() // the member is probably in the group: it need not join again
	}
	resp := request.ErrorResponse(req, code, nil)
	if q, ok := req.(*kmsg.JoinGroupRequest); ok {
		resp.(*kmsg.JoinGroupResponse).MemberID = q.MemberID
	}
	return resp
}

// Fail turns an answer into a refusal: what it says did not come to be committed, or the leadership
// was lost. It keeps what the answer is about.
func Fail(resp kmsg.Response, code errcode.Code) kmsg.Response {
	request.Fail(resp, code)
	return resp
}
