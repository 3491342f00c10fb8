package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// addOffsets adds the offsets and the lag to each described group, including assigned partitions
// without a committed offset. The requests cover all groups together.
func (s *session) addOffsets(ctx context.Context, groups []clientlib.DescribedGroup, list []describedGroupJSON) error {
	var ids, shares []string
	for i := range groups {
		if list[i].isShareGroup() {
			shares = append(shares, groups[i].ID)
		} else {
			ids = append(ids, groups[i].ID)
		}
	}
	committed, failed := s.admin().OffsetsOfGroups(ctx, ids...)
	failed = errors.Join(failed, s.addShareOffsets(ctx, shares, groups, list))
	var parts []clientlib.TopicPartition
	for i := range groups {
		if offsets, ok := committed[groups[i].ID]; ok {
			list[i].Offsets = offsetRows(&groups[i], offsets)
		}
		for j := range list[i].Offsets {
			parts = append(parts, list[i].Offsets[j].partition())
		}
	}
	ends, err := s.offsetsByPartition(ctx, clientlib.OffsetLatest, parts)
	var rows []*groupOffsetJSON
	for i := range list {
		for j := range list[i].Offsets {
			o := &list[i].Offsets[j]
			if end, ok := ends[o.partition()]; ok {
				if o.End = end; o.Offset >= 0 && !list[i].isShareGroup() {
					o.Lag = max(end-o.Offset, 0)
				}
			}
			if o.LagSeconds == nil {
				rows = append(rows, o)
			}
		}
	}
	return errors.Join(failed, err, s.addAges(ctx, rows))
}

func (o *groupOffsetJSON) partition() clientlib.TopicPartition {
	return clientlib.TopicPartition{Topic: o.Topic, Partition: o.Partition}
}

// offsetsByPartition lists offsets without waiting long for partitions that have no leader.
func (s *session) offsetsByPartition(ctx context.Context, spec clientlib.OffsetSpec,
	parts []clientlib.TopicPartition) (map[clientlib.TopicPartition]int64, error) {
	listed, err := s.admin().Impatient(lookPatience).Offsets(ctx, spec, false, parts...)
	out := make(map[clientlib.TopicPartition]int64, len(listed))
	for _, o := range listed {
		out[o.TopicPartition] = o.Offset
	}
	return out, err
}

// offsetRows returns a sorted row for each partition that a group has committed or is assigned.
func offsetRows(g *clientlib.DescribedGroup, committed []clientlib.CommitOffset) []groupOffsetJSON {
	parts := map[clientlib.TopicPartition]*groupOffsetJSON{}
	of := func(tp clientlib.TopicPartition) *groupOffsetJSON {
		if parts[tp] == nil {
			parts[tp] = &groupOffsetJSON{Topic: tp.Topic, Partition: tp.Partition, Offset: -1, End: -1, Lag: -1}
		}
		return parts[tp]
	}
	for _, o := range committed {
		p := of(o.TopicPartition)
		p.Offset, p.Metadata = o.Offset, o.Metadata
	}
	for _, m := range g.Members {
		for _, tp := range m.Assignment {
			p := of(tp)
			p.Member, p.Host, p.ClientID = m.ID, m.Host, m.ClientID
		}
	}
	rows := []groupOffsetJSON{}
	for p := range maps.Values(parts) {
		rows = append(rows, *p)
	}
	slices.SortFunc(rows, func(a, b groupOffsetJSON) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return rows
}

// addAges reads the oldest unconsumed record of each row, and sets the row's age from its timestamp. A monitoring user
// often has no READ permission, which Kafka's tool does not need, so an authorization error is only a warning.
func (s *session) addAges(ctx context.Context, rows []*groupOffsetJSON) error {
	var positions []clientlib.LogPosition
	for _, o := range rows {
		if o.Lag > 0 {
			positions = append(positions, clientlib.LogPosition{TopicPartition: o.partition(), Offset: o.Offset})
		}
	}
	times, err := s.admin().Impatient(lookPatience).RecordTimes(ctx, positions...)
	for _, o := range rows {
		if at, ok := times[clientlib.LogPosition{TopicPartition: o.partition(), Offset: o.Offset}]; ok {
			o.LagSeconds = new(max(time.Since(at).Seconds(), 0))
		} else if o.Lag == 0 {
			o.LagSeconds = new(float64)
		}
	}
	if missing := proto.MissingPermissions(err); len(missing) > 0 {
		s.say("odradek: LAG-SECONDS is unknown for %s, because it requires an ACL such as %s",
			count(int64(len(missing)), "topic"), missing[0])
		err = withoutDenials(err)
	}
	if err != nil {
		return fmt.Errorf("LAG-SECONDS is incomplete; if a request timed out, raise --timeout: %w", err)
	}
	return nil
}

// withoutDenials removes the authorization errors from joined errors.
func withoutDenials(err error) error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		var rest []error
		for _, one := range joined.Unwrap() {
			rest = append(rest, withoutDenials(one))
		}
		return errors.Join(rest...)
	}
	if len(proto.MissingPermissions(err)) > 0 {
		return nil
	}
	return err
}
