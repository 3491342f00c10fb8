package group

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/group/records"
	"odradek/core/record"
)

// metadata holds a GroupMetadata record, which is a generation with its assignment.
type metadata struct {
	exists         bool // the record exists
	generation     int32
	protocolType   string
	protocol       string
	leader         string
	since          record.UnixMillis // when the group entered the stored state; NoTimestamp in old records
	members        []storedMember
	justDowngraded bool // the group was just downgraded and still has its consumer-protocol assignments
}

type storedMember struct {
	id, clientID, clientHost string
	instanceID               *string
	rebalanceMs, sessionMs   int32
	subscription, assignment []byte
}

// The version of a key identifies the type of the record.
const (
	keyOffset0            = 0
	keyOffset             = 1
	keyGroup              = 2
	newestValue           = 4 // the newest value version of both offset and group records
	groupValue            = 3 // the version that Kafka writes
	offsetValue           = 4
	offsetValueWithExpiry = 1 // the version with an expiration time
	firstWithEpoch        = 3 // the first version with the leader epoch of the offset
)

// Replay applies a record. It ignores records that no coordinator wrote, because clients could write to the topic
// before it was protected.
func (s *Shard) Replay(at record.Offset, p coordinator.Producer, key, value []byte) error {
	if len(key) < 2 {
		return nil
	}
	kind := int16(binary.BigEndian.Uint16(key))
	ended := ""
	if at == s.replayedTo { // compaction can make unrelated records neighbors
		ended = s.justDeleted
	}
	s.justDeleted, s.replayedTo = "", at+1
	if kind >= keyGroup {
		defer s.recountMembership(coordinator.Owner(key))
	}
	if records.IsConsumer(kind) {
		return s.replayConsumer(kind, key, value)
	}
	if records.IsShare(kind) {
		s.replayShare(kind, key, value)
		return nil
	}
	if records.IsStreams(kind) {
		s.replayStreams(kind, key, value)
		return nil
	}
	if kind < keyOffset0 || kind > keyGroup {
		return nil
	}
	if value != nil {
		if len(value) < 2 {
			return fmt.Errorf("the value of a record of type %d is shorter than 2 bytes", kind)
		}
		if version := int16(binary.BigEndian.Uint16(value)); version < 0 || version > newestValue {
			return fmt.Errorf("record of type %d has unsupported value version %d (newest supported: %d): a newer "+
				"broker wrote it", kind, version, newestValue)
		}
	}
	if kind == keyGroup {
		return s.replayGroup(key, value, ended)
	}
	return s.replayOffset(at, p, key, value)
}

func (s *Shard) replayGroup(key, value []byte, ended string) error {
	var k kmsg.GroupMetadataKey
	if err := k.UnsafeReadFrom(key); err != nil {
		return fmt.Errorf("cannot parse the key of a group metadata record: %w", err)
	}
	if value == nil {
		if g := s.groups[k.Group]; g != nil {
			g.metadata = metadata{}
			s.removeIfUnused(g)
		}
		return nil
	}
	var v kmsg.GroupMetadataValue
	if err := v.UnsafeReadFrom(value); err != nil { // the strings in v alias value
		return fmt.Errorf("cannot parse the metadata record of group %q: %w", k.Group, err)
	}
	since := record.UnixMillis(v.CurrentStateTimestamp)
	if v.Version < 2 {
		since = record.NoTimestamp
	}
	g := s.getOrCreateGroup(k.Group)
	g.metadata = metadata{exists: true, generation: v.Generation, protocolType: strings.Clone(v.ProtocolType),
		protocol: strings.Clone(text(v.Protocol)),
		leader:   strings.Clone(text(v.Leader)), since: since, members: storedMembers(v.Members, g.members),
		justDowngraded: ended == k.Group}
	return nil
}

// storedMembers copies the members out of a record, whose buffer is reused. To save memory, it shares identical
// subscriptions and the strings that the live members already have.
func storedMembers(from []kmsg.GroupMetadataValueMember, now *membership) []storedMember {
	if len(from) == 0 {
		return nil
	}
	members := make([]storedMember, len(from))
	for i := range from {
		m, known := &from[i], &member{}
		if now != nil && now.byID[m.MemberID] != nil {
			known = now.byID[m.MemberID]
		}
		var instanceID *string
		if m.InstanceID != nil {
			kept := strings.Clone(*m.InstanceID)
			instanceID = &kept
		}
		members[i] = storedMember{id: shareOrCloneString(m.MemberID, known.id), clientID: shareOrCloneString(m.ClientID,
			known.clientID), clientHost: shareOrCloneString(m.ClientHost, known.clientHost),
			instanceID: instanceID, rebalanceMs: m.RebalanceTimeoutMillis, sessionMs: m.SessionTimeoutMillis,
			subscription: shareOrClone(m.Subscription, members[0].subscription), assignment: bytes.Clone(m.Assignment)}
		if members[i].rebalanceMs < 0 {
			members[i].rebalanceMs = m.SessionTimeoutMillis
		}
	}
	return members
}

// shareOrClone returns other if it equals b, and otherwise a copy of b.
func shareOrClone(b, other []byte) []byte {
	if bytes.Equal(b, other) {
		return other
	}
	return bytes.Clone(b)
}

// shareOrCloneString is shareOrClone for strings.
func shareOrCloneString(s, other string) string {
	if s == other {
		return other
	}
	return strings.Clone(s)
}

func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// nullable converts an empty string to nil, which is how Kafka encodes a missing name.
func nullable(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

func groupKey(id string) []byte {
	return (&kmsg.GroupMetadataKey{Version: keyGroup, Group: id}).AppendTo(nil)
}

// pair encodes the record of a group's metadata.
func (d *metadata) pair(id string) coordinator.Pair {
	v := kmsg.GroupMetadataValue{Version: groupValue, ProtocolType: d.protocolType, Generation: d.generation,
		Protocol: nullable(d.protocol), Leader: nullable(d.leader), CurrentStateTimestamp: int64(d.since)}
	for i := range d.members {
		m := &d.members[i]
		v.Members = append(v.Members, kmsg.GroupMetadataValueMember{MemberID: m.id, InstanceID: m.instanceID,
			ClientID: m.clientID, ClientHost: m.clientHost, RebalanceTimeoutMillis: m.rebalanceMs,
			SessionTimeoutMillis: m.sessionMs, Subscription: m.subscription, Assignment: m.assignment})
	}
	return coordinator.Pair{Key: groupKey(id), Value: v.AppendTo(nil)}
}
