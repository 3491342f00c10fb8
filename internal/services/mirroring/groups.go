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
	offsetFetchVersion  = 8
	offsetCommitVersion = 8
)

// committedOffset is a group's committed offset for one partition.
type committedOffset struct {
	offset   record.Offset
	epoch    record.Epoch
	metadata string
	origin   mirror.Origin // known only in the local cluster
}

// groupOffsets are committed offsets, by group.
type groupOffsets map[string]map[partition]committedOffset

func (g groupOffsets) set(group string, p partition, c committedOffset) {
	if g[group] == nil {
		g[group] = map[partition]committedOffset{}
	}
	g[group][p] = c
}

// get returns an offset, or absentOffset.
func (g groupOffsets) get(group string, p partition) committedOffset {
	if c, ok := g[group][p]; ok {
		return c
	}
	return absentOffset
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
			out.set(group, p, committedOffset{min(c.offset, end), record.NoEpoch, c.metadata, c.origin})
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
// pending offsets for a partition in stable. For other partitions, it may omit offsets that have a pending commit. If
// only some groups fail, it returns the others with the error.
func (s *Session) allOffsets(c *cluster, patterns []string, stable map[partition]bool) (groupOffsets, error) {
	groups, err := s.listAllGroups(c, patterns)
	if err != nil {
		return nil, err
	}
	all, err := s.fetchOffsets(c.side, groups, stable)
	maps.DeleteFunc(groups, func(group string, _ proto.Target) bool {
		return all[group] != nil && len(all[group]) == 0
	})
	s.knownGroups[c.side] = groups
	return all, err
}

// offsetsOf returns the offsets that the named groups have in one cluster.
func (s *Session) offsetsOf(side Side, names []string) (groupOffsets, error) {
	groups := map[string]proto.Target{}
	for _, group := range names {
		groups[group] = proto.Coordinator(proto.GroupCoordinator, group)
		if to, known := s.knownGroups[side][group]; known {
			groups[group] = to
		}
	}
	return s.fetchOffsets(side, groups, nil)
}

// groupsPerFetch is the maximum number of groups in one OffsetFetch request.
const groupsPerFetch = 100

// offsetFetches returns the requests for the offsets of groups, with up to size groups in each.
func offsetFetches(side Side, groups map[string]proto.Target, size int, stable bool) (calls []call) {
	open := map[proto.Target]*kmsg.OffsetFetchRequest{}
	for _, group := range sortedKeys(groups) {
		to := groups[group]
		if open[to] == nil || len(open[to].Groups) == size {
			open[to] = &kmsg.OffsetFetchRequest{Group: group, RequireStable: stable}
			if side == Local {
				open[to].UnknownTags.Set(mirror.TagOrigin, nil)
			}
			fetch := call{side: side, to: to, version: offsetFetchVersion, req: open[to]}
			if to == proto.Coordinator(proto.GroupCoordinator, group) {
				fetch.retryCode = offsetFetchCode // makes the client rediscover a coordinator that has moved
			}
			calls = append(calls, fetch)
		}
		open[to].Groups = append(open[to].Groups, kmsg.OffsetFetchRequestGroup{Group: group, MemberEpoch: -1})
	}
	return calls
}

func offsetFetchCode(r kmsg.Response) errcode.Code {
	return errcode.Code(fetchedGroups("", r.(*kmsg.OffsetFetchResponse))[0].ErrorCode)
}

// fetchedGroups returns the groups of a response. Before version 8, it covers only the request's first group.
func fetchedGroups(first string, resp *kmsg.OffsetFetchResponse) []kmsg.OffsetFetchResponseGroup {
	if len(resp.Groups) > 0 {
		return resp.Groups
	}
	g := kmsg.OffsetFetchResponseGroup{Group: first, ErrorCode: resp.ErrorCode}
	if resp.Version >= 8 { // an omitted group must not look like a deleted one
		g.ErrorCode = int16(errcode.CoordinatorNotAvailable)
	}
	for _, t := range resp.Topics {
		topic := kmsg.OffsetFetchResponseGroupTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, kmsg.OffsetFetchResponseGroupTopicPartition(p))
		}
		g.Topics = append(g.Topics, topic)
	}
	return []kmsg.OffsetFetchResponseGroup{g}
}

// fetchOffsets reads the offsets of groups from their coordinators, and returns the first error. The result has a
// non-nil entry for exactly the groups that it has read completely.
func (s *Session) fetchOffsets(side Side, groups map[string]proto.Target,
	stable map[partition]bool) (all groupOffsets, first error) {
	all, remaining := groupOffsets{}, maps.Clone(groups)
	for _, size := range []int{groupsPerFetch, 1} { // the second pass is for brokers before Kafka 3.0
		calls := offsetFetches(side, remaining, size, len(stable) > 0)
		for i, r := range s.sendAll(calls) {
			req := calls[i].req.(*kmsg.OffsetFetchRequest)
			if first = cmp.Or(first, r.Err); r.Err != nil {
				for _, g := range req.Groups {
					delete(remaining, g.Group)
				}
				continue
			}
			for _, g := range fetchedGroups(req.Group, r.Response.(*kmsg.OffsetFetchResponse)) {
				delete(remaining, g.Group)
				first = cmp.Or(first, all.addGroup(side, &g, stable))
			}
		}
	}
	return all, first
}

func (g groupOffsets) addGroup(side Side, fetched *kmsg.OffsetFetchResponseGroup, stable map[partition]bool) error {
	op, offsets := "OffsetFetch "+fetched.Group, map[partition]committedOffset{}
	err := errorForCode(side, op, noPartition, fetched.ErrorCode, "")
	for _, t := range fetched.Topics {
		for _, q := range t.Partitions {
			p := partition{t.Topic, q.Partition}
			if errcode.Code(q.ErrorCode) == errcode.UnstableOffsetCommit && len(stable) > 0 && !stable[p] {
				continue
			}
			if err = cmp.Or(err, errorForCode(side, op, p, q.ErrorCode, "")); q.Offset >= 0 {
				offsets[p] = committedOffset{record.Offset(q.Offset), record.Epoch(q.LeaderEpoch),
					stringOrEmpty(q.Metadata), mirror.OriginIn(&q.UnknownTags)}
			}
		}
	}
	if err != nil && codeOf(err) != errcode.GroupIDNotFound {
		return err
	}
	g[fetched.Group] = offsets
	return nil
}
