package leader

import (
	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/logdir/checkpoint"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

// delayedProduce is a Produce of which some partitions still wait for their acknowledgement.
type delayedProduce struct {
	conn        contract.ConnID
	correlation int32
	at          api.Reached
	acks        int16
	version     int16
	transaction string // transactional id; "": none
	response    api.ProduceResponse
	waiting     []bool // by partition
	left        int

	// Most requests name one partition: all that they need is one allocation.
	oneResult  [1]api.ProduceResult
	oneWaiting [1]bool
}

func newPendingProduce(r *contract.Request) *delayedProduce {
	p := &delayedProduce{conn: r.Conn, correlation: r.Correlation, at: r.Reached(), acks: r.Produce.Acks,
		version: r.Version, transaction: r.Produce.TransactionalID}
	if n := len(r.Produce.Partitions); n <= 1 {
		p.response.Partitions, p.waiting = p.oneResult[:n], p.oneWaiting[:n]
	} else {
		p.response.Partitions, p.waiting = make([]api.ProduceResult, n), make([]bool, n)
	}
	return p
}

// OnProduce decides each partition by itself: one bad batch fails its partition only, except in rejectOvertaking.
func (l *Leader) OnProduce(r *contract.Request) {
	req := r.Produce
	pending := newPendingProduce(r)
	id := l.NewID()
	rejectInvalidTransactions(req)
	l.rejectOvertaking(r.Version, req)
	for i := range req.Partitions {
		p, result := &req.Partitions[i], &pending.response.Partitions[i]
		*result = api.ProduceResult{Topic: p.Topic, TopicID: p.TopicID, Partition: p.Partition,
			BaseOffset: record.NoOffset, LogStart: record.NoOffset,
			LogAppendTime: record.NoTimestamp, CurrentLeader: record.NoNode, CurrentEpoch: record.NoEpoch}
		if l.producePartition(pending, p, id, int32(i)) {
			pending.waiting[i] = true
			pending.left++
		}
		l.noteResult(r.Version, &p.Batch, result)
	}
	if pending.left == 0 {
		l.replyProduce(pending)
		return
	}
	l.delayedProduces[id] = pending
	l.After(env.Key(env.TimerProduce, id), int64(max(req.TimeoutMs, 0)))
}

// producePartition appends one batch and reports whether its acknowledgement must be waited for.
func (l *Leader) producePartition(pending *delayedProduce, p *api.ProducePartition, id uint64,
	index int32) (parked bool) {
	acks, result := pending.acks, &pending.response.Partitions[index]
	// Who may not write does not learn what there is.
	if p.Err == errcode.TopicAuthorizationFailed || p.Err == errcode.TxnIDAuthorizationFailed ||
		p.Err == errcode.UnknownTopicID {
		result.Err = p.Err
		return false
	}
	rep, code := l.replica.ReplicaFor(p.Topic, p.TopicID, p.Partition)
	if code != errcode.UnknownTopicOrPartition && !p.NoBatch && (acks < -1 || acks > 1) {
		result.Err = errcode.InvalidRequiredAcks
		return false
	}
	if code != errcode.UnknownTopicOrPartition && config.InternalTopic(p.Topic) {
		code, result.Message = errcode.InvalidTopicException, "clients cannot produce to internal topics"
	}
	if code == errcode.None {
		l.configureEarly(rep)
	}
	if code == errcode.None && rep.Restoring {
		code, result.Message = errcode.NotLeaderOrFollower, "the topic is being restored"
	}
	if code == errcode.None && rep.Leading() {
		code, result.Message = l.rejectReadOnly(rep)
	}
	if code == errcode.None && p.Err != errcode.None {
		code, result.Message, result.Errors = p.Err, p.Message, p.Errors
	}
	if code == errcode.None && p.Conditional {
		code, result.Message = checkCondition(rep, p, acks)
	}
	if code == errcode.None && l.needsVerification(rep, pending, &p.Batch) {
		if code, result.Message = l.holdBatch(rep, pending, &p.Batch, id, index); code == errcode.None {
			return true
		}
	}
	if code != errcode.None {
		l.refuseProduce(rep, code, p.NoBatch, result)
		return false
	}
	return l.appendBatch(rep, pending, &p.Batch, id, index)
}

// appendBatch appends a client's batch, unless that is not possible now, and reports whether its
// acknowledgement must be waited for.
func (l *Leader) appendBatch(rep *replica.Replica, pending *delayedProduce, b *record.Batch, id uint64,
	index int32) (parked bool) {
	if !l.Guard(rep, func() { parked = l.tryAppend(rep, pending, b, id, index) }) {
		pending.response.Partitions[index].Err,
			pending.response.Partitions[index].BaseOffset = errcode.KafkaStorageError, record.NoOffset
		return false
	}
	return parked
}

func (l *Leader) tryAppend(rep *replica.Replica, pending *delayedProduce, b *record.Batch, id uint64,
	index int32) (parked bool) {
	result, code := &pending.response.Partitions[index], rep.CanAppend(pending.acks)
	if code == errcode.None && !l.logdir.Fits(&l.logdir.Dirs[rep.Dir], b.Size) {
		code = errcode.KafkaStorageError
		result.Message = "the log directory is nearly full: delete topics or add space"
	}
	if code == errcode.None && pending.acks == -1 && l.needsFullFollower(rep) {
		code = errcode.NotEnoughReplicas
		result.Message = "too few in-sync replicas have free disk space: delete topics or add space"
	}
	if n, _ := rep.OpenTransactions(); code == errcode.None && n >= producer.MaxIDs && rep.Producers.Opens(b) {
		code, result.Message = errcode.InvalidTxnState,
			"the partition has too many open transactions: commit or abort some of them first"
	}
	if code == errcode.None && rep.Extending {
		code, result.Message = errcode.NotLeaderOrFollower, "the partition is adopting records from the object store"
	}
	if code == errcode.None { // the batch may have waited for its coordinator
		code, result.Message = l.rejectReadOnly(rep)
	}
	if code == errcode.None && l.Now.Wall < rep.PausedUntil {
		code, result.Message = errcode.NotEnoughReplicas, "the topic is about to be deleted"
	}
	if code == errcode.None && !l.replica.AdmitsProducer(rep, b) {
		code = errcode.NotEnoughReplicas // every client retries this error, and knows that nothing was stored
		result.Message = "the broker's memory for producer state is full: reuse producers instead of creating new ones"
	}
	if code != errcode.None {
		l.refuseProduce(rep, code, false, result)
		return false
	}
	l.Seal(rep)
	l.forgetSourceProducer(rep, b.ProducerID)
	upTo, appendTime := record.NoOffset, b.MaxTimestamp
	switch v := rep.Producers.Check(b); v.Kind {
	case producer.Append:
		l.replica.AppendTo(rep, b)
		result.BaseOffset, upTo = b.BaseOffset, b.NextOffset()
	case producer.Duplicate:
		if rep.LostWithin(v.Base, v.Last+1) { // nor is it appended again: the original may be mended
			result.Message = "the batch is a duplicate, and the stored original is corrupt on disk"
			l.refuseProduce(rep, errcode.KafkaStorageError, false, result)
			return false
		}
		result.BaseOffset, upTo, appendTime = v.Base, v.Last+1, v.Timestamp
	default:
		if l.mayHaveOvertaken(rep, b) {
			result.Err, result.LogStart = errcode.NotEnoughReplicas, rep.LogStart()
			result.Message = v.Message + ": the leader has just changed, so retry in order"
			return false
		}
		result.Message = v.Message
		l.refuseProduce(rep, v.Code, false, result)
		return false
	}
	result.LogStart = rep.LogStart()
	if b.Attributes&record.AttrLogAppendTime != 0 {
		result.LogAppendTime = appendTime
	}
	if pending.acks == 1 {
		l.beforeEarlyAck(rep)
	}
	return pending.acks != 0 && rep.Park(pending.acks, upTo, id, index)
}

// refuseProduce sets an error. Where the log was looked at, a client hears where it begins: not
// where there is no batch, or no log that could take one.
func (l *Leader) refuseProduce(rep *replica.Replica, code errcode.Code, noBatch bool, result *api.ProduceResult) {
	// A successor may have what is missing here, and a producer that hears of a gap gives up.
	if code == errcode.OutOfOrderSequenceNumber && l.lifecycle.Isolated() {
		code, result.Message = errcode.NotLeaderOrFollower, ""
	}
	result.Err = code
	l.explainRejection(rep, code, result.Message)
	switch code {
	case errcode.UnknownTopicOrPartition, errcode.InvalidTopicException, errcode.NotLeaderOrFollower,
		errcode.MessageTooLarge, errcode.CorruptMessage, errcode.KafkaStorageError:
	default:
		if rep != nil && !noBatch {
			result.LogStart = rep.LogStart()
		}
	}
}

// CompleteDelayed carries on what a partition reports: produces that need not wait, fetches that
// may have enough.
func (l *Leader) CompleteDelayed(rep *replica.Replica, facts *partition.Facts) {
	for _, a := range facts.Acked {
		l.produceAcked(a)
	}
	if facts.Moved {
		l.logdir.Files.Outdated(rep.Dir, checkpoint.HighWatermarks)
		l.readable(rep)
		if rep.Listener != nil {
			rep.Listener.OnHighWatermarkUpdated()
		}
		l.replica.SwapHeld(rep)
		l.replica.SharedChanged(rep)
	}
}

// OnWritten goes on when the disk has written a log up to an offset.
func (l *Leader) OnWritten(id stream.ID, g stream.Generation, upTo record.Offset) {
	if rep, ok := l.replica.Replicas[id]; ok {
		l.Guard(rep, func() {
			l.configureEarly(rep)
			rep.OnWritten(g, upTo, l.freshFacts())
			l.appendEnded(rep)
		})
	}
}

// OnDurable goes on when a log is durable up to an offset.
func (l *Leader) OnDurable(id stream.ID, g stream.Generation, upTo record.Offset) {
	if rep, ok := l.replica.Replicas[id]; ok {
		l.Guard(rep, func() {
			rep.OnDurable(g, upTo, l.freshFacts())
			l.appendEnded(rep)
			if rep.Confirms() {
				l.MaybeAlterISR(rep)
			}
		})
	}
}

// RoleRecorded continues when a replica's leader epoch is recorded on its disk.
func (l *Leader) RoleRecorded(rep *replica.Replica) {
	l.Guard(rep, func() {
		l.configureEarly(rep)
		rep.RoleRecorded(l.freshFacts())
		l.appendEnded(rep)
	})
}

// appendEnded carries on that an end of a log has moved.
func (l *Leader) appendEnded(rep *replica.Replica) {
	l.CompleteDelayed(rep, &l.facts)
	if l.followerServes(rep) {
		l.readable(rep) // it may have heard of the high watermark before
	} else if rep.Following() {
		rep.UpdateReadable() // otherwise a later fetch would be woken for these records
	}
	if rep.Following() && rep.Settled() {
		l.replica.Fetchers.Settled(rep.ID)
	} else if rep.Following() && !rep.InSync() {
		l.replica.Fetchers.Count(rep.Position()) // it may fetch ahead
	}
	if rep.Listener != nil {
		rep.Listener.OnWritten()
	}
}

// freshFacts empties the facts that the completions of appends use again.
// CompleteDelayed changes no partition, so they are never needed twice at once.
func (l *Leader) freshFacts() *partition.Facts {
	l.facts = partition.Facts{Acked: l.facts.Acked[:0]}
	return &l.facts
}

func (l *Leader) produceAcked(a partition.Ack) {
	pending, ok := l.delayedProduces[a.Produce]
	if !ok {
		if !l.mirrorAcked(a.Produce, a.Index, a.Err) {
			l.markerAcked(a.Produce, a.Index, a.Err)
		}
		return // or timed out before
	}
	pending.waiting[a.Index] = false
	if result := &pending.response.Partitions[a.Index]; a.Err != errcode.None {
		result.Err, result.BaseOffset = a.Err, record.NoOffset
	}
	if pending.left--; pending.left == 0 {
		l.finishProduce(a.Produce, pending)
	}
}

func (l *Leader) finishProduce(id uint64, pending *delayedProduce) {
	delete(l.delayedProduces, id)
	l.Timers.Cancel(env.Key(env.TimerProduce, id))
	l.replyProduce(pending)
}

func (l *Leader) replyProduce(pending *delayedProduce) {
	l.hintProduce(pending.at, &pending.response)
	l.Reply(contract.Reply{Conn: pending.conn, Correlation: pending.correlation, Key: api.Produce,
		Produce: &pending.response})
}

// ProduceTimedOut answers REQUEST_TIMED_OUT for what is still waiting. The records stay where they
// are: the client cannot know, and asks again.
func (l *Leader) ProduceTimedOut(id uint64) {
	pending, ok := l.delayedProduces[id]
	if !ok {
		return
	}
	for i, waiting := range pending.waiting {
		if waiting {
			pending.response.Partitions[i].Err = errcode.RequestTimedOut
			pending.response.Partitions[i].BaseOffset = record.NoOffset
		}
	}
	l.finishProduce(id, pending)
}
