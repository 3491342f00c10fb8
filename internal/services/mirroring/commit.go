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
			req.Group = group
			req.UnknownTags.Set(mirror.TagOrigin, nil)
			if expected != nil {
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
		c.origin.AddTo(&q.UnknownTags)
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

// offsetOutcome lists the groups whose offsets differ from the source's after a copy.
type offsetOutcome struct {
	differing []string // the policy keeps their local offsets
	active    []string // they have members in this cluster, and reject changes
	behind    []string // the active groups whose offsets are below the source's
	held      []string // their offsets would have advanced without heldCopy
}

func (o *offsetOutcome) gaps() []string {
	return slices.Concat(
		gap("these groups keep offsets of this cluster that are ahead of the source's, or that the source lacks: %s; "+
			"to follow the source, delete the groups here", o.differing),
		gap("these groups have members in this cluster, so their offsets are not copied: %s", o.active))
}

// copyOffsets applies the offset policy to all selected groups. An error of one group does not stop the others.
func (s *Session) copyOffsets(x offsetCopy) (outcome offsetOutcome, err error) {
	brokers, err := s.metadata(Local, []string{})
	if err != nil {
		return outcome, err
	}
	local, localErr := s.allOffsets(brokers, x.view.Spec.Groups, nil)
	if local == nil { // An unavailable coordinator must not stop the groups of the others.
		local, _ = s.offsetsOf(Local, sortedKeys(x.wanted))
	}
	plan := x.plan(local)
	changes, confirmErr := s.confirmChanges(&x, plan.changes, local)
	outcome.differing = sortedKeys(plan.differing)
	outcome.active, err = s.commit(changes, local)
	outcome.behind = slices.DeleteFunc(slices.Clone(outcome.active), func(g string) bool { return !plan.advancing[g] })
	outcome.held = slices.DeleteFunc(sortedKeys(plan.advancing), func(g string) bool { return !x.holds(g) })
	return outcome, cmp.Or(localErr, confirmErr, err)
}

// confirmChanges reads the source's offsets again, and returns the changes that still move a local offset towards the
// source's. It also returns an error if it drops an increase, because the round's recovery point promises that offset.
func (s *Session) confirmChanges(x *offsetCopy, changes, local groupOffsets) (groupOffsets, error) {
	latest, err := s.offsetsOf(Source, sortedKeys(changes))
	confirmed, topicErrs := groupOffsets{}, map[string]error{}
	changes.each(func(group string, p partition, c committedOffset) {
		current, source := local.get(group, p), latest.get(group, p)
		keep := cmp.Compare(source.offset, current.offset) == cmp.Compare(c.offset, current.offset)
		switch {
		case latest[group] == nil:
			return
		case c.offset < 0:
			if _, checked := topicErrs[p.topic]; !checked {
				topicErrs[p.topic] = s.confirmTopic(x.source, p.topic)
			}
			keep, err = source == absentOffset && topicErrs[p.topic] == nil, cmp.Or(err, topicErrs[p.topic])
		case c.offset == current.offset:
			keep = source.metadata == c.metadata
		case x.mode == finalCopy:
			keep = true // the source's offset may exceed its log end
		}
		if keep {
			confirmed.set(group, p, c)
		} else if c.offset > current.offset {
			err = cmp.Or(err, errorf(Unreachable, "the group %s was reset on the source during the round", group))
		}
	})
	return confirmed, err
}

// confirmTopic fails unless all brokers of the source still report a topic. A source also omits the offsets of a topic
// that it has deleted or that the user may not describe. The mirror keeps such offsets with the topic's records.
func (s *Session) confirmTopic(source *cluster, name string) error {
	was, err := source.topic(name)
	for _, r := range s.askBrokersAbout(source, name) {
		if err = cmp.Or(err, r.Err); err != nil {
			break
		}
		var t *clusterTopic
		if t, err = clusterOf(Source, r.Response.(*kmsg.MetadataResponse)).topic(name); err == nil &&
			t.isRecreated(was.id) {
			err = errorf(Unreachable, "topic %s: %s", name, recreatedReason)
		}
	}
	return err
}
