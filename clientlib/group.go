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

// GroupProtocol selects the rebalance protocol of a group.
type GroupProtocol uint8

// The protocols (group.protocol).
const (
	Classic GroupProtocol = iota // the group's leader computes the assignment
	NextGen                      // the coordinator computes the assignment (KIP-848)
)

// GroupConfig configures a Group. A zero value selects the default shown in brackets.
type GroupConfig struct {
	ID             string           // group.id
	InstanceID     string           // group.instance.id: makes the member static, so it can restart without a rebalance
	Topics         []string         // set either Topics or Pattern
	Pattern        string           // RE2 expression that must match the whole name; includes future topics
	Protocol       GroupProtocol    // [Classic]
	Assignors      []proto.Assignor // [AssignRange, AssignCooperativeSticky]. Eager unless all are cooperative
	ServerAssignor string           // only for NextGen

	SessionTimeout    time.Duration  // the coordinator removes a member that sends no heartbeat for this long [45 s]
	HeartbeatInterval time.Duration  // the interval between heartbeats [3 s]
	MaxPollInterval   time.Duration  // a member that does not poll for this long loses its partitions [5 min]
	AutoCommit        time.Duration  // the interval between automatic commits [5 s]; negative: the application commits
	Fetch             ConsumerConfig // how the member fetches records

	// These optional callbacks run inside Poll, one at a time, and never with an empty list. The application may seek
	// in Assigned, and may still commit in Revoked. When Lost runs, other members may already be consuming the
	// partitions.
	Assigned, Revoked, Lost func(context.Context, []TopicPartition)
}

// Group is a member of a consumer group. Only one goroutine at a time may call Poll, PollPartition and Close. The other
// methods are safe for concurrent use, also from the callbacks of GroupConfig.
type Group struct {
	c         *Client
	consumer  *Consumer
	machine   *proto.Group
	cfg       GroupConfig
	polling   sync.Mutex
	closed    bool               // Close was called; guarded by polling
	stop      context.CancelFunc // interrupts a Poll when the group is closed
	stopped   context.Context
	callbacks commitCallbacks
}

// Group makes the client a member of a consumer group. The member joins during the first Poll. A client can have either
// one Consumer or one Group.
func (c *Client) Group(cfg GroupConfig) (*Group, error) {
	fetch, err := cfg.consumer()
	if err != nil {
		return nil, err
	}
	protoCfg, err := cfg.proto()
	if err != nil {
		return nil, err
	}
	protoCfg.Rack = fetch.Rack
	c.mu.Lock()
	defer c.mu.Unlock()
	k, err := c.newConsumer(fetch)
	if err != nil {
		return nil, err
	}
	k.group = c.machine.NewGroup(protoCfg, k.machine)
	g := &Group{c: c, consumer: k, machine: k.group, cfg: cfg}
	g.stopped, g.stop = context.WithCancel(context.Background())
	return g, nil
}

func (cfg *GroupConfig) proto() (out proto.GroupConfig, err error) {
	invalid := func(format string, args ...any) (proto.GroupConfig, error) {
		return out, &proto.Error{Op: "consumer group " + cfg.ID, Partition: -1, Cause: fmt.Errorf(format, args...)}
	}
	out = proto.GroupConfig{ID: cfg.ID, InstanceID: cfg.InstanceID, Topics: cfg.Topics, Assignors: cfg.Assignors,
		SessionTimeout:    int64(cfg.SessionTimeout),
		HeartbeatInterval: int64(cfg.HeartbeatInterval), MaxPollInterval: int64(cfg.MaxPollInterval),
		AutoCommit: int64(cfg.AutoCommit), NextGen: cfg.Protocol == NextGen, ServerAssignor: cfg.ServerAssignor}
	switch {
	case cfg.Protocol > NextGen:
		return invalid("unknown Protocol %d: expected Classic or NextGen", cfg.Protocol)
	case cfg.Protocol == Classic && cfg.ServerAssignor != "":
		return invalid("ServerAssignor requires Protocol NextGen: with the classic protocol, use Assignors")
	case cfg.Protocol == NextGen && (len(cfg.Assignors) > 0 || cfg.SessionTimeout != 0 || cfg.HeartbeatInterval != 0):
		return invalid("Assignors, SessionTimeout and HeartbeatInterval must not be set with Protocol NextGen: the " +
			"coordinator controls them")
	case cfg.ID == "":
		return invalid("ID (group.id) is empty")
	case len(cfg.Topics) == 0 && cfg.Pattern == "", len(cfg.Topics) > 0 && cfg.Pattern != "":
		return invalid("set exactly one of Topics and Pattern")
	case cfg.SessionTimeout < 0 || cfg.HeartbeatInterval < 0 || cfg.MaxPollInterval < 0:
		return invalid("SessionTimeout, HeartbeatInterval and MaxPollInterval must not be negative")
	case cfg.SessionTimeout > 0 && cfg.HeartbeatInterval >= cfg.SessionTimeout:
		return invalid("HeartbeatInterval (%v) must be shorter than SessionTimeout (%v)", cfg.HeartbeatInterval,
			cfg.SessionTimeout)
	}
	for _, a := range cfg.Assignors {
		if a > proto.AssignCooperativeSticky {
			return invalid("unknown assignor %d", a)
		}
	}
	if cfg.Pattern != "" {
		if out.Pattern, err = regexp.Compile(cfg.Pattern); err != nil {
			return invalid("invalid Pattern: %w", err)
		}
		out.Pattern.Longest() // the whole name has to match
	}
	return out, nil
}

// Poll returns records of one partition, in order, as Consumer.Poll does. Each call confirms that the application has
// processed the records returned earlier, which makes them eligible for automatic commit. Rebalances proceed inside
// Poll. If ctx ends before records arrive, the error wraps ctx.Err() and describes what the member was waiting for.
func (g *Group) Poll(ctx context.Context) ([]Consumed, error) {
	for {
		f, err := g.PollPartition(ctx)
		if err != nil || len(f.Records) > 0 {
			return f.Records, err
		}
	}
}

// PollPartition is like Poll, but also returns the state of the partition's log. See Consumer.PollPartition.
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
		if f, ok, err := g.consumer.next(); ok {
			return f, err
		}
		if err := g.consumer.await(ctx); err != nil {
			if g.stopped.Err() != nil {
				return Fetched{}, g.closedError()
			}
			return Fetched{}, g.pollError(err)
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

// handleEvents runs the application's callbacks for pending assignment changes.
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

// pollError builds the error of a Poll whose context has ended, and adds what the member was waiting for.
func (g *Group) pollError(ended error) error {
	if !errors.Is(ended, context.DeadlineExceeded) && !errors.Is(ended, context.Canceled) {
		return ended
	}
	g.c.mu.Lock()
	defer g.c.mu.Unlock()
	e := &proto.Error{Op: "consumer group " + g.cfg.ID, Partition: -1, Cause: ended}
	if obstacle := g.machine.Obstacle(g.c.machine); obstacle != nil {
		e.Broker, e.Hint = obstacle.Broker, obstacle.Hint
		if !errors.Is(obstacle.Cause, proto.ErrTimeout) || e.Hint == "" {
			e.Broker, e.Hint = "", obstacle.Error()
		}
		return e
	}
	waiting := g.consumer.machine.Waiting(g.c.machine)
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

// Assignment returns the partitions that were passed to Assigned, and not yet to Revoked or Lost.
func (g *Group) Assignment() []TopicPartition {
	g.c.mu.Lock()
	defer g.c.mu.Unlock()
	return partitionsOf(g.machine.Owned())
}

// Pause pauses or resumes an assigned partition. The setting lasts until the partition is revoked or lost.
func (g *Group) Pause(topic string, partition int32, paused bool) {
	g.consumer.Pause(topic, partition, paused)
}

// Seek sets the position of an assigned partition. It ignores other partitions.
func (g *Group) Seek(topic string, partition int32, start proto.Start) {
	g.consumer.Seek(topic, partition, start)
}

// Position is like Consumer.Position.
func (g *Group) Position(topic string, partition int32) (position, highWatermark, logStart int64) {
	return g.consumer.Position(topic, partition)
}

// Waiting is like Consumer.Waiting. If the group itself is not ready, the first entry has no topic and gives the
// reason.
func (g *Group) Waiting() []Waiting {
	g.c.mu.Lock()
	defer g.c.mu.Unlock()
	list := toWaiting(g.consumer.machine.Waiting(g.c.machine), g.c.now())
	if obstacle := g.machine.Obstacle(g.c.machine); obstacle != nil {
		list = append([]Waiting{{Partition: NoPartition, Offset: int64(record.NoOffset), Err: obstacle}}, list...)
	}
	return list
}

// Close commits the records that Poll has returned (unless automatic commits are disabled), calls Revoked, and leaves
// the group, so that the other members take over at once. A static member keeps its membership until its session
// expires. A concurrent Poll returns proto.ErrClosed. The client stays open.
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
	g.callbacks.wait(ctx)
	var leave kmsg.Request
	g.c.step(func(m *proto.Client, _ int64) {
		leave = g.machine.Leaving("the consumer is closed")
		g.machine.Closed(m)
	})
	if leave == nil {
		return failed
	}
	resp, broker, err := g.c.askCoordinator(ctx, g.cfg.ID,
		Operation{Request: leave,
			Refused: func(r kmsg.Response) errcode.Code { return retriableCoordinatorError(leaveErrorCode(r)) }})
	if err == nil {
		err = refusal("leaving "+g.cfg.ID, "", -1, broker, leaveErrorCode(resp), nil)
	}
	return errors.Join(failed, err)
}

// leaveErrorCode returns the error code of the response to a request to leave the group.
func leaveErrorCode(resp kmsg.Response) int16 {
	if r, ok := resp.(*kmsg.ConsumerGroupHeartbeatResponse); ok {
		return r.ErrorCode
	}
	return resp.(*kmsg.LeaveGroupResponse).ErrorCode
}

// release revokes all partitions.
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
		if err := g.consumer.await(ctx); err != nil {
			return g.pollError(err)
		}
	}
}
