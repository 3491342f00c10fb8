package proto

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/errcode"
	"odradek/core/record"
)

// Wait is a partition that something is awaited of.
type Wait struct {
	Topic     string
	Partition int32         // -1: the topic's partitions are not known yet
	Offset    record.Offset // of a consumer: the next one; NoOffset while that is asked for. Of a producer: NoOffset
	Since     int64         // when something last came of it, or it was begun to wait
	Err       *Error        // what stands in the way; nil: nothing is known to
}

// obstacle says why nobody can be asked about a partition now; nil: nothing is known to stand in the way.
func (c *Client) obstacle(op, name string, partition int32) *Error {
	e := &Error{Op: op, Topic: name, Partition: partition}
	t := c.meta.topics[name]
	switch {
	case t == nil || t.heard < 0:
		for _, p := range c.peers {
			if p.cause != nil && !p.ready() {
				e.Cause, e.Broker = fmt.Errorf("%w: %w", ErrUnreachable, p.cause), p.address
			}
		}
		if e.Cause == nil {
			return nil
		}
	case t.code != errcode.None:
		e.Code = t.code
	case int(partition) >= len(t.partitions):
		e.Code = errcode.UnknownTopicOrPartition
	case partition < 0:
		return nil
	default:
		l := t.partitions[partition]
		if _, named := c.meta.brokers[l.broker]; !named {
			e.Code, e.Message = errcode.LeaderNotAvailable, "the partition has no leader"
			return e
		}
		if slices.ContainsFunc(c.peers, func(p *peer) bool { return p.broker == l.broker && p.ready() }) {
			return nil // a connection that nobody has needed since it failed says nothing
		}
		for _, p := range c.peers {
			if p.broker == l.broker && p.cause != nil && !p.ready() {
				e.Cause, e.Broker = fmt.Errorf("%w: %w", ErrUnreachable, p.cause), p.address
				return e
			}
		}
		return nil
	}
	return e
}

// late is the error of what was not done in its time: what stands in the way, with ErrTimeout among its causes.
func (e *Error) late(hint string) *Error {
	out := *e
	out.Hint = hint
	switch {
	case out.Cause == nil:
		out.Cause = ErrTimeout
	case !errors.Is(out.Cause, ErrTimeout):
		out.Cause = fmt.Errorf("%w: %w", ErrTimeout, out.Cause)
	}
	return &out
}

// Waiting tells of the assigned partitions that nothing is there of to take.
func (k *Consumer) Waiting(c *Client) (list []Wait) {
	for _, p := range k.list {
		if p.paused || p.failed != nil || len(p.ahead) > 0 {
			continue
		}
		w := Wait{p.topic, p.partition, p.next, p.heard, c.obstacle("Fetch", p.topic, p.partition)}
		if w.Err == nil {
			w.Err = p.why
		}
		for _, s := range k.sessions { // a long answer that is coming is something
			if s.asked != 0 && s.at.link != nil && len(s.at.link.in) > 0 && s.has(p) {
				w.Since = max(w.Since, s.at.heard)
			}
		}
		list = append(list, w)
	}
	return list
}

func (s *fetchSession) has(p *inPartition) bool {
	for i := range s.told {
		if s.told[i].p == p {
			return true
		}
	}
	return false
}

// Waiting tells of the partitions with records that are not delivered, and since when the oldest is given.
func (p *Producer) Waiting(c *Client) (list []Wait) {
	for _, t := range p.waiting {
		if len(t.unplaced) > 0 {
			list = append(list, Wait{t.name, -1, record.NoOffset, t.unplaced[0].at, c.obstacle("Produce", t.name, -1)})
		}
	}
	for _, l := range p.active {
		if at, ok := l.oldest(); ok {
			list = append(list, Wait{l.topic, l.partition, record.NoOffset, at, l.obstacle(p, c)})
		}
	}
	return list
}

// obstacle says why the lane's first batch is not delivered; nil: it is under way, or waits for its linger.ms.
func (l *outLane) obstacle(p *Producer, c *Client) *Error {
	if e := c.obstacle("Produce", l.topic, l.partition); e != nil {
		return e
	}
	e := &Error{Op: "Produce", Topic: l.topic, Partition: l.partition}
	switch {
	case !p.cfg.NotIdempotent && l.producer < 0 && p.denied != errcode.None:
		e.Code, e.Message = p.denied, "the producer could not obtain a producer ID"
	case len(l.queue) > 0 && (l.queue[0].code != errcode.None || l.queue[0].cause != nil):
		b := l.queue[0]
		e.Code, e.Message, e.Cause = b.code, b.message, b.cause
	default:
		return nil
	}
	return e
}
