package local

import (
	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// checkFetches checks the fields of each Fetch response to a follower, other than the records. The reference model
// checks the responses to consumers, and those for the metadata log.
func (c *Checker) checkFetches(s *oracle.Step) {
	switch ev := s.Event; {
	case ev.Kind == contract.EvRequest && ev.Request.Fetch != nil:
		c.fetches[ev.Request.Conn] = ev.Request.Fetch // a connection has one fetch in flight
	case ev.Kind == contract.EvConnClosed:
		delete(c.fetches, ev.Conn)
	}
	for i := range s.Effects.Replies {
		reply := &s.Effects.Replies[i]
		if reply.Fetch == nil || reply.Conn == contract.LoopbackConn || c.fetches[reply.Conn] == nil {
			continue
		}
		req := c.fetches[reply.Conn]
		var bytes, withRecords int64
		for j := range reply.Fetch.Partitions {
			p := &reply.Fetch.Partitions[j]
			if p.Err != errcode.None || p.TopicID == stream.MetadataTopic || req.ReplicaID < 0 {
				continue
			}
			if why := invalidResult(req, p); why != "" {
				c.fail("fields", "the Fetch response for %s-%d (topic ID %v) is %+v: %s", p.Topic, p.Partition,
					p.TopicID, *p, why)
			}
			if size := p.Size(); size > 0 {
				bytes, withRecords = bytes+size, withRecords+1
			}
		}
		if withRecords > 1 && bytes > int64(req.MaxBytes) { // only a first batch may exceed the limit
			c.fail("fields", "a Fetch response has %d bytes of records, but the limit is %d", bytes, req.MaxBytes)
		}
	}
}

// invalidResult returns the rule that a successful result violates, or "".
func invalidResult(req *api.FetchRequest, p *api.FetchResult) string {
	switch {
	case p.Redirects:
		return "only a consumer is redirected"
	case len(p.Extents) > 0 && p.Diverges:
		return "a diverging epoch excludes records"
	case p.LastStable < 0 || p.LogStart < 0 || p.LastStable > p.HighWatermark:
		return "the offsets must be set, and the last stable offset must not exceed the high watermark"
	case len(p.Aborted) > 0 && req.Isolation != api.ReadCommitted:
		return "only a read_committed consumer gets aborted transactions"
	}
	return ""
}
