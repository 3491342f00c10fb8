package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/request"
)

// Quorum is what decisions need to know of the metadata quorum.
type Quorum interface {
	VoterIDs() []record.NodeID
	// WhyStatic says why kraft.version cannot be raised; "": it can.
	WhyStatic() string
}

// voters returns the numbers of the controllers that vote.
func (s *State) voters() []record.NodeID {
	if s.Quorum == nil {
		return s.Config.Voters()
	}
	return s.Quorum.VoterIDs()
}

// byQuorum stands in the rows of requests that brokers send on like the others, and that the leader
// of the quorum decides, not the controller.
func byQuorum[Q kmsg.Request](_ *State, _ *image.Image, req Q) ([]image.Record, kmsg.Response) {
	return nil, request.ErrorResponse(req, errcode.NotLeaderOrFollower, nil)
}

// NotLeader is the code by which a node says that another one decides a request.
func NotLeader(key api.Key) errcode.Code {
	if key == api.AddRaftVoter || key == api.RemoveRaftVoter {
		return errcode.NotLeaderOrFollower
	}
	return errcode.NotController
}
