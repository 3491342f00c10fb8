package lag

import (
	"context"
	"errors"

	"odradek/clientlib"
	"odradek/clientlib/internal/queues"
)

// shareGroups returns the lag of share groups, which their coordinators compute. Offset is the start offset.
func (r *Reader) shareGroups(ctx context.Context, listed []clientlib.ListedGroup) (groups []Group, err error) {
	var ids []string
	for _, g := range listed {
		if g.Type == clientlib.ShareGroupType && (r.only == nil || r.only(&g)) {
			ids, groups = append(ids, g.ID), append(groups, Group{ListedGroup: g, Members: -1})
		}
	}
	if len(ids) == 0 {
		return nil, nil
	}
	status, statusErr := queues.Status(ctx, r.admin, ids...)
	described, membersErr := r.admin.DescribeShareGroups(ctx, ids...)
	members := make(map[string]int, len(described))
	for i := range described {
		members[described[i].ID] = len(described[i].Members)
	}
	for i := range groups {
		g := &groups[i]
		if n, ok := members[g.ID]; ok {
			g.Members = n
		}
		partitions, known := status[g.ID]
		for _, p := range partitions {
			if p.StartOffset >= 0 {
				g.Partitions = append(g.Partitions, Partition{TopicPartition: p.TopicPartition, Offset: p.StartOffset,
					End: -1, Lag: p.Lag, Seconds: p.AgeSeconds()})
			}
		}
		g.Partly = !known
		if g.sum(); g.Lag > 0 && g.Seconds == 0 {
			g.Seconds = -1
		}
	}
	return groups, errors.Join(statusErr, membersErr)
}
