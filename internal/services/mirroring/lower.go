package mirroring

import (
	"cmp"
	"maps"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
)

// lowerOffsets prepares a truncation by lowering the local groups' offsets to the future log end offsets. It also
// lowers them to the source's committed offsets. Records that a consumer processed after those offsets must be
// processed again, because their output may be truncated. It marks the offsets as inherited, so that
// they follow later resets on the source.
func (s *Session) lowerOffsets(m *mirror.Mirror, ends map[partition]record.Offset) error {
	source, err := s.sourceMetadata(m, []string{})
	if err != nil {
		return err
	}
	sourceOffsets, err := s.allOffsets(source, m.Spec.Groups, nil)
	if err != nil {
		return err
	}
	local, err := s.metadata(Local, []string{})
	if err != nil {
		return err
	}
	localOffsets, err := s.allOffsets(local, []string{"*"}, setOf(maps.Keys(ends))) // any order: fills a map
	if err != nil {
		return err
	}
	changes, lowered := groupOffsets{}, map[string]bool{}
	localOffsets.clampTo(ends).each(func(group string, p partition, c committedOffset) {
		if other, ok := sourceOffsets[group][p]; ok && other.offset < c.offset {
			c.offset, c.metadata = other.offset, other.metadata
		}
		lowers := c.offset < localOffsets[group][p].offset
		lowered[group] = lowered[group] || lowers
		if c.origin == mirror.Own {
			c.origin = mirror.Inherited
		}
		if lowers || c.origin != localOffsets[group][p].origin && mirror.Matches(m.Spec.Groups, group) {
			changes.set(group, p, c)
		}
	})
	active, err := s.commit(changes, nil)
	for _, group := range active {
		if lowered[group] {
			return activeMembersError(group)
		}
	}
	if err != nil {
		return err
	}
	return s.lowerShareGroups(local, ends)
}

func activeMembersError(group string) error {
	return errorf(Failed, "cannot lower the offsets of group %s, because it has members: stop its consumers in this "+
		"cluster, and repeat the command", group)
}

// lowerShareGroups resets the delivery state of share groups, because offsets that they have acknowledged may hold
// different records after the truncation. Acknowledged records above a group's start offset are therefore delivered
// again.
func (s *Session) lowerShareGroups(local *cluster, ends map[partition]record.Offset) error {
	groups, err := s.listGroups(local, []string{"*"}, true)
	if err != nil {
		return err
	}
	for _, group := range sortedKeys(groups) {
		described, err := sendRequest[*kmsg.DescribeShareGroupOffsetsResponse](s, call{to: groups[group],
			req: &kmsg.DescribeShareGroupOffsetsRequest{
				Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: group}}}})
		if err != nil {
			return err
		}
		req := &kmsg.AlterShareGroupOffsetsRequest{GroupID: group}
		for _, g := range described.Groups {
			err = cmp.Or(err, errorForCode(Local, "DescribeShareGroupOffsets "+group, noPartition, g.ErrorCode, ""))
			for _, t := range g.Topics {
				topic := kmsg.AlterShareGroupOffsetsRequestTopic{Topic: t.Topic}
				for _, p := range t.Partitions {
					at := partition{t.Topic, p.Partition}
					if end, ok := ends[at]; ok {
						err = cmp.Or(err, errorForCode(Local, "DescribeShareGroupOffsets "+group, at, p.ErrorCode, ""))
						if p.StartOffset >= 0 {
							topic.Partitions = append(topic.Partitions,
								kmsg.AlterShareGroupOffsetsRequestTopicPartition{
									Partition: p.Partition, StartOffset: min(p.StartOffset, int64(end))})
						}
					}
				}
				if len(topic.Partitions) > 0 {
					req.Topics = append(req.Topics, topic)
				}
			}
		}
		if err == nil && len(req.Topics) > 0 {
			err = s.alterShareGroup(groups[group], req)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Session) alterShareGroup(to proto.Target, req *kmsg.AlterShareGroupOffsetsRequest) error {
	resp, err := sendRequest[*kmsg.AlterShareGroupOffsetsResponse](s, call{to: to, req: req})
	if err != nil {
		return err
	}
	code := resp.ErrorCode
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			code = cmp.Or(code, p.ErrorCode)
		}
	}
	if errcode.Code(code) == errcode.NonEmptyGroup {
		return activeMembersError(req.GroupID)
	}
	return errorForCode(Local, "AlterShareGroupOffsets "+req.GroupID, noPartition, code, "")
}
