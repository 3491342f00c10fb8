package clientlib

import (
	"context"
	"errors"
	"time"

	"odradek/clientlib/proto"
)

// processBytes is the target size of one transaction of Process. A transaction costs about the same regardless of its
// size.
const processBytes = 1 << 20

// The backoff of Process after an aborted transaction, and the timeout of its final abort once ctx has ended.
const (
	processPause      = 100 * time.Millisecond
	processPauseMax   = 5 * time.Second
	finalAbortTimeout = 5 * time.Second
)

// Process runs a consume-transform-produce loop with exactly-once semantics. It passes records to do, which produces
// the results, and then commits those results and the group's offsets in one transaction. Consumers with ReadCommitted
// see the results of each record exactly once. Process returns when ctx ends, do returns an error, or the producer is
// fenced.
//
// p must have a TransactionalID that no other running producer uses, and no open transaction. do receives records from
// one or more partitions, in order within each, and must produce only through the given Txn. If the coordinator aborts
// the transaction or the member loses partitions, do receives the records again, so its other side effects may happen
// twice.
//
// After the first call to Process, the group commits offsets only in transactions.
func (g *Group) Process(ctx context.Context, p *Producer, do func(context.Context, *Txn, []Consumed) error) error {
	g.c.mu.Lock()
	g.machine.CommitByTransactions()
	g.c.mu.Unlock()
	for pause := processPause; ; {
		records, failed, err := g.pollAll(ctx)
		if err != nil {
			return err
		}
		err = g.transact(ctx, p, records, do)
		if err == nil && failed == nil {
			pause = processPause
			continue
		}
		if err == nil {
			return failed // a partition failed, after its earlier records were processed
		}
		g.c.step(func(m *proto.Client, now int64) { g.machine.Rewind(m, now) })
		if !proto.MayAbortPass(err) || ctx.Err() != nil {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
		pause = min(2*pause, processPauseMax)
	}
}

// pollAll is like Poll, but also drains other buffered records up to processBytes. failed is the error of a partition
// that cannot be read further.
func (g *Group) pollAll(ctx context.Context) (records []Consumed, failed, err error) {
	if records, err = g.Poll(ctx); err != nil {
		return nil, nil, err
	}
	g.polling.Lock()
	defer g.polling.Unlock()
	for size := bytesOf(records); size < processBytes; {
		f, ok, err := g.consumer.next()
		if !ok {
			break
		}
		records = append(records, f.Records...)
		size += bytesOf(f.Records)
		if err != nil {
			return records, err, nil
		}
	}
	return records, nil, nil
}

func bytesOf(records []Consumed) (n int) {
	for i := range records {
		n += len(records[i].Key) + len(records[i].Value)
	}
	return n
}

// transact processes records in one transaction.
func (g *Group) transact(ctx context.Context, p *Producer, records []Consumed, do func(context.Context, *Txn, []Consumed) error) error {
	t, err := p.Begin(ctx)
	if err != nil {
		return err
	}
	defer func() {
		bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), finalAbortTimeout)
		defer cancel()
		_ = t.Abort(bounded) // a no-op after Commit; the next Begin repeats any error
	}()
	if err := do(ctx, t, records); err != nil {
		return err
	}
	if err := t.SendOffsets(ctx, g, g.readUpTo(records)...); err != nil {
		return err
	}
	err = t.Commit(ctx)
	// The commit continues in the background, and the next consumer of the partitions waits for it.
	if err != nil && !errors.Is(err, ErrAborted) && ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}

// readUpTo returns the group's positions in the partitions of records.
func (g *Group) readUpTo(records []Consumed) (out []CommitOffset) {
	var of []proto.TopicPartition
	for i := range records {
		tp := proto.TopicPartition{Topic: records[i].Topic, Partition: records[i].Partition}
		if len(of) == 0 || of[len(of)-1] != tp {
			of = append(of, tp)
		}
	}
	g.c.mu.Lock()
	defer g.c.mu.Unlock()
	for _, tp := range of {
		// -1 means that the partition was lost.
		o := CommitOffset{TopicPartition: TopicPartition(tp), Offset: -1, LeaderEpoch: -1}
		if read := g.machine.Read([]proto.TopicPartition{tp}, false); len(read) > 0 {
			o = commitOffset(read[0])
		}
		out = append(out, o)
	}
	return out
}
