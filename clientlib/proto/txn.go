package proto

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

// txnPhase is the state of the current transaction.
//
//	txnNone ──InitProducerId──▶ txnReady ──Begin──▶ txnOpen ──Commit──▶ txnCommitting ──EndTxn──▶ txnReady
//	   ▲                                               └──Abort, or an error──▶ txnAborting ──EndTxn──▶ │
//	   └─────────────────────── an abort in protocol v1, which requires a new epoch ◀───────────────────┘
type txnPhase uint8

const (
	txnNone txnPhase = iota // the producer needs an ID or a new epoch
	txnReady
	txnOpen
	txnCommitting // pending records are delivered, then EndTxn is sent
	txnAborting
)

// transactions is the transaction state machine of a producer with a transactional ID. Transactions run one after
// another, and at most one request to the coordinator is in flight.
//
// There are two protocols. In v2 (KIP-890, transaction.version 2), the end of every transaction bumps the producer's
// epoch, and the first Produce to a partition adds it to the transaction. In v1, the client adds partitions with
// separate requests, and bumps the epoch after an abort, so that a batch still in flight cannot enter the next
// transaction.
type transactions struct {
	p       *Producer
	id      string // transactional.id
	timeout int64

	phase          txnPhase
	number         uint64 // identifies the current or last transaction
	v2             bool   // that transaction uses protocol v2
	producer       record.ProducerID
	epoch          int16
	started        bool   // the coordinator may know that the transaction is open
	added          bool   // the coordinator has confirmed that it is open
	failed         *Error // set if the transaction can only be aborted
	fatal          *Error // set if the producer has failed permanently
	uncertainBatch bool   // a failed batch may be in the log, so its sequence needs a new epoch
	outcome        error  // the result of the last transaction, which Commit returns

	usedEpoch bool // a v1 transaction has ended in the current epoch

	pendingBegin uint64       // the ID of a pending Begin, or 0
	ends         []txnEnd     // the pending Commit and Abort calls
	offsets      []*txnOffset // the offsets being committed in this transaction

	inFlight uint64 // the ID of the coordinator request in flight, or 0
	lastID   uint64 // the last request ID used
	retryAt  int64  // the earliest time of the next coordinator request
	failures int
	lastErr  *Error // the last error that is being retried
}

// txnEnd is a Commit or Abort call that waits for the transaction to end.
type txnEnd struct {
	id     uint64
	commit bool
}

func newTransactions(p *Producer) *transactions {
	return &transactions{p: p, id: p.cfg.TransactionalID, timeout: p.cfg.TransactionTimeout, producer: record.NoProducer,
		epoch: record.NoProducerEpoch}
}

func (c *Client) nextOperation() uint64 {
	ops := c.parts[ownOperation].(*operations)
	ops.last++
	return ops.last
}

func (c *Client) done(id uint64, err error) {
	c.fx.Done = append(c.fx.Done, Completion{ID: id, Err: err})
}

// Begin starts a transaction once the previous one has ended. The Completion with the returned ID reports that it is
// open. The ID also identifies the transaction in later calls.
func (p *Producer) Begin(c *Client, now int64) uint64 {
	c.now = max(c.now, now)
	id, t := c.nextOperation(), p.txn
	switch {
	case t == nil:
		c.done(id, &Error{Op: "Begin", Partition: -1, Cause: errors.New("the producer has no transactional ID"),
			Hint: "set TransactionalID (transactional.id)"})
	case t.fatal != nil:
		c.done(id, t.fatal)
	case t.phase == txnOpen || t.pendingBegin != 0:
		c.done(id, t.error("Begin", errTxnOpen, "commit or abort it first"))
	default:
		t.pendingBegin = id
		c.run(now)
	}
	return id
}

// CancelBegin cancels a Begin without a Completion.
func (p *Producer) CancelBegin(id uint64) {
	if p.txn != nil && p.txn.pendingBegin == id {
		p.txn.pendingBegin = 0
	}
}

// Commit waits until all records of a transaction are delivered, and then commits it. The Completion reports the
// outcome: an error that wraps ErrAborted means that the transaction was aborted instead. Until the next transaction
// begins, calling Commit again returns the same outcome.
func (p *Producer) Commit(c *Client, now int64, txn uint64) uint64 { return p.end(c, now, txn, true) }

// Abort aborts a transaction. If a commit is already in progress, Abort only waits for it to end.
func (p *Producer) Abort(c *Client, now int64, txn uint64) uint64 { return p.end(c, now, txn, false) }

func (p *Producer) end(c *Client, now int64, txn uint64, commit bool) uint64 {
	c.now = max(c.now, now)
	id, t := c.nextOperation(), p.txn
	switch {
	case t == nil:
		c.done(id, &Error{Op: "EndTxn", Partition: -1, Cause: errNoTxn})
	case t.number != txn:
		c.done(id, t.error("EndTxn", errTxnEnded,
			"the producer no longer knows whether this transaction was committed or aborted"))
	case t.phase < txnOpen && !commit:
		c.done(id, nil)
	case t.phase < txnOpen:
		c.done(id, t.outcome)
	default:
		if t.phase == txnOpen {
			t.phase, t.outcome = txnCommitting, nil
			if !commit {
				t.abort(c)
			}
		}
		t.ends = append(t.ends, txnEnd{id, commit})
		c.run(now)
	}
	return id
}

// CancelEnd cancels the wait of a Commit or Abort. The transaction still ends.
func (p *Producer) CancelEnd(id uint64) {
	if p.txn != nil {
		p.txn.ends = slices.DeleteFunc(p.txn.ends, func(e txnEnd) bool { return e.id == id })
	}
}

// TransactionObstacle returns the reason why a transaction cannot begin or end, or nil if none is known.
func (p *Producer) TransactionObstacle(c *Client) *Error {
	t := p.txn
	if t == nil {
		return nil
	}
	if t.phase == txnCommitting {
		for _, w := range p.Waiting(c) {
			if w.Err != nil {
				return w.Err
			}
		}
	}
	for _, o := range t.offsets {
		if o.lastErr != nil {
			return o.lastErr
		}
	}
	if k := c.coordinator(TxnCoordinator, t.id); k.broker < 0 && k.lastErr != nil {
		return k.lastErr
	}
	return t.lastErr
}

func (t *transactions) error(op string, cause error, hint string) *Error {
	return &Error{Op: op + " " + t.id, Partition: -1, Cause: cause, Hint: hint}
}

// checkOpen returns an error unless records can be added to the transaction now.
func (t *transactions) checkOpen() error {
	switch {
	case t.fatal != nil:
		return t.fatal
	case t.phase != txnOpen:
		return t.error("Produce", errNoTxn, "a transactional producer can send records only inside a transaction")
	case t.failed != nil:
		return t.failed
	}
	return nil
}

// enter attaches a partition's queue to the current transaction. The queue is empty, because all earlier records have
// been delivered.
func (t *transactions) enter(l *outLane) {
	if l.txn == t.number {
		return
	}
	l.txn, l.added = t.number, t.v2
	if l.producer != t.producer || l.epoch != t.epoch {
		// In v2, a broker accepts only sequence 0 in a new epoch, so several batches may be in flight from the start.
		l.producer, l.epoch, l.sequence, l.known = t.producer, t.epoch, 0, t.v2
	}
}

// maySend reports whether the transaction allows a partition's records to be sent.
func (t *transactions) maySend(l *outLane) bool { return l.added && t.failed == nil && t.fatal == nil }

// fail marks the transaction as one that can only be aborted.
func (t *transactions) fail(cause error) {
	if t.failed != nil || t.phase != txnOpen && t.phase != txnCommitting {
		return
	}
	e := &Error{Op: "transaction " + t.id, Partition: -1, Cause: fmt.Errorf("%w: %w", ErrAborted, cause),
		Hint: "abort it and begin a new transaction"}
	var protoErr *Error
	if errors.As(cause, &protoErr) {
		e.Topic, e.Partition, e.Broker = protoErr.Topic, protoErr.Partition, ""
	}
	t.failed = e
}

// failProducer handles a fatal error, after which no transaction of this producer can succeed.
func (t *transactions) failProducer(c *Client, cause *Error) {
	if fences(cause.Code) {
		e := *cause
		e.Cause = ErrFenced
		e.Hint = "another producer has started with this transactional ID, or a transaction exceeded " +
			"TransactionTimeout (transaction.timeout.ms): create a new client"
		cause = &e
	}
	t.fatal = cause
	t.p.drop(c, cause)
	t.finish(c, cause)
}

// abort starts the abort, and fails the records that are not sent yet.
func (t *transactions) abort(c *Client) {
	t.phase = txnAborting
	cause := t.failed
	if cause == nil {
		cause = t.error("transaction", ErrAborted, "")
	}
	t.p.drop(c, cause)
}

// finish ends the transaction, and completes all calls that wait for it.
func (t *transactions) finish(c *Client, outcome error) {
	t.phase, t.outcome, t.failed, t.started, t.added = txnReady, outcome, nil, false, false
	for _, e := range t.ends {
		switch {
		case t.fatal != nil:
			c.done(e.id, t.fatal)
		case e.commit:
			c.done(e.id, outcome)
		default:
			c.done(e.id, nil)
		}
	}
	t.ends = nil
	for _, o := range t.offsets {
		o.complete(c, outcome)
	}
	t.offsets = nil
	if t.fatal != nil && t.pendingBegin != 0 {
		c.done(t.pendingBegin, t.fatal)
		t.pendingBegin = 0
	}
}

func (t *transactions) deadline(c *Client) (at int64, ok bool) {
	if t.retryAt > c.now && t.inFlight == 0 {
		at, ok = t.retryAt, true
	}
	for _, o := range t.offsets {
		if o.retryAt > c.now && (!ok || o.retryAt < at) {
			at, ok = o.retryAt, true
		}
	}
	return at, ok
}

func (t *transactions) lost(c *Client, at *peer, tg tag, req kmsg.Request, cause error) {
	why := &Error{Op: kmsg.NameForKey(req.Key()) + " " + t.id, Partition: -1, Broker: at.address, Cause: cause}
	if commit, ok := req.(*kmsg.TxnOffsetCommitRequest); ok {
		c.forgetCoordinator(GroupCoordinator, commit.Group)
		if o := t.takeOffset(tg.id); o != nil {
			o.backOff(c, why)
		}
		return
	}
	if t.inFlight != tg.id {
		return
	}
	t.inFlight = 0
	c.forgetCoordinator(TxnCoordinator, t.id)
	t.backOff(c, why)
}

// backOff delays the next request to the coordinator.
func (t *transactions) backOff(c *Client, cause *Error) {
	t.failures++
	t.lastErr = cause
	base := c.cfg.RetryBackoff
	if cause.Code == concurrentTransactions { // the previous transaction is almost complete
		base = min(base, concurrentBackoff)
	}
	t.retryAt = c.now + c.backoff(base, c.cfg.RetryBackoffMax, t.failures)
	if movedCoordinator(cause.Code) {
		c.forgetCoordinator(TxnCoordinator, t.id)
	}
}

// concurrentBackoff is the retry delay while the coordinator completes the previous transaction, as in Kafka's clients.
const concurrentBackoff = 20 * millisecond

func (t *transactions) onErrorCode(c *Client, from *peer, op string, code errcode.Code) {
	cause := &Error{Op: op + " " + t.id, Partition: -1, Broker: from.address, Code: code}
	t.onError(c, cause)
}

// onError handles an error from the coordinator. It retries the request, fails the transaction, or fails the producer.
func (t *transactions) onError(c *Client, cause *Error) {
	switch {
	case Retriable(cause.Code):
		t.backOff(c, cause)
	case fatalForProducer(cause.Code) || t.phase != txnOpen && t.phase != txnCommitting:
		t.failProducer(c, cause)
	default:
		t.fail(cause)
	}
}

// TransactionalID returns the ID from ProducerConfig.
func (p *Producer) TransactionalID() string { return p.cfg.TransactionalID }
