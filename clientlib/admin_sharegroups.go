package clientlib

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// ShareGroupType is the Type of a share group in ListedGroup and DescribedGroup.
const ShareGroupType = "share"

// DescribeShareGroups describes share groups in the given order. A missing group, or one of another
// type, is an error. DescribeGroups accepts groups of every type, but needs more requests.
func (a *Admin) DescribeShareGroups(ctx context.Context, ids ...string) ([]DescribedGroup, error) {
	return describeWith(ctx, a, ids, a.describeShare)
}

// describer asks a coordinator to describe groups of one type.
type describer func(ctx context.Context, ids []string, to proto.Target) (map[string]outcomeOf[DescribedGroup], error)

func describeWith(ctx context.Context, a *Admin, ids []string, describe describer) ([]DescribedGroup, error) {
	return inOrder(ids, perCoordinator(ctx, a, proto.GroupCoordinator, ids,
		func(ids []string, to proto.Target) (map[string]outcomeOf[DescribedGroup], error) {
			return describe(ctx, ids, to)
		}))
}

func (a *Admin) describeShare(ctx context.Context, ids []string, to proto.Target) (
	map[string]outcomeOf[DescribedGroup], error) {
	req := kmsg.NewPtrShareGroupDescribeRequest()
	req.GroupIDs = ids
	resp, broker, err := askOnce[*kmsg.ShareGroupDescribeResponse](ctx, a, req, to)
	if err != nil {
		return nil, err
	}
	out := map[string]outcomeOf[DescribedGroup]{}
	for _, r := range resp.Groups {
		g := DescribedGroup{ID: r.GroupID, State: r.GroupState, Type: ShareGroupType, ProtocolType: ShareGroupType,
			Assignor: r.Assignor, Coordinator: broker}
		for _, m := range r.Members {
			member := DescribedMember{ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost}
			for _, t := range m.Assignment.TopicPartitions {
				member.assign(t.Topic, t.Partitions)
			}
			g.Members = append(g.Members, member)
		}
		out[g.ID] = outcomeOf[DescribedGroup]{g,
			refusal("ShareGroupDescribe "+g.ID, "", -1, broker, r.ErrorCode, r.ErrorMessage)}
	}
	return out, nil
}

// describeMissing calls describe for the groups that were not found, because they may have another type, and replaces
// the outcomes of those that it finds.
func describeMissing(ctx context.Context, ids []string, to proto.Target, out map[string]outcomeOf[DescribedGroup],
	describe describer) error {
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return Code(out[id].err) != groupIDNotFound })
	if len(ids) == 0 {
		return nil
	}
	described, err := describe(ctx, ids, to)
	if errors.Is(err, proto.ErrUnsupported) {
		return nil
	}
	for id, o := range described { // any order: IDs are unique
		if code := Code(o.err); code != groupIDNotFound && code != errcode.UnsupportedVersion {
			out[id] = o
		}
	}
	return err
}
