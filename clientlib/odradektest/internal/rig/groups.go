package rig

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// Committed returns a group's committed offset, or -1 if there is none.
func (c *Cluster) Committed(ctx context.Context, group, topic string, partition int32) (offset int64, err error) {
	offset = -1
	err = c.withClient(func(client *clientlib.Client) error {
		of := clientlib.TopicPartition{Topic: topic, Partition: partition}
		if start, ok, err := shareStartOffset(ctx, client.Admin(), group, of); ok {
			offset = start
			return err
		}
		all, err := client.Admin().GroupOffsets(ctx, group, of)
		if len(all) > 0 {
			offset = all[0].Offset
		}
		return err
	})
	return offset, err
}

// Expire removes members from a group, as a session timeout would. member is a member ID or a client ID. An empty
// string selects all members.
func (c *Cluster) Expire(ctx context.Context, group, member string) error {
	if c.options.External != "" {
		return ErrExternal
	}
	return c.withClient(func(client *clientlib.Client) error {
		found, err := client.Admin().DescribeGroups(ctx, group)
		if err != nil {
			return err
		}
		var others []string
		for _, m := range found[0].Members {
			if member != "" && member != m.ID && member != m.ClientID {
				others = append(others, m.ClientID)
				continue
			}
			c.log.add("the test forces a session timeout of member %q of group %q", m.ID, group)
			remove := leave
			if found[0].Type == clientlib.ShareGroupType {
				remove = leaveShareGroup
			}
			if _, err := client.Do(ctx, remove(group, m.ID)); err != nil {
				return err
			}
		}
		if len(others) == len(found[0].Members) {
			return fmt.Errorf("group %s has no member %q: its client IDs are %q", group, member, others)
		}
		return nil
	})
}

func leave(group, member string) clientlib.Operation {
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Group, req.Members = group, []kmsg.LeaveGroupRequestMember{{MemberID: member}}
	return clientlib.Operation{Request: req, Target: proto.Coordinator(proto.GroupCoordinator, group),
		Refused: func(r kmsg.Response) errcode.Code {
			resp := r.(*kmsg.LeaveGroupResponse)
			if resp.ErrorCode == 0 && len(resp.Members) > 0 {
				return errcode.Code(resp.Members[0].ErrorCode)
			}
			return errcode.Code(resp.ErrorCode)
		}}
}
