package fetch

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// Session is what a client that fetches incrementally has told (KIP-227): its partitions, and what each was answered last. A fetch of the session looks only
// at those that may have something to tell, which stand in a queue.
//
// Invariant: of a partition outside the queue the client knows all. Its last answer had no error, there is no record to read at its offset, and watermark
// and log start are as they were answered. Whatever may change that puts it into the queue: a request of the client, or Sessions' Mark, Moved and All.
type Session struct {
	ID    int32
	Epoch int32 // that the next incremental fetch must have

	privileged bool  // of a replica: consumers do not displace it
	byID       bool  // its topics are named by id
	replica    int64 // broker epoch of the follower whose it is, as it last named it
	created    int64
	lastUsed   int64 // in milliseconds
	size       int   // partitions when it was last used: what it counts for in the cache
	gone       bool
	parts      map[partKey]*Part
	first      *Part // of the queue
	last       *Part
	waiter     *Waiter // its parked fetch

	older, newer *Session // by last use
}

// partKey names a partition as its client does.
type partKey struct {
	topic     string
	id        record.UUID
	partition int32
}

// Part is one partition of a session.
type Part struct {
	Asked api.FetchPartition // as last asked for

	session       *Session
	highWatermark record.Offset // as last answered; NoOffset: tell it whatever it is
	logStart      record.Offset
	queued        bool
	before, after *Part // in the queue

	stream     stream.ID
	registered bool
	prev, next *Part // of the same stream
}

// Gone reports whether the session has ended.
func (s *Session) Gone() bool { return s.gone }

// Len returns the number of partitions.
func (s *Session) Len() int { return len(s.parts) }

// Queue returns the partitions that may have something to tell, those first that have waited longest for a place in an answer.
func (s *Session) Queue() []*Part {
	var out []*Part
	for p := s.first; p != nil; p = p.after {
		out = append(out, p)
	}
	return out
}

// Waiter returns the parked fetch of the session, if there is one.
func (s *Session) Waiter() *Waiter { return s.waiter }

func key(byID bool, topic string, id record.UUID, partition int32) partKey {
	if byID {
		return partKey{id: id, partition: partition}
	}
	return partKey{topic: topic, partition: partition}
}

// ask adds a partition or takes its new offset. Either way there may be something to tell.
func (s *Session) ask(asked *api.FetchPartition) *Part {
	k := key(s.byID, asked.Topic, asked.TopicID, asked.Partition)
	p, ok := s.parts[k]
	if !ok {
		p = &Part{session: s, highWatermark: record.NoOffset, logStart: record.NoOffset}
		s.parts[k] = p
	}
	// A follower drops what it was answered in another epoch, or while the partition changed there. Then
	// it names the partition again, and has not got further.
	if s.privileged && (asked.CurrentEpoch != p.Asked.CurrentEpoch || asked.Offset <= p.Asked.Offset) {
		p.highWatermark = record.NoOffset
	}
	p.Asked = *asked
	s.enqueue(p)
	return p
}

// named makes a fetch name every partition of the session where its follower has another broker epoch than
// before. Kafka's followers begin to fetch before they know theirs, and name a partition again only when it
// has moved: an idle one would never come to be in sync.
func (s *Session) named(req *api.FetchRequest) {
	if s.replica == req.ReplicaEpoch {
		return
	}
	s.replica = req.ReplicaEpoch
	has := make(map[partKey]bool, len(req.Partitions))
	for i := range req.Partitions {
		a := &req.Partitions[i]
		has[key(s.byID, a.Topic, a.TopicID, a.Partition)] = true
	}
	for i := range req.Forgotten {
		f := &req.Forgotten[i]
		has[key(s.byID, f.Topic, f.TopicID, f.Partition)] = true
	}
	var rest []api.FetchPartition
	for k, p := range s.parts { // any order: sorted below
		if !has[k] {
			rest = append(rest, p.Asked)
		}
	}
	slices.SortFunc(rest, func(a, b api.FetchPartition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), bytes.Compare(a.TopicID[:], b.TopicID[:]),
			cmp.Compare(a.Partition, b.Partition))
	})
	req.Partitions = append(req.Partitions, rest...)
}

func (s *Session) enqueue(p *Part) {
	if p.queued {
		return
	}
	p.queued, p.before = true, s.last
	if s.last != nil {
		s.last.after = p
	} else {
		s.first = p
	}
	s.last = p
}

func (s *Session) dequeue(p *Part) {
	if !p.queued {
		return
	}
	if p.before != nil {
		p.before.after = p.after
	} else {
		s.first = p.after
	}
	if p.after != nil {
		p.after.before = p.before
	} else {
		s.last = p.before
	}
	p.queued, p.before, p.after = false, nil, nil
}

// Answer takes what a partition is about to be answered, and reports whether the client has to hear it: records, an error, another watermark or log start.
// quiet says that afterwards there is nothing more to tell. A partition that was given records goes behind all others, so that none starves when an answer
// has no room for all.
func (p *Part) Answer(result *api.FetchResult, quiet bool) (tell bool) {
	records := len(result.Extents) > 0
	tell = p.note(result) || records || result.Diverges || result.Redirects
	if quiet || records {
		p.session.dequeue(p)
	}
	if !quiet {
		p.session.enqueue(p)
	}
	return tell
}

// Told returns the high watermark that a partition was answered last.
func (p *Part) Told() record.Offset { return p.highWatermark }

// note keeps what a partition is answered, and reports whether that is new or an error.
func (p *Part) note(result *api.FetchResult) (news bool) {
	failed := result.Err != errcode.None
	news = failed || result.HighWatermark != p.highWatermark || result.LogStart != p.logStart
	p.highWatermark, p.logStart = result.HighWatermark, result.LogStart
	if failed {
		p.highWatermark = record.NoOffset // when the error goes away, that is told
	}
	return news
}

// nextEpoch follows an epoch: after the largest comes 1, since 0 asks for a new session.
func nextEpoch(epoch int32) int32 {
	if epoch == math.MaxInt32 {
		return 1
	}
	return epoch + 1
}
