package mirroring

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
)

// This file copies committed offsets into the local cluster. A round and a promotion can do that at the same time, and
// a round's offsets may be older. Two rules keep them from replacing newer ones: the coordinator rejects a commit if
// the local offset has changed since it was read, and a round confirms each change with the source after that read.

// commit commits offsets in the local cluster, and returns the groups that rejected the commit because they have active
// members. If expected is not nil, the brokers accept the offsets only for topics that are still being mirrored, and
// only while the groups have the expected offsets.
func (s *Session) commit(offsets, expected groupOffsets) (active []string, first error) {
	var calls []call
	offsets.each(func(group string, p partition, c committedOffset) {
		if n := len(calls); n == 0 || calls[n-1].req.(*kmsg.OffsetCommitRequest).Group != group {
			req := kmsg.NewPtrOffsetCommitRequest()
			if req.Group = group; expected != nil {
				req.UnknownTags.Set(api.TagMirrorCommit, nil)
			}
			calls = append(calls, call{to: proto.Coordinator(proto.GroupCoordinator, group), req: req,
				version: offsetCommitVersion, retryCode: commitCode})
		}
		req := calls[len(calls)-1].req.(*kmsg.OffsetCommitRequest)
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.topic {
			req.Topics = append(req.Topics, kmsg.OffsetCommitRequestTopic{Topic: p.topic})
		}
		q := kmsg.NewOffsetCommitRequestTopicPartition()
		q.Partition, q.Offset, q.LeaderEpoch, q.Metadata = p.index, int64(c.offset), int32(c.epoch), &c.metadata
		if current, ok := expected[group][p]; ok {
			q.UnknownTags.Set(api.TagMirrorCommit, binary.AppendVarint(nil, int64(current.offset)))
		} else if expected != nil {
			q.UnknownTags.Set(api.TagMirrorCommit, binary.AppendVarint(nil, -1))
		}
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, q)
	})
	for i, r := range s.sendAll(calls) {
		if first = cmp.Or(first, r.Err); r.Err != nil {
			continue
		}
		switch group, code := calls[i].req.(*kmsg.OffsetCommitRequest).Group, commitCode(r.Response); code {
		case errcode.UnknownMemberID, errcode.IllegalGeneration, errcode.RebalanceInProgress, errcode.StaleMemberEpoch:
			active = append(active, group)
		default:
			first = cmp.Or(first, errorForCode(Local, "OffsetCommit "+group, noPartition, code, ""))
		}
	}
	return active, first
}

func commitCode(r kmsg.Response) errcode.Code {
	for _, t := range r.(*kmsg.OffsetCommitResponse).Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 {
				return errcode.Code(p.ErrorCode)
			}
		}
	}
	return errcode.None
}

// offsetCopy describes one attempt to copy committed offsets.
type offsetCopy struct {
	wanted groupOffsets
	// rewinds reports whether a local offset may be lowered. A consumer may already have migrated to this cluster.
	rewinds func(group string, p partition, local committedOffset) bool
	// confirm is set if the source's offsets may have changed since wanted was read.
	confirm bool
}

// wasTruncated reports whether a local offset refers to records that a rejoin has removed. A consumer without group
// membership can commit such an offset after the rejoin has lowered the group's offsets.
func (v *mirrorView) wasTruncated(p partition, local committedOffset) bool {
	t := v.topic(p.topic)
	if t == nil || local.epoch == record.NoEpoch {
		return false
	}
	_, truncated := mirror.MissedTruncation(t.Partition(p.index).Cuts, local.offset, local.epoch)
	return truncated
}

// copyOffsets commits the wanted offsets that differ from the local ones. It returns the groups that are behind but
// could not be updated because they have active members.
func (s *Session) copyOffsets(x offsetCopy) (behind []string, err error) {
	local, err := s.offsetsOf(Local, sortedKeys(x.wanted))
	if err != nil {
		return nil, err
	}
	changes, forward := groupOffsets{}, map[string]bool{}
	x.wanted.each(func(group string, p partition, c committedOffset) {
		switch current, ok := local[group][p]; {
		case !ok || current.offset < c.offset:
			forward[group] = true
		case current.offset == c.offset && current.metadata == c.metadata, current.offset > c.offset &&
			!x.rewinds(group, p, current):
			return
		}
		changes.set(group, p, c)
	})
	if x.confirm {
		if changes, err = s.confirmChanges(changes, local); err != nil {
			return nil, err
		}
	}
	active, err := s.commit(changes, local)
	return slices.DeleteFunc(active, func(group string) bool { return !forward[group] }), err
}

// confirmChanges reads the source's offsets again, and returns the changes that still move a local offset towards the
// source's. It fails if it would have to drop an increase, because the round's recovery point promises that offset.
func (s *Session) confirmChanges(changes, local groupOffsets) (groupOffsets, error) {
	existing := slices.DeleteFunc(sortedKeys(changes), func(group string) bool { return len(local[group]) == 0 })
	latest, err := s.offsetsOf(Source, existing)
	confirmed := groupOffsets{}
	changes.each(func(group string, p partition, c committedOffset) {
		current, replaces := local[group][p]
		source, known := latest[group][p]
		keep := cmp.Compare(source.offset, current.offset) == cmp.Compare(c.offset, current.offset)
		if c.offset == current.offset {
			keep = source.metadata == c.metadata
		}
		if keep || !replaces || !known {
			confirmed.set(group, p, c)
		} else if c.offset > current.offset {
			err = cmp.Or(err, errorf(Unreachable, "the group %s was reset on the source during the round", group))
		}
	})
	return confirmed, err
}
