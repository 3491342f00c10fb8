package shareleader

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/share"
	"odradek/core/stream"
)

// partitionAcks holds a request's acknowledgements for one partition. The field unstored is true while they wait for a
// write to the share coordinator.
type partitionAcks struct {
	id       stream.ID
	acks     []share.Ack
	err      share.Error
	unstored bool
}

// pendingAck identifies an element of request.acks that is waiting for a write.
type pendingAck struct {
	request *request
	index   int
}

// add parses an acknowledgement batch. It adds the number of new ranges to total, which counts the ranges of the whole
// request.
func (p *partitionAcks) add(first, last int64, types []int8, mayRenew bool, total *int) {
	before, ok := len(p.acks), false
	if *total < share.MaxAcks {
		p.acks, ok = share.AppendAcks(p.acks, first, last, types, mayRenew)
	}
	if *total += len(p.acks) - before; !ok || *total > share.MaxAcks {
		p.err.Code = errcode.InvalidRequest
	}
}

func acksOfFetch(body *kmsg.ShareFetchRequest) (all []partitionAcks) {
	total := 0
	for _, t := range body.Topics {
		for _, p := range t.Partitions {
			acks := partitionAcks{id: stream.ID{Topic: t.TopicID, Partition: p.Partition}}
			for _, b := range p.AcknowledgementBatches {
				acks.add(b.FirstOffset, b.LastOffset, b.AcknowledgeTypes, body.IsRenewAck, &total)
			}
			all = append(all, acks)
		}
	}
	return all
}

func acksOfAcknowledge(body *kmsg.ShareAcknowledgeRequest) (all []partitionAcks) {
	total := 0
	for _, t := range body.Topics {
		for _, p := range t.Partitions {
			acks := partitionAcks{id: stream.ID{Topic: t.TopicID, Partition: p.Partition}}
			for _, b := range p.AcknowledgementBatches {
				acks.add(b.FirstOffset, b.LastOffset, b.AcknowledgeTypes, body.IsRenewAck, &total)
			}
			all = append(all, acks)
		}
	}
	return all
}

// mergeByPartition sorts acknowledgements by partition and leaves one entry for each partition. The response has one
// result per partition, so two entries that both acknowledge records of one partition are invalid.
func mergeByPartition(all []partitionAcks) []partitionAcks {
	slices.SortStableFunc(all, func(a, b partitionAcks) int { return a.id.Compare(b.id) })
	out := all[:0]
	for _, p := range all {
		switch last := len(out) - 1; {
		case last < 0 || out[last].id != p.id:
			out = append(out, p)
		case out[last].empty():
			out[last] = p
		case !p.empty():
			out[last].err.Code = errcode.InvalidRequest
		}
	}
	return out
}

func (p *partitionAcks) empty() bool { return len(p.acks) == 0 && p.err.Code == errcode.None }

// acknowledge applies a request's acknowledgements, and makes the request wait for their writes.
func (h *Host) acknowledge(r *request, all []partitionAcks) {
	h.stats.Acknowledgements++
	r.acks = mergeByPartition(all)
	applied := false
	for i := range r.acks {
		p := &r.acks[i]
		q, _, code := h.lookUp(r, p.id)
		switch {
		case p.err.Code != errcode.None && code != errcode.UnknownTopicID:
		case len(p.acks) == 0 && (code == errcode.None || code == errcode.NotLeaderOrFollower):
		case code != errcode.None:
			p.err.Code = code
		case q == nil || q.records == nil: // Kafka returns this error for a share partition that is not loaded
			p.err = share.Error{Code: errcode.UnknownTopicOrPartition,
				Message: "This server does not host this topic-partition."}
		default:
			applied = true
			h.applyAcks(q, pendingAck{r, i})
		}
	}
	if !applied { // in this case, Kafka lists only the partitions with errors
		r.acks = slices.DeleteFunc(r.acks, func(p partitionAcks) bool { return p.empty() })
	}
	if r.unstored > 0 {
		h.After(r.timer(), ackTimeoutMs)
	}
}

func (h *Host) applyAcks(q *queue, a pendingAck) {
	r, p := a.request, &a.request.acks[a.index]
	h.expire(q)
	p.unstored, p.err = q.records.Acknowledge(r.member, p.acks, &q.group.rules, h.now())
	for i := range p.acks { // offsets below the start were ignored, and do not count in metrics
		p.acks[i].First = min(max(p.acks[i].First, q.records.Start()), p.acks[i].Next)
	}
	if p.unstored {
		r.unstored++
		q.store.waiting = append(q.store.waiting, a)
	}
	h.advance(q)
}

// completeAcks sets the result of the acknowledgements whose write has ended, and empties the list.
func (h *Host) completeAcks(list *[]pendingAck, code errcode.Code) {
	for _, a := range *list {
		h.completeAck(a, code)
	}
	clear(*list)
	*list = (*list)[:0]
}

func (h *Host) completeAck(a pendingAck, code errcode.Code) {
	r, p := a.request, &a.request.acks[a.index]
	if !p.unstored {
		return
	}
	p.unstored, p.err.Code = false, code
	if r.unstored--; r.unstored == 0 {
		h.ready = append(h.ready, r)
	}
}
