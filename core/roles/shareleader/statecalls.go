package shareleader

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

const (
	// maxWrittenBatches is the number of state batches, of 20 bytes each, after which no more partitions are added to a
	// write request.
	maxWrittenBatches = 20_000
	// maxReads limits the partitions of a read request, which normally keeps the response below the limit of 4 MiB. A
	// read that has failed before is always the last one in its request.
	maxReads = 16
)

func (h *Host) stateCallOptions() *env.Bundled[*queue] {
	return &env.Bundled[*queue]{Kind: env.CallSharePartitions, Lane: contract.LaneShare, Pack: h.packStateCall,
		Done: h.stateCallDone, Recipient: h.coordinatorOf, Together: canShareRequest}
}

// OnStateAnswered handles a share coordinator's response. The response is nil if the request failed.
func (h *Host) OnStateAnswered(bundle uint64, resp kmsg.Response) {
	env.EndBundle(h.Env, &h.stateCalls, h.stateCallOptions(), bundle, resp)
}

func (h *Host) coordinatorOf(q *queue) (record.NodeID, bool) {
	t, ok := h.Committed.Topic(config.ShareStateTopic)
	if !ok || len(t.Partitions) == 0 || q.dropped {
		return record.NoNode, false
	}
	if s := &q.store; s.partitionCount != len(t.Partitions) {
		key := coordinator.ShareKey(q.group.name, q.id.Topic, q.id.Partition)
		s.partitionCount, s.partition = len(t.Partitions), coordinator.PartitionFor(key, int32(len(t.Partitions)))
	}
	return h.ReachableLeader(config.ShareStateTopic, q.store.partition)
}

// canShareRequest reports whether two queues can be included in one request. A dropped queue gets its own request,
// because the queue that replaces it has the same key.
func canShareRequest(a, b *queue) bool {
	return a == b || a.group == b.group && a.store.reading == b.store.reading && !a.dropped && !b.dropped
}

// packStateCall builds one request for the first queue and for the queues that can share a request with it. It moves
// those queues to the front of the slice, and returns their number.
func (h *Host) packStateCall(queues []*queue) (kmsg.Request, int) {
	first, n, batches := queues[0], 0, 0
	for i, q := range queues {
		if !canShareRequest(first, q) {
			continue
		}
		copy(queues[n+1:i+1], queues[n:i])
		queues[n] = q
		if n++; !q.store.reading {
			batches += len(q.beginWrite().Batches)
		}
		if batches >= h.Config.Limits.Of(maxWrittenBatches) ||
			q.store.reading && (n == h.Config.Limits.Of(maxReads) || q.store.retry.pause > 0) {
			break
		}
	}
	slices.SortFunc(queues[:n], func(a, b *queue) int { return a.id.Compare(b.id) })
	if first.store.reading {
		return readRequest(queues[:n]), n
	}
	return writeRequest(queues[:n]), n
}

func readRequest(queues []*queue) kmsg.Request {
	req := &kmsg.ReadShareGroupStateRequest{GroupID: queues[0].group.name}
	for i, q := range queues {
		if i == 0 || q.id.Topic != queues[i-1].id.Topic {
			req.Topics = append(req.Topics, kmsg.ReadShareGroupStateRequestTopic{TopicID: q.id.Topic})
		}
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions,
			kmsg.ReadShareGroupStateRequestTopicPartition{Partition: q.id.Partition, LeaderEpoch: int32(q.epoch)})
		t.Partitions[len(t.Partitions)-1].UnknownTags.Set(api.TagFence, nil) // requests the state's fence
	}
	return req
}

func writeRequest(queues []*queue) kmsg.Request {
	req := &kmsg.WriteShareGroupStateRequest{Version: 1, GroupID: queues[0].group.name}
	for i, q := range queues {
		if i == 0 || q.id.Topic != queues[i-1].id.Topic {
			req.Topics = append(req.Topics, kmsg.WriteShareGroupStateRequestTopic{TopicID: q.id.Topic})
		}
		w := q.store.write
		batches := make([]kmsg.WriteShareGroupStateRequestTopicPartitionStateBatch, len(w.Batches))
		for j, b := range w.Batches {
			batches[j].FirstOffset, batches[j].LastOffset = int64(b.First), int64(b.Next-1)
			batches[j].DeliveryState, batches[j].DeliveryCount = int8(b.State), b.Count
		}
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, kmsg.WriteShareGroupStateRequestTopicPartition{Partition: q.id.Partition,
			StateEpoch: q.store.stateEpoch, LeaderEpoch: int32(q.epoch), StartOffset: int64(w.Start),
			DeliveryCompleteCount: int32(min(w.Completed, math.MaxInt32)), StateBatches: batches})
		if !q.store.fence.IsZero() {
			q.store.fence.Attach(&t.Partitions[len(t.Partitions)-1].UnknownTags)
		}
		q.store.uncertainAttempts++
	}
	return req
}

func (h *Host) stateCallDone(queues []*queue, resp kmsg.Response) {
	for _, q := range queues {
		h.isolatePanics(q.group, func() {
			if q.store.callPending = false; !h.checkLeadership(q) {
				return
			}
			if h.configure(q.group); q.store.reading {
				code, state := readResult(resp, q.id)
				h.onRead(q, code, state)
				return
			}
			q.beginWrite() // the request may have ended before it was sent
			h.onWritten(q, writeResult(resp, q.id))
		})
	}
}

func readResult(resp kmsg.Response, id stream.ID) (errcode.Code, *kmsg.ReadShareGroupStateResponseTopicPartition) {
	if r, ok := resp.(*kmsg.ReadShareGroupStateResponse); ok {
		for _, t := range r.Topics {
			for i := range t.Partitions {
				if p := &t.Partitions[i]; p.Partition == id.Partition && t.TopicID == id.Topic {
					return errcode.Code(p.ErrorCode), p
				}
			}
		}
	}
	return errcode.NetworkException, nil
}

func writeResult(resp kmsg.Response, id stream.ID) errcode.Code {
	if r, ok := resp.(*kmsg.WriteShareGroupStateResponse); ok {
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				if p.Partition == id.Partition && t.TopicID == id.Topic {
					return errcode.Code(p.ErrorCode)
				}
			}
		}
	}
	return errcode.NetworkException
}
