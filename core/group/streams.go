package group

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/records"
	"odradek/core/group/streamsgroup"
)

const streamsType = "streams"

// streamsGroup is the membership of a streams group (KIP-1071).
type streamsGroup struct {
	records.StreamsGroup
	targetEpoch        int32
	topology           *streamsgroup.Topology
	subtopologyByTopic map[string]string // maps each input topic to the subtopology that reads it
	members            []*streamsMember  // sorted by ID
	// holders lists the members that hold each task in any role. While a compacted log is replayed, a task can have
	// two owners, because the record in which the first one released it may be gone.
	holders map[streamsgroup.Task][]*streamsMember
	// unreadable is set if a record has an unknown format. The group then counts as empty, and can only be deleted
	// or become a classic group. The other groups of the coordinator are not affected.
	unreadable bool

	// The remaining fields are not stored.
	view          *streamsView // cached; computed on first use
	creation      topicCreation
	delayUntil    int64 // the end of the initial rebalance delay
	assignedAt    int64
	shutdownBy    string // the member that asked all others to shut down
	endpointEpoch *int32 // cached; reset to nil when the group changes
}

type streamsMember struct {
	records.StreamsMember // its tags are sorted
	streamsgroup.Current
	id     string
	target streamsgroup.Assignment

	// The remaining fields are not stored.
	deadline            int64 // the session deadline
	revokeDeadline      int64 // the revocation deadline, or 0 if there is nothing to revoke
	confirmed           bool  // the member has reported that it runs its assigned tasks
	offsets, endOffsets []streamsgroup.Offset
}

func newStreamsGroup() *streamsGroup {
	const none = records.NoTopologyEpoch
	return &streamsGroup{targetEpoch: firstEpoch, holders: map[streamsgroup.Task][]*streamsMember{},
		StreamsGroup: records.StreamsGroup{Epoch: firstEpoch, ValidatedEpoch: none, StoredDescription: none,
			FailedDescription: none}}
}

func newStreamsMember(id string) *streamsMember {
	return &streamsMember{id: id, Current: streamsgroup.Current{PreviousEpoch: -1, State: streamsgroup.Stable}}
}

func (sg *streamsGroup) search(id string) (int, bool) {
	return slices.BinarySearchFunc(sg.members, id, func(m *streamsMember, id string) int {
		return strings.Compare(m.id, id)
	})
}

func (sg *streamsGroup) member(id string) *streamsMember {
	if i, found := sg.search(id); found && !sg.unreadable {
		return sg.members[i]
	}
	return nil
}

func (sg *streamsGroup) empty() bool { return len(sg.members) == 0 || sg.unreadable }

// stateName returns Kafka's name of the group's state.
func (sg *streamsGroup) stateName() string {
	switch {
	case sg.empty():
		return "Empty"
	case sg.topology == nil || sg.topology.Epoch != sg.ValidatedEpoch:
		return "NotReady"
	case sg.Epoch > sg.targetEpoch:
		return "Assigning"
	case slices.ContainsFunc(sg.members, func(m *streamsMember) bool { return !m.Reconciled(sg.targetEpoch) }):
		return "Reconciling"
	}
	return "Stable"
}

// findStreams returns the streams group with an ID.
func (s *Shard) findStreams(id string) (*group, *rejection) {
	g := s.groups[id]
	if g == nil {
		return nil, reject(groupIDNotFound, "Group %s not found.", id)
	}
	if g.shareOrStreamsType() != streamsType {
		return nil, reject(groupIDNotFound, "Group %s is not a streams group.", id)
	}
	if g.streams.unreadable || g.streams.topology == nil {
		return nil, reject(errcode.UnknownServerError, "The records of streams group %s are incomplete or have an "+
			"unknown format. Run the broker release that wrote them, or delete the group.", id)
	}
	return g, nil
}

// HasStreamsGroups reports whether the coordinator stores a streams group.
func (s *Shard) HasStreamsGroups() bool { return s.streamsGroups > 0 }

// replayStreams applies a record of a streams group. It accepts the records in any order, because any of them can come
// first after compaction.
func (s *Shard) replayStreams(recordType int16, key, value []byte) {
	id, member, err := records.ParseKey(key)
	if err != nil {
		return // a coordinator never writes such a key
	}
	g := s.groups[id]
	exists := g != nil && g.streams != nil
	switch {
	case value != nil:
		if g = s.getOrCreateGroup(id); !exists {
			g.streams = newStreamsGroup()
			s.streamsGroups++
		}
		if g.streams.replay(recordType, member, value) != nil || binary.BigEndian.Uint16(value) != records.Version {
			g.streams.unreadable = true
		}
	case exists && recordType == records.TypeStreamsGroup:
		g.streams = nil
		s.streamsGroups--
		s.removeIfUnused(g)
	case exists:
		g.streams.replayTombstone(recordType, member)
	}
}

func (sg *streamsGroup) replay(recordType int16, member string, value []byte) error {
	switch recordType {
	case records.TypeStreamsGroup:
		return apply(value, func(r *records.StreamsGroup) { sg.StreamsGroup = *r })
	case records.TypeStreamsTargetMetadata:
		return apply(value, func(r *records.TargetMetadata) { sg.targetEpoch = r.Epoch })
	case records.TypeStreamsTopology:
		return apply(value, func(r *records.StreamsTopology) {
			sg.topology, sg.subtopologyByTopic, sg.view = &r.Topology, r.Readers(), nil
		})
	}
	i, found := sg.search(member)
	if !found {
		sg.members = slices.Insert(sg.members, i, newStreamsMember(member))
	}
	m := sg.members[i]
	switch recordType {
	case records.TypeStreamsMember:
		sg.endpointEpoch = nil
		return apply(value, func(r *records.StreamsMember) { m.StreamsMember, m.Tags = *r, sortedTags(r.Tags) })
	case records.TypeStreamsTarget:
		return apply(value, func(r *records.StreamsTarget) { m.target = r.Assignment })
	}
	return apply(value, func(r *records.StreamsAssignment) { sg.setCurrentTasks(m, r.Current) })
}

func (sg *streamsGroup) replayTombstone(recordType int16, member string) {
	i, found := sg.search(member)
	switch {
	case recordType == records.TypeStreamsTopology:
		sg.topology, sg.subtopologyByTopic, sg.view = nil, nil, nil
	case recordType == records.TypeStreamsTargetMetadata:
		sg.targetEpoch = firstEpoch
	case !found:
	case recordType == records.TypeStreamsTarget:
		sg.members[i].target = streamsgroup.Assignment{}
	default:
		if sg.setCurrentTasks(sg.members[i],
			newStreamsMember(member).Current); recordType == records.TypeStreamsMember {
			sg.members = slices.Delete(sg.members, i, i+1)
		}
	}
}

// setCurrentTasks replaces the tasks that a member holds.
func (sg *streamsGroup) setCurrentTasks(m *streamsMember, next streamsgroup.Current) {
	for _, t := range m.Held() {
		sg.holders[t] = slices.DeleteFunc(sg.holders[t], func(holder *streamsMember) bool { return holder == m })
		if len(sg.holders[t]) == 0 {
			delete(sg.holders, t)
		}
	}
	for _, t := range next.Held() {
		sg.holders[t] = append(sg.holders[t], m)
	}
	if !m.Assigned.Equal(next.Assigned) {
		m.confirmed = false
	}
	m.Current, sg.endpointEpoch = next, nil
}

// sortedTags sorts client tags by key. If two tags have the same key, it keeps the first one.
func sortedTags(tags []streamsgroup.KeyValue) []streamsgroup.KeyValue {
	slices.SortStableFunc(tags, func(a, b streamsgroup.KeyValue) int { return strings.Compare(a.Key, b.Key) })
	return slices.CompactFunc(tags, func(a, b streamsgroup.KeyValue) bool { return a.Key == b.Key })
}

// nextEpoch returns the record that starts the next group epoch, with everything else unchanged.
func (sg *streamsGroup) nextEpoch() *records.StreamsGroup {
	r := sg.StreamsGroup
	r.Epoch++
	return &r
}

func streamsTargetEpochPair(id string, epoch int32) coordinator.Pair {
	return recordPair(records.TypeStreamsTargetMetadata, &records.TargetMetadata{Epoch: epoch}, id)
}

func streamsTargetPair(id, member string, target streamsgroup.Assignment) coordinator.Pair {
	return recordPair(records.TypeStreamsTarget, &records.StreamsTarget{Assignment: target}, id, member)
}

func streamsAssignmentPair(id, member string, c streamsgroup.Current) coordinator.Pair {
	return recordPair(records.TypeStreamsAssignment, &records.StreamsAssignment{Current: c}, id, member)
}

func tombstonesOf(recordTypes []int16, names ...string) (pairs []coordinator.Pair) {
	for _, recordType := range recordTypes {
		pairs = append(pairs, coordinator.Pair{Key: records.Key(recordType, names...)})
	}
	return pairs
}

// streamsMemberTombstones returns the tombstones that delete a member. Like streamsGroup.tombstones, it returns them in
// the order that Kafka requires when it loads them.
func streamsMemberTombstones(id, member string) []coordinator.Pair {
	return tombstonesOf([]int16{records.TypeStreamsAssignment, records.TypeStreamsTarget, records.TypeStreamsMember},
		id, member)
}

func (sg *streamsGroup) tombstones(id string) (pairs []coordinator.Pair) {
	for _, m := range sg.members {
		pairs = append(pairs, streamsMemberTombstones(id, m.id)...)
	}
	return append(pairs, tombstonesOf([]int16{records.TypeStreamsTargetMetadata, records.TypeStreamsGroup,
		records.TypeStreamsTopology}, id)...)
}

func (sg *streamsGroup) appendStored(dst []byte, id string) []byte {
	dst = fmt.Appendf(dst, "streams group %q %+v assigned in %d readable %t topology %+v\n", id, sg.StreamsGroup,
		sg.targetEpoch, !sg.unreadable, sg.topology)
	for _, m := range sg.members {
		dst = fmt.Appendf(dst, "streams member %q of %q metadata %x holds %+v target %+v\n", m.id, id,
			records.Encode(&m.StreamsMember), m.Current, m.target)
	}
	return dst
}

func (sg *streamsGroup) explain() []string {
	lines := []string{fmt.Sprintf("streams group, %s, epoch %d", sg.stateName(), sg.Epoch)}
	for _, m := range sg.members {
		lines = append(lines, fmt.Sprintf("member %q (%s): epoch %d, %d active tasks, %d standby tasks, %d to revoke",
			m.ClientID, m.id, m.Epoch, len(m.Assigned.Active), len(m.Assigned.Standby), len(m.Revoking.All())))
	}
	return lines
}
