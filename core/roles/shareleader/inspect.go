package shareleader

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/share"
)

// Stats holds the broker's share group gauges, and its counters since startup.
type Stats struct {
	Sessions, SessionPartitions int
	SessionEvictions            int64 // the number of sessions that ended because their connection closed

	Fetches, FailedFetches, ExpiredFetches   int64
	Acknowledgements, FailedAcknowledgements int64 // the number of requests that contain acknowledgements
	Acknowledged                             [share.AckTypes]int64
	Archived                                 [share.Causes]int64
	LockTimeouts                             int64

	Loads, LoadTime      int64 // the time is in nanoseconds
	Writes, FailedWrites int64

	LetterRequests, FailedLetterRequests         int64
	LettersWritten, LettersUncopied, LettersLost int64
}

func (s *Stats) count(acks []partitionAcks, results []fetched) {
	failed := false
	for i := range acks {
		if acks[i].err.Code != errcode.None {
			failed = true
			continue
		}
		for _, a := range acks[i].acks {
			s.Acknowledged[a.Type] += a.Len()
		}
	}
	if failed {
		s.FailedAcknowledgements++
	}
	if slices.ContainsFunc(results, func(f fetched) bool { return f.code != errcode.None }) {
		s.FailedFetches++
	}
}

// Stats returns the broker's share group metrics. It is called between Steps.
func (h *Host) Stats() Stats {
	s := h.stats
	s.Sessions, s.SessionPartitions = h.sessions.Len()
	return s
}

// PartitionState describes a share partition for operators.
type PartitionState struct {
	Group, Topic string
	Partition    int32
	Start        record.Offset
	Lag          int64
	InFlight     int64 // the number of offsets from the start offset to the highest tracked offset
	Spans        int   // the number of ranges that store the state of those offsets
	LockTimeouts int64
	share.Details
}

// Inspect appends up to n share partitions to out, starting at the position from, which is 0 in the first call. It
// returns the next position, or 0 at the end. It is called between Steps.
func (h *Host) Inspect(from uint64, n int, out []PartitionState) (_ []PartitionState, next uint64) {
	i, _ := h.findNumber(from)
	for _, q := range h.queues[i:] {
		if n--; n < 0 {
			return out, q.number
		}
		if q.records != nil {
			out = append(out, h.stateOf(q))
		}
	}
	return out, 0
}

// oldest returns the offset of the oldest unfinished record that still exists.
func (q *queue) oldest() record.Offset { return max(q.records.Start(), q.rep.LogStart()) }

func (h *Host) stateOf(q *queue) PartitionState {
	sum, start, l := q.records.Summary(), q.records.Start(), &q.deadLetters
	_, open := q.records.Peek(&q.group.rules)
	s := PartitionState{Group: q.group.name, Topic: q.rep.Topic, Partition: q.id.Partition, Start: start,
		Lag:      max(int64(q.rep.HighWatermark()-start)-q.records.Completed(), 0),
		InFlight: sum.InFlight, Spans: sum.Spans, LockTimeouts: q.lockTimeouts,
		Details: share.Details{Acquired: sum.Acquired, Delayed: sum.Delayed, OldestHolder: sum.OldestHolder,
			WindowFull: !open && int64(q.end()-start) > sum.InFlight, DeadLettersPending: sum.Archiving,
			DeadLettersLost: l.recentlyLost(h.now()), DeadLettersBlocked: l.blocked != "", DeadLetterError: l.blocked}}
	if s.DeadLettersLost > 0 && !s.DeadLettersBlocked {
		s.DeadLetterError = l.lostBecause
	}
	stamp := sum.OldestStamp
	if b, ok := h.cachedBatch(q, q.oldest()); ok && b.Size > 0 {
		stamp = b.MaxTimestamp
	}
	if stamp > 0 && s.Lag > 0 {
		s.OldestAgeMs = max(int64(h.Now.Wall-stamp), 1)
	}
	return s
}

// WantsDetails reports whether a request is a DescribeShareGroupOffsets with share.DetailsTag.
func WantsDetails(r *contract.Request) (wants bool) {
	if body, ok := r.Body.(*kmsg.DescribeShareGroupOffsetsRequest); ok {
		body.UnknownTags.Each(func(tag uint32, _ []byte) { wants = wants || tag == share.DetailsTag })
	}
	return wants
}

// OnDetails describes the share partitions that this broker has loaded for the request's groups. It returns details
// only for groups with a null topic list, because only in that case does the connection layer filter the response by
// the client's topic permissions.
func (h *Host) OnDetails(r *contract.Request) {
	resp, seen := new(kmsg.DescribeShareGroupOffsetsResponse), map[string]bool{}
	for _, requested := range r.Body.(*kmsg.DescribeShareGroupOffsetsRequest).Groups {
		out := kmsg.DescribeShareGroupOffsetsResponseGroup{GroupID: requested.GroupID}
		if g := h.groups[requested.GroupID]; g != nil && requested.Topics == nil && !seen[g.name] {
			seen[g.name], out.Topics = true, h.detailsOf(g)
		}
		resp.Groups = append(resp.Groups, out)
	}
	h.Answer(r, resp)
}

func (h *Host) detailsOf(g *group) (topics []kmsg.DescribeShareGroupOffsetsResponseGroupTopic) {
	for _, q := range g.queues {
		if q.records == nil {
			continue
		}
		s := h.stateOf(q)
		p := kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition{Partition: s.Partition,
			StartOffset: int64(s.Start), LeaderEpoch: int32(q.epoch), Lag: s.Lag}
		p.UnknownTags.Set(share.DetailsTag, s.Details.Append(nil))
		if n := len(topics); n == 0 || topics[n-1].TopicID != q.id.Topic {
			topics = append(topics,
				kmsg.DescribeShareGroupOffsetsResponseGroupTopic{Topic: s.Topic, TopicID: q.id.Topic})
		}
		t := &topics[len(topics)-1]
		t.Partitions = append(t.Partitions, p)
	}
	return topics
}
