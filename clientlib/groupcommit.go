package clientlib

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
)

// CommitOffset is where a group stands in a partition.
type CommitOffset struct {
	TopicPartition
	Offset      int64  // the next one to read; -1: none is committed
	LeaderEpoch int32  // of the record before it; -1: unknown
	Metadata    string // the application's
}

// After is the offset to commit when a record has been dealt with, and all before it.
func After(r *Consumed) CommitOffset {
	return CommitOffset{TopicPartition: TopicPartition{r.Topic, r.Partition}, Offset: r.Offset + 1,
		LeaderEpoch: r.LeaderEpoch}
}

func (o CommitOffset) proto() proto.GroupOffset {
	return proto.GroupOffset{TopicPartition: proto.TopicPartition(o.TopicPartition), Offset: record.Offset(o.Offset),
		LeaderEpoch: record.Epoch(o.LeaderEpoch), Metadata: o.Metadata}
}

func commitOffset(o proto.GroupOffset) CommitOffset {
	return CommitOffset{TopicPartition(o.TopicPartition), int64(o.Offset), int32(o.LeaderEpoch), o.Metadata}
}

// commit is a commit under way.
type commit struct {
	id   uint64
	at   []CommitOffset
	done chan proto.Completion
}

// beginCommit sends offsets; none named: all that Poll has returned, the last answer too.
func (g *Group) beginCommit(ctx context.Context, at []CommitOffset) (*commit, error) {
	timeout := g.c.timeoutOf(ctx) + time.Second // ctx ends it, if the client's timeout does not
	g.c.mu.Lock()
	defer g.c.mu.Unlock()
	if g.c.closed {
		return nil, closedError
	}
	k := &commit{at: at, done: make(chan proto.Completion, 1)}
	var offsets []proto.GroupOffset
	for _, o := range at {
		if o.Offset < 0 {
			return nil, &proto.Error{Op: "OffsetCommit " + g.cfg.ID, Topic: o.Topic, Partition: o.Partition,
				Cause: fmt.Errorf("invalid offset %d: it must not be negative", o.Offset)}
		}
		offsets = append(offsets, o.proto())
	}
	if len(at) == 0 {
		offsets = g.machine.Read(g.machine.Owned(), false)
		for _, o := range offsets {
			k.at = append(k.at, commitOffset(o))
		}
	}
	if len(offsets) == 0 {
		k.done <- proto.Completion{}
		return k, nil
	}
	k.id = g.machine.Commit(g.c.machine, g.c.now(), offsets, int64(timeout))
	g.c.waiting[k.id] = k.done
	g.c.carryOut()
	return k, nil
}

// Commit stores where the group stands, and returns when the coordinator has: none named, all that
// Poll has returned, the last answer too. What may pass is tried again until ctx ends. An error
// that wraps proto.ErrLostPartitions says that another member may read the partition by now.
func (g *Group) Commit(ctx context.Context, at ...CommitOffset) error {
	k, err := g.beginCommit(ctx, at)
	if err != nil {
		return err
	}
	select {
	case d := <-k.done:
		return d.Err
	case <-ctx.Done():
	}
	g.c.mu.Lock()
	defer g.c.mu.Unlock()
	select {
	case d := <-k.done: // the machine knows better why
		return d.Err
	default:
	}
	delete(g.c.waiting, k.id)
	e := &proto.Error{Op: "OffsetCommit " + g.cfg.ID, Partition: -1, Cause: ctx.Err()}
	if why := g.machine.CancelCommit(g.c.machine, k.id); why != nil {
		e.Topic, e.Partition, e.Broker, e.Code, e.Message, e.Hint = why.Topic, why.Partition, why.Broker, why.Code,
			why.Message, why.Hint
	}
	return e
}

// CommitAsync is Commit that does not wait. done, which may be nil, is told what was to be
// committed and how that went; it is called by one goroutine after the other, in the order of the
// commits.
func (g *Group) CommitAsync(done func([]CommitOffset, error), at ...CommitOffset) {
	k, err := g.beginCommit(context.Background(), at)
	if done == nil {
		done = func([]CommitOffset, error) {}
	}
	if err != nil {
		k = &commit{at: at, done: make(chan proto.Completion, 1)}
		k.done <- proto.Completion{Err: err}
	}
	g.tell.add(func() {
		d := <-k.done
		done(k.at, d.Err)
	})
}

// commitCallbacks calls functions one after the other.
type commitCallbacks struct {
	mu   sync.Mutex
	last chan struct{} // closed when the last one has returned; nil: there was none
}

func (k *commitCallbacks) add(call func()) {
	k.mu.Lock()
	defer k.mu.Unlock()
	before, over := k.last, make(chan struct{})
	k.last = over
	go func() {
		defer close(over)
		if before != nil {
			<-before
		}
		call()
	}()
}

// wait returns when all have returned that were added, or ctx has ended.
func (k *commitCallbacks) wait(ctx context.Context) {
	k.mu.Lock()
	last := k.last
	k.mu.Unlock()
	if last == nil {
		return
	}
	select {
	case <-last:
	case <-ctx.Done():
	}
}

// Committed is where the group stands in partitions, in all that are assigned if none is named:
// Offset is -1 where nothing is committed.
func (g *Group) Committed(ctx context.Context, of ...TopicPartition) ([]CommitOffset, error) {
	if len(of) == 0 {
		if of = g.Assignment(); len(of) == 0 {
			return nil, nil
		}
	}
	return g.c.committed(ctx, g.cfg.ID, of, true)
}

// namedTopics is the highest version of OffsetCommit and OffsetFetch in which topics have names.
const namedTopics = 9

// unstableOffsets is the code of partitions whose offset a transaction is about to change.
const unstableOffsets = errcode.UnstableOffsetCommit

// committed asks where a group stands; of nil: in all partitions.
func (c *Client) committed(ctx context.Context, group string, of []TopicPartition, stable bool) ([]CommitOffset,
	error) {
	var want []proto.TopicPartition
	for _, tp := range of {
		want = append(want, proto.TopicPartition(tp))
	}
	resp, broker, err := c.askCoordinator(ctx, group, Operation{Request: proto.CommittedRequest(group, want, stable),
		MaxVersion: namedTopics,
		Refused: func(r kmsg.Response) errcode.Code {
			list, code := proto.Committed(r.(*kmsg.OffsetFetchResponse))
			for i := range list {
				if list[i].Code == unstableOffsets {
					return errcode.CoordinatorLoadInProgress // as passing as that, and the coordinator is the right one
				}
			}
			return code
		}})
	if err != nil {
		return nil, err
	}
	list, code := proto.Committed(resp.(*kmsg.OffsetFetchResponse))
	if err := refusal("OffsetFetch "+group, "", -1, broker, int16(code), nil); err != nil {
		return nil, err
	}
	var out []CommitOffset
	var failed []error
	for _, o := range list {
		if err := refusal("OffsetFetch "+group, o.Topic, o.Partition, broker, int16(o.Code), nil); err != nil {
			failed = append(failed, err)
			continue
		}
		out = append(out, commitOffset(o.GroupOffset))
	}
	return out, errors.Join(failed...)
}
