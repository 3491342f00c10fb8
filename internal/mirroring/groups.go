package mirroring

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
)

// The highest versions to send. Later ones change the form of these requests.
const (
	listGroupsVersion   = 4
	offsetFetchVersion  = 7
	offsetCommitVersion = 8
)

// committed is a group's offset in one partition.
type committed struct {
	offset   record.Offset
	epoch    record.Epoch
	metadata string
}

// groupOffsets are committed offsets, by group.
type groupOffsets map[string]map[partition]committed

func (g groupOffsets) set(group string, p partition, c committed) {
	if g[group] == nil {
		g[group] = map[partition]committed{}
	}
	g[group][p] = c
}

// each visits all offsets in order.
func (g groupOffsets) each(visit func(group string, p partition, c committed)) {
	for _, group := range sortedKeys(g) {
		for _, p := range slices.SortedFunc(maps.Keys(g[group]), comparePartitions) {
			visit(group, p, g[group][p])
		}
	}
}

// within returns the offsets of the partitions that have an end, lowered to that end and without leader epochs. The
// epochs of one cluster mean nothing in the other.
func (g groupOffsets) within(ends map[partition]record.Offset) groupOffsets {
	out := groupOffsets{}
	g.each(func(group string, p partition, c committed) {
		if end, ok := ends[p]; ok {
			out.set(group, p, committed{min(c.offset, end), record.NoEpoch, c.metadata})
		}
	})
	return out
}

// listGroups returns the coordinators of the share groups, or of all other groups, that match patterns.
func (s *Session) listGroups(c *cluster, patterns []string, share bool) (map[string]proto.Target, error) {
	var calls []call
	for _, broker := range c.brokers {
		calls = append(calls, call{side: c.side, to: proto.Broker(broker), req: kmsg.NewPtrListGroupsRequest(),
			version: listGroupsVersion})
	}
	groups := map[string]proto.Target{}
	for i, r := range s.all(calls) {
		resp, _ := r.Response.(*kmsg.ListGroupsResponse)
		if r.Err == nil {
			r.Err = rejected(c.side, "ListGroups", noPartition, resp.ErrorCode, "")
		}
		if r.Err != nil {
			s.doubt(c.side)
			return nil, r.Err
		}
		for _, g := range resp.Groups {
			if (g.ProtocolType == "share") == share && mirror.Matches(patterns, g.Group) {
				groups[g.Group] = calls[i].to
			}
		}
	}
	return groups, nil
}

func setOf(partitions iter.Seq[partition]) map[partition]bool {
	set := map[partition]bool{}
	for p := range partitions {
		set[p] = true
	}
	return set
}

// allOffsets returns the offsets of all groups that match patterns. It fails while a transaction has offsets pending
// in one of the stable partitions, and may omit pending offsets of other partitions.
func (s *Session) allOffsets(c *cluster, patterns []string, stable map[partition]bool) (groupOffsets, error) {
	groups, err := s.listAllGroups(c, patterns)
	if err != nil {
		return nil, err
	}
	var calls []call
	for _, group := range sortedKeys(groups) {
		fetch := call{side: c.side, to: groups[group], version: offsetFetchVersion,
			req: &kmsg.OffsetFetchRequest{Group: group, RequireStable: len(stable) > 0}}
		if fetch.to == proto.Coordinator(proto.GroupCoordinator, group) {
			fetch.refused = offsetFetchCode // Otherwise the client would keep asking a former coordinator.
		}
		calls = append(calls, fetch)
	}
	all, err := s.fetchOffsets(calls, stable)
	if err == nil {
		s.knownGroups[c.side] = sortedKeys(all)
	}
	return all, err
}

// localOffsets returns the local offsets of groups.
func (s *Session) localOffsets(groups []string) (groupOffsets, error) {
	var calls []call
	for _, group := range groups {
		calls = append(calls, call{to: proto.Coordinator(proto.GroupCoordinator, group), version: offsetFetchVersion,
			req: &kmsg.OffsetFetchRequest{Group: group}, refused: offsetFetchCode})
	}
	return s.fetchOffsets(calls, nil)
}

func offsetFetchCode(r kmsg.Response) errcode.Code {
	return errcode.Code(r.(*kmsg.OffsetFetchResponse).ErrorCode)
}

func (s *Session) fetchOffsets(calls []call, stable map[partition]bool) (groupOffsets, error) {
	all := groupOffsets{}
	for i, r := range s.all(calls) {
		if r.Err != nil {
			return nil, r.Err
		}
		group, side := calls[i].req.(*kmsg.OffsetFetchRequest).Group, calls[i].side
		resp := r.Response.(*kmsg.OffsetFetchResponse)
		err := rejected(side, "OffsetFetch "+group, noPartition, resp.ErrorCode, "")
		for _, t := range resp.Topics {
			for _, q := range t.Partitions {
				p := partition{t.Topic, q.Partition}
				if errcode.Code(q.ErrorCode) == errcode.UnstableOffsetCommit && len(stable) > 0 && !stable[p] {
					continue
				}
				if err = cmp.Or(err, rejected(side, "OffsetFetch "+group, p, q.ErrorCode, "")); q.Offset >= 0 {
					all.set(group, p, committed{record.Offset(q.Offset), record.Epoch(q.LeaderEpoch), text(q.Metadata)})
				}
			}
		}
		if err != nil && codeOf(err) != errcode.GroupIDNotFound {
			return nil, err
		}
	}
	return all, nil
}

// commit stores offsets in the local cluster, and returns the groups that have rejected them because they have members.
// With copied, the brokers accept them only for topics that are being copied.
func (s *Session) commit(offsets groupOffsets, copied bool) (active []string, first error) {
	var calls []call
	offsets.each(func(group string, p partition, c committed) {
		if n := len(calls); n == 0 || calls[n-1].req.(*kmsg.OffsetCommitRequest).Group != group {
			req := kmsg.NewPtrOffsetCommitRequest()
			if req.Group = group; copied {
				req.UnknownTags.Set(api.TagMirrorCommit, nil)
			}
			calls = append(calls, call{to: proto.Coordinator(proto.GroupCoordinator, group), req: req,
				version: offsetCommitVersion, refused: commitCode})
		}
		req := calls[len(calls)-1].req.(*kmsg.OffsetCommitRequest)
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.topic {
			req.Topics = append(req.Topics, kmsg.OffsetCommitRequestTopic{Topic: p.topic})
		}
		q := kmsg.NewOffsetCommitRequestTopicPartition()
		q.Partition, q.Offset, q.LeaderEpoch, q.Metadata = p.index, int64(c.offset), int32(c.epoch), &c.metadata
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, q)
	})
	for i, r := range s.all(calls) {
		if first = cmp.Or(first, r.Err); r.Err != nil {
			continue
		}
		switch group, code := calls[i].req.(*kmsg.OffsetCommitRequest).Group, commitCode(r.Response); code {
		case errcode.UnknownMemberID, errcode.IllegalGeneration, errcode.RebalanceInProgress, errcode.StaleMemberEpoch:
			active = append(active, group)
		default:
			first = cmp.Or(first, rejected(Local, "OffsetCommit "+group, noPartition, code, ""))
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

// copyOffsets commits the wanted offsets that differ from the local ones, and returns the groups with members that are
// behind. It moves an offset backwards only if rewinds allows that, because a consumer may have moved here already.
func (s *Session) copyOffsets(wanted groupOffsets,
	rewinds func(group string, p partition, local committed) bool) (behind []string, err error) {
	local, err := s.localOffsets(sortedKeys(wanted))
	if err != nil {
		return nil, err
	}
	changes, forward := groupOffsets{}, map[string]bool{}
	wanted.each(func(group string, p partition, c committed) {
		switch has, ok := local[group][p]; {
		case !ok || has.offset < c.offset:
			forward[group] = true
		case has.offset == c.offset && has.metadata == c.metadata, has.offset > c.offset && !rewinds(group, p, has):
			return
		}
		changes.set(group, p, c)
	})
	active, err := s.commit(changes, true)
	return slices.DeleteFunc(active, func(group string) bool { return !forward[group] }), err
}
