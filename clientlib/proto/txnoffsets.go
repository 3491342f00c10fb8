package proto

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// GroupMember identifies the member for which offsets are committed. Generation is -1 for a client that is not a
// member.
type GroupMember struct {
	Group      string
	Member     string
	InstanceID string
	Generation int32
}

// txnOffset is a commit of a group's offsets within the current transaction.
type txnOffset struct {
	id       uint64
	member   GroupMember
	offsets  []GroupOffset
	added    bool   // the group has been added to the transaction
	sent     uint64 // the ID of the request in flight, or 0
	retryAt  int64
	failures int
	lastErr  *Error
}

func (o *txnOffset) complete(c *Client, err error) { c.done(o.id, err) }

// SendOffsets adds a group's offsets to a transaction, so that they take effect if it commits. The Completion with the
// returned ID reports whether the coordinator accepted them. If not, the transaction can only be aborted.
func (p *Producer) SendOffsets(c *Client, now int64, txn uint64, of GroupMember, offsets []GroupOffset) uint64 {
	c.now = max(c.now, now)
	id, t := c.nextOperation(), p.txn
	switch {
	case t == nil || t.number != txn:
		c.done(id, &Error{Op: "TxnOffsetCommit " + of.Group, Partition: -1, Cause: errNoTxn})
	case t.checkOpen() != nil:
		c.done(id, t.checkOpen())
	case len(offsets) == 0:
		c.done(id, nil)
	default:
		t.offsets = append(t.offsets, &txnOffset{id: id, member: of, offsets: slices.Clone(offsets), added: t.v2})
		c.run(now)
	}
	return id
}

// FailTransaction fails a transaction for a reason that the producer cannot detect itself. The Completion returns the
// resulting error.
func (p *Producer) FailTransaction(c *Client, now int64, txn uint64, cause *Error) uint64 {
	c.now = max(c.now, now)
	id, t := c.nextOperation(), p.txn
	if t == nil || t.number != txn {
		c.done(id, &Error{Op: cause.Op, Partition: -1, Cause: errNoTxn})
		return id
	}
	t.fail(cause)
	c.done(id, t.abortError())
	c.run(now)
	return id
}

// offsetsToAdd returns the AddOffsetsToTxn request for a group that is not in the transaction yet, or nil.
func (t *transactions) offsetsToAdd() kmsg.Request {
	for _, o := range t.offsets {
		if !o.added {
			req := kmsg.NewPtrAddOffsetsToTxnRequest()
			req.TransactionalID, req.ProducerID, req.ProducerEpoch, req.Group = t.id, int64(t.producer), t.epoch,
				o.member.Group
			return req
		}
	}
	return nil
}

func (t *transactions) groupAdded(c *Client, from *peer, group string, code errcode.Code) {
	if code != errcode.None {
		t.onErrorCode(c, from, "AddOffsetsToTxn", code)
		return
	}
	t.added = true
	for _, o := range t.offsets {
		o.added = o.added || o.member.Group == group
	}
}

// commitOffsets sends the offset commits that are ready. Each group has one request in flight at a time, so that the
// retry of an older commit cannot overwrite a newer one.
func (t *transactions) commitOffsets(c *Client) {
	if t.failed != nil || t.phase == txnAborting {
		t.offsets = slices.DeleteFunc(t.offsets, func(o *txnOffset) bool {
			if o.sent != 0 {
				return false
			}
			o.complete(c, t.abortError())
			return true
		})
		return
	}
	var groups []string
	for _, o := range slices.Clone(t.offsets) {
		if !o.added || o.sent != 0 || c.now < o.retryAt || slices.Contains(groups, o.member.Group) {
			groups = append(groups, o.member.Group)
			continue
		}
		groups = append(groups, o.member.Group)
		at, err := c.coordinatorPeer(GroupCoordinator, o.member.Group, forAll)
		if err != nil {
			t.failOffsets(c, o, err)
			return
		}
		if at != nil && c.reach(at) {
			t.sendOffsets(c, at, o)
		}
	}
}

func (t *transactions) abortError() error {
	if t.failed != nil {
		return t.failed
	}
	return t.error("transaction", ErrAborted, "")
}

func (t *transactions) sendOffsets(c *Client, at *peer, o *txnOffset) {
	req := kmsg.NewPtrTxnOffsetCommitRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = t.id, int64(t.producer), t.epoch
	req.Group, req.Generation, req.MemberID = o.member.Group, o.member.Generation, o.member.Member
	if o.member.InstanceID != "" {
		req.InstanceID = &o.member.InstanceID
	}
	for _, topic := range CommitRequest(o.member.Group, o.offsets).Topics {
		to := kmsg.NewTxnOffsetCommitRequestTopic()
		to.Topic = topic.Topic
		for _, p := range topic.Partitions {
			part := kmsg.NewTxnOffsetCommitRequestTopicPartition()
			part.Partition, part.Offset, part.LeaderEpoch, part.Metadata = p.Partition, p.Offset, p.LeaderEpoch, p.Metadata
			to.Partitions = append(to.Partitions, part)
		}
		req.Topics = append(req.Topics, to)
	}
	minVersion, maxVersion := int16(0), int16(txnCommitV2-1)
	if t.v2 {
		minVersion, maxVersion = txnCommitV2, txnCommitV2
	}
	t.lastID++
	switch c.askFrom(at, req, minVersion, maxVersion, tag{ownTxn, t.lastID}, c.cfg.RequestTimeout) {
	case askedPeer:
		o.sent, t.started = t.lastID, true
	case peerTooOld:
		t.failOffsets(c, o, c.unsupported(at, "TxnOffsetCommit "+o.member.Group, 28, maxVersion))
	}
}

func (t *transactions) takeOffset(request uint64) *txnOffset {
	for _, o := range t.offsets {
		if o.sent == request {
			o.sent = 0
			return o
		}
	}
	return nil
}

func (o *txnOffset) backOff(c *Client, cause *Error) {
	o.failures++
	o.lastErr = cause
	o.retryAt = c.now + c.backoff(c.cfg.RetryBackoff, c.cfg.RetryBackoffMax, o.failures)
}

func (t *transactions) offsetsCommitted(c *Client, from *peer, request uint64, resp *kmsg.TxnOffsetCommitResponse) {
	o := t.takeOffset(request)
	if o == nil {
		return
	}
	var cause *Error
	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			code := errcode.Code(p.ErrorCode)
			if code != errcode.None && (cause == nil || Retriable(cause.Code)) {
				cause = &Error{Op: "TxnOffsetCommit " + o.member.Group, Topic: topic.Topic, Partition: p.Partition,
					Broker: from.address, Code: code}
			}
		}
	}
	switch {
	case cause == nil:
		t.offsets = slices.DeleteFunc(t.offsets, func(other *txnOffset) bool { return other == o })
		o.complete(c, nil)
	case Retriable(cause.Code):
		if movedCoordinator(cause.Code) {
			c.forgetCoordinator(GroupCoordinator, o.member.Group)
		}
		o.backOff(c, cause)
	default:
		if membershipLost(cause.Code) || cause.Code == fencedMemberEpoch || cause.Code == rebalanceInProgress {
			cause.Cause = ErrLostPartitions
		}
		t.failOffsets(c, o, cause)
	}
}

// failOffsets handles offsets that cannot be committed. The transaction fails, because it would be incomplete without
// them.
func (t *transactions) failOffsets(c *Client, o *txnOffset, cause *Error) {
	// In v2, the abort reveals whether the producer was fenced or the transaction only timed out.
	if fatalForProducer(cause.Code) && !(t.v2 && fences(cause.Code)) {
		t.failProducer(c, cause)
		return
	}
	t.fail(cause)
	t.offsets = slices.DeleteFunc(t.offsets, func(other *txnOffset) bool { return other == o })
	o.complete(c, t.abortError())
}
