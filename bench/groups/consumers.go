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

// Large is one group of the consumer protocol (KIP-848).
type Large struct {
	Members, Partitions int
	Connections         int // over all of which the members are spread
}

// Shared is what it costs to share partitions.
type Shared struct {
	Joined  time.Duration // until all members had their share for the first time
	Again   time.Duration // until all partitions were given out again after one had left
	CPU     float64       // processor seconds of the broker in that time
	JoinCPU float64       // and in the first
	Memory  int64         // resident bytes at the end
}

const (
	largeTopic = "large"
	largeGroup = "large"
	// partitionsPerRequest is how many partitions the topic grows by at once: brokers limit what one request may make.
	partitionsPerRequest = 1000
)

// consumer is a member that owns what it is given, and says so with its next heartbeat.
type consumer struct {
	id    string
	epoch int32
	owned []kmsg.ConsumerGroupHeartbeatRequestTopic
	count int
	told  bool // the coordinator knows what it owns
	next  time.Time
}

// team is all of them, by connection.
type team struct {
	size  Large
	conns []*kafka.Conn
	of    [][]*consumer
	mu    sync.Mutex // guards what the consumers have while they beat
}

// MeasureLarge has a large group come to rest, takes one member out, and waits until all partitions are given out again.
func MeasureLarge(ctx context.Context, b Broker, size Large, say io.Writer) (r Shared, err error) {
	address, err := start(ctx, b)
	if err != nil {
		return r, err
	}
	t := &team{size: size, of: make([][]*consumer, size.Connections)}
	defer t.close()
	for range size.Connections {
		conn, err := kafka.Dial(address, callMax)
		if err != nil {
			return r, err
		}
		t.conns = append(t.conns, conn)
	}
	if err := t.makeTopic(); err != nil {
		return r, err
	}
	if err := awaitRest(ctx, b); err != nil {
		return r, err
	}
	for i := range size.Members {
		t.of[i%size.Connections] = append(t.of[i%size.Connections], &consumer{id: fmt.Sprintf("member-%04d", i)})
	}
	if r.Joined, r.JoinCPU, err = t.settle(ctx, b); err != nil {
		return r, err
	}
	fmt.Fprintf(say, "%s: the group finished rebalancing with %d members and %d partitions after %v\n", b.Name(),
		size.Members, size.Partitions, r.Joined.Round(time.Millisecond))
	if _, err := t.beat(t.conns[0], &consumer{id: t.of[0][0].id, epoch: -1, told: true}); err != nil {
		return r, err
	}
	t.of[0] = t.of[0][1:]
	r.Again, r.CPU, err = t.settle(ctx, b)
	r.Memory, _ = measure.Memory(b.Process())
	return r, err
}

func (t *team) close() {
	for _, c := range t.conns {
		_ = c.Close()
	}
}

func (t *team) makeTopic() error {
	if err := t.conns[0].CreateTopic(largeTopic, min(partitionsPerRequest, t.size.Partitions), 1, nil); err != nil {
		return err
	}
	for n := partitionsPerRequest; n < t.size.Partitions; {
		n = min(n+partitionsPerRequest, t.size.Partitions)
		req := kmsg.NewPtrCreatePartitionsRequest()
		req.SetVersion(3)
		req.TimeoutMillis = 60_000
		req.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: largeTopic, Count: int32(n)}}
		resp, err := t.conns[0].Call(req, callMax)
		if err != nil {
			return err
		}
		if code := resp.(*kmsg.CreatePartitionsResponse).Topics[0].ErrorCode; code != 0 {
			return fmt.Errorf("CreatePartitions to %d: %s", n, errcode.Code(code))
		}
	}
	return nil
}

// awaitRest waits until a broker has made what it was asked for, which it may go on with after its answer: until it uses less than a twentieth of a processor.
func awaitRest(ctx context.Context, b Broker) error {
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

// settle has all members beat until every partition has one owner and all are of one epoch.
func (t *team) settle(ctx context.Context, b Broker) (took time.Duration, cpu float64, err error) {
	before, err := b.Usage()
	if err != nil {
		return 0, 0, err
	}
	from := time.Now()
	beating, enough := context.WithCancel(ctx)
	errs := make([]error, len(t.conns))
	var all sync.WaitGroup
	for i := range t.conns {
		all.Go(func() {
			if errs[i] = t.beatAll(beating, i); errs[i] != nil {
				enough()
			}
		})
	}
	for !t.settled() && beating.Err() == nil {
		time.Sleep(pause)
	}
	took = time.Since(from)
	after, err := b.Usage()
	enough()
	all.Wait()
	return took, after.Sub(before).CPU.Seconds(), errors.Join(append(errs, err, ctx.Err())...)
}

// settled reports whether all partitions are owned, in one epoch and in even shares.
func (t *team) settled() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	owned, epoch, members := 0, int32(0), 0
	for _, list := range t.of {
		members += len(list)
	}
	for _, list := range t.of {
		for _, c := range list {
			if epoch == 0 {
				epoch = c.epoch
			}
			if c.epoch != epoch || c.epoch == 0 || !c.told || c.count > t.size.Partitions/members+1 {
				return false
			}
			owned += c.count
		}
	}
	return owned == t.size.Partitions
}

// beatAll sends the heartbeats of the members on one connection when they are due: at once where a member has new partitions.
func (t *team) beatAll(ctx context.Context, i int) error {
	for ctx.Err() == nil {
		next := time.Now().Add(time.Second)
		for _, c := range t.of[i] {
			if time.Now().Before(c.next) {
				if c.next.Before(next) {
					next = c.next
				}
				continue
			}
			wait, err := t.beat(t.conns[i], c)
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

// beat sends one heartbeat, and returns when the next one is due.
func (t *team) beat(conn *kafka.Conn, c *consumer) (time.Duration, error) {
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.SetVersion(1)
	req.Group, req.MemberID, req.MemberEpoch = largeGroup, c.id, c.epoch
	if c.epoch == 0 {
		req.RebalanceTimeoutMillis, req.SubscribedTopicNames, req.Topics = 300_000, []string{largeTopic}, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	} else if !c.told {
		req.Topics = c.owned
	}
	answer, err := conn.Call(req, callMax)
	if err != nil {
		return 0, fmt.Errorf("ConsumerGroupHeartbeat: %w", err)
	}
	resp := answer.(*kmsg.ConsumerGroupHeartbeatResponse)
	if resp.ErrorCode != 0 {
		return 0, fmt.Errorf("ConsumerGroupHeartbeat: %s", errcode.Code(resp.ErrorCode))
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	c.epoch, c.told = resp.MemberEpoch, true
	if resp.Assignment == nil {
		return time.Duration(resp.HeartbeatIntervalMillis) * time.Millisecond, nil
	}
	c.owned, c.count, c.told = []kmsg.ConsumerGroupHeartbeatRequestTopic{}, 0, false
	for _, a := range resp.Assignment.Topics {
		c.owned = append(c.owned, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: a.TopicID, Partitions: a.Partitions})
		c.count += len(a.Partitions)
	}
	return 0, nil
}
