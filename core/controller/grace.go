package controller

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/image"
)

// tagGrace is the field of a heartbeat or its response in which an overloaded node asks for longer timeouts. Apache
// Kafka and earlier releases ignore it.
const tagGrace uint32 = 10_011

// ReportGrace adds a grace period in milliseconds, unless it is 0.
func ReportGrace(tags *kmsg.Tags, ms int64) {
	if ms > 0 {
		tags.Set(tagGrace, binary.BigEndian.AppendUint32(nil, uint32(ms)))
	}
}

// ReadGrace returns the value of ReportGrace.
func ReadGrace(tags *kmsg.Tags) (ms int64) {
	if value, _ := api.Tagged(tags, tagGrace); len(value) == 4 {
		return int64(binary.BigEndian.Uint32(value))
	}
	return 0
}

// LimitGrace shortens a grace period so that it extends a session at most to Kafka's default.
func LimitGrace(n *config.Node, ms int64) int64 {
	return max(min(ms, foreignSessionMs-n.Replication.SessionMs), 0)
}

func (s *State) exchangeGrace(b *image.Broker, req *kmsg.BrokerHeartbeatRequest, resp *kmsg.BrokerHeartbeatResponse) {
	session := s.Sessions.heard[b.ID]
	session.graceMs = ReadGrace(&req.UnknownTags)
	s.Sessions.heard[b.ID] = session
	ReportGrace(&resp.UnknownTags, s.GraceMs)
}
