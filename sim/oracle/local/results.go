package local

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/sim/oracle"
	"odradek/sim/oracle/shape"
)

type requestID struct {
	conn        contract.ConnID
	correlation int32
}

// pendingRequest holds the parts of a request that are needed to check its response.
type pendingRequest struct {
	partitions []string
	creates    bool // the request is a CreateTopics request from a client
}

// checkResults verifies that a response of any type has a result for exactly the partitions of its request.
func (c *Checker) checkResults(s *oracle.Step) {
	if r := s.Event.Request; s.Event.Kind == contract.EvRequest && r.Body != nil {
		create, ok := r.Body.(*kmsg.CreateTopicsRequest)
		creates := ok && !create.ValidateOnly && !r.Enveloped && r.Conn != contract.LoopbackConn
		q := pendingRequest{shape.Asked(r.Body), creates}
		if q.partitions != nil || q.creates {
			c.pendingRequests[requestID{r.Conn, r.Correlation}] = q
		}
	}
	for i := range s.Effects.Replies {
		r := &s.Effects.Replies[i]
		id := requestID{r.Conn, r.Correlation}
		if r.Body == nil {
			continue
		}
		if flaw := shape.Mismatch(c.pendingRequests[id].partitions, r.Body); flaw != "" {
			c.fail("fields", "a %v response has %s", r.Key, flaw)
		}
		if created, ok := r.Body.(*kmsg.CreateTopicsResponse); ok && c.pendingRequests[id].creates {
			c.checkCreated(s, created)
		}
		delete(c.pendingRequests, id)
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
