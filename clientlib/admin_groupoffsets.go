package clientlib

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// GroupOffsets returns the committed offsets of a group, sorted by topic and partition. A requested partition without a
// committed offset has Offset -1. If no partitions are given, it returns all committed offsets.
func (a *Admin) GroupOffsets(ctx context.Context, id string, of ...TopicPartition) ([]CommitOffset, error) {
	list, err := a.c.committed(ctx, id, of, false)
	slices.SortFunc(list, func(a, b CommitOffset) int { return a.compare(b.TopicPartition) })
	return list, err
}

// OffsetsOfGroups returns the committed offsets of many groups by group ID, each sorted by topic and
// partition. A group whose offsets cannot be fetched completely is missing from the map, and its error
// is joined into the returned error.
func (a *Admin) OffsetsOfGroups(ctx context.Context, ids ...string) (map[string][]CommitOffset, error) {
	fetched := perCoordinator(ctx, a, proto.GroupCoordinator, ids,
		func(ids []string, to proto.Target) (map[string]outcomeOf[[]CommitOffset], error) {
			req := proto.CommittedRequest(ids[0], nil, false)
			for _, id := range ids[1:] {
				g := kmsg.NewOffsetFetchRequestGroup()
				g.Group = id
				req.Groups = append(req.Groups, g)
			}
			resp, broker, err := do[*kmsg.OffsetFetchResponse](ctx, a,
				Operation{Request: req, Target: to, MaxVersion: maxVersionWithTopicNames, OneTry: true})
			if err != nil {
				return nil, err
			}
			out := map[string]outcomeOf[[]CommitOffset]{}
			if len(resp.Groups) == 0 { // before version 8
				out[ids[0]] = groupOffsets(ids[0], broker, resp)
			}
			for i, g := range resp.Groups {
				out[g.Group] = groupOffsets(g.Group, broker, &kmsg.OffsetFetchResponse{Groups: resp.Groups[i : i+1]})
			}
			return out, nil
		})
	return byKey(ids, fetched)
}

// groupOffsets reads an OffsetFetch response that contains one group.
func groupOffsets(id, broker string, resp *kmsg.OffsetFetchResponse) (out outcomeOf[[]CommitOffset]) {
	list, code := proto.Committed(resp)
	failed := []error{refusal("OffsetFetch "+id, "", -1, broker, int16(code), nil)}
	for _, o := range list {
		if o.Code != errcode.None {
			failed = append(failed, refusal("OffsetFetch "+id, o.Topic, o.Partition, broker, int16(o.Code), nil))
		}
		out.value = append(out.value, commitOffset(o.GroupOffset))
	}
	slices.SortFunc(out.value, func(a, b CommitOffset) int { return a.compare(b.TopicPartition) })
	out.err = errors.Join(failed...)
	return out
}

// AlterGroupOffsets sets the committed offsets of a group. The group must have no members, and is created if it does
// not exist. If some partitions fail, the offsets of the others are still set.
func (a *Admin) AlterGroupOffsets(ctx context.Context, id string, to ...CommitOffset) error {
	var offsets []proto.GroupOffset
	for _, o := range to {
		offsets = append(offsets, o.proto())
	}
	resp, broker, err := do[*kmsg.OffsetCommitResponse](ctx, a, Operation{Request: proto.CommitRequest(id, offsets),
		MaxVersion: maxVersionWithTopicNames, Target: proto.Coordinator(proto.GroupCoordinator, id),
		Refused: func(r kmsg.Response) errcode.Code {
			for _, t := range r.(*kmsg.OffsetCommitResponse).Topics {
				for _, p := range t.Partitions {
					if code := retriableCoordinatorError(p.ErrorCode); code != errcode.None {
						return code
					}
				}
			}
			return errcode.None
		}})
	if err != nil {
		return err
	}
	var failed []error
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			failed = append(failed, refusal("OffsetCommit "+id, t.Topic, p.Partition, broker, p.ErrorCode, nil))
		}
	}
	return errors.Join(failed...)
}

// DeleteGroupOffsets deletes a group's committed offsets for the given partitions. No member may be subscribed to their
// topics.
func (a *Admin) DeleteGroupOffsets(ctx context.Context, id string, of ...TopicPartition) error {
	req := kmsg.NewPtrOffsetDeleteRequest()
	req.Group = id
	sorted := slices.Clone(of)
	slices.SortFunc(sorted, TopicPartition.compare)
	for _, tp := range sorted {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != tp.Topic {
			t := kmsg.NewOffsetDeleteRequestTopic()
			t.Topic = tp.Topic
			req.Topics = append(req.Topics, t)
		}
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, kmsg.OffsetDeleteRequestTopicPartition{Partition: tp.Partition})
	}
	resp, broker, err := askCoordinator(ctx, a, id, req,
		func(r *kmsg.OffsetDeleteResponse) int16 { return r.ErrorCode })
	if err == nil {
		err = refusal("OffsetDelete "+id, "", -1, broker, resp.ErrorCode, nil)
	}
	if err != nil {
		return err
	}
	var failed []error
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			failed = append(failed, refusal("OffsetDelete "+id, t.Topic, p.Partition, broker, p.ErrorCode, nil))
		}
	}
	return errors.Join(failed...)
}
