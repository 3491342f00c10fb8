package clientlib

import (
	"context"
	"errors"
	"sync/atomic"

	"odradek/clientlib/proto"
)

// Causes of errors of transactions, for errors.Is.
var (
	// ErrAborted says that a transaction was aborted: nothing of it is visible, and the next one may succeed.
	ErrAborted = proto.ErrAborted
	// ErrFenced says that another producer has the transactional id: this one is of no use any more.
	ErrFenced = proto.ErrFenced
	// ErrLostPartitions says that another member of the group may have gone on with the partition.
	ErrLostPartitions = proto.ErrLostPartitions
)

// Txn is a transaction: records and offsets that consumers with ReadCommitted see all, or none of. It may
// be used by any number of goroutines until one of them calls Commit or Abort.
type Txn struct {
	p         *Producer
	number    uint64
	committed atomic.Bool // Commit was called
	aborted   atomic.Bool // Abort was, before Commit
}

// Begin begins a transaction; the one before must have been given to Commit or Abort. The producer needs a
// TransactionalID. The first call gives the producer that id alone: what another one with the id has begun is
// aborted, and it gets ErrFenced.
func (p *Producer) Begin(ctx context.Context) (*Txn, error) {
	id, err := p.await(ctx, "Begin", p.machine.CancelBegin, p.machine.Begin)
	if err != nil {
		return nil, err
	}
	return &Txn{p: p, number: id}, nil
}

// Send is Producer.Send within the transaction. A record that is not delivered has the transaction aborted, so done may be nil.
//
// Deprecated: Use Produce, which partitions by key by default.
func (t *Txn) Send(ctx context.Context, r *Record, done func(Sent, error)) error {
	if err := t.open("Send"); err != nil {
		return err
	}
	return t.p.Send(ctx, r, done)
}

func (t *Txn) open(op string) error {
	if t.committed.Load() || t.aborted.Load() {
		return &proto.Error{Op: op, Partition: -1,
			Cause: errors.New("Commit or Abort was already called for this transaction"),
			Hint:  "begin a new transaction"}
	}
	return nil
}

// SendOffsets commits with the transaction where a group stands: none named, all that its Poll has returned, the
// last answer too. After an error the transaction can only be aborted; one that wraps ErrLostPartitions says that
// another member may have gone on with the partitions.
func (t *Txn) SendOffsets(ctx context.Context, g *Group, at ...CommitOffset) error {
	if err := t.open("SendOffsets"); err != nil {
		return err
	}
	of, offsets, lost := g.position(at)
	_, err := t.p.await(ctx, "SendOffsets", nil, func(m *proto.Client, now int64) uint64 {
		if lost != nil {
			return t.p.machine.FailTransaction(m, now, t.number, lost)
		}
		return t.p.machine.SendOffsets(m, now, t.number, of, offsets)
	})
	return err
}

// position is who the member is, and the offsets that it would commit.
func (g *Group) position(at []CommitOffset) (of proto.GroupMember, offsets []proto.GroupOffset, lost *proto.Error) {
	g.c.mu.Lock()
	defer g.c.mu.Unlock()
	for _, o := range at {
		offsets = append(offsets, o.proto())
	}
	if len(at) == 0 {
		offsets = g.machine.Read(g.machine.Owned(), false)
	}
	of, lost = g.machine.Identity(offsets)
	return of, offsets, lost
}

// Commit has every record delivered, and commits the transaction. An error that wraps ErrAborted says that it was aborted
// instead: begin another one. If ctx ends first, the commit goes on, and Commit may be called again to hear how it went, until the next Begin.
// It must not be called in a callback.
func (t *Txn) Commit(ctx context.Context) error {
	if !t.aborted.Load() {
		t.committed.Store(true)
	}
	_, err := t.p.await(ctx, "Commit", t.p.machine.CancelEnd, func(m *proto.Client, now int64) uint64 {
		return t.p.machine.Commit(m, now, t.number)
	})
	if err == nil { // callbacks have been called, too; the outcome is known whether they return in time or not
		_ = t.p.Flush(ctx)
	}
	return err
}

// Abort aborts the transaction. It does nothing after Commit or Abort, so it can be deferred. If ctx has ended the transaction is aborted all the same, and not waited for.
func (t *Txn) Abort(ctx context.Context) error {
	if t.committed.Load() || t.aborted.Swap(true) {
		return nil
	}
	_, err := t.p.await(ctx, "Abort", t.p.machine.CancelEnd, func(m *proto.Client, now int64) uint64 {
		return t.p.machine.Abort(m, now, t.number)
	})
	return err
}

// await begins something whose end a Completion tells, and waits for that. If ctx or the client's time ends first, the error says what stood in the way.
func (p *Producer) await(ctx context.Context, op string, cancel func(id uint64), begin func(m *proto.Client, now int64) uint64) (uint64, error) {
	c := p.c
	bounded, stop := context.WithTimeoutCause(ctx, c.timeoutOf(ctx), errOurTime)
	defer stop()
	done := make(chan proto.Completion, 1)
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return 0, closedError
	}
	id := begin(c.machine, c.now())
	c.waiting[id] = done
	c.carryOut()
	c.mu.Unlock()
	select {
	case d := <-done:
		return id, d.Err
	case <-bounded.Done():
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	select {
	case d := <-done:
		return id, d.Err
	default:
	}
	delete(c.waiting, id)
	if cancel != nil {
		cancel(id)
	}
	e := &proto.Error{Op: op, Partition: -1, Cause: ctx.Err()}
	if e.Cause == nil {
		e.Cause = proto.ErrTimeout
	}
	if why := p.machine.TransactionObstacle(c.machine); why != nil {
		e.Topic, e.Partition, e.Broker, e.Code, e.Message, e.Hint = why.Topic, why.Partition, why.Broker, why.Code, why.Message, why.Hint
		if why.Cause != nil && e.Hint == "" {
			e.Hint = why.Cause.Error()
		}
	} else {
		e.Broker = c.machine.CoordinatorAddress(proto.TxnCoordinator, p.machine.TransactionalID())
	}
	return 0, e
}
