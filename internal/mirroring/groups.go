package mirroring

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
)

// The highest request versions to send. Later versions use a different request layout.
const (
	listGroupsVersion   = 4
	offsetFetchVersion  = 7
	offsetCommitVersion = 8
)

// committedOffset is a group's committed offset for one partition.
type committedOffset struct {
	offset   record.Offset
	epoch    record.Epoch
	metadata string
}

// groupOffsets are committed offsets, by group.
type groupOffsets map[string]map[partition]committedOffset

func (g groupOffsets) set(group string, p partition, c committedOffset) {
	if g[group] == nil {
		g[group] = map[partition]committedOffset{}
	}
	g[group][p] = c
}

// each visits all offsets in order.
func (g groupOffsets) each(visit func(group string, p partition, c committedOffset)) {
	for _, group := range sortedKeys(g) {
		for _, p := range slices.SortedFunc(maps.Keys(g[group]), comparePartitions) {
			visit(group, p, g[group][p])
		}
	}
}

// clampTo returns the offsets of the partitions in ends, each limited to the partition's end offset. It removes the
// leader epochs, because the epochs of one cluster are not valid in the other.
func (g groupOffsets) clampTo(ends map[partition]record.Offset) groupOffsets {
	out := groupOffsets{}
	g.each(func(group string, p partition, c committedOffset) {
		if end, ok := ends[p]; ok {
			out.set(group, p, committedOffset{min(c.offset, end), record.NoEpoch, c.metadata})
		}
	})
	return out
}

// listGroups returns the coordinator of each group that matches patterns. It lists only share groups if share is set,
// and only other groups otherwise.
func (s *Session) listGroups(c *cluster, patterns []string, share bool) (map[string]proto.Target, error) {
	var calls []call
	for _, broker := range c.brokers {
		calls = append(calls, call{side: c.side, to: proto.Broker(broker), req: kmsg.NewPtrListGroupsRequest(),
			version: listGroupsVersion})
	}
	groups := map[string]proto.Target{}
	for i, r := range s.sendAll(calls) {
		resp, _ := r.Response.(*kmsg.ListGroupsResponse)
		if r.Err == nil {
			r.Err = errorForCode(c.side, "ListGroups", noPartition, resp.ErrorCode, "")
		}
		if r.Err != nil {
			s.markMetadataStale(c.side)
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

// allOffsets returns the committed offsets of all groups that match patterns. It fails if an open transaction has
// pending offsets for a partition in stable. For other partitions, it may omit offsets that have a pending commit.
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
			fetch.retryCode = offsetFetchCode // makes the client rediscover a coordinator that has moved
		}
		calls = append(calls, fetch)
	}
	all, err := s.fetchOffsets(calls, stable)
	if err == nil {
		s.knownGroups[c.side] = sortedKeys(all)
	}
	return all, err
}

// offsetsOf returns the offsets that the named groups have in one cluster.
func (s *Session) offsetsOf(side Side, groups []string) (groupOffsets, error) {
	var calls []call
	for _, group := range groups {
		calls = append(calls, call{side: side, to: proto.Coordinator(proto.GroupCoordinator, group),
			version: offsetFetchVersion, req: &kmsg.OffsetFetchRequest{Group: group}, retryCode: offsetFetchCode})
	}
	return s.fetchOffsets(calls, nil)
}

func offsetFetchCode(r kmsg.Response) errcode.Code {
	return errcode.Code(r.(*kmsg.OffsetFetchResponse).ErrorCode)
}

func (s *Session) fetchOffsets(calls []call, stable map[partition]bool) (groupOffsets, error) {
	all := groupOffsets{}
	for i, r := range s.sendAll(calls) {
		if r.Err != nil {
			return nil, r.Err
		}
		group, side := calls[i].req.(*kmsg.OffsetFetchRequest).Group, calls[i].side
		resp := r.Response.(*kmsg.OffsetFetchResponse)
		err := errorForCode(side, "OffsetFetch "+group, noPartition, resp.ErrorCode, "")
		for _, t := range resp.Topics {
			for _, q := range t.Partitions {
				p := partition{t.Topic, q.Partition}
				if errcode.Code(q.ErrorCode) == errcode.UnstableOffsetCommit && len(stable) > 0 && !stable[p] {
					continue
				}
				if err = cmp.Or(err, errorForCode(side, "OffsetFetch "+group, p, q.ErrorCode, "")); q.Offset >= 0 {
					all.set(group, p, committedOffset{record.Offset(q.Offset), record.Epoch(q.LeaderEpoch),
						stringOrEmpty(q.Metadata)})
				}
			}
		}
		if err != nil && codeOf(err) != errcode.GroupIDNotFound {
			return nil, err
		}
	}
	return all, nil
}
