//go:build cgo

package histories

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/confluentinc/confluent-kafka-go/v2/kafka"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// memberSession is the members' session timeout, which is the shortest that a broker accepts by default.
const memberSession = 6 * time.Second

// Members returns group members that consume the recorder's topic with three client libraries. One of them leaves and
// rejoins continually.
func (g *GroupChecker) Members() []Client {
	return []Client{
		func(ctx context.Context, bootstrap string, r *Recorder) error {
			return g.runClientlib(ctx, bootstrap, r.Topic, "our member")
		},
		g.churn, g.franz, g.librdkafka,
	}
}

// churn repeatedly joins the group and leaves it after a random time.
func (g *GroupChecker) churn(ctx context.Context, bootstrap string, r *Recorder) error {
	for ctx.Err() == nil {
		lifetime, cancel := context.WithTimeout(ctx, time.Duration(1+rand.IntN(8))*time.Second)
		err := g.runClientlib(lifetime, bootstrap, r.Topic, "our restless member")
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}

func (g *GroupChecker) runClientlib(ctx context.Context, bootstrap, topic, name string) error {
	c, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
	if err != nil {
		return err
	}
	defer c.Close()
	a := g.newMember(name)
	m, err := c.Group(clientlib.GroupConfig{ID: g.ID, Topics: []string{topic}, Assignors: []proto.Assignor{proto.AssignRange}, SessionTimeout: memberSession,
		HeartbeatInterval: memberSession / 10, AutoCommit: -1,
		Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest, MaxWait: 100 * time.Millisecond},
		Assigned: func(_ context.Context, list []clientlib.TopicPartition) {
			for _, tp := range list {
				a.onAssigned(tp.Partition)
			}
		}})
	if err != nil {
		return err
	}
	for ctx.Err() == nil {
		records, err := m.Poll(ctx)
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		next := map[int32]int64{}
		for i := range records {
			a.onRecord(records[i].Partition, records[i].Offset)
			next[records[i].Partition] = records[i].Offset + 1
		}
		a.beforeCommit(next)
		if m.Commit(ctx) == nil { // After an error, the commit may or may not have been applied.
			a.onCommitted(next)
		}
	}
	leave, cancel := context.WithTimeout(context.Background(), closeTime)
	defer cancel()
	_ = m.Close(leave) // If the coordinator is unreachable, the session expires instead.
	return nil
}

func (g *GroupChecker) franz(ctx context.Context, bootstrap string, r *Recorder) error {
	a := g.newMember("franz-go")
	c, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(bootstrap, ",")...), kgo.ConsumerGroup(g.ID), kgo.ConsumeTopics(r.Topic), kgo.Balancers(kgo.RangeBalancer()), kgo.DisableAutoCommit(),
		kgo.BlockRebalanceOnPoll(), kgo.SessionTimeout(memberSession), kgo.HeartbeatInterval(memberSession/10), kgo.FetchMaxWait(100*time.Millisecond),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client,
			list map[string][]int32) {
			a.onAssigned(list[r.Topic]...)
		}))
	if err != nil {
		return err
	}
	defer r.closed(15, c.CloseAllowingRebalance)
	for ctx.Err() == nil {
		next := map[int32]int64{}
		var last []*kgo.Record
		c.PollRecords(ctx, 500).EachPartition(func(p kgo.FetchTopicPartition) {
			if len(p.Records) == 0 {
				return
			}
			for _, k := range p.Records {
				a.onRecord(k.Partition, k.Offset)
			}
			last = append(last, p.Records[len(p.Records)-1])
			next[p.Partition] = last[len(last)-1].Offset + 1
		})
		a.beforeCommit(next)
		if len(last) > 0 && c.CommitRecords(ctx, last...) == nil {
			a.onCommitted(next)
		}
		c.AllowRebalance()
	}
	return nil
}

func (g *GroupChecker) librdkafka(ctx context.Context, bootstrap string, r *Recorder) error {
	a := g.newMember("librdkafka")
	c, err := kafka.NewConsumer(&kafka.ConfigMap{"bootstrap.servers": bootstrap, "group.id": g.ID, "auto.offset.reset": "earliest", "enable.auto.commit": false,
		"session.timeout.ms": int(memberSession.Milliseconds()), "heartbeat.interval.ms": int(memberSession.Milliseconds() / 10), "partition.assignment.strategy": "range",
		"reconnect.backoff.max.ms": 200, "log_level": 0})
	if err != nil {
		return err
	}
	defer r.closed(16, func() { _ = c.Close() })
	err = c.SubscribeTopics([]string{r.Topic}, func(_ *kafka.Consumer, e kafka.Event) error {
		if assigned, ok := e.(kafka.AssignedPartitions); ok {
			for _, tp := range assigned.Partitions {
				a.onAssigned(tp.Partition)
			}
		}
		return nil // librdkafka then assigns and revokes the partitions itself.
	})
	if err != nil {
		return err
	}
	next := map[int32]int64{}
	for ctx.Err() == nil {
		m, ok := c.Poll(100).(*kafka.Message)
		if ok && m.TopicPartition.Error == nil {
			p, at := m.TopicPartition.Partition, int64(m.TopicPartition.Offset)
			a.onRecord(p, at)
			if next[p] = at + 1; at%20 != 0 {
				continue
			}
		}
		if len(next) == 0 {
			continue
		}
		a.beforeCommit(next)
		if all, err := c.Commit(); err == nil {
			for _, tp := range all {
				if tp.Error == nil && tp.Offset >= 0 {
					a.onCommitted(map[int32]int64{tp.Partition: int64(tp.Offset)})
				}
			}
		}
		clear(next)
	}
	return nil
}

// Finish runs a final member until the group has committed all records, and then checks the history. Call it after the
// faults have stopped.
func (g *GroupChecker) Finish(ctx context.Context, bootstrap string, r *Recorder) error {
	ctx, cancel := context.WithTimeout(ctx, r.Drain)
	defer cancel()
	observer, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(bootstrap, ",")...))
	if err != nil {
		return err
	}
	defer r.closed(0, observer.Close)
	listed, err := kadm.NewClient(observer).ListEndOffsets(ctx, r.Topic)
	if err != nil {
		return err
	}
	ends := map[int32]int64{}
	listed.Each(func(o kadm.ListedOffset) { ends[o.Partition] = o.Offset })
	reading, stop := context.WithCancel(ctx)
	done := make(chan error, 1)
	go func() { done <- g.runClientlib(reading, bootstrap, r.Topic, "the last member") }()
	left := awaitCommitted(ctx, kadm.NewClient(observer), g.ID, r.Topic, ends)
	stop()
	return errors.Join(<-done, left, g.check(ends))
}

// awaitCommitted waits until a group's committed offsets equal the end offsets.
func awaitCommitted(ctx context.Context, admin *kadm.Client, group, topic string, ends map[int32]int64) error {
	for {
		fetched, err := admin.FetchOffsets(ctx, group)
		behind := ""
		for p, end := range ends { // any order: only for the error message
			if o, _ := fetched.Lookup(topic, p); end > 0 && (o.Err != nil || o.At != end) {
				behind += fmt.Sprintf(", partition %d at %d of %d", p, o.At, end)
			}
		}
		if err == nil && behind == "" {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("group %s did not reach the end offsets%s (%v)", group, behind, err)
		case <-time.After(50 * time.Millisecond):
		}
	}
}
