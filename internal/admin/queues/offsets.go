package queues

import (
	"context"
	"errors"
	"slices"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// Offsets administers the committed offsets of a consumer group, or the start offsets of a share group.
type Offsets struct {
	Admin *clientlib.Admin
	Group string
	Share bool
}

// OffsetsOf determines whether a group is a share group. If the group cannot be described, OffsetsOf treats it as a
// consumer group, and the later requests report the error.
func OffsetsOf(ctx context.Context, admin *clientlib.Admin, group string) (Offsets, error) {
	_, err := admin.DescribeShareGroups(ctx, group)
	if errors.Is(err, proto.ErrUnreachable) || errors.Is(err, proto.ErrTimeout) || errors.Is(err, proto.ErrLogin) {
		return Offsets{}, err // a second request would only double the wait
	}
	return Offsets{admin, group, err == nil}, nil
}

// Read returns the group's offsets. A share group has -1 for partitions that it has not fetched yet.
func (o Offsets) Read(ctx context.Context) (out []clientlib.CommitOffset, err error) {
	if !o.Share {
		return o.Admin.GroupOffsets(ctx, o.Group)
	}
	starts, err := o.Admin.ShareOffsets(ctx, o.Group)
	for _, s := range starts {
		out = append(out, clientlib.CommitOffset{TopicPartition: s.TopicPartition, Offset: s.StartOffset})
	}
	return out, err
}

// Alter sets offsets of a group that has no members.
func (o Offsets) Alter(ctx context.Context, to ...clientlib.CommitOffset) error {
	if !o.Share {
		return o.Admin.AlterGroupOffsets(ctx, o.Group, to...)
	}
	starts := make([]clientlib.ShareOffset, len(to))
	for i, c := range to {
		starts[i] = clientlib.ShareOffset{TopicPartition: c.TopicPartition, StartOffset: c.Offset}
	}
	return o.Admin.AlterShareOffsets(ctx, o.Group, starts...)
}

// Delete deletes offsets. In a share group, it applies to all partitions of the given partitions' topics.
func (o Offsets) Delete(ctx context.Context, parts ...clientlib.TopicPartition) error {
	if !o.Share {
		return o.Admin.DeleteGroupOffsets(ctx, o.Group, parts...)
	}
	topics := make([]string, len(parts))
	for i, tp := range parts {
		topics[i] = tp.Topic
	}
	slices.Sort(topics)
	return o.Admin.DeleteShareOffsets(ctx, o.Group, slices.Compact(topics)...)
}
