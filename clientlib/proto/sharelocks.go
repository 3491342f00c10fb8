package proto

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/record"
)

// LockState is the state of the member's lock on a record, as far as the member knows.
type LockState uint8

// The states of a lock.
const (
	LockHeld         LockState = iota
	LockAcknowledged           // the leader confirmed the accept, release or reject
	LockLost
)

// ShareDelivery is one delivery of a record to a share consumer.
type ShareDelivery struct {
	Received
	Topic     string
	Partition int32
	Count     int16 // 1 for the first delivery
	Deadline  int64 // when the lock expires, counted from the arrival of the response

	key          shareKey
	last         record.Offset // the last offset; above Offset only for an internal delivery
	renewAt      int64
	queued, sent ack
	reason       string // why the lock was lost
	state        LockState
	internal     bool // offsets without records, which the application never sees
	decided      bool // accepted, released or rejected
	renewable    bool
}

// State returns the state of the delivery's lock.
func (d *ShareDelivery) State() LockState { return d.state }

func (d *ShareDelivery) lockFor(now, duration int64) {
	d.Deadline, d.renewAt = now+duration, now+duration/2
}

// AutoRenew sets whether the member renews each lock after half of its duration.
func (q *Share) AutoRenew(on bool) {
	q.autoRenew = on
	for _, s := range q.sessions {
		s.checkAt = 0
	}
}

// checkLocks renews and expires locks. The acknowledgement of an expired lock is never sent, because the leader would
// then also reject the partition's other acknowledgements.
func (q *Share) checkLocks(s *shareSession, now int64) {
	if now < s.checkAt || len(s.held) == 0 {
		return
	}
	var next int64
	for _, d := range s.held {
		at := d.Deadline
		switch {
		case d.sent.exists() && d.sent.kind != AckRenew:
			continue // the response determines the lock's state
		case now >= d.Deadline:
			q.lose(d, "the lock expired; acknowledge or renew sooner, or raise share.record.lock.duration.ms")
			continue
		case !q.autoRenew || !d.renewable || d.queued.exists() || d.sent.exists():
		case now >= d.renewAt:
			q.Acknowledge(d, AckRenew)
		default:
			at = d.renewAt
		}
		if next == 0 || at < next {
			next = at
		}
	}
	q.sweep(s)
	s.checkAt = next
}

// sweep removes the deliveries whose locks have ended, and schedules a check of the others.
func (q *Share) sweep(s *shareSession) {
	ended := func(d *ShareDelivery) bool { return d.state != LockHeld }
	s.held, q.ready, s.checkAt = slices.DeleteFunc(s.held, ended), slices.DeleteFunc(q.ready, ended), 0
}

// lose marks a lock as lost, and fails its unconfirmed acknowledgement.
func (q *Share) lose(d *ShareDelivery, reason string) {
	if d.state != LockHeld {
		return
	}
	d.state, d.reason = LockLost, reason
	q.changes++
	if d.queued.exists() || d.sent.exists() {
		q.ackFailed(d, Error{Cause: ErrLockLost, Hint: reason})
	}
}

// ackFailure counts the acknowledgements of a partition that failed for the same reason, so that an
// application that never commits uses bounded memory.
type ackFailure struct {
	why     Error
	first   record.Offset
	records int
}

func (q *Share) ackFailed(d *ShareDelivery, cause Error) {
	if d.internal {
		return
	}
	for i := range q.ackFailures {
		f := &q.ackFailures[i]
		if f.why.Partition == d.Partition && f.why.Topic == d.Topic && f.why.Code == cause.Code &&
			f.why.Cause == cause.Cause {
			f.first, f.records = min(f.first, d.Offset), f.records+1
			return
		}
	}
	cause.Op, cause.Topic, cause.Partition = "ShareAcknowledge", d.Topic, d.Partition
	q.ackFailures = append(q.ackFailures, ackFailure{cause, d.Offset, 1})
}

// AckFailures returns the errors of the acknowledgements that failed since the last call.
func (q *Share) AckFailures() error {
	var errs []error
	for _, f := range q.ackFailures {
		if f.records == 1 {
			f.why.Hint += fmt.Sprintf(" (offset %d)", f.first)
		} else {
			f.why.Hint += fmt.Sprintf(" (%d records, starting at offset %d)", f.records, f.first)
		}
		errs = append(errs, &f.why)
	}
	q.ackFailures = nil
	return errors.Join(errs...)
}
