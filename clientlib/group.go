package clientlib

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
)

// GroupProtocol is how a group divides its partitions.
type GroupProtocol uint8

// The protocols (group.protocol).
const (
	Classic GroupProtocol = iota // the members' leader does it
	NextGen                      // the coordinator does it (KIP-848)
)

// GroupConfig is what a Group is made from. Zero values stand for the defaults in brackets.
type GroupConfig struct {
	ID             string           // group.id
	InstanceID     string           // group.instance.id: of a static member, which may restart without a rebalance
	Topics         []string         // or Pattern
	Pattern        string           // RE2: topics whose whole name matches, present and future ones
	Protocol       GroupProtocol    // [Classic]
	Assignors      []proto.Assignor // [AssignRange, AssignCooperativeSticky]. Eager unless all are cooperative
	ServerAssignor string           // of NextGen

	SessionTimeout    time.Duration  // the coordinator removes a member that sends no heartbeat for this long [45 s]
	HeartbeatInterval time.Duration  // the interval between heartbeats [3 s]
	MaxPollInterval   time.Duration  // a member that does not poll for this long loses its partitions [5 min]
	AutoCommit        time.Duration  // the interval between automatic commits [5 s]; negative: the application commits
	Fetch             ConsumerConfig // how the member fetches records

	// Deprecated: Its MaxWait is an integer that counts nanoseconds. Use Fetch.
	Consumer proto.ConsumerConfig

	// They are called within Poll, one at a time, and never for no partitions. In Assigned the
	// application may seek, in Revoked it may still commit; after Lost others may read the
	// partitions already. nil: nothing is to be done.
	Assigned, Revoked, Lost func(context.Context, []TopicPartition)
}

// Group is a member of a consumer group. One goroutine at a time calls Poll, PollPartition and
// Close; the rest may be called by any number, also within the callbacks of GroupConfig.
type Group struct {
	c       *Client
	k       *Consumer
	machine *proto.Group
	cfg     GroupConfig
	polling sync.Mutex
	closed  bool               // Close was called; guarded by polling
	stop    context.CancelFunc // ends a Poll when the group is closed
	stopped context.Context
	tell    commitCallbacks
}

// Group makes the client a member of a consumer group; it joins with the first Poll. A client has a
// Consumer or a Group, one of them.
func (c *Client) Group(cfg GroupConfig) (*Group, error) {
	fetch, err := cfg.consumer()
	if err != nil {
		return nil, err
	}
	of, err := cfg.proto()
	if err != nil {
		return nil, err
	}
	of.Rack = fetch.Rack
	c.mu.Lock()
	defer c.mu.Unlock()
	k, err := c.newConsumer(fetch)
	if err != nil {
		return nil, err
	}
	k.group = c.machine.NewGroup(of, k.machine)
	g := &Group{c: c, k: k, machine: k.group, cfg: cfg}
	g.stopped, g.stop = context.WithCancel(context.Background())
	return g, nil
}

func (cfg *GroupConfig) proto() (out proto.GroupConfig, err error) {
	wrong := func(format string, args ...any) (proto.GroupConfig, error) {
		return out, &proto.Error{Op: "consumer group " + cfg.ID, Partition: -1, Cause: fmt.Errorf(format, args...)}
	}
	out = proto.GroupConfig{ID: cfg.ID, InstanceID: cfg.InstanceID, Topics: cfg.Topics, Assignors: cfg.Assignors,
		SessionTimeout:    int64(cfg.SessionTimeout),
		HeartbeatInterval: int64(cfg.HeartbeatInterval), MaxPollInterval: int64(cfg.MaxPollInterval),
		AutoCommit: int64(cfg.AutoCommit), NextGen: cfg.Protocol == NextGen, ServerAssignor: cfg.ServerAssignor}
	switch {
	case cfg.Protocol > NextGen:
		return wrong("unknown Protocol %d: expected Classic or NextGen", cfg.Protocol)
	case cfg.Protocol == Classic && cfg.ServerAssignor != "":
		return wrong("ServerAssignor requires Protocol NextGen: with the classic protocol, use Assignors")
	case cfg.Protocol == NextGen && (len(cfg.Assignors) > 0 || cfg.SessionTimeout != 0 || cfg.HeartbeatInterval != 0):
		return wrong("Assignors, SessionTimeout and HeartbeatInterval must not be set with Protocol NextGen: the " +
			"coordinator controls them")
	case cfg.ID == "":
		return wrong("ID (group.id) is empty")
	case len(cfg.Topics) == 0 && cfg.Pattern == "", len(cfg.Topics) > 0 && cfg.Pattern != "":
		return wrong("set exactly one of Topics and Pattern")
	case cfg.SessionTimeout < 0 || cfg.HeartbeatInterval < 0 || cfg.MaxPollInterval < 0:
		return wrong("SessionTimeout, HeartbeatInterval and MaxPollInterval must not be negative")
	case cfg.SessionTimeout > 0 && cfg.HeartbeatInterval >= cfg.SessionTimeout:
		return wrong("HeartbeatInterval (%v) must be shorter than SessionTimeout (%v)", cfg.HeartbeatInterval,
			cfg.SessionTimeout)
	}
	for _, a := range cfg.Assignors {
		if a > proto.AssignCooperativeSticky {
			return wrong("unknown assignor %d", a)
		}
	}
	if cfg.Pattern != "" {
		if out.Pattern, err = regexp.Compile(cfg.Pattern); err != nil {
			return wrong("invalid Pattern: %w", err)
		}
		out.Pattern.Longest() // the whole name has to match
	}
	return out, nil
}

// Poll returns records of one partition, in order, as Consumer.Poll does. Calling it says that the
// application has dealt with what it was given before: that is what is committed automatically, and
// a rebalance goes on within it. If ctx ends before something comes, the error wraps ctx's and says
// what was waited for.
func (g *Group) Poll(ctx context.Context) ([]Consumed, error) {
	for {
		f, err := g.PollPartition(ctx)
		if err != nil || len(f.Records) > 0 {
			return f.Records, err
		}
	}
}

// PollPartition is Poll, and tells where the partition's log was: see Consumer.PollPartition.
func (g *Group) PollPartition(ctx context.Context) (Fetched, error) {
	g.polling.Lock()
	defer g.polling.Unlock()
	if g.stopped.Err() != nil {
		return Fetched{}, g.closedError()
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(g.stopped, cancel)()
	g.c.step(func(m *proto.Client, now int64) { g.machine.BeginPoll(m, now) })
	defer g.endPoll()
	for {
		if err := g.handleEvents(ctx); err != nil {
			return Fetched{}, err
		}
		if f, ok, err := g.k.next(); ok {
			return f, err
		}
		if err := g.k.await(ctx); err != nil {
			if g.stopped.Err() != nil {
				return Fetched{}, g.closedError()
			}
			return Fetched{}, g.waited(err)
		}
	}
}

func (g *Group) endPoll() {
	g.c.mu.Lock()
	defer g.c.mu.Unlock()
	g.machine.EndPoll(g.c.now())
}

func (g *Group) closedError() error {
	return &proto.Error{Op: "consumer group " + g.cfg.ID, Partition: -1, Cause: proto.ErrClosed}
}

// handleEvents calls the application's callbacks for what happened to its partitions.
func (g *Group) handleEvents(ctx context.Context) error {
	for {
		g.c.mu.Lock()
		failed := g.machine.Failure()
		event, ok := g.machine.TakeEvent(g.c.machine)
		g.c.mu.Unlock()
		if ok {
			callback := [...]func(context.Context, []TopicPartition){proto.Assigned: g.cfg.Assigned,
				proto.Revoked: g.cfg.Revoked, proto.Lost: g.cfg.Lost}[event.Kind]
			if callback != nil {
				callback(ctx, partitionsOf(event.Partitions))
			}
			g.c.step(func(m *proto.Client, now int64) { g.machine.Handled(m, now) })
		}
		if failed != nil {
			return failed
		}
		if !ok {
			return nil
		}
	}
}

func partitionsOf(list []proto.TopicPartition) []TopicPartition {
	out := make([]TopicPartition, len(list))
	for i, tp := range list {
		out[i] = TopicPartition(tp)
	}
	return out
}

// waited is the error of a Poll whose ctx has ended.
func (g *Group) waited(ended error) error {
	if !errors.Is(ended, context.DeadlineExceeded) && !errors.Is(ended, context.Canceled) {
		return ended
	}
	g.c.mu.Lock()
	defer g.c.mu.Unlock()
	e := &proto.Error{Op: "consumer group " + g.cfg.ID, Partition: -1, Cause: ended}
	if why := g.machine.Obstacle(g.c.machine); why != nil {
		e.Broker, e.Hint = why.Broker, why.Hint
		if !errors.Is(why.Cause, proto.ErrTimeout) || e.Hint == "" {
			e.Broker, e.Hint = "", why.Error()
		}
		return e
	}
	waiting := g.k.machine.Waiting(g.c.machine)
	switch {
	case len(g.machine.Owned()) == 0:
		e.Hint = "no partition is assigned to this member"
	case len(waiting) > 0:
		w := waiting[0]
		for _, other := range waiting {
			if other.Err != nil {
				w = other
			}
		}
		if e.Topic, e.Partition = w.Topic, w.Partition; w.Err != nil {
			e.Hint = w.Err.Error()
		} else if w.Offset >= 0 {
			e.Hint = fmt.Sprintf("received no records from offset %d", w.Offset)
		}
	}
	return e
}

// Assignment are the partitions that the application has: of which it was told by Assigned, and not
// yet by Revoked or Lost.
func (g *Group) Assignment() []TopicPartition {
	g.c.mu.Lock()
	defer g.c.mu.Unlock()
	return partitionsOf(g.machine.Owned())
}

// Pause holds an assigned partition up, or has it go on. It lasts until the partition is taken
// away.
func (g *Group) Pause(topic string, partition int32, paused bool) {
	g.k.Pause(topic, partition, paused)
}

// Seek has an assigned partition read from elsewhere; it does nothing for others.
func (g *Group) Seek(topic string, partition int32, start proto.Start) {
	g.k.Seek(topic, partition, start)
}

// Position is that of Consumer.
func (g *Group) Position(topic string, partition int32) (position, highWatermark, logStart int64) {
	return g.k.Position(topic, partition)
}

// Waiting tells of the assigned partitions that Poll has nothing of, as that of Consumer; and
// first, without a topic, why the group itself is not ready.
func (g *Group) Waiting() []Waiting {
	g.c.mu.Lock()
	defer g.c.mu.Unlock()
	list := waitings(g.k.machine.Waiting(g.c.machine), g.c.now())
	if why := g.machine.Obstacle(g.c.machine); why != nil {
		list = append([]Waiting{{Partition: NoPartition, Offset: int64(record.NoOffset), Err: why}}, list...)
	}
	return list
}

// Close commits what Poll has returned, unless the application commits itself, calls Revoked, and
// leaves the group, so that others go on at once. A static member does not leave for good: it may come
// back within its session. A Poll under way ends with proto.ErrClosed. The client stays open.
func (g *Group) Close(ctx context.Context) error {
	g.stop()
	g.polling.Lock()
	defer g.polling.Unlock()
	if g.closed {
		return nil
	}
	g.closed = true
	g.c.step(func(m *proto.Client, now int64) {
		g.machine.Close(m, now)
		g.machine.BeginPoll(m, now)
	})
	failed := g.release(ctx)
	g.tell.wait(ctx)
	var leave kmsg.Request
	g.c.step(func(m *proto.Client, _ int64) {
		leave = g.machine.Leaving("the consumer is closed")
		g.machine.Closed(m)
	})
	if leave == nil {
		return failed
	}
	resp, broker, err := g.c.askCoordinator(ctx, g.cfg.ID,
		Operation{Request: leave, Refused: func(r kmsg.Response) errcode.Code { return passingForGroups(leftWith(r)) }})
	if err == nil {
		err = refusal("leaving "+g.cfg.ID, "", -1, broker, leftWith(resp), nil)
	}
	return errors.Join(failed, err)
}

// leftWith is the error with which a member's leaving was answered.
func leftWith(resp kmsg.Response) int16 {
	if r, ok := resp.(*kmsg.ConsumerGroupHeartbeatResponse); ok {
		return r.ErrorCode
	}
	return resp.(*kmsg.LeaveGroupResponse).ErrorCode
}

// release gives all partitions back.
func (g *Group) release(ctx context.Context) error {
	for {
		if err := g.handleEvents(ctx); err != nil {
			return err
		}
		g.c.mu.Lock()
		released := g.machine.Released()
		g.c.mu.Unlock()
		if released {
			return nil
		}
		if err := g.k.await(ctx); err != nil {
			return g.waited(err)
		}
	}
}
