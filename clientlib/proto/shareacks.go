package proto

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// AckType is a share consumer's acknowledgement of a record.
type AckType int8

// The types, with their values in the protocol.
const (
	ackGap     AckType = iota // the offset has no record
	AckAccept                 // the record was processed
	AckRelease                // deliver the record again
	AckReject                 // never deliver the record again
	AckRenew                  // extend the lock
)

// ack is an acknowledgement that the leader has not confirmed.
type ack struct {
	sequence uint64
	kind     AckType
}

func (a ack) exists() bool { return a.sequence != 0 }

// Acknowledge queues an acknowledgement for the next Want, Commit or Close. A renewal is sent at the
// next Tick. Only the first accept, release or reject of a delivery counts.
func (q *Share) Acknowledge(d *ShareDelivery, kind AckType) {
	if d.decided {
		return
	}
	switch d.decided = kind != AckRenew; {
	case d.state == LockLost:
		q.ackFailed(d, Error{Cause: ErrLockLost, Hint: d.reason})
	case kind == AckRenew && !d.renewable:
		q.ackFailed(d, Error{Cause: ErrUnsupported, Hint: "the leader does not renew this lock"})
	default:
		q.lastAck++
		if d.queued = (ack{cmp.Or(d.queued.sequence, q.lastAck), kind}); kind == AckRenew {
			q.due = q.lastAck
		}
	}
}

// Commit sends the queued acknowledgements, and returns the value to pass to Committed.
func (q *Share) Commit(c *Client, now int64) uint64 {
	commit := q.lastAck
	q.due, q.urgent = commit, commit
	c.run(now)
	return commit
}

// Committed reports whether every acknowledgement of a Commit has succeeded or is in AckFailures.
func (q *Share) Committed(commit uint64) bool {
	for _, s := range q.sessions {
		for _, d := range s.held {
			if d.queued.exists() && d.queued.sequence <= commit || d.sent.exists() && d.sent.sequence <= commit {
				return false
			}
		}
	}
	return true
}

type ackBatch = kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch

type partitionAcks struct {
	key     shareKey
	batches []ackBatch
}

// takeAcks marks either the queued renewals or the other acknowledgements as sent, and returns them in order. Renewals
// are sent in a separate request, because if the group has disabled renewals, the broker rejects all acknowledgements
// for the partition.
func (s *shareSession) takeAcks(renewals bool) (out []partitionAcks) {
	var list []*ShareDelivery
	for _, d := range s.held {
		if d.queued.exists() && (d.queued.kind == AckRenew) == renewals {
			d.sent, d.queued = d.queued, ack{}
			list = append(list, d)
		}
	}
	slices.SortFunc(list, func(a, b *ShareDelivery) int {
		if a.key != b.key {
			return a.key.compare(b.key)
		}
		return cmp.Compare(a.Offset, b.Offset)
	})
	for i, d := range list {
		if i == 0 || list[i-1].key != d.key {
			out = append(out, partitionAcks{key: d.key})
		}
		p := &out[len(out)-1]
		if n := len(p.batches); n > 0 && list[i-1].last+1 == d.Offset && list[i-1].sent.kind == d.sent.kind {
			p.batches[n-1].LastOffset = int64(d.last)
			continue
		}
		p.batches = append(p.batches, ackBatch{FirstOffset: int64(d.Offset), LastOffset: int64(d.last),
			AcknowledgeTypes: []int8{int8(d.sent.kind)}})
	}
	return out
}

// sendAcks sends the due acknowledgements that were not included in a fetch, and then closes the session if it is no
// longer needed. The closing request contains no acknowledgements, because it cannot be retried.
func (q *Share) sendAcks(c *Client, s *shareSession) {
	if s.link == 0 || !s.idle(c) {
		return
	}
	var oldest ack
	for _, d := range s.held {
		if d.queued.exists() && (!oldest.exists() || d.queued.sequence < oldest.sequence) {
			oldest = d.queued
		}
	}
	switch {
	case oldest.exists() && (oldest.sequence <= q.due || q.closing):
	case q.closing || !s.leads && len(s.held) == 0:
		s.epoch = finalEpoch
	default:
		return
	}
	req := kmsg.NewPtrShareAcknowledgeRequest()
	req.GroupID, req.MemberID, req.ShareSessionEpoch = &q.cfg.ID, &q.member.id, s.epoch
	req.IsRenewAck = oldest.kind == AckRenew
	for _, p := range s.takeAcks(req.IsRenewAck) {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].TopicID != p.key.id {
			req.Topics = append(req.Topics, kmsg.ShareAcknowledgeRequestTopic{TopicID: p.key.id})
		}
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions,
			kmsg.ShareAcknowledgeRequestTopicPartition{Partition: p.key.partition, AcknowledgementBatches: p.batches})
	}
	q.send(c, s, req, 0)
}

// ackResult is the leader's result for the acknowledgements of one partition.
type ackResult struct {
	code    int16
	message *string
}

func (q *Share) onAcknowledge(c *Client, s *shareSession, resp *kmsg.ShareAcknowledgeResponse) {
	if resp.ErrorCode != 0 {
		q.sessionFailed(c, s, q.error("ShareAcknowledge", s.at, resp.ErrorCode, resp.ErrorMessage))
		return
	}
	results := map[shareKey]ackResult{}
	for _, t := range resp.Topics {
		for _, r := range t.Partitions {
			results[shareKey{t.TopicID, r.Partition}] = ackResult{r.ErrorCode, r.ErrorMessage}
		}
	}
	q.settleAcks(c, s, results, int64(resp.AcquisitionLockTimeoutMillis)*millisecond)
	q.completed(c, s)
}

// settleAcks applies a response to the acknowledgements of its request.
func (q *Share) settleAcks(c *Client, s *shareSession, results map[shareKey]ackResult, lock int64) {
	for _, d := range s.held {
		if !d.sent.exists() {
			continue
		}
		switch result, ok := results[d.key]; {
		case !ok:
			q.lose(d, "the leader's response has no result for the partition")
		case result.code != 0:
			q.ackRejected(c, s, d, q.error("ShareAcknowledge", s.at, result.code, result.message))
		case d.sent.kind == AckRenew:
			d.lockFor(c.now, lock)
		default:
			d.state = LockAcknowledged
		}
		d.sent = ack{}
	}
}

func (q *Share) ackRejected(c *Client, s *shareSession, d *ShareDelivery, cause *Error) {
	kind := d.sent.kind
	switch cause.Code {
	case errcode.NotLeaderOrFollower, errcode.FencedLeaderEpoch, errcode.FencedStateEpoch,
		errcode.UnknownTopicOrPartition, errcode.UnknownTopicID:
		cause.Cause, c.meta.stale = ErrLockLost, true
	case errcode.InvalidRecordState:
		cause.Cause = ErrLockLost
	}
	if cause.Cause == nil && Retriable(cause.Code) { // the leader could not store the change and kept the lock
		if !d.queued.exists() {
			d.queued = d.sent
		}
		if c.now >= s.retryAt {
			s.backOff(c, cause)
		}
		return
	}
	cause.Hint, d.sent = "the group may receive the record again", ack{}
	q.ackFailed(d, *cause)
	if kind == AckRenew && !Retriable(cause.Code) {
		d.renewable = false // the lock may still be valid until its deadline
		return
	}
	q.lose(d, "the leader returned "+codeName(cause.Code))
}
