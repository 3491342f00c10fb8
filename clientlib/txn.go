package clientlib

import (
	"context"
	"errors"
	"sync/atomic"

	"odradek/clientlib/proto"
)

// Causes of transaction errors, for use with errors.Is.
var (
	// ErrAborted means that a transaction was aborted. None of its records are visible, and the next transaction may
	// succeed.
	ErrAborted = proto.ErrAborted
	// ErrFenced means that another producer has taken the transactional ID. This producer cannot be used any more.
	ErrFenced = proto.ErrFenced
	// ErrLostPartitions means that another member of the group may already be consuming the partition.
	ErrLostPartitions = proto.ErrLostPartitions
)

// Txn is a transaction. Consumers with ReadCommitted see either all of its records and offsets or none. It is safe for
// concurrent use until Commit or Abort is called.
type Txn struct {
	p         *Producer
	number    uint64
	committed atomic.Bool // Commit was called
	aborted   atomic.Bool // Abort was called before Commit
}

// Begin starts a transaction. The producer must have a TransactionalID, and the previous transaction must have been
// committed or aborted. The first call fences any other producer with the same ID: its open transaction is aborted, and
// it gets ErrFenced.
func (p *Producer) Begin(ctx context.Context) (*Txn, error) {
	id, err := p.await(ctx, "Begin", p.machine.CancelBegin, p.machine.Begin)
	if err != nil {
		return nil, err
	}
	return &Txn{p: p, number: id}, nil
}

func (t *Txn) open(op string) error {
	if t.committed.Load() || t.aborted.Load() {
		return &proto.Error{Op: op, Partition: -1,
			Cause: errors.New("Commit or Abort was already called for this transaction"),
			Hint:  "begin a new transaction"}
	}
	return nil
}

// SendOffsets commits a group's offsets as part of the transaction. Without offsets, it commits everything that the
// group's Poll has returned, including the latest result. After an error, the transaction can only be aborted. If the
// error wraps ErrLostPartitions, another member may already be consuming the partitions.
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

// position returns the member's identity and the offsets to commit.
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

// Commit waits until all records are delivered, and commits the transaction. If the error wraps ErrAborted, the
// transaction was aborted instead, and you can begin a new one. If ctx ends first, the commit continues, and you can
// call Commit again for the outcome until the next Begin. Do not call Commit from a callback.
func (t *Txn) Commit(ctx context.Context) error {
	if !t.aborted.Load() {
		t.committed.Store(true)
	}
	_, err := t.p.await(ctx, "Commit", t.p.machine.CancelEnd, func(m *proto.Client, now int64) uint64 {
		return t.p.machine.Commit(m, now, t.number)
	})
	if err == nil { // wait for the callbacks; a timeout does not change the outcome
		_ = t.p.Flush(ctx)
	}
	return err
}

// Abort aborts the transaction. It does nothing after Commit or Abort, so you can defer it. If ctx has ended, Abort
// starts the abort but does not wait for it.
func (t *Txn) Abort(ctx context.Context) error {
	if t.committed.Load() || t.aborted.Swap(true) {
		return nil
	}
	_, err := t.p.await(ctx, "Abort", t.p.machine.CancelEnd, func(m *proto.Client, now int64) uint64 {
		return t.p.machine.Abort(m, now, t.number)
	})
	return err
}

// await starts an operation and waits for its Completion. If ctx or the client's timeout ends first, the error
// describes the obstacle.
func (p *Producer) await(ctx context.Context, op string, cancel func(id uint64), begin func(m *proto.Client, now int64) uint64) (uint64, error) {
	c := p.c
	bounded, stop := c.WithTimeout(ctx, c.timeout)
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
	if obstacle := p.machine.TransactionObstacle(c.machine); obstacle != nil {
		e.Topic, e.Partition, e.Broker, e.Code, e.Message, e.Hint = obstacle.Topic, obstacle.Partition, obstacle.Broker,
			obstacle.Code, obstacle.Message, obstacle.Hint
		if obstacle.Cause != nil && e.Hint == "" {
			e.Hint = obstacle.Cause.Error()
		}
	} else {
		e.Broker = c.machine.CoordinatorAddress(proto.TxnCoordinator, p.machine.TransactionalID())
	}
	return 0, e
}
