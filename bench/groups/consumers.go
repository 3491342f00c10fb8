package groups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/bench/kafka"
	"odradek/bench/measure"
	"odradek/core/errcode"
)

// Large describes one large group that uses the consumer protocol (KIP-848).
type Large struct {
	Members, Partitions int
	Connections         int // number of connections that the members share
}

// Shared holds the cost of assigning the partitions of a large group.
type Shared struct {
	Joined  time.Duration // time until every member had its initial assignment
	Again   time.Duration // time until all partitions were reassigned after one member left
	CPU     float64       // broker CPU seconds during the reassignment
	JoinCPU float64       // broker CPU seconds during the initial assignment
	Memory  int64         // resident bytes at the end
}

const (
	largeTopic = "large"
	largeGroup = "large"
	// partitionsPerRequest is the number of partitions added at a time, because brokers limit how many one request may
	// create.
	partitionsPerRequest = 1000
)

// consumer is a group member that accepts every assignment and acknowledges it in its next heartbeat.
type consumer struct {
	id    string
	epoch int32
	owned []kmsg.ConsumerGroupHeartbeatRequestTopic
	count int
	acked bool // the member has reported its assignment to the coordinator
	next  time.Time
}

// consumerGroup holds all members of the group, indexed by connection.
type consumerGroup struct {
	size    Large
	conns   []*kafka.Conn
	members [][]*consumer
	mu      sync.Mutex // guards the consumers' state while they send heartbeats
}

// MeasureLarge waits for a large group to stabilize, removes one member, and waits until all partitions are assigned
// again.
func MeasureLarge(ctx context.Context, b Broker, size Large, out io.Writer) (r Shared, err error) {
	address, err := start(ctx, b)
	if err != nil {
		return r, err
	}
	t := &consumerGroup{size: size, members: make([][]*consumer, size.Connections)}
	defer t.close()
	for range size.Connections {
		conn, err := kafka.Dial(address, callTimeout)
		if err != nil {
			return r, err
		}
		t.conns = append(t.conns, conn)
	}
	if err := t.createTopic(); err != nil {
		return r, err
	}
	if err := awaitIdle(ctx, b); err != nil {
		return r, err
	}
	for i := range size.Members {
		t.members[i%size.Connections] = append(t.members[i%size.Connections],
			&consumer{id: fmt.Sprintf("member-%04d", i)})
	}
	if r.Joined, r.JoinCPU, err = t.settle(ctx, b); err != nil {
		return r, err
	}
	fmt.Fprintf(out, "%s: the group finished rebalancing with %d members and %d partitions after %v\n", b.Name(),
		size.Members, size.Partitions, r.Joined.Round(time.Millisecond))
	if _, err := t.heartbeat(t.conns[0], &consumer{id: t.members[0][0].id, epoch: -1, acked: true}); err != nil {
		return r, err
	}
	t.members[0] = t.members[0][1:]
	r.Again, r.CPU, err = t.settle(ctx, b)
	r.Memory, _ = measure.Memory(b.Process())
	return r, err
}

func (t *consumerGroup) close() {
	for _, c := range t.conns {
		_ = c.Close()
	}
}

func (t *consumerGroup) createTopic() error {
	if err := t.conns[0].CreateTopic(largeTopic, min(partitionsPerRequest, t.size.Partitions), 1, nil); err != nil {
		return err
	}
	for n := partitionsPerRequest; n < t.size.Partitions; {
		n = min(n+partitionsPerRequest, t.size.Partitions)
		req := kmsg.NewPtrCreatePartitionsRequest()
		req.SetVersion(3)
		req.TimeoutMillis = 60_000
		req.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: largeTopic, Count: int32(n)}}
		resp, err := t.conns[0].Call(req, callTimeout)
		if err != nil {
			return err
		}
		if code := resp.(*kmsg.CreatePartitionsResponse).Topics[0].ErrorCode; code != 0 {
			return fmt.Errorf("CreatePartitions to %d: %s", n, errcode.Code(code))
		}
	}
	return nil
}

// awaitIdle waits until the broker uses less than 5% of a CPU core. A broker may still be creating partitions after it
// has responded.
func awaitIdle(ctx context.Context, b Broker) error {
	for ctx.Err() == nil {
		before, err := b.Usage()
		if err != nil {
			return err
		}
		time.Sleep(time.Second)
		after, err := b.Usage()
		if err != nil || after.Sub(before).CPU < 50*time.Millisecond {
			return err
		}
	}
	return ctx.Err()
}

// settle sends heartbeats for all members until every partition has one owner and all members have the same epoch.
func (t *consumerGroup) settle(ctx context.Context, b Broker) (took time.Duration, cpu float64, err error) {
	before, err := b.Usage()
	if err != nil {
		return 0, 0, err
	}
	from := time.Now()
	heartbeatCtx, cancel := context.WithCancel(ctx)
	errs := make([]error, len(t.conns))
	var all sync.WaitGroup
	for i := range t.conns {
		all.Go(func() {
			if errs[i] = t.heartbeatLoop(heartbeatCtx, i); errs[i] != nil {
				cancel()
			}
		})
	}
	for !t.settled() && heartbeatCtx.Err() == nil {
		time.Sleep(pollInterval)
	}
	took = time.Since(from)
	after, err := b.Usage()
	cancel()
	all.Wait()
	return took, after.Sub(before).CPU.Seconds(), errors.Join(append(errs, err, ctx.Err())...)
}

// settled reports whether all partitions are assigned evenly and all members have the same epoch.
func (t *consumerGroup) settled() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	owned, epoch, members := 0, int32(0), 0
	for _, list := range t.members {
		members += len(list)
	}
	for _, list := range t.members {
		for _, c := range list {
			if epoch == 0 {
				epoch = c.epoch
			}
			if c.epoch != epoch || c.epoch == 0 || !c.acked || c.count > t.size.Partitions/members+1 {
				return false
			}
			owned += c.count
		}
	}
	return owned == t.size.Partitions
}

// heartbeatLoop sends the heartbeats of the members on connection i. A member with a new assignment sends one
// immediately.
func (t *consumerGroup) heartbeatLoop(ctx context.Context, i int) error {
	for ctx.Err() == nil {
		next := time.Now().Add(time.Second)
		for _, c := range t.members[i] {
			if time.Now().Before(c.next) {
				if c.next.Before(next) {
					next = c.next
				}
				continue
			}
			wait, err := t.heartbeat(t.conns[i], c)
			if err != nil {
				return err
			}
			if c.next = time.Now().Add(wait); c.next.Before(next) {
				next = c.next
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Until(next)):
		}
	}
	return nil
}

// heartbeat sends one heartbeat and returns the delay until the next one.
func (t *consumerGroup) heartbeat(conn *kafka.Conn, c *consumer) (time.Duration, error) {
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.SetVersion(1)
	req.Group, req.MemberID, req.MemberEpoch = largeGroup, c.id, c.epoch
	if c.epoch == 0 {
		req.RebalanceTimeoutMillis, req.SubscribedTopicNames, req.Topics = 300_000, []string{largeTopic}, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	} else if !c.acked {
		req.Topics = c.owned
	}
	reply, err := conn.Call(req, callTimeout)
	if err != nil {
		return 0, fmt.Errorf("ConsumerGroupHeartbeat: %w", err)
	}
	resp := reply.(*kmsg.ConsumerGroupHeartbeatResponse)
	if resp.ErrorCode != 0 {
		return 0, fmt.Errorf("ConsumerGroupHeartbeat: %s", errcode.Code(resp.ErrorCode))
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	c.epoch, c.acked = resp.MemberEpoch, true
	if resp.Assignment == nil {
		return time.Duration(resp.HeartbeatIntervalMillis) * time.Millisecond, nil
	}
	c.owned, c.count, c.acked = []kmsg.ConsumerGroupHeartbeatRequestTopic{}, 0, false
	for _, a := range resp.Assignment.Topics {
		c.owned = append(c.owned, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: a.TopicID, Partitions: a.Partitions})
		c.count += len(a.Partitions)
	}
	return 0, nil
}
