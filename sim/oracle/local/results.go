package local

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/sim/oracle"
)

type requestID struct {
	conn        contract.ConnID
	correlation int32
}

// checkResults passes the responses to the CreateTopics requests of clients to checkCreated.
func (c *Checker) checkResults(s *oracle.Step) {
	if r := s.Event.Request; s.Event.Kind == contract.EvRequest {
		create, ok := r.Body.(*kmsg.CreateTopicsRequest)
		if ok && !create.ValidateOnly && !r.Enveloped && r.Conn != contract.LoopbackConn {
			c.creations[requestID{r.Conn, r.Correlation}] = true
		}
	}
	for i := range s.Effects.Replies {
		r := &s.Effects.Replies[i]
		if created, ok := r.Body.(*kmsg.CreateTopicsResponse); ok && c.creations[requestID{r.Conn, r.Correlation}] {
			c.checkCreated(s, created)
		}
	}
}

// checkCreated verifies that a broker delays the controller's CreateTopics response until its own metadata has the new
// topics, so that the client can write to them immediately.
func (c *Checker) checkCreated(s *oracle.Step, resp *kmsg.CreateTopicsResponse) {
	switch s.Event.Answer.(type) {
	case *kmsg.EnvelopeResponse, *kmsg.CreateTopicsResponse:
	default:
		return // the broker has waited
	}
	img := cmp.Or(s.Effects.Publish, s.Image)
	if img == nil || img.Offset() != s.Core.Quorum().Applied {
		return
	}
	for i := range resp.Topics {
		if _, known := img.Topic(resp.Topics[i].Topic); resp.Topics[i].ErrorCode == 0 && !known {
			c.fail("fields", "the broker reports that topic %s was created, but does not know it yet",
				resp.Topics[i].Topic)
		}
	}
}
