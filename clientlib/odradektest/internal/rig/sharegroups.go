package rig

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/image"
)

// ConfigureGroup sets group configs, and waits until every running node has them.
func (c *Cluster) ConfigureGroup(ctx context.Context, group string, configs map[string]string) error {
	var changes []clientlib.ConfigChange
	for name, value := range configs {
		changes = append(changes, clientlib.ConfigChange{Name: name, Value: value})
	}
	if err := c.withClient(func(client *clientlib.Client) error {
		return client.Admin().AlterConfigs(ctx, clientlib.GroupResource(group), false, changes...)
	}); err != nil {
		return err
	}
	return c.awaitMetadata(ctx, func(img *image.Image) string {
		for _, change := range changes {
			if value, _ := img.ConfigValue(image.ResourceGroup, group, change.Name); value != change.Value {
				return "the config " + change.Name + " of group " + group
			}
		}
		return ""
	})
}

// shareStartOffset returns a share group's start offset. ok is false if no share group has that ID.
func shareStartOffset(ctx context.Context, admin *clientlib.Admin, group string, of clientlib.TopicPartition) (
	offset int64, ok bool, err error) {
	if found, _ := admin.DescribeShareGroups(ctx, group); len(found) == 0 {
		return -1, false, nil
	}
	offsets, err := admin.ShareOffsets(ctx, group, of)
	if len(offsets) == 0 {
		return -1, true, err
	}
	return offsets[0].StartOffset, true, err
}

func leaveShareGroup(group, member string) clientlib.Operation {
	return clientlib.Operation{Target: proto.Coordinator(proto.GroupCoordinator, group),
		Request: &kmsg.ShareGroupHeartbeatRequest{GroupID: group, MemberID: member, MemberEpoch: -1},
		Refused: func(r kmsg.Response) errcode.Code {
			return errcode.Code(r.(*kmsg.ShareGroupHeartbeatResponse).ErrorCode)
		}}
}
