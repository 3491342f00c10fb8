package proto

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/record"
)

// Request versions. Where transaction protocols v1 and v2 differ, v1 uses only request versions below the constant for
// v2.
const (
	initTxnVersion       = 5
	initTxnMinVersion    = 3 // the first that can bump the epoch of an existing ID (KIP-360)
	addPartitionsVersion = 3 // version 4 is for brokers only
	addOffsetsVersion    = 4
	endTxnV2             = 5
	produceV2            = 12
	txnCommitV2          = 5 // version 6 identifies topics by ID
	protocolV2           = 2 // the transaction.version that enables v2
)

// advance performs the next due step of the current transaction.
func (t *transactions) advance(c *Client) {
	if t.fatal != nil {
		return
	}
	switch {
	case t.failed == nil:
	case t.phase == txnCommitting:
		t.abort(c)
	case t.phase == txnOpen: // fail the queued records, which will never be sent
		t.p.drop(c, t.failed)
	}
	if t.phase == txnReady && t.pendingBegin != 0 {
		t.begin(c)
	}
	t.commitOffsets(c)
	if t.inFlight != 0 || c.now < t.retryAt {
		return
	}
	req, minVersion, maxVersion := t.next(c)
	if req == nil {
		if t.phase == txnReady && t.pendingBegin != 0 { // the previous transaction ended without a request
			if t.begin(c); t.phase == txnNone {
				t.advance(c)
			}
		}
		return
	}
	at, err := c.coordinatorPeer(TxnCoordinator, t.id, forAll)
	if err != nil {
		t.failProducer(c, err)
		return
	}
	if at == nil || !c.reach(at) {
		return
	}
	t.lastID++
	switch c.askFrom(at, req, minVersion, maxVersion, tag{ownTxn, t.lastID}, c.cfg.RequestTimeout) {
	case askedPeer:
		t.inFlight = t.lastID
	case peerTooOld:
		key := api.Key(req.Key())
		t.failProducer(c, c.unsupported(at, kmsg.NameForKey(req.Key())+" "+t.id, key, maxVersion))
	}
}

func (t *transactions) begin(c *Client) {
	if t.usedEpoch && c.transactionVersion >= protocolV2 {
		// Without AddPartitionsToTxn, nothing waits for the markers of the previous transaction, so those markers could
		// also end the new transaction's records. A new epoch separates the two transactions, as in Kafka's client.
		t.phase = txnNone
		return
	}
	t.phase, t.number, t.pendingBegin = txnOpen, t.pendingBegin, 0
	t.v2 = c.transactionVersion >= protocolV2
	t.outcome, t.lastErr, t.failures = nil, nil, 0
	c.done(t.number, nil)
}

// next returns the next request for the coordinator and its range of versions, or nil if none is due.
func (t *transactions) next(c *Client) (req kmsg.Request, minVersion, maxVersion int16) {
	switch t.phase {
	case txnNone:
		if t.pendingBegin == 0 {
			return nil, 0, 0
		}
		init := kmsg.NewPtrInitProducerIDRequest()
		init.TransactionalID, init.TransactionTimeoutMillis = &t.id, int32(t.timeout/millisecond)
		init.ProducerID, init.ProducerEpoch = int64(t.producer), t.epoch
		return init, initTxnMinVersion, initTxnVersion
	case txnOpen, txnCommitting:
		if t.failed != nil {
			return nil, 0, 0
		}
		if add := t.partitionsToAdd(); add != nil {
			t.started = true
			return add, 0, addPartitionsVersion
		}
		if add := t.offsetsToAdd(); add != nil {
			t.started = true
			return add, 0, addOffsetsVersion
		}
		if t.phase == txnCommitting && t.p.settled() && len(t.offsets) == 0 {
			return t.endRequest(c, true)
		}
	case txnAborting:
		// In v1, a batch that arrived after EndTxn would become part of the next transaction.
		if t.v2 || t.p.settled() && !slices.ContainsFunc(t.offsets, func(o *txnOffset) bool { return o.sent != 0 }) {
			return t.endRequest(c, false)
		}
	}
	return nil, 0, 0
}

// endRequest returns the EndTxn request. A transaction that the coordinator never saw ends at once, without a request.
func (t *transactions) endRequest(c *Client, commit bool) (req kmsg.Request, minVersion, maxVersion int16) {
	if !t.started {
		t.complete(c, commit)
		return nil, 0, 0
	}
	end := kmsg.NewPtrEndTxnRequest()
	end.TransactionalID, end.ProducerID, end.ProducerEpoch, end.Commit = t.id, int64(t.producer), t.epoch, commit
	if t.v2 {
		return end, endTxnV2, endTxnV2
	}
	return end, 0, endTxnV2 - 1
}

func (t *transactions) complete(c *Client, committed bool) {
	var outcome error
	if !committed {
		if outcome = t.error("EndTxn", ErrAborted, "begin a new transaction"); t.failed != nil {
			outcome = t.failed
		}
	}
	t.finish(c, outcome)
}

// partitionsToAdd returns the AddPartitionsToTxn request for partitions with queued records that are not in the
// transaction yet, or nil.
func (t *transactions) partitionsToAdd() kmsg.Request {
	if t.v2 {
		return nil
	}
	req := kmsg.NewPtrAddPartitionsToTxnRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = t.id, int64(t.producer), t.epoch
	for _, l := range t.p.active {
		if l.added || l.txn != t.number {
			continue
		}
		i := slices.IndexFunc(req.Topics, func(topic kmsg.AddPartitionsToTxnRequestTopic) bool { return topic.Topic == l.topic })
		if i < 0 {
			topic := kmsg.NewAddPartitionsToTxnRequestTopic()
			topic.Topic = l.topic
			req.Topics = append(req.Topics, topic)
			i = len(req.Topics) - 1
		}
		req.Topics[i].Partitions = append(req.Topics[i].Partitions, l.partition)
	}
	if len(req.Topics) == 0 {
		return nil
	}
	return req
}

func (t *transactions) answered(c *Client, from *peer, a *reply) {
	if resp, ok := a.resp.(*kmsg.TxnOffsetCommitResponse); ok {
		t.offsetsCommitted(c, from, a.tag.id, resp)
		return
	}
	if t.inFlight != a.tag.id {
		return
	}
	t.inFlight = 0
	failures := t.failures
	switch resp := a.resp.(type) {
	case *kmsg.InitProducerIDResponse:
		t.onInitProducerID(c, from, resp)
	case *kmsg.AddPartitionsToTxnResponse:
		t.partitionsAdded(c, from, resp)
	case *kmsg.AddOffsetsToTxnResponse:
		t.groupAdded(c, from, a.req.(*kmsg.AddOffsetsToTxnRequest).Group, errcode.Code(resp.ErrorCode))
	case *kmsg.EndTxnResponse:
		t.onEndTxn(c, from, a.req.(*kmsg.EndTxnRequest), resp)
	}
	if t.failures == failures { // no retry was scheduled
		t.failures, t.lastErr = 0, nil
	}
}

func (t *transactions) onInitProducerID(c *Client, from *peer, resp *kmsg.InitProducerIDResponse) {
	if code := errcode.Code(resp.ErrorCode); code != errcode.None {
		cause := &Error{Op: "InitProducerId " + t.id, Partition: -1, Broker: from.address, Code: code}
		if code == invalidTxnTimeout {
			cause.Hint = "lower TransactionTimeout (transaction.timeout.ms), or raise the brokers' " +
				"transaction.max.timeout.ms"
		}
		t.onError(c, cause)
		return
	}
	t.producer, t.epoch, t.phase, t.uncertainBatch = record.ProducerID(resp.ProducerID), resp.ProducerEpoch, txnReady,
		false
	t.usedEpoch = false
}

func (t *transactions) partitionsAdded(c *Client, from *peer, resp *kmsg.AddPartitionsToTxnResponse) {
	var retry, rejected *Error
	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			cause := &Error{Op: "AddPartitionsToTxn " + t.id, Topic: topic.Topic, Partition: p.Partition,
				Broker: from.address, Code: errcode.Code(p.ErrorCode)}
			switch {
			case cause.Code == errcode.None:
				t.added = true
				if of := t.p.topics[topic.Topic]; of != nil && p.Partition >= 0 && int(p.Partition) < len(of.lanes) {
					if l := of.lanes[p.Partition]; l.txn == t.number {
						l.added = true
					}
				}
			case cause.Code == operationNotAttempted: // another partition failed
				if retry == nil {
					retry = cause
				}
			case Retriable(cause.Code):
				retry = cause
			default:
				rejected = cause
			}
		}
	}
	switch {
	case rejected != nil:
		t.onError(c, rejected)
	case retry != nil:
		t.backOff(c, retry)
	}
}

func (t *transactions) onEndTxn(c *Client, from *peer, req *kmsg.EndTxnRequest, resp *kmsg.EndTxnResponse) {
	code := errcode.Code(resp.ErrorCode)
	switch {
	case code == errcode.None:
		if t.v2 && resp.ProducerID >= 0 {
			t.producer, t.epoch = record.ProducerID(resp.ProducerID), resp.ProducerEpoch
		}
	case code == invalidTxnState && t.v2 && req.Commit:
		// The coordinator aborted the transaction after a timeout. An explicit abort returns the epoch for the next
		// one.
		t.fail(t.error("EndTxn", errTxnLate, ""))
		t.abort(c)
		return
	// Nothing was added, because that request or its response was lost.
	case code == invalidTxnState && !t.v2 && !req.Commit && !t.added:
	default:
		t.onErrorCode(c, from, "EndTxn", code)
		return
	}
	t.usedEpoch = !t.v2
	keeps := t.p.cfg.KeepsEpoch && t.failed == nil && !t.uncertainBatch
	t.complete(c, req.Commit)
	if !t.v2 && !req.Commit && !keeps {
		t.phase = txnNone
	}
}
