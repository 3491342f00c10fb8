package group

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/records"
)

const shareType = "share"

// shareGroup is the membership of a share group (KIP-932). The share coordinators store its delivery state.
type shareGroup struct {
	epoch, targetEpoch int32
	hash               int64
	members            []*shareMember // sorted by ID
	sharePartitions
	// unreadable is set if a record has an unknown format, such as that of Kafka 4.0's preview. The group can then
	// only be deleted, and the other groups of the coordinator are not affected.
	unreadable bool

	// The remaining fields are not stored.
	lists        topicLists      // the members' subscriptions
	view         *shareView      // cached; reset to nil when the group changes
	operation    *shareOperation // the change of delivery state that is in progress
	unusedEpoch  int32           // a group epoch that has never been used as a state epoch
	assignedAt   int64
	waitingSince int64 // when members began to wait for partition initialization, or 0
}

// firstShareEpoch is the epoch of a group that has never had a member.
const firstShareEpoch = 1

type shareMember struct {
	records.ShareMember            // its topics are sorted
	list                *topicList // the shared list that Topics refers to, or nil
	id                  string
	epoch, previous     int32
	assigned, target    []partitionID
	deadline            int64 // the session deadline, which is not persisted
}

func (sg *shareGroup) search(id string) (int, bool) {
	return slices.BinarySearchFunc(sg.members, id, func(m *shareMember, id string) int {
		return strings.Compare(m.id, id)
	})
}

func (sg *shareGroup) member(id string) *shareMember {
	if i, found := sg.search(id); found {
		return sg.members[i]
	}
	return nil
}

// getOrCreateMember returns a member, and adds it if necessary. After compaction, any of a member's records can come
// first in the log.
func (sg *shareGroup) getOrCreateMember(id string) *shareMember {
	i, found := sg.search(id)
	if !found {
		sg.members = slices.Insert(sg.members, i, &shareMember{id: id})
	}
	return sg.members[i]
}

// findShare returns the share group with an ID.
func (s *Shard) findShare(id string) (*group, *rejection) {
	switch g := s.groups[id]; {
	case g == nil:
		return nil, reject(groupIDNotFound, "Group %s not found.", id)
	case g.shareOrStreamsType() != shareType:
		return nil, reject(groupIDNotFound, "Group %s is not a share group.", id)
	case g.share.unreadable:
		return nil, reject(errcode.UnknownServerError, "Share group %s is stored in a format that this release "+
			"cannot read. Run the release that wrote it, or delete the group.", id)
	default:
		return g, nil
	}
}

func (s *Shard) replayShare(recordType int16, key, value []byte) {
	id, member, err := records.ParseKey(key)
	if err != nil {
		return // a coordinator never writes such a key
	}
	if value == nil {
		if g := s.groups[id]; g != nil && g.share != nil {
			if g.share.replayTombstone(recordType, member); recordType == records.TypeShareGroup {
				g.share = nil
				s.removeIfUnused(g)
			}
		}
		return
	}
	g := s.getOrCreateGroup(id)
	if g.share == nil {
		g.share = &shareGroup{epoch: firstShareEpoch, targetEpoch: firstShareEpoch}
	}
	if g.share.replay(recordType, member, value) != nil || binary.BigEndian.Uint16(value) != records.Version {
		g.share.unreadable = true
	}
}

func (sg *shareGroup) replay(recordType int16, member string, value []byte) error {
	switch recordType {
	case records.TypeShareGroup:
		return apply(value, func(r *records.ShareGroup) { sg.epoch, sg.hash = r.Epoch, r.Hash })
	case records.TypeShareTargetMetadata:
		return apply(value, func(r *records.TargetMetadata) { sg.targetEpoch = r.Epoch })
	case records.TypeSharePartitions:
		sg.view = nil
		return apply(value, func(r *records.SharePartitions) { sg.sharePartitions = storedSharePartitions(r) })
	}
	m := sg.getOrCreateMember(member)
	switch recordType {
	case records.TypeShareMember:
		sg.view = nil
		return apply(value, func(r *records.ShareMember) {
			list := sg.lists.acquire(sortedNames(r.Topics))
			sg.lists.release(m.list)
			m.ShareMember = *r
			m.list, m.Topics = list, list.names
		})
	case records.TypeShareTarget:
		return apply(value, func(r *records.TargetAssignment) { m.target = partitionsFromStored(r.Topics) })
	}
	return apply(value, func(r *records.ShareAssignment) {
		m.epoch, m.previous, m.assigned = r.Epoch, r.PreviousEpoch, partitionsFromStored(r.Assigned)
	})
}

func (sg *shareGroup) replayTombstone(recordType int16, member string) {
	sg.view = nil
	switch i, found := sg.search(member); {
	case recordType == records.TypeSharePartitions:
		sg.sharePartitions = sharePartitions{}
	case !found:
	case recordType == records.TypeShareMember:
		sg.lists.release(sg.members[i].list)
		sg.members = slices.Delete(sg.members, i, i+1)
	case recordType == records.TypeShareTarget:
		sg.members[i].target = nil
	case recordType == records.TypeShareAssignment:
		m := sg.members[i]
		m.epoch, m.previous, m.assigned = 0, 0, nil
	}
}

func sortedNames(names []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

func recordPair(recordType int16, v records.Value, names ...string) coordinator.Pair {
	return coordinator.Pair{Key: records.Key(recordType, names...), Value: records.Encode(v)}
}

func shareEpochPair(id string, epoch int32, hash int64) coordinator.Pair {
	return recordPair(records.TypeShareGroup, &records.ShareGroup{Epoch: epoch, Hash: hash}, id)
}

func shareTargetEpochPair(id string, epoch int32) coordinator.Pair {
	return recordPair(records.TypeShareTargetMetadata, &records.TargetMetadata{Epoch: epoch}, id)
}

// shareMemberTombstones returns the tombstones that delete a member. Like shareTombstones, it returns them in the order
// that Kafka requires when it loads them.
func shareMemberTombstones(id, member string) []coordinator.Pair {
	return []coordinator.Pair{{Key: records.Key(records.TypeShareAssignment, id, member)},
		{Key: records.Key(records.TypeShareTarget, id, member)},
		{Key: records.Key(records.TypeShareMember, id, member)}}
}

func shareTombstones(id string) []coordinator.Pair {
	return []coordinator.Pair{{Key: records.Key(records.TypeShareTargetMetadata, id)},
		{Key: records.Key(records.TypeSharePartitions, id)}, {Key: records.Key(records.TypeShareGroup, id)}}
}

// writeBatch appends one batch for a group, unless the log rejects it.
func writeBatch(in *coordinator.In, id string, out *coordinator.Out, pairs ...coordinator.Pair) *rejection {
	switch code := in.Refusal(pairs...); code {
	case errcode.None:
	case errcode.UnknownServerError:
		return reject(code, "The group's metadata exceeds max.message.bytes of __consumer_offsets.")
	default:
		return reject(code, "The coordinator cannot write to __consumer_offsets: %v.", in.Refused)
	}
	out.Write(coordinator.Write{Scope: coordinator.ScopeOf(id), Producer: coordinator.NoProducer, Pairs: pairs})
	return nil
}

func (sg *shareGroup) appendStored(dst []byte, id string) []byte {
	dst = fmt.Appendf(dst, "share group %q epoch %d hash %d assigned in %d ", id, sg.epoch, sg.hash, sg.targetEpoch)
	dst = fmt.Appendf(dst, "initializing %s initialized %s deleting %v\n", describePartitions(sg.initializing),
		describePartitions(sg.initialized), sg.deleting)
	for _, m := range sg.members {
		dst = fmt.Appendf(dst, "share member %q of %q rack %q client %q host %q topics %q ", m.id, id, text(m.RackID),
			m.ClientID, m.ClientHost, m.Topics)
		dst = fmt.Appendf(dst, "epoch %d before %d assigned %s target %s\n", m.epoch, m.previous,
			describePartitions(m.assigned), describePartitions(m.target))
	}
	return dst
}

func (sg *shareGroup) explain() []string {
	lines := []string{fmt.Sprintf("share group, epoch %d, %d partitions initialized, %d initializing", sg.epoch,
		len(sg.initialized), len(sg.initializing))}
	for _, m := range sg.members {
		lines = append(lines, fmt.Sprintf("member %q (%s): epoch %d, %d partitions assigned", m.ClientID, m.id,
			m.epoch, len(m.assigned)))
	}
	return lines
}
