package local

import (
	"odradek/core/contract"
	"odradek/sim/oracle"
	"odradek/sim/oracle/shape"
)

type requestID struct {
	conn        contract.ConnID
	correlation int32
}

// checkResults: a response of any type has a result for exactly the partitions of its request.
func (c *Checker) checkResults(s *oracle.Step) {
	if r := s.Event.Request; s.Event.Kind == contract.EvRequest && r.Body != nil {
		if asked := shape.Asked(r.Body); asked != nil {
			c.asked[requestID{r.Conn, r.Correlation}] = asked
		}
	}
	for i := range s.Effects.Replies {
		if r := &s.Effects.Replies[i]; r.Body != nil {
			id := requestID{r.Conn, r.Correlation}
			if flaw := shape.Mismatch(c.asked[id], r.Body); flaw != "" {
				c.broken("fields", "a %v response has %s", r.Key, flaw)
			}
			delete(c.asked, id)
		}
	}
}
