package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/request"
)

// Quorum is the controller's view of the metadata quorum.
type Quorum interface {
	VoterIDs() []record.NodeID
	// WhyStatic returns the reason why kraft.version cannot be raised, or "" if it can.
	WhyStatic() string
}

// voters returns the node IDs of the voters.
func (s *State) voters() []record.NodeID {
	if s.Quorum == nil {
		return s.Config.Voters()
	}
	return s.Quorum.VoterIDs()
}

// handledByQuorum is the placeholder for requests that brokers forward like controller requests, but that the quorum
// leader handles.
func handledByQuorum[Q kmsg.Request](_ *State, _ *image.Image, req Q) ([]image.Record, kmsg.Response) {
	return nil, request.ErrorResponse(req, errcode.NotLeaderOrFollower, nil)
}

// NotLeader returns the error code that redirects a request to the active controller.
func NotLeader(key api.Key) errcode.Code { return request.NotLeader(key) }
