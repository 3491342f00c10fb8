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

// CommitOffset is a group's committed position in a partition.
type CommitOffset struct {
	TopicPartition
	Offset      int64  // the next offset to read; -1 if none is committed
	LeaderEpoch int32  // the epoch of the preceding record; -1 if unknown
	Metadata    string // free text for the application
}

// After returns the offset to commit once r and all earlier records have been processed.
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

// commit is an offset commit in progress.
type commit struct {
	id   uint64
	at   []CommitOffset
	done chan proto.Completion
}

// beginCommit starts to commit the given offsets. Without offsets, it commits everything that Poll has returned,
// including the latest result.
func (g *Group) beginCommit(ctx context.Context, at []CommitOffset) (*commit, error) {
	timeout := g.c.timeoutOf(ctx) + time.Second // let ctx expire first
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

// Commit commits offsets, and returns when the coordinator has stored them. Without arguments, it commits everything
// that Poll has returned, including the latest result. It retries retriable errors until ctx ends. If the error wraps
// proto.ErrLostPartitions, another member may already be consuming the partition.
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
	case d := <-k.done: // prefer the state machine's more specific error
		return d.Err
	default:
	}
	delete(g.c.waiting, k.id)
	e := &proto.Error{Op: "OffsetCommit " + g.cfg.ID, Partition: -1, Cause: ctx.Err()}
	if obstacle := g.machine.CancelCommit(g.c.machine, k.id); obstacle != nil {
		e.Topic, e.Partition, e.Broker, e.Code, e.Message, e.Hint = obstacle.Topic, obstacle.Partition, obstacle.Broker,
			obstacle.Code,
			obstacle.Message, obstacle.Hint
	}
	return e
}

// CommitAsync is like Commit, but does not wait. It calls done, which may be nil, with the offsets and the outcome.
// Callbacks run one at a time, in the order of the commits.
func (g *Group) CommitAsync(done func([]CommitOffset, error), at ...CommitOffset) {
	k, err := g.beginCommit(context.Background(), at)
	if done == nil {
		done = func([]CommitOffset, error) {}
	}
	if err != nil {
		k = &commit{at: at, done: make(chan proto.Completion, 1)}
		k.done <- proto.Completion{Err: err}
	}
	g.callbacks.add(func() {
		d := <-k.done
		done(k.at, d.Err)
	})
}

// commitCallbacks runs callbacks sequentially, in the order in which they were added.
type commitCallbacks struct {
	mu   sync.Mutex
	last chan struct{} // closed when the last callback returns; nil if there was none
}

func (k *commitCallbacks) add(call func()) {
	k.mu.Lock()
	defer k.mu.Unlock()
	previous, finished := k.last, make(chan struct{})
	k.last = finished
	go func() {
		defer close(finished)
		if previous != nil {
			<-previous
		}
		call()
	}()
}

// wait returns when all callbacks added so far have returned, or when ctx ends.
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

// Committed returns the group's committed offsets for the given partitions, or for all assigned partitions if none are
// given. Offset is -1 if nothing is committed.
func (g *Group) Committed(ctx context.Context, of ...TopicPartition) ([]CommitOffset, error) {
	if len(of) == 0 {
		if of = g.Assignment(); len(of) == 0 {
			return nil, nil
		}
	}
	return g.c.committed(ctx, g.cfg.ID, of, true)
}

// maxVersionWithTopicNames is the highest version of OffsetCommit and OffsetFetch that identifies topics by name.
const maxVersionWithTopicNames = 9

// unstableOffsets is the error for an offset that an open transaction is about to change.
const unstableOffsets = errcode.UnstableOffsetCommit

// committed fetches a group's committed offsets for the given partitions, or for all partitions if of is nil.
func (c *Client) committed(ctx context.Context, group string, of []TopicPartition, stable bool) ([]CommitOffset,
	error) {
	var want []proto.TopicPartition
	for _, tp := range of {
		want = append(want, proto.TopicPartition(tp))
	}
	resp, broker, err := c.askCoordinator(ctx, group, Operation{Request: proto.CommittedRequest(group, want, stable),
		MaxVersion: maxVersionWithTopicNames,
		Refused: func(r kmsg.Response) errcode.Code {
			list, code := proto.Committed(r.(*kmsg.OffsetFetchResponse))
			for i := range list {
				if list[i].Code == unstableOffsets {
					return errcode.CoordinatorLoadInProgress // retry on the same coordinator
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
