package model

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// This file checks the records that a transaction coordinator writes without a request (KIP-98, KIP-890): the abort
// after a timeout, the completion of a decision, and the tombstone of an idle ID. Oracle T6 checks their order.

const (
	txnAuditMs = 200
	txnSlackMs = 1000 // covers the coordinator's back-off after a write that the log has not accepted
)

// txnTimers is the model's state of the transaction coordinators of one process.
type txnTimers struct {
	startedAt int64
	// The lowest and the highest difference between the wall clock and the true clock. A coordinator may convert a
	// timeout to its monotonic clock at any time.
	behind, ahead int64
	requests      []txnRequest
	markers       []contract.CallID  // the WriteTxnMarkers requests in flight
	markedAt      int64              // the last time at which there was one
	fenced        []txnTerm          // the terms in which a partition has reported a newer coordinator
	knownSince    map[txnStart]int64 // when the process began or replicated a transaction
	dueSince      map[txnDuty]int64
	auditedAt     int64
	pausedAt      int64 // the last time at which a restore point paused the coordinators
}

// txnRequest is a request in flight that may change a transactional ID.
type txnRequest struct {
	conn        contract.ConnID
	correlation int32
	id          string
}

// txnStart identifies a transaction.
type txnStart struct {
	id string
	at int64
}

// txnDuty is a record that a coordinator must follow with another one.
type txnDuty struct {
	txnTerm
	offset int64
}

func txnIDsOf(body kmsg.Request) (ids []string) {
	switch q := body.(type) {
	case *kmsg.InitProducerIDRequest:
		return []string{orBlank(q.TransactionalID)}
	case *kmsg.EndTxnRequest:
		return []string{q.TransactionalID}
	case *kmsg.AddOffsetsToTxnRequest:
		return []string{q.TransactionalID}
	case *kmsg.AddPartitionsToTxnRequest:
		for _, t := range q.Transactions {
			ids = append(ids, t.TransactionalID)
		}
		return append(ids, q.TransactionalID)
	}
	return nil
}

func fencesCoordinator(response kmsg.Response) (fenced bool) {
	resp, ok := response.(*kmsg.WriteTxnMarkersResponse)
	for i := 0; ok && i < len(resp.Markers); i++ {
		for _, t := range resp.Markers[i].Topics {
			for _, p := range t.Partitions {
				fenced = fenced || p.ErrorCode == int16(errcode.TransactionCoordinatorFenced)
			}
		}
	}
	return fenced
}

func (b *Broker) stepTxns(step *CoordinatorStep) (err error) {
	t, ev, fx, now := &b.txns, step.Event, step.Effects, b.Groups.step.Now
	if t.knownSince == nil {
		*t = txnTimers{startedAt: now, behind: math.MaxInt64, ahead: math.MinInt64, knownSince: map[txnStart]int64{}}
	}
	if b.Logs.image.Backup().Phase.Cutting() {
		t.pausedAt = now
	}
	t.behind, t.ahead = min(t.behind, b.Groups.clockOffset), max(t.ahead, b.Groups.clockOffset)
	if len(t.markers) > 0 {
		t.markedAt = now
	}
	if ev.Kind == contract.EvRequest {
		for _, id := range txnIDsOf(ev.Request.Body) {
			t.requests = append(t.requests, txnRequest{ev.Request.Conn, ev.Request.Correlation, id})
		}
	} else if ev.Kind == contract.EvAnswered {
		t.markers = slices.DeleteFunc(t.markers, func(id contract.CallID) bool { return id == ev.Call })
		if topic, ok := b.Logs.image.Topic(txnStateTopic); ok && fencesCoordinator(ev.Answer) {
			for i, p := range topic.Partitions {
				t.fenced = append(t.fenced, txnTerm{int32(i), p.LeaderEpoch})
			}
		}
	}
	for i := range fx.Calls {
		if _, ok := fx.Calls[i].Body.(*kmsg.WriteTxnMarkersRequest); ok {
			t.markers = append(t.markers, fx.Calls[i].ID)
		}
	}
	for i := range fx.Disk {
		op := &fx.Disk[i]
		if op.Kind != contract.DiskAppend || op.Stream == stream.Metadata ||
			b.Logs.image.Restoring(op.Stream.Topic) != nil {
			continue
		}
		log := b.Logs.logs[op.Stream]
		for at := len(log.states) - 1; at >= 0 && log.states[at].offset >= int64(op.Batch.BaseOffset); at-- {
			if r := log.states[at]; op.Copied && r.value != nil {
				t.knownSince[txnStart{r.id, r.value.StartTimestamp}] = now
			} else if !op.Copied && r.offset < int64(op.Batch.NextOffset()) && !b.Logs.sample(op.Stream).suspect {
				err = cmp.Or(err, b.checkTxnRecord(op.Stream, log.states[:at], r))
			}
		}
	}
	for i := range fx.Replies {
		t.requests = slices.DeleteFunc(t.requests, func(r txnRequest) bool {
			return r.conn == fx.Replies[i].Conn && r.correlation == fx.Replies[i].Correlation
		})
	}
	if now >= t.auditedAt+txnAuditMs {
		err = cmp.Or(err, b.auditTxns(step))
	}
	return err
}

// checkTxnRecord checks the precondition of a record that a coordinator appends.
func (b *Broker) checkTxnRecord(id stream.ID, earlier []txnRecord, r txnRecord) error {
	t, now, wall, last := &b.txns, b.Groups.step.Now, b.Groups.step.Wall, txnRecord{value: &txnValue{}}
	for _, s := range earlier {
		if s.id == r.id && s.value != nil {
			last = s
		}
	}
	was, is, found := last.value, r.value, ""
	requested := slices.ContainsFunc(t.requests, func(q txnRequest) bool { return q.id == r.id })
	start := was.StartTimestamp
	if is != nil && is.State == txnOngoing && was.State != txnOngoing {
		start, t.knownSince[txnStart{r.id, wall}] = wall, now
	}
	switch expiration := b.Groups.Config.Transactions.ExpirationMs; {
	case is == nil:
		if idle := wall - was.LastUpdateTimestamp; idle < expiration {
			found = fmt.Sprintf("it expired after %d ms, expected at least %d ms", idle, expiration)
		}
	case is.LastUpdateTimestamp != wall:
		found = fmt.Sprintf("LastUpdateTimestamp is %d, expected %d", is.LastUpdateTimestamp, wall)
	case is.State == txnOngoing && is.StartTimestamp != start:
		found = fmt.Sprintf("StartTimestamp is %d, expected %d", is.StartTimestamp, start)
	case is.State >= txnCompleteCommit:
		if b.Logs.host.Replica(id).HighWatermark <= last.offset && slices.ContainsFunc(txnPartitions(was),
			func(name partitionName) bool { _, p := name.in(b.Logs.image); return p != nil }) {
			found = fmt.Sprintf("it is complete, but the decision at offset %d is not committed", last.offset)
		}
	case requested && (is.State != txnPrepareAbort || b.Groups.step.Event.Kind != contract.EvTimeout):
	case is.State != txnPrepareAbort || was.State != txnOngoing || is.ProducerEpoch < bumpedEpoch(was):
		found = fmt.Sprintf("no request has caused the record %s", format(is))
	default:
		// A coordinator that has loaded the transaction waits for at most its timeout, whatever its clock shows.
		age := now - min(start-t.ahead, cmp.Or(t.knownSince[txnStart{r.id, start}], t.startedAt))
		if age+2 < int64(was.TimeoutMillis) { // both clocks are rounded
			found = fmt.Sprintf("it was aborted after %d ms, expected at least %d ms", age, was.TimeoutMillis)
		}
	}
	if found != "" {
		return fmt.Errorf("transactional ID %q at offset %d: %s", r.id, r.offset, found)
	}
	return nil
}

// auditTxns finds the records that are overdue.
func (b *Broker) auditTxns(step *CoordinatorStep) (err error) {
	t, now, img, since := &b.txns, b.Groups.step.Now, b.Logs.image, b.txns.dueSince
	settings := &b.Groups.Config.Transactions
	t.auditedAt, t.dueSince = now, map[txnDuty]int64{}
	topic, ok := img.Topic(txnStateTopic)
	for i := int32(0); ok && int(i) < len(topic.Partitions); i++ {
		id, seen := stream.ID{Topic: topic.ID, Partition: i}, map[string]bool{}
		if !step.Core.CoordinatorAcceptsWrites(id) {
			continue
		}
		log, term := b.Logs.sample(id), txnTerm{i, topic.Partitions[i].LeaderEpoch}
		paused := t.pausedAt > max(now-2*txnAuditMs, 0) || slices.Contains(t.fenced, term)
		for _, r := range slices.Backward(log.states) {
			v, superseded, what, period := r.value, seen[r.id], "", int64(txnSlackMs)
			switch seen[r.id] = true; {
			case superseded || v == nil || log.suspect:
			case v.State == txnOngoing:
				// After the last epoch, the abort needs a producer ID from the controller.
				if now+t.behind > v.StartTimestamp+int64(v.TimeoutMillis) && v.ProducerEpoch < lastTxnEpoch {
					what = "abort"
				}
			case isEnding(v):
				if log.HighWatermark >= log.End && now > t.markedAt+txnAuditMs &&
					!slices.ContainsFunc(txnPartitions(v), func(p partitionName) bool { return lacksLeader(img, p) }) &&
					!b.Logs.exempt(paused, mark.ExemptPausedCoordinator) {
					what = "completion"
				}
			case b.Groups.step.Wall-v.LastUpdateTimestamp >= settings.ExpirationMs &&
				!b.Logs.exempt(b.Groups.jumpDelays(settings.ExpirationMs), mark.ExemptClockJump):
				what, period = "expiry", period+settings.ExpiryCheckMs
			}
			if duty := (txnDuty{term, r.offset}); what != "" {
				t.dueSince[duty] = max(cmp.Or(since[duty], now), b.Groups.step.ResumedAt)
				if late := now - t.dueSince[duty]; late > period {
					err = fmt.Errorf("transactional ID %q: the %s was due %d ms ago; its state is %s", r.id, what, late,
						format(v))
				}
			}
		}
	}
	return err
}

// lacksLeader reports whether a partition exists but has no unfenced leader.
func lacksLeader(img *image.Image, name partitionName) bool {
	_, p := name.in(img)
	if p == nil {
		return false
	}
	leader, ok := img.Broker(p.Leader)
	return !ok || leader.Fenced
}
