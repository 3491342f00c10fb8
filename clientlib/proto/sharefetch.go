package proto

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/record"
)

const (
	// shareShortWait limits the wait of a fetch that delays other work, such as the session's next acknowledgement or a
	// fetch from another leader. It is also the interval at which a busy member polls leaders that had no records.
	shareShortWait = 50 * millisecond
	// shareOverdue is how long an unresponsive leader can prevent the member from fetching from other leaders.
	shareOverdue = second
)

// fetch divides the number of records that the application has requested among the leaders, so that the member never
// locks more records than that. While one leader has a backlog, fetches from other leaders do not wait for records,
// because a waiting fetch keeps its part of that number reserved.
func (q *Share) fetch(c *Client) {
	if q.want == 0 || len(q.ready) > 0 {
		return
	}
	free, leaders, busy := q.want, 0, false
	var next []*shareSession
	for _, s := range q.sessions {
		fetching := s.reserved > 0 && c.now < s.overdueAt
		if fetching {
			free -= s.reserved
		}
		if len(s.fetchable) == 0 {
			continue
		}
		leaders++
		able := c.reach(s.at) && s.idle(c) && q.acksFitFetch(s)
		if able {
			next = append(next, s)
		}
		busy = busy || s.backlog && (able || fetching)
	}
	next = slices.DeleteFunc(next, func(s *shareSession) bool {
		return busy && !s.backlog && c.now < s.fetchedAt+shareShortWait
	})
	slices.SortStableFunc(next, func(a, b *shareSession) int { return cmp.Compare(a.lastFetch, b.lastFetch) })
	for i := 0; i < len(next) && free > 0; i++ {
		s, records, wait := next[i], max(1, free/(len(next)-i)), q.cfg.MaxWait
		if !busy {
			records = min(records, max(1, q.want/leaders))
		}
		switch {
		case busy && leaders > 1:
			wait = 0
		case q.want < leaders || q.inProgress():
			wait = min(wait, shareShortWait)
		}
		q.sendFetch(c, s, records, wait)
		free -= records
	}
}

// inProgress reports whether the application is still working on a record.
func (q *Share) inProgress() bool {
	return slices.ContainsFunc(q.sessions, func(s *shareSession) bool {
		return slices.ContainsFunc(s.held, func(d *ShareDelivery) bool { return !d.decided })
	})
}

// acksFitFetch reports whether a fetch can carry all of the session's queued acknowledgements.
func (q *Share) acksFitFetch(s *shareSession) bool {
	return !slices.ContainsFunc(s.held, func(d *ShareDelivery) bool {
		return d.queued.exists() && (d.queued.kind == AckRenew || d.queued.sequence <= q.urgent ||
			findSharePartition(s.fetchable, d.key) == nil)
	})
}

func (q *Share) sendFetch(c *Client, s *shareSession, records int, wait int64) {
	req := kmsg.NewPtrShareFetchRequest()
	req.GroupID, req.MemberID, req.ShareSessionEpoch = &q.cfg.ID, &q.member.id, s.epoch
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes = int32(wait/millisecond), 1, q.cfg.MaxBytes
	req.MaxRecords, req.BatchSize = int32(records), int32(records)
	if q.strict {
		req.ShareAcquireMode = 1
	}
	acks := s.takeAcks(false)
	for _, p := range s.fetchable {
		entry := kmsg.NewShareFetchRequestTopicPartition()
		entry.Partition = p.partition
		if len(acks) > 0 && acks[0].key == p.shareKey {
			for _, b := range acks[0].batches {
				entry.AcknowledgementBatches = append(entry.AcknowledgementBatches,
					kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch(b))
			}
			acks = acks[1:]
		} else if findSharePartition(s.added, p.shareKey) != nil {
			continue
		}
		if n := len(req.Topics); n == 0 || req.Topics[n-1].TopicID != p.id {
			req.Topics = append(req.Topics, kmsg.ShareFetchRequestTopic{TopicID: p.id})
		}
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, entry)
	}
	for _, p := range s.added {
		if findSharePartition(s.fetchable, p.shareKey) == nil {
			req.ForgottenTopicsData = append(req.ForgottenTopicsData,
				kmsg.ShareFetchRequestForgottenTopicsData{TopicID: p.id, Partitions: []int32{p.partition}})
		}
	}
	s.added = append(s.added[:0], s.fetchable...)
	s.reserved, s.fetchedAt, s.overdueAt = records, c.now, c.now+wait+shareOverdue
	q.send(c, s, req, wait)
	s.lastFetch = q.lastRequest
}

func (q *Share) onFetch(c *Client, s *shareSession, resp *kmsg.ShareFetchResponse) {
	if resp.ErrorCode != 0 {
		q.sessionFailed(c, s, q.error("ShareFetch", s.at, resp.ErrorCode, resp.ErrorMessage))
		return
	}
	for _, b := range resp.NodeEndpoints {
		c.meta.name(b.NodeID, b.Host, b.Port, b.Rack)
	}
	results := map[shareKey]ackResult{}
	for _, t := range resp.Topics {
		for _, r := range t.Partitions {
			results[shareKey{t.TopicID, r.Partition}] = ackResult{r.AcknowledgeErrorCode, r.AcknowledgeErrorMessage}
		}
	}
	lock := int64(resp.AcquisitionLockTimeoutMillis) * millisecond
	q.settleAcks(c, s, results, lock)
	s.backlog = false
	for _, p := range s.added {
		p.why = nil
	}
	for _, t := range resp.Topics {
		for i := range t.Partitions {
			r := &t.Partitions[i]
			switch p := findSharePartition(s.added, shareKey{t.TopicID, r.Partition}); {
			case p == nil:
			case r.ErrorCode != 0:
				q.partitionFailed(c, s, p, r)
			case len(r.AcquiredRecords) > 0:
				p.failures, p.receivedAt, s.backlog = 0, c.now, true
				q.acquired(c, s, p, r, lock)
			}
		}
	}
	q.completed(c, s)
}

func (q *Share) partitionFailed(c *Client, s *shareSession, p *sharePartition,
	r *kmsg.ShareFetchResponseTopicPartition) {
	cause := q.error("ShareFetch", s.at, r.ErrorCode, r.ErrorMessage)
	cause.Op, cause.Topic, cause.Partition = api.ShareFetch.String(), p.topic, p.partition
	moved := cause.Code == errcode.NotLeaderOrFollower || cause.Code == errcode.FencedLeaderEpoch
	if l := r.CurrentLeader; moved && c.meta.hint(p.topic, p.partition,
		leader{l.LeaderID, record.Epoch(l.LeaderEpoch)}) {
		return
	}
	p.backOff(c, cause)
	c.meta.stale = true
	transient := Retriable(cause.Code) || cause.Code == errcode.UnknownServerError ||
		cause.Code == errcode.FencedStateEpoch
	if !transient || cause.Code == errcode.CorruptMessage {
		q.fail(cause)
	}
}
