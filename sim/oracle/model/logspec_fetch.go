package model

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// This file models the fetches of consumers, with sessions (KIP-227) and reads from followers (KIP-392).

type fetchResult = kmsg.FetchResponseTopicPartition

// sessionEvictionMs is the age from which a full cache may evict the session of a consumer (KIP-227).
const sessionEvictionMs = 120_000

// fetchSession is a fetch session as its client knows it.
type fetchSession struct {
	epoch  int32 // of the next request
	conn   uint64
	since  *published // the metadata at its last request
	byID   bool
	closed bool // a request to close it has arrived
	parts  []fetchedPartition

	createdMs int64
	isolation int8
}

// fetchedPartition is a partition of a fetch, with the offsets that the session has last reported for it.
type fetchedPartition struct {
	name             partitionName
	asked            kmsg.FetchRequestTopicPartition
	watermark, start int64 // the watermark is -1 before the first result and after an error
}

func (l *LogState) beginFetch(req *kmsg.FetchRequest) {
	if s := l.sessions[req.SessionID]; s != nil && req.SessionEpoch <= 0 {
		s.closed = true
	}
	if req.SessionEpoch == 0 {
		l.opened++
	}
}

// fetched returns the partitions that a request reads, which include those of its session. If it leaves the session
// without partitions, the session ends and the request is a full fetch.
func (l *LogState) fetched(req *kmsg.FetchRequest) (parts []fetchedPartition, incremental bool) {
	if s := l.sessions[req.SessionID]; s != nil && req.SessionEpoch > 0 {
		parts = slices.Clone(s.parts)
	}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			name := partitionName{t.Topic, t.TopicID, p.Partition}
			if i := slices.IndexFunc(parts, func(f fetchedPartition) bool { return f.name == name }); i >= 0 {
				parts[i].asked = p
			} else {
				parts = append(parts, fetchedPartition{name, p, -1, -1})
			}
		}
	}
	for _, t := range req.ForgottenTopics {
		parts = slices.DeleteFunc(parts, func(f fetchedPartition) bool {
			return req.SessionEpoch > 0 && f.name.topic == t.Topic && f.name.id == t.TopicID &&
				slices.Contains(t.Partitions, f.name.partition)
		})
	}
	if req.SessionEpoch > 0 && len(parts) == 0 {
		return l.fetched(&kmsg.FetchRequest{Topics: req.Topics})
	}
	return parts, req.SessionEpoch > 0
}

// mayRead reports whether the client may read a partition. An unknown topic ID needs no permission.
func (x *LogExchange) mayRead(name partitionName) bool {
	if t, _ := name.in(x.images[0]); t != nil {
		name.topic = t.Name
	}
	return name.topic == "" && x.version() >= 13 || x.may(kmsg.ACLOperationRead, onTopic, name.topic)
}

// session returns the top-level error and the session ID of the response.
func (x *LogExchange) session(req *kmsg.FetchRequest, got *kmsg.FetchResponse, parts []fetchedPartition) (int16,
	int32) {
	l, c := x.logs, errorCauses{got: got.ErrorCode}
	full := func() bool { return x.sessionCacheIsFull(req, len(parts)) }
	denied := slices.ContainsFunc(parts, func(p fetchedPartition) bool {
		t, _ := p.name.in(x.images[0]) // a topic ID cannot be authorized before the broker knows it
		return !x.mayRead(p.name) || x.broker.Authorizer && t == nil && x.version() >= 13
	})
	s := l.sessions[req.SessionID]
	switch {
	case req.SessionEpoch < 0, req.SessionEpoch == 0 &&
		(denied || got.SessionID == 0 && (len(parts) == 0 || full())):
		return 0, 0
	case req.SessionEpoch == 0:
		return 0, max(got.SessionID, 1)
	}
	// With an authorizer, a session belongs to one connection and one set of ACLs.
	c.may(x.broker.Authorizer && (s == nil || s.closed || s.conn != x.conn || denied ||
		s.since.changesACLs()), errcode.InvalidFetchSessionEpoch)
	if !c.must(s == nil, errcode.FetchSessionIDNotFound) {
		mayEvict := x.to.Ms-s.createdMs >= sessionEvictionMs || x.hasTinySessionCache()
		lost := got.ErrorCode == int16(errcode.FetchSessionIDNotFound)
		c.may(s.closed || lost && mayEvict && full(), errcode.FetchSessionIDNotFound)
		c.must(s.epoch != req.SessionEpoch, errcode.InvalidFetchSessionEpoch)
		c.must(s.byID != (req.Version >= 13), errcode.FetchSessionTopicIDError)
	}
	if c.code() != 0 {
		return c.code(), 0
	}
	return 0, req.SessionID
}

func (x *LogExchange) fetch() kmsg.Response {
	req, actual, resp := x.request().(*kmsg.FetchRequest), x.actual.(*kmsg.FetchResponse), &kmsg.FetchResponse{}
	if req.ReplicaID >= 0 || req.ReplicaState.ID >= 0 {
		return nil // the replication oracles check followers
	}
	parts, incremental := x.logs.fetched(req)
	if resp.ErrorCode, resp.SessionID = x.session(req, actual, parts); resp.ErrorCode != 0 {
		return resp
	}
	if req.SessionEpoch > 0 && !incremental {
		resp.SessionID = 0
	}
	total, silent := 0, true
	for _, t := range actual.Topics {
		for _, p := range t.Partitions {
			total += len(p.RecordBatches)
			silent = silent && p.ErrorCode == 0 && p.PreferredReadReplica < 0 && p.DivergingEpoch.Epoch < 0
		}
	}
	// The results may come in any order, and a topic may appear several times.
	left, before := slices.Clone(parts), 0
	for _, t := range actual.Topics {
		out := kmsg.FetchResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, got := range t.Partitions {
			is := func(f fetchedPartition) bool { return f.name == partitionName{t.Topic, t.TopicID, got.Partition} }
			if i := slices.IndexFunc(parts, is); slices.ContainsFunc(left, is) {
				want := x.fetchPartition(&parts[i], got, fetchRoom{total - len(got.RecordBatches), before == 0}, resp)
				if parts[i].update(&want) || !incremental {
					out.Partitions = append(out.Partitions, want)
				}
			}
			left, before = slices.DeleteFunc(left, is), before+len(got.RecordBatches)
		}
		resp.Topics = append(resp.Topics, out)
	}
	for _, p := range left { // an incremental response omits the partitions without news
		if !x.views(p.name, func(r *replicaView) bool {
			same := kmsg.NewFetchResponseTopicPartition()
			same.HighWatermark, same.LastStableOffset, same.LogStartOffset = p.watermark, p.watermark, p.start
			want, q := r.read(&p, &same, fetchRoom{total, total == 0}), p
			if r.part != nil && r.leads() { // unlike Kafka, Odradek redirects a consumer only with the next news
				want.PreferredReadReplica = -1
			}
			return incremental && !q.update(&want)
		}) {
			want := x.fetchPartition(&p, kmsg.NewFetchResponseTopicPartition(), fetchRoom{total, total == 0}, resp)
			resp.Topics = append(resp.Topics,
				kmsg.FetchResponseTopic{Topic: p.name.topic, TopicID: p.name.id, Partitions: []fetchResult{want}})
		}
	}
	if silent && total == 0 && req.MinBytes > 0 && x.elapsedMs() < int64(req.MaxWaitMillis)-1 && x.isIdle(parts) {
		x.untimely = "an empty response came before the maximum wait had passed"
	}
	if x.byTimer && total >= max(int(req.MinBytes), 1) && x.elapsedMs() >= int64(max(req.MaxWaitMillis, 1)) &&
		len(x.images) == 1 && !x.disturbed() {
		x.untimely = "the response had enough records, but came only when the maximum wait had passed"
	}
	x.updateSession(req, resp.SessionID, parts)
	return resp
}

// updateSession records the session that a successful fetch has opened, continued or closed.
func (x *LogExchange) updateSession(req *kmsg.FetchRequest, id int32, parts []fetchedPartition) {
	l, old, createdMs := x.logs, x.logs.sessions[req.SessionID], x.from.Ms
	switch {
	case old == nil:
	case req.SessionEpoch > 0:
		createdMs = old.createdMs
	case old.isolation == req.IsolationLevel && !x.broker.Authorizer: // otherwise the broker may keep it
		l.opened--
	}
	if req.SessionEpoch == 0 && id == 0 && !x.broker.Authorizer {
		l.opened--
	}
	delete(l.sessions, req.SessionID)
	if id != 0 {
		l.sessions[id] = &fetchSession{epoch: req.SessionEpoch + 1, conn: x.conn, since: x.exchange.arrival,
			byID: req.Version >= 13, parts: parts, createdMs: createdMs, isolation: req.IsolationLevel}
	}
}

// isIdle reports whether a fetch has partitions, and none of them has had a reason to end the wait.
func (x *LogExchange) isIdle(parts []fetchedPartition) bool {
	return len(parts) > 0 && len(x.images) == 1 && !x.has(Stopping|CutOff|DirFailed) &&
		!slices.ContainsFunc(parts, func(p fetchedPartition) bool {
			return x.views(p.name, func(r *replicaView) bool {
				return r.part == nil || !r.Present || r.suspect || r.rewritten() ||
					p.asked.FetchOffset < r.HighWatermark ||
					r.HighWatermark != r.samples[0].HighWatermark
			})
		})
}

// disturbed reports whether any partition of a fetch has changed under it. The broker may then discard what it has
// read, after it has counted those bytes against the limit.
func (x *LogExchange) disturbed() bool {
	return x.has(DirFailed) || slices.ContainsFunc(x.windows, func(w *replicaWindow) bool {
		return x.views(w.name, func(r *replicaView) bool {
			return r.Present && (r.rewritten() || r.suspect || r.leftISR())
		})
	})
}

// leftISR reports whether the broker was removed from the partition's ISR during the request.
func (r *replicaView) leftISR() bool {
	self := record.NodeID(r.broker.ID)
	_, now := partitionName{id: r.id.Topic, partition: r.id.Partition}.in(r.newest())
	return r.part != nil && now != nil && slices.Contains(r.part.Isr, self) && !slices.Contains(now.Isr, self)
}

// update records a result in the session, and reports whether it has news for the client.
func (p *fetchedPartition) update(r *fetchResult) bool {
	news := r.ErrorCode != 0 || len(r.RecordBatches) > 0 || r.HighWatermark != p.watermark ||
		r.LogStartOffset != p.start || r.PreferredReadReplica >= 0 || r.DivergingEpoch.Epoch >= 0
	if p.watermark, p.start = r.HighWatermark, r.LogStartOffset; r.ErrorCode != 0 {
		p.watermark = -1
	}
	return news
}

// fetchRoom describes the records of the other partitions in a response.
type fetchRoom struct {
	used  int
	first bool // no earlier partition has records, so the first batch may exceed the limits (KIP-74)
}

func (x *LogExchange) fetchPartition(p *fetchedPartition, got fetchResult, room fetchRoom, resp *kmsg.FetchResponse,
) fetchResult {
	want := resultFor(x, p.name, got, func(r *replicaView) fetchResult { return r.read(p, &got, room) })
	hint := [2]int32{-1, -1}
	if code := errcode.Code(want.ErrorCode); x.version() >= 16 &&
		(code == errcode.NotLeaderOrFollower || code == errcode.FencedLeaderEpoch) {
		hint = x.leaderHint(p.name, [2]int32{got.CurrentLeader.LeaderID, got.CurrentLeader.LeaderEpoch}, &resp.Brokers,
			&x.actual.(*kmsg.FetchResponse).Brokers)
	}
	want.CurrentLeader = kmsg.FetchResponseTopicPartitionCurrentLeader{LeaderID: hint[0], LeaderEpoch: hint[1]}
	return want
}

// read returns the result for one partition.
func (r *replicaView) read(p *fetchedPartition, got *fetchResult, room fetchRoom) fetchResult {
	req, c, want := r.request().(*kmsg.FetchRequest), errorCauses{got: got.ErrorCode},
		kmsg.NewFetchResponseTopicPartition()
	want.Partition, want.HighWatermark, want.CurrentLeader, want.RecordBatches = p.name.partition, -1,
		got.CurrentLeader,
		[]byte{}
	if req.Version <= 5 && got.ErrorCode == int16(errcode.NotLeaderOrFollower) { // it also stands for a storage error
		storage := *got
		storage.ErrorCode = int16(errcode.KafkaStorageError)
		if want := r.read(p, &storage, room); want.ErrorCode == got.ErrorCode {
			return want
		}
	}
	returned := false // a follower sends the consumer back to the leader
	switch {
	case c.must(!r.mayRead(p.name) || r.topic != nil && !r.may(kmsg.ACLOperationRead, onTopic, r.topic.Name),
		errcode.TopicAuthorizationFailed):
	case c.must(r.topic == nil && req.Version >= 13, errcode.UnknownTopicID):
	case r.part != nil && !r.leads() && (req.Version >= 11 || req.ReplicaID == -2):
		returned = r.hosted(&c) && r.readFollower(&c, &p.asked, got)
	case r.led(&c, max(p.asked.CurrentLeaderEpoch, -1)):
		r.readPosition(&c, &p.asked, got, &want)
	}
	if want.ErrorCode = c.code(); req.Version <= 5 && want.ErrorCode == int16(errcode.KafkaStorageError) {
		want.ErrorCode = int16(errcode.NotLeaderOrFollower)
	}
	if len(got.AbortedTransactions) == 0 && (want.ErrorCode != 0 || req.IsolationLevel == 1) {
		want.AbortedTransactions = got.AbortedTransactions // null or empty
	}
	switch {
	case returned:
		want.ErrorCode, want.PreferredReadReplica = 0, int32(r.part.Leader)
		return want
	case want.ErrorCode != 0:
		want.DivergingEpoch = kmsg.NewFetchResponseTopicPartitionDivergingEpoch()
		if want.ErrorCode != int16(errcode.CorruptMessage) && want.ErrorCode != int16(errcode.KafkaStorageError) &&
			want.ErrorCode != int16(errcode.NotLeaderOrFollower) || got.HighWatermark < 0 || !r.Present {
			return want
		} // a read that fails on the disk may still report the offsets
	}
	want.HighWatermark = r.within(got.HighWatermark, (*replicaSample).highWatermark)
	want.LastStableOffset = min(r.within(got.LastStableOffset, (*replicaSample).lastStable), want.HighWatermark)
	if req.Version >= 5 {
		want.LogStartOffset = r.within(got.LogStartOffset, (*replicaSample).start)
	}
	if want.ErrorCode == 0 && want.DivergingEpoch.Epoch < 0 {
		if want.PreferredReadReplica = r.preferredReplica(p, got); want.PreferredReadReplica < 0 {
			r.readRecords(&p.asked, got, &want, room)
		}
	}
	return want
}

// readPosition applies a leader's rules for the fetch offset and the last fetched epoch (KIP-595).
func (r *replicaView) readPosition(c *errorCauses, p *kmsg.FetchRequestTopicPartition, got, want *fetchResult) {
	epoch, end := r.epochEnd(p.LastFetchedEpoch, got.DivergingEpoch.Epoch)
	unknown := p.LastFetchedEpoch >= 0 && end < 0
	diverges := p.LastFetchedEpoch >= 0 && !unknown && (epoch < p.LastFetchedEpoch || end < p.FetchOffset)
	if diverges {
		want.DivergingEpoch = kmsg.FetchResponseTopicPartitionDivergingEpoch{Epoch: epoch, EndOffset: end}
	}
	// A broker may remember how far the epochs of deleted records reached.
	if d := got.DivergingEpoch; p.LastFetchedEpoch >= 0 && !unknown && end <= r.LocalStart &&
		d.Epoch <= p.LastFetchedEpoch && d.EndOffset <= r.LocalStart &&
		(d.Epoch >= 0 || p.FetchOffset <= r.LocalStart) {
		want.DivergingEpoch, diverges = d, d.Epoch >= 0
	}
	beyond := unknown || p.FetchOffset > r.End && !diverges
	c.must(beyond || p.FetchOffset < r.Start, errcode.OffsetOutOfRange)
	c.may(beyond && r.has(CutOff), errcode.NotLeaderOrFollower)
	unreadable := r.isCorruptAt(p.FetchOffset) || r.wasMisread()
	c.may(r.suspect || unreadable || p.FetchOffset < r.LocalStart, errcode.CorruptMessage, errcode.KafkaStorageError)
}

// readFollower applies a follower's rules, and reports whether it names the leader instead of an error. Only the leader
// reports that an offset is out of range or that logs have diverged.
func (r *replicaView) readFollower(c *errorCauses, p *kmsg.FetchRequestTopicPartition, got *fetchResult) bool {
	current, rack := int32(r.part.LeaderEpoch), r.request().(*kmsg.FetchRequest).Rack
	epoch, end := r.epochEnd(p.LastFetchedEpoch, -1)
	other := p.CurrentLeaderEpoch >= 0 && p.CurrentLeaderEpoch != current
	c.must(other && p.CurrentLeaderEpoch < current, errcode.FencedLeaderEpoch, errcode.NotLeaderOrFollower)
	c.must(other && p.CurrentLeaderEpoch > current, errcode.UnknownLeaderEpoch, errcode.NotLeaderOrFollower)
	diverges := p.LastFetchedEpoch >= 0 && (epoch < p.LastFetchedEpoch || end < p.FetchOffset)
	rejects := c.must(r.part.Leader == record.NoNode || !slices.Contains(r.part.Isr, record.NodeID(r.broker.ID)) ||
		p.FetchOffset < r.LocalStart || p.FetchOffset > r.End || diverges && end > r.Start, errcode.NotLeaderOrFollower)
	doubts := r.has(CutOff) || r.dirFailed || r.suspect || r.rewritten() || diverges ||
		p.LastFetchedEpoch >= 0 && end <= r.Start
	// A follower may be about to truncate uncommitted records of an earlier leader.
	if n := len(r.batches); n > 0 && r.End > r.HighWatermark && int32(r.batches[n-1].LeaderEpoch) < current {
		doubts = true
	}
	c.may(doubts || r.image.Restoring(r.topic.ID) != nil, errcode.NotLeaderOrFollower)
	return rack != "" && !other && r.part.Leader != record.NoNode && (rejects || doubts) &&
		got.PreferredReadReplica >= 0
}

// preferredReplica returns the follower to which a leader sends a consumer, or -1. The model does not know the offsets
// of followers, so it requires one only if every in-sync replica must have the fetch offset.
func (r *replicaView) preferredReplica(p *fetchedPartition, got *fetchResult) int32 {
	rack, settings := r.request().(*kmsg.FetchRequest).Rack, r.logs.host.Settings(r.image)
	if rack == "" || !r.leads() || !settings.RackAware || settings.Rack == rack {
		return -1
	}
	near := numbers(r.part.Isr, func(id record.NodeID) bool {
		b, _ := r.image.Broker(id)
		return b != nil && b.Rack != nil && *b.Rack == rack && !b.Fenced && !b.InControlledShutdown
	})
	epochs := r.leaderEpochs()
	confirmed := r.samples[0].HighWatermark > int64(epochs[len(epochs)-1].Start) &&
		p.asked.FetchOffset == r.samples[0].HighWatermark
	switch {
	case slices.Contains(near, got.PreferredReadReplica):
		return got.PreferredReadReplica
	case len(near) > 0 && confirmed && len(r.images) == 1 && !r.has(CutOff) && !r.dirFailed && !r.replicaFull:
		return near[0]
	}
	return -1
}

// readRecords returns consecutive batches from the fetch offset on, within the limits of the request. A response may
// end at any batch, but has at least one if that fits. Only its first batch with records may exceed the limits.
func (r *replicaView) readRecords(p *kmsg.FetchRequestTopicPartition, got, want *fetchResult, room fetchRoom) {
	req, end := r.request().(*kmsg.FetchRequest), want.HighWatermark
	if req.IsolationLevel == 1 {
		end = want.LastStableOffset
	}
	if p.FetchOffset < r.LocalStart { // oracle O1 checks the records from the object store
		want.RecordBatches, want.AbortedTransactions = got.RecordBatches, got.AbortedTransactions
		return
	}
	limit := min(int(p.PartitionMaxBytes), int(min(req.MaxBytes,
		r.logs.host.Settings(r.image).FetchMaxBytes))-room.used)
	if last := r.samples[len(r.samples)-1]; last.rewrites == r.rewrites {
		r.batches = last.batches // the high watermark may be later than this view
	}
	size, records, next := 0, 0, p.FetchOffset
	due := r.samples[min(1, len(r.samples)-1)].visibleEnd(req.IsolationLevel) // when the core received the request
	for _, b := range r.batches[r.seek(p.FetchOffset):] {
		fits := size+len(b.Data) <= limit
		wanted := size < len(got.RecordBatches) || size == 0 && int64(b.NextOffset()) <= due && !r.disturbed() &&
			(room.used == 0 || fits && !r.client.hasFetchQuota(r.image))
		if !wanted || int64(b.NextOffset()) > end || !fits && (records > 0 || !room.first) {
			break
		}
		if !bytes.HasPrefix(got.RecordBatches[min(size, len(got.RecordBatches)):], b.Data) {
			r.notes = append(r.notes, fmt.Sprintf("%s-%d: byte %d of RecordBatches should begin the batch %s",
				r.topic.Name, r.id.Partition, size, b.Append(nil)))
			want.RecordBatches = slices.Concat(got.RecordBatches[:size], b.Data)
			return
		}
		size, records, next = size+len(b.Data), records+int(b.Count), int64(b.NextOffset())
	}
	if want.RecordBatches = got.RecordBatches[:size]; req.IsolationLevel == 1 {
		want.AbortedTransactions = r.aborted(p.FetchOffset, next, got.AbortedTransactions)
	}
}

// hasFetchQuota reports whether a quota may limit the size of the client's responses to what it allows in one window.
func (c *Client) hasFetchQuota(img *image.Image) bool {
	_, user, _ := strings.Cut(c.Principal, ":")
	namesAnother := func(e image.QuotaEntity) bool {
		return e.Name != nil && (e.Type == "user" && *e.Name != user || e.Type == "client-id" && *e.Name != c.id)
	}
	for q := range img.Quotas() {
		if slices.ContainsFunc(q.Values, func(v image.QuotaValue) bool { return v.Key == "consumer_byte_rate" }) &&
			!slices.ContainsFunc(q.Entity, namesAnother) {
			return true
		}
	}
	return false
}

type abortedTxn = kmsg.FetchResponseTopicPartitionAbortedTransaction

// aborted returns the aborted transactions that overlap a range of offsets. A response may also list later ones. The
// first records of a transaction may have been deleted or destroyed.
func (r *replicaView) aborted(from, to int64, got []abortedTxn) []abortedTxn {
	// a producer's last marker, and its first transactional batch after that which is not deleted
	// and, as intact, the first one that is not corrupt either
	type since struct{ marker, first, intact int64 }
	open, unexplained := map[record.ProducerID]since{}, slices.Clone(got)
	var missing []abortedTxn
	for i := 0; i < len(r.batches) && (to > from || len(got) > 0); i++ {
		b := r.batches[i]
		s, known := open[b.ProducerID]
		if !known {
			s = since{-1, -1, -1}
		}
		offset := int64(b.BaseOffset)
		m, ends := b.Marker()
		if !ends {
			if s.intact < 0 && isTransactional(b) && !b.Control() && int64(b.NextOffset()) > r.Start {
				if s.first < 0 {
					s.first = offset
				}
				if !r.Corruption.Contains(b.BaseOffset) {
					s.intact = offset
				}
				open[b.ProducerID] = s
			}
			continue
		}
		if open[b.ProducerID] = (since{offset, -1, -1}); m.Commit || offset < from {
			continue
		}
		at := slices.IndexFunc(unexplained, func(a abortedTxn) bool {
			k := r.seek(a.FirstOffset)
			removed := a.FirstOffset > s.marker && a.FirstOffset < offset && (s.first < 0 || a.FirstOffset < s.first) &&
				(a.FirstOffset < r.Start || int64(r.batches[k].BaseOffset) > a.FirstOffset || r.batches[k].Count == 0)
			begins := a.FirstOffset == s.first || s.intact >= 0 && a.FirstOffset == s.intact
			return a.ProducerID == int64(b.ProducerID) && (begins || removed)
		})
		if at >= 0 {
			unexplained = slices.Delete(unexplained, at, at+1)
		} else if s.intact >= 0 && s.intact < to && to > from {
			missing = append(missing, abortedTxn{ProducerID: int64(b.ProducerID), FirstOffset: s.first})
		}
	}
	return append(filtered(got, func(a *abortedTxn) bool {
		return !slices.ContainsFunc(unexplained, func(u abortedTxn) bool { return u.FirstOffset == a.FirstOffset })
	}), missing...)
}
