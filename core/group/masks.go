package group

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/mask"
	"odradek/core/group/records"
)

// Masks returns the rules that mask group state in a recording.
func Masks(m *mask.Masks) []mask.Rule {
	return []mask.Rule{
		mask.Of(func(s *storedMember) {
			s.subscription, s.assignment = m.Subscription(s.subscription), m.Assignment(s.assignment)
		}),
		mask.Of(func(s *member) { s.assignment = m.Assignment(s.assignment) }),
		mask.Of(func(p *protocol) { p.metadata = m.Subscription(p.metadata) }),
		mask.Of(func(c *committedOffset) { c.metadata = mask.Text(c.metadata) }),
	}
}

// MaskStored masks the sensitive parts of a record of __consumer_offsets in place.
func MaskStored(m *mask.Masks, key, value []byte) {
	kind := int16(-1)
	if len(key) >= 2 {
		kind = int16(binary.BigEndian.Uint16(key))
	}
	switch {
	case kind == records.TypeMemberMetadata:
		maskMember(m, value)
	case records.IsConsumer(kind), records.IsShare(kind), records.IsStreams(kind):
	case kind == keyOffset0 || kind == keyOffset:
		var v kmsg.OffsetCommitValue
		if err := v.ReadFrom(value); err != nil || v.Metadata != "" {
			v.Metadata = mask.Text(v.Metadata)
			overwriteValue(value, v.AppendTo(nil), err)
		}
	case kind == keyGroup:
		var v kmsg.GroupMetadataValue
		err := v.ReadFrom(value)
		for i := range v.Members {
			s := &v.Members[i]
			s.Subscription, s.Assignment = m.Subscription(s.Subscription), m.Assignment(s.Assignment)
		}
		overwriteValue(value, v.AppendTo(nil), err)
	default: // a client wrote this record before writes to the topic were restricted
		clear(key[min(len(key), 2):])
		clear(value)
	}
}

// overwriteValue replaces a value with its masked form. An unparsable value keeps its version and stays unparsable.
func overwriteValue(value, masked []byte, unreadable error) {
	if unreadable == nil && len(masked) == len(value) {
		copy(value, masked)
		return
	}
	for i := 2; i < len(value); i++ {
		value[i] = 0x7f
	}
}

// maskMember masks the subscriptions of a classic member in a consumer group. It decodes them like replayMember.
func maskMember(m *mask.Masks, value []byte) {
	var r records.MemberMetadata
	if err := records.Decode(value, &r); err != nil {
		overwriteValue(value, nil, err)
	} else if r.Classic != nil {
		for _, p := range r.Classic.Protocols {
			copy(p.Metadata, m.Subscription(p.Metadata))
		}
	}
}
