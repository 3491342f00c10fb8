package proto

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

// txnPhase says how far the present transaction is.
//
//	txnNone ──InitProducerId──▶ txnReady ──Begin──▶ txnOpen ──Commit──▶ txnCommitting ──EndTxn──▶ txnReady
//	   ▲                                               └──Abort, or an error──▶ txnAborting ──EndTxn──▶ │
//	   └─────────────────────── an abort of the first protocol: the epoch must rise ◀───────────────────┘
type txnPhase uint8

const (
	txnNone txnPhase = iota // there is no producer id, or no epoch that is new enough
	txnReady
	txnOpen
	txnCommitting // what was sent is being delivered; then the coordinator is told
	txnAborting
)

// transactions are those of a producer with a transactional id: one after the other. Requests to the
// coordinator go one at a time.
//
// There are two protocols. In the second one (KIP-890, transaction.version 2) each end of a transaction
// raises the producer's epoch, and the first Produce to a partition adds it to the transaction. In the
// first one the client adds partitions by requests of their own, and has the epoch raised after an abort,
// so that no batch that is still under way gets into the next transaction.
type transactions struct {
	p       *Producer
	id      string // transactional.id
	timeout int64

	phase    txnPhase
	number   uint64 // of the transaction that is open, or was last
	second   bool   // it is of the second protocol
	producer record.ProducerID
	epoch    int16
	started  bool   // the coordinator may know that the transaction is open
	added    bool   // it surely does
	failed   *Error // why the transaction can only be aborted
	broken   *Error // why the producer is of no use any more
	unclear  bool   // a batch was given up that may be in the log: the next one of its sequence must be of another epoch
	outcome  error  // of the last transaction that ended: what Commit is told

	usedEpoch bool // a transaction of the first protocol has ended in the current epoch

	begins  uint64       // who waits for the next transaction; 0: nobody
	ends    []txnEnd     // who waits for the end of this one
	offsets []*txnOffset // that are being committed in it

	asked    uint64 // the request under way to the coordinator; 0: none
	last     uint64 // of requests
	since    int64  // not before: the next request to it
	failures int
	why      *Error // what last went wrong and is tried again
}

// txnEnd is somebody who waits for the end of a transaction.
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

// Begin begins a transaction. The returned number is that of the Completion which tells that it is open,
// and names the transaction from then on. The end of the one before is waited for.
func (p *Producer) Begin(c *Client, now int64) uint64 {
	c.now = max(c.now, now)
	id, t := c.nextOperation(), p.txn
	switch {
	case t == nil:
		c.done(id, &Error{Op: "Begin", Partition: -1, Cause: errors.New("the producer has no transactional ID"),
			Hint: "set TransactionalID (transactional.id)"})
	case t.broken != nil:
		c.done(id, t.broken)
	case t.phase == txnOpen || t.begins != 0:
		c.done(id, t.error("Begin", errTxnOpen, "commit or abort it first"))
	default:
		t.begins = id
		c.run(now)
	}
	return id
}

// CancelBegin ends a Begin without a Completion.
func (p *Producer) CancelBegin(id uint64) {
	if p.txn != nil && p.txn.begins == id {
		p.txn.begins = 0
	}
}

// Commit has all records of a transaction delivered, and then commits it. The Completion tells how that went: an
// error that wraps ErrAborted says that it was aborted instead. It may be called again to be told again,
// until the next transaction begins.
func (p *Producer) Commit(c *Client, now int64, txn uint64) uint64 { return p.end(c, now, txn, true) }

// Abort aborts a transaction, unless it is being committed: then it only waits for the end.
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

// CancelEnd ends the wait for the end of a transaction, which comes all the same.
func (p *Producer) CancelEnd(id uint64) {
	if p.txn != nil {
		p.txn.ends = slices.DeleteFunc(p.txn.ends, func(e txnEnd) bool { return e.id == id })
	}
}

// TransactionObstacle says why a transaction does not begin or end; nil: nothing is known to stand in the way.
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
		if o.why != nil {
			return o.why
		}
	}
	if k := c.coordinator(TxnCoordinator, t.id); k.broker < 0 && k.why != nil {
		return k.why
	}
	return t.why
}

func (t *transactions) error(op string, cause error, hint string) *Error {
	return &Error{Op: op + " " + t.id, Partition: -1, Cause: cause, Hint: hint}
}

// mayTake returns why no record can be sent now; nil: it can.
func (t *transactions) mayTake() error {
	switch {
	case t.broken != nil:
		return t.broken
	case t.phase != txnOpen:
		return t.error("Produce", errNoTxn, "a transactional producer can send records only inside a transaction")
	case t.failed != nil:
		return t.failed
	}
	return nil
}

// enter has a lane's records sent as those of the present transaction. The lane is empty: what was sent
// before has been delivered.
func (t *transactions) enter(l *outLane) {
	if l.txn == t.number {
		return
	}
	l.txn, l.added = t.number, t.second
	if l.producer != t.producer || l.epoch != t.epoch {
		// With the second protocol a broker takes no batch but the first one of an epoch that is new to it, so several may be
		// under way at once.
		l.producer, l.epoch, l.sequence, l.known = t.producer, t.epoch, 0, t.second
	}
}

// maySend reports whether the coordinator allows a lane's records.
func (t *transactions) maySend(l *outLane) bool { return l.added && t.failed == nil && t.broken == nil }

// fail takes up that the transaction cannot be committed any more.
func (t *transactions) fail(why error) {
	if t.failed != nil || t.phase != txnOpen && t.phase != txnCommitting {
		return
	}
	e := &Error{Op: "transaction " + t.id, Partition: -1, Cause: fmt.Errorf("%w: %w", ErrAborted, why),
		Hint: "abort it and begin a new transaction"}
	var told *Error
	if errors.As(why, &told) {
		e.Topic, e.Partition, e.Broker = told.Topic, told.Partition, ""
	}
	t.failed = e
}

// breakDown takes up that no transaction of this producer can succeed any more.
func (t *transactions) breakDown(c *Client, why *Error) {
	if fences(why.Code) {
		e := *why
		e.Cause = ErrFenced
		e.Hint = "another producer has started with this transactional ID, or a transaction exceeded " +
			"TransactionTimeout (transaction.timeout.ms): create a new client"
		why = &e
	}
	t.broken = why
	t.p.drop(c, why)
	t.finish(c, why)
}

// abort gives up what is not sent yet.
func (t *transactions) abort(c *Client) {
	t.phase = txnAborting
	why := t.failed
	if why == nil {
		why = t.error("transaction", ErrAborted, "")
	}
	t.p.drop(c, why)
}

// finish takes up that the transaction has ended.
func (t *transactions) finish(c *Client, outcome error) {
	t.phase, t.outcome, t.failed, t.started, t.added = txnReady, outcome, nil, false, false
	for _, e := range t.ends {
		switch {
		case t.broken != nil:
			c.done(e.id, t.broken)
		case e.commit:
			c.done(e.id, outcome)
		default:
			c.done(e.id, nil)
		}
	}
	t.ends = nil
	for _, o := range t.offsets {
		o.tell(c, outcome)
	}
	t.offsets = nil
	if t.broken != nil && t.begins != 0 {
		c.done(t.begins, t.broken)
		t.begins = 0
	}
}

func (t *transactions) deadline(c *Client) (at int64, ok bool) {
	if t.since > c.now && t.asked == 0 {
		at, ok = t.since, true
	}
	for _, o := range t.offsets {
		if o.since > c.now && (!ok || o.since < at) {
			at, ok = o.since, true
		}
	}
	return at, ok
}

func (t *transactions) lost(c *Client, at *peer, tg tag, req kmsg.Request, cause error) {
	why := &Error{Op: kmsg.NameForKey(req.Key()) + " " + t.id, Partition: -1, Broker: at.address, Cause: cause}
	if commit, ok := req.(*kmsg.TxnOffsetCommitRequest); ok {
		c.forgetCoordinator(GroupCoordinator, commit.Group)
		if o := t.takeOffset(tg.id); o != nil {
			o.again(c, why)
		}
		return
	}
	if t.asked != tg.id {
		return
	}
	t.asked = 0
	c.forgetCoordinator(TxnCoordinator, t.id)
	t.again(c, why)
}

// again puts the next request to the coordinator off.
func (t *transactions) again(c *Client, why *Error) {
	t.failures++
	t.why = why
	base := c.cfg.RetryBackoff
	if why.Code == concurrentTransactions { // the transaction before is nearly complete
		base = min(base, concurrentBackoff)
	}
	t.since = c.now + c.backoff(base, c.cfg.RetryBackoffMax, t.failures)
	if movedCoordinator(why.Code) {
		c.forgetCoordinator(TxnCoordinator, t.id)
	}
}

// concurrentBackoff is how soon the coordinator is asked again while it completes the transaction before, as in Kafka's clients.
const concurrentBackoff = 20 * millisecond

func (t *transactions) refusedBy(c *Client, from *peer, op string, code errcode.Code) {
	why := &Error{Op: op + " " + t.id, Partition: -1, Broker: from.address, Code: code}
	t.refused(c, why)
}

// refused takes up a refusal: it is tried again, or ends the transaction, or the producer.
func (t *transactions) refused(c *Client, why *Error) {
	switch {
	case Retriable(why.Code):
		t.again(c, why)
	case endsProducer(why.Code) || t.phase != txnOpen && t.phase != txnCommitting:
		t.breakDown(c, why)
	default:
		t.fail(why)
	}
}

// TransactionalID is that of ProducerConfig.
func (p *Producer) TransactionalID() string { return p.cfg.TransactionalID }
