package lag

import (
	"context"
	"errors"

	"odradek/clientlib"
	"odradek/internal/admin/queues"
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
	}
	return groups, errors.Join(statusErr, membersErr)
}

// withoutAge returns the partitions that have a backlog but whose leader has reported no age. A leader reports no age
// until it has served a fetch of the group. withoutAge marks these partitions so that resolveAges reads their oldest
// record.
func withoutAge(groups []Group) (parts []*Partition) {
	for i := range groups {
		for j := range groups[i].Partitions {
			if p := &groups[i].Partitions[j]; p.Lag > 0 && p.Seconds < 0 {
				p.Seconds, p.Longer = 0, true
				parts = append(parts, p)
			}
		}
	}
	return parts
}

// sumShares computes the totals of share groups after resolveAges has run. It resets to unknown each age that
// resolveAges could not read.
func sumShares(groups []Group) {
	for i := range groups {
		g := &groups[i]
		for j := range g.Partitions {
			if p := &g.Partitions[j]; p.Longer {
				p.Seconds, p.Longer = -1, false
			}
		}
		if g.sum(); g.Lag > 0 && g.Seconds == 0 {
			g.Seconds = -1
		}
	}
}
