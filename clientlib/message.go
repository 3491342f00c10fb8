package clientlib

import (
	"context"
	"errors"
	"time"

	"odradek/clientlib/proto"
)

// Message is a record to produce. A nil Key or Value is null.
type Message struct {
	Topic      string
	Key, Value []byte
	Headers    []Header
	Timestamp  time.Time // zero: now. The log stores milliseconds

	// Partition is normally nil. The producer then selects the partition by the hash of Key, like the
	// Java client, or with the Partitioner if Key is nil. To select partition 2, use new(int32(2)).
	Partition *int32
}

// partition returns the partition that the message selects, or NoPartition.
func (m *Message) partition() (int32, error) {
	switch {
	case m.Partition == nil:
		return NoPartition, nil
	case *m.Partition < 0:
		return 0, &proto.Error{Op: "Produce", Topic: m.Topic, Partition: -1,
			Cause: errors.New("the message has a negative Partition"),
			Hint:  "leave Partition nil to choose the partition by key"}
	}
	return *m.Partition, nil
}

// Produce queues a message. You can reuse the message and its bytes when Produce returns.
//
// done, which may be nil, receives the result. One goroutine runs all callbacks, in offset order for
// each partition. A callback may call the client, but should return quickly: Produce blocks until ctx
// ends while the buffer is full or too many results wait for their callbacks. If you call Produce in
// a callback, pass a ctx with a deadline.
//
// If Produce returns an error, the message was not queued and done is not called.
func (p *Producer) Produce(ctx context.Context, m *Message, done func(Sent, error)) error {
	return p.give(ctx, m, outcome{done: done})
}

// ProduceWait sends a message immediately and waits for the result. If ctx ends first, the broker may
// or may not have stored the message. You can call ProduceWait in a callback.
func (p *Producer) ProduceWait(ctx context.Context, m *Message) (Sent, error) {
	answer := make(chan told, 1)
	if err := p.give(ctx, m, outcome{answer: answer}); err != nil {
		return Sent{}, err
	}
	p.c.step(func(m *proto.Client, now int64) { p.machine.Flush(m, now) })
	select {
	case t := <-answer:
		return t.sent, t.err
	case <-ctx.Done():
		return Sent{}, ctx.Err()
	}
}

// Produce is Producer.Produce within the transaction. A message that cannot be delivered aborts the
// transaction, so done may be nil.
func (t *Txn) Produce(ctx context.Context, m *Message, done func(Sent, error)) error {
	if err := t.open("Produce"); err != nil {
		return err
	}
	return t.p.Produce(ctx, m, done)
}
