package clientlib

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// ShareOffset is a share group's progress in one partition.
type ShareOffset struct {
	TopicPartition
	StartOffset int64 // all lower offsets are finished; -1 if the group has not fetched the partition
	LeaderEpoch int32
	Lag         int64 // the number of unfinished offsets; -1 if unknown
}

// ShareOffsets returns a share group's progress in the given partitions, or in all of its partitions,
// sorted by topic and partition. If some partitions fail, it returns the others with the error.
func (a *Admin) ShareOffsets(ctx context.Context, id string, of ...TopicPartition) ([]ShareOffset, error) {
	var topics []kmsg.DescribeShareGroupOffsetsRequestGroupTopic
	for _, tp := range slices.SortedFunc(slices.Values(of), TopicPartition.compare) {
		if n := len(topics); n == 0 || topics[n-1].Topic != tp.Topic {
			topics = append(topics, kmsg.DescribeShareGroupOffsetsRequestGroupTopic{Topic: tp.Topic})
		}
		t := &topics[len(topics)-1]
		t.Partitions = append(t.Partitions, tp.Partition)
	}
	o := a.shareOffsets(ctx, []string{id}, topics)[id]
	return o.value, o.err
}

// OffsetsOfShareGroups is ShareOffsets for many groups. A group whose offsets cannot be fetched
// completely is missing from the map, and its error is joined into the returned error.
func (a *Admin) OffsetsOfShareGroups(ctx context.Context, ids ...string) (map[string][]ShareOffset, error) {
	return byKey(ids, a.shareOffsets(ctx, ids, nil))
}

func (a *Admin) shareOffsets(ctx context.Context, ids []string,
	topics []kmsg.DescribeShareGroupOffsetsRequestGroupTopic) map[string]outcomeOf[[]ShareOffset] {
	return perCoordinator(ctx, a, proto.GroupCoordinator, ids,
		func(ids []string, to proto.Target) (map[string]outcomeOf[[]ShareOffset], error) {
			req := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
			for _, id := range ids {
				req.Groups = append(req.Groups, kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: id, Topics: topics})
			}
			resp, broker, err := askOnce[*kmsg.DescribeShareGroupOffsetsResponse](ctx, a, req, to)
			if err != nil {
				return nil, err
			}
			out := map[string]outcomeOf[[]ShareOffset]{}
			for i := range resp.Groups {
				out[resp.Groups[i].GroupID] = readShareOffsets(&resp.Groups[i], broker)
			}
			return out, nil
		})
}

func readShareOffsets(g *kmsg.DescribeShareGroupOffsetsResponseGroup, broker string) (out outcomeOf[[]ShareOffset]) {
	op := "DescribeShareGroupOffsets " + g.GroupID
	failed := []error{refusal(op, "", -1, broker, g.ErrorCode, g.ErrorMessage)}
	for _, t := range g.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 {
				failed = append(failed, refusal(op, t.Topic, p.Partition, broker, p.ErrorCode, p.ErrorMessage))
				continue
			}
			out.value = append(out.value,
				ShareOffset{TopicPartition{t.Topic, p.Partition}, p.StartOffset, p.LeaderEpoch, p.Lag})
		}
	}
	slices.SortFunc(out.value, compareShareOffsets)
	out.err = errors.Join(failed...)
	return out
}

func compareShareOffsets(a, b ShareOffset) int { return a.compare(b.TopicPartition) }

// AlterShareOffsets sets the start offsets of a share group, and discards the acknowledgements and
// delivery counts of those partitions. The group must have no members. LeaderEpoch and Lag are ignored.
func (a *Admin) AlterShareOffsets(ctx context.Context, id string, to ...ShareOffset) error {
	req := kmsg.NewPtrAlterShareGroupOffsetsRequest()
	req.GroupID = id
	for _, o := range slices.SortedFunc(slices.Values(to), compareShareOffsets) {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != o.Topic {
			req.Topics = append(req.Topics, kmsg.AlterShareGroupOffsetsRequestTopic{Topic: o.Topic})
		}
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions,
			kmsg.AlterShareGroupOffsetsRequestTopicPartition{Partition: o.Partition, StartOffset: o.StartOffset})
	}
	op := "AlterShareGroupOffsets " + id
	return changeShareOffsets(ctx, a, id, req, func(r *kmsg.AlterShareGroupOffsetsResponse, broker string) error {
		if r.ErrorCode != 0 {
			return refusal(op, "", -1, broker, r.ErrorCode, r.ErrorMessage)
		}
		var failed []error
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				failed = append(failed, refusal(op, t.Topic, p.Partition, broker, p.ErrorCode, p.ErrorMessage))
			}
		}
		return errors.Join(failed...)
	})
}

// DeleteShareOffsets deletes a share group's state for whole topics. The group must have no members.
func (a *Admin) DeleteShareOffsets(ctx context.Context, id string, topics ...string) error {
	req := kmsg.NewPtrDeleteShareGroupOffsetsRequest()
	req.GroupID = id
	for _, topic := range topics {
		req.Topics = append(req.Topics, kmsg.DeleteShareGroupOffsetsRequestTopic{Topic: topic})
	}
	op := "DeleteShareGroupOffsets " + id
	return changeShareOffsets(ctx, a, id, req, func(r *kmsg.DeleteShareGroupOffsetsResponse, broker string) error {
		failed := []error{refusal(op, "", -1, broker, r.ErrorCode, r.ErrorMessage)}
		for _, t := range r.Topics {
			failed = append(failed, refusal(op, t.Topic, -1, broker, t.ErrorCode, t.ErrorMessage))
		}
		return errors.Join(failed...)
	})
}

// changeShareOffsets sends a request until neither the group coordinator nor a share coordinator is
// loading or moving, and returns the errors of the response.
func changeShareOffsets[R kmsg.Response](ctx context.Context, a *Admin, id string, req kmsg.Request,
	errorsOf func(resp R, broker string) error) error {
	resp, broker, err := ask(ctx, a, req, proto.Coordinator(proto.GroupCoordinator, id),
		func(r R) errcode.Code { return retriableCoordinatorError(int16(Code(errorsOf(r, "")))) })
	if err != nil {
		return err
	}
	return errorsOf(resp, broker)
}
