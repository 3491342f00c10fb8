package proto

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/record"
)

// Versions of the requests of transactions. Where the protocols differ the first one stays below the second.
const (
	initTxnVersion       = 5
	initTxnLeast         = 3 // from here on a producer can say that it goes on with its id (KIP-360)
	addPartitionsVersion = 3 // 4 is for brokers
	addOffsetsVersion    = 4
	endTxnSecond         = 5
	produceSecond        = 12
	txnCommitSecond      = 5 // 6 names topics by id
	secondProtocol       = 2 // the transaction.version that has it
)

// advance does what is due in the present transaction.
func (t *transactions) advance(c *Client) {
	if t.broken != nil {
		return
	}
	switch {
	case t.failed == nil:
	case t.phase == txnCommitting:
		t.abort(c)
	case t.phase == txnOpen: // nothing of it is sent any more, so whoever waits for that is told
		t.p.drop(c, t.failed)
	}
	if t.phase == txnReady && t.begins != 0 {
		t.begin(c)
	}
	t.commitOffsets(c)
	if t.asked != 0 || c.now < t.since {
		return
	}
	req, least, most := t.next(c)
	if req == nil {
		if t.phase == txnReady && t.begins != 0 { // the one before was over without a request
			if t.begin(c); t.phase == txnNone {
				t.advance(c)
			}
		}
		return
	}
	at, err := c.coordinatorPeer(TxnCoordinator, t.id, forAll)
	if err != nil {
		t.breakDown(c, err)
		return
	}
	if at == nil || !c.reach(at) {
		return
	}
	t.last++
	switch c.askFrom(at, req, least, most, tag{ownTxn, t.last}, c.cfg.RequestTimeout) {
	case askedPeer:
		t.asked = t.last
	case peerTooOld:
		key := api.Key(req.Key())
		t.breakDown(c, c.unsupported(at, kmsg.NameForKey(req.Key())+" "+t.id, key, most))
	}
}

func (t *transactions) begin(c *Client) {
	if t.usedEpoch && c.transactionVersion >= secondProtocol {
		// Without AddPartitionsToTxn, nothing waits for the markers of the previous transaction, which would then
		// end this one's records, too. A new epoch separates the two, as in Kafka's client.
		t.phase = txnNone
		return
	}
	t.phase, t.number, t.begins = txnOpen, t.begins, 0
	t.second = c.transactionVersion >= secondProtocol
	t.outcome, t.why, t.failures = nil, nil, 0
	c.done(t.number, nil)
}

// next returns the request that is due at the coordinator, and its lowest and highest version; nil: there is none.
func (t *transactions) next(c *Client) (req kmsg.Request, least, most int16) {
	switch t.phase {
	case txnNone:
		if t.begins == 0 {
			return nil, 0, 0
		}
		init := kmsg.NewPtrInitProducerIDRequest()
		init.TransactionalID, init.TransactionTimeoutMillis = &t.id, int32(t.timeout/millisecond)
		init.ProducerID, init.ProducerEpoch = int64(t.producer), t.epoch
		return init, initTxnLeast, initTxnVersion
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
			return t.toEnd(c, true)
		}
	case txnAborting:
		// In the first protocol a batch that comes behind the end would be one of the next transaction.
		if t.second || t.p.settled() && !slices.ContainsFunc(t.offsets, func(o *txnOffset) bool { return o.sent != 0 }) {
			return t.toEnd(c, false)
		}
	}
	return nil, 0, 0
}

// toEnd is the request that ends the transaction. One that the coordinator has not heard of is over without it.
func (t *transactions) toEnd(c *Client, commit bool) (req kmsg.Request, least, most int16) {
	if !t.started {
		t.over(c, commit)
		return nil, 0, 0
	}
	end := kmsg.NewPtrEndTxnRequest()
	end.TransactionalID, end.ProducerID, end.ProducerEpoch, end.Commit = t.id, int64(t.producer), t.epoch, commit
	if t.second {
		return end, endTxnSecond, endTxnSecond
	}
	return end, 0, endTxnSecond - 1
}

func (t *transactions) over(c *Client, committed bool) {
	var outcome error
	if !committed {
		if outcome = t.error("EndTxn", ErrAborted, "begin a new transaction"); t.failed != nil {
			outcome = t.failed
		}
	}
	t.finish(c, outcome)
}

// partitionsToAdd names the partitions that records wait for and that the coordinator does not know of.
func (t *transactions) partitionsToAdd() kmsg.Request {
	if t.second {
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
	if t.asked != a.tag.id {
		return
	}
	t.asked = 0
	failures := t.failures
	switch resp := a.resp.(type) {
	case *kmsg.InitProducerIDResponse:
		t.initialised(c, from, resp)
	case *kmsg.AddPartitionsToTxnResponse:
		t.partitionsAdded(c, from, resp)
	case *kmsg.AddOffsetsToTxnResponse:
		t.groupAdded(c, from, a.req.(*kmsg.AddOffsetsToTxnRequest).Group, errcode.Code(resp.ErrorCode))
	case *kmsg.EndTxnResponse:
		t.ended(c, from, a.req.(*kmsg.EndTxnRequest), resp)
	}
	if t.failures == failures { // nothing is to be tried again
		t.failures, t.why = 0, nil
	}
}

func (t *transactions) initialised(c *Client, from *peer, resp *kmsg.InitProducerIDResponse) {
	if code := errcode.Code(resp.ErrorCode); code != errcode.None {
		why := &Error{Op: "InitProducerId " + t.id, Partition: -1, Broker: from.address, Code: code}
		if code == invalidTxnTimeout {
			why.Hint = "lower TransactionTimeout (transaction.timeout.ms), or raise the brokers' " +
				"transaction.max.timeout.ms"
		}
		t.refused(c, why)
		return
	}
	t.producer, t.epoch, t.phase, t.unclear = record.ProducerID(resp.ProducerID), resp.ProducerEpoch, txnReady, false
	t.usedEpoch = false
}

func (t *transactions) partitionsAdded(c *Client, from *peer, resp *kmsg.AddPartitionsToTxnResponse) {
	var again, refused *Error
	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			why := &Error{Op: "AddPartitionsToTxn " + t.id, Topic: topic.Topic, Partition: p.Partition, Broker: from.address, Code: errcode.Code(p.ErrorCode)}
			switch {
			case why.Code == errcode.None:
				t.added = true
				if of := t.p.topics[topic.Topic]; of != nil && p.Partition >= 0 && int(p.Partition) < len(of.lanes) {
					if l := of.lanes[p.Partition]; l.txn == t.number {
						l.added = true
					}
				}
			case why.Code == operationNotAttempted: // because of another partition
				if again == nil {
					again = why
				}
			case Retriable(why.Code):
				again = why
			default:
				refused = why
			}
		}
	}
	switch {
	case refused != nil:
		t.refused(c, refused)
	case again != nil:
		t.again(c, again)
	}
}

func (t *transactions) ended(c *Client, from *peer, req *kmsg.EndTxnRequest, resp *kmsg.EndTxnResponse) {
	code := errcode.Code(resp.ErrorCode)
	switch {
	case code == errcode.None:
		if t.second && resp.ProducerID >= 0 {
			t.producer, t.epoch = record.ProducerID(resp.ProducerID), resp.ProducerEpoch
		}
	case code == invalidTxnState && t.second && req.Commit:
		// The coordinator has aborted it since it took too long. An abort tells the epoch that the next one needs.
		t.fail(t.error("EndTxn", errTxnLate, ""))
		t.abort(c)
		return
	case code == invalidTxnState && !t.second && !req.Commit && !t.added: // no partition was added: the answer to that was lost, or the request
	default:
		t.refusedBy(c, from, "EndTxn", code)
		return
	}
	t.usedEpoch = !t.second
	keeps := t.p.cfg.KeepsEpoch && t.failed == nil && !t.unclear
	t.over(c, req.Commit)
	if !t.second && !req.Commit && !keeps {
		t.phase = txnNone
	}
}
