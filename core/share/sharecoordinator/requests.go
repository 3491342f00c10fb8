package sharecoordinator

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/request"
)

// Request serves the share group state APIs (keys 83 to 87). The response is sent when the group's writes are
// committed.
func (s *Shard) Request(in *coordinator.In, r *coordinator.Request, out *coordinator.Out) {
	if request.Oversized(r.Body) {
		refusal := request.CoordinatorError(r.Body, errcode.InvalidRequest)
		out.Replies = append(out.Replies, coordinator.Reply{Token: r.Token, Scope: coordinator.NoWait, Body: refusal})
		return
	}
	resp := request.CoordinatorError(r.Body, errcode.None) // lists the request's partitions in the same order
	switch q := r.Body.(type) {
	case *kmsg.WriteShareGroupStateRequest:
		in.Whose = q.GroupID
		s.onWrite(in, q, resp.(*kmsg.WriteShareGroupStateResponse), out)
	case *kmsg.ReadShareGroupStateRequest:
		in.Whose = q.GroupID
		s.onRead(in, q, resp.(*kmsg.ReadShareGroupStateResponse), out)
	case *kmsg.ReadShareGroupStateSummaryRequest:
		in.Whose = q.GroupID
		s.onSummary(in, q, resp.(*kmsg.ReadShareGroupStateSummaryResponse))
	case *kmsg.InitializeShareGroupStateRequest:
		in.Whose = q.GroupID
		s.onInitialize(in, q, resp.(*kmsg.InitializeShareGroupStateResponse), out)
	case *kmsg.DeleteShareGroupStateRequest:
		in.Whose = q.GroupID
		s.onDelete(in, q, resp.(*kmsg.DeleteShareGroupStateResponse), out)
	default:
		panic("invariant: the share coordinator received an unexpected request: " + kmsg.NameForKey(r.Body.Key()))
	}
	scope := coordinator.ScopeOf(in.Whose)
	out.Replies = append(out.Replies, coordinator.Reply{Token: r.Token, Scope: scope, Body: resp})
}

func (s *Shard) onWrite(in *coordinator.In, q *kmsg.WriteShareGroupStateRequest,
	resp *kmsg.WriteShareGroupStateResponse, out *coordinator.Out) {
	for i, t := range q.Topics {
		for j, p := range t.Partitions {
			w := State{StateEpoch: p.StateEpoch, LeaderEpoch: p.LeaderEpoch, Start: p.StartOffset,
				Completed: p.DeliveryCompleteCount, Batches: make([]Batch, len(p.StateBatches))}
			w.Fence = coordinator.FenceOf(&p.UnknownTags)
			for n, b := range p.StateBatches {
				w.Batches[n] = Batch{b.FirstOffset, b.LastOffset, b.DeliveryState, b.DeliveryCount}
			}
			a := &resp.Topics[i].Partitions[j]
			a.ErrorCode, a.ErrorMessage = s.write(in, Key{q.GroupID, t.TopicID, p.Partition}, &w, out).fields()
		}
	}
}

func (s *Shard) onRead(in *coordinator.In, q *kmsg.ReadShareGroupStateRequest, resp *kmsg.ReadShareGroupStateResponse,
	out *coordinator.Out) {
	seen := map[Key]bool{}
	for i, t := range q.Topics {
		for j, p := range t.Partitions {
			a, k := &resp.Topics[i].Partitions[j], Key{q.GroupID, t.TopicID, p.Partition}
			if seen[k] { // otherwise a small request could copy a large state many times
				a.ErrorCode = int16(errcode.CoordinatorLoadInProgress)
				continue
			}
			state, r := s.read(in, k, p.LeaderEpoch, out)
			seen[k] = len(state.Batches) > 0
			a.ErrorCode, a.ErrorMessage = r.fields()
			a.StateEpoch, a.StartOffset = state.StateEpoch, state.Start
			if _, wanted := api.Tagged(&p.UnknownTags, api.TagFence); wanted && !state.Fence.IsZero() {
				state.Fence.Attach(&a.UnknownTags)
			}
			for _, b := range state.Batches {
				a.StateBatches = append(a.StateBatches, kmsg.ReadShareGroupStateResponseTopicPartitionStateBatch{
					FirstOffset: b.First, LastOffset: b.Last, DeliveryState: b.State, DeliveryCount: b.Count})
			}
		}
	}
}

func (s *Shard) onSummary(in *coordinator.In, q *kmsg.ReadShareGroupStateSummaryRequest,
	resp *kmsg.ReadShareGroupStateSummaryResponse) {
	for i, t := range q.Topics {
		for j, p := range t.Partitions {
			a, k := &resp.Topics[i].Partitions[j], Key{q.GroupID, t.TopicID, p.Partition}
			if a.ErrorCode, a.ErrorMessage = checkPartition(in, k).fields(); a.ErrorCode != 0 {
				continue
			}
			a.StartOffset = Unset
			if e := s.entries[k]; e != nil {
				a.StateEpoch, a.LeaderEpoch = e.StateEpoch, e.LeaderEpoch
				a.StartOffset, a.DeliveryCompleteCount = e.Start, e.Completed
			}
		}
	}
}

func (s *Shard) onInitialize(in *coordinator.In, q *kmsg.InitializeShareGroupStateRequest,
	resp *kmsg.InitializeShareGroupStateResponse, out *coordinator.Out) {
	fence := coordinator.FenceOf(&q.UnknownTags)
	for i, t := range q.Topics {
		for j, p := range t.Partitions {
			a, k := &resp.Topics[i].Partitions[j], Key{q.GroupID, t.TopicID, p.Partition}
			a.ErrorCode, a.ErrorMessage = s.initialize(in, k, p.StateEpoch, max(p.StartOffset, Unset), fence,
				out).fields()
		}
	}
}

func (s *Shard) onDelete(in *coordinator.In, q *kmsg.DeleteShareGroupStateRequest,
	resp *kmsg.DeleteShareGroupStateResponse, out *coordinator.Out) {
	fence := coordinator.FenceOf(&q.UnknownTags)
	for i, t := range q.Topics {
		for j, p := range t.Partitions {
			a := &resp.Topics[i].Partitions[j]
			a.ErrorCode, a.ErrorMessage = s.delete(in, Key{q.GroupID, t.TopicID, p.Partition}, fence, out).fields()
		}
	}
}
