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

// memberSession is the session of each member: the shortest that a broker takes by default.
const memberSession = 6 * time.Second

// Members are clients of three makes that read the recorder's topic as members of the group. One of them leaves and comes back all the while.
func (g *GroupJudge) Members() []Client {
	return []Client{
		func(ctx context.Context, bootstrap string, r *Recorder) error {
			return g.ours(ctx, bootstrap, r.Topic, "our member")
		},
		g.restless, g.franz, g.librdkafka,
	}
}

// restless comes and goes.
func (g *GroupJudge) restless(ctx context.Context, bootstrap string, r *Recorder) error {
	for ctx.Err() == nil {
		stays, cancel := context.WithTimeout(ctx, time.Duration(1+rand.IntN(8))*time.Second)
		err := g.ours(stays, bootstrap, r.Topic, "our restless member")
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}

func (g *GroupJudge) ours(ctx context.Context, bootstrap, topic, name string) error {
	c, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
	if err != nil {
		return err
	}
	defer c.Close()
	a := g.attend(name)
	m, err := c.Group(clientlib.GroupConfig{ID: g.ID, Topics: []string{topic}, Assignors: []proto.Assignor{proto.AssignRange}, SessionTimeout: memberSession,
		HeartbeatInterval: memberSession / 10, AutoCommit: -1,
		Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest, MaxWait: 100 * time.Millisecond},
		Assigned: func(_ context.Context, list []clientlib.TopicPartition) {
			for _, tp := range list {
				a.given(tp.Partition)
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
			a.got(records[i].Partition, records[i].Offset)
			next[records[i].Partition] = records[i].Offset + 1
		}
		a.tries(next)
		if m.Commit(ctx) == nil { // an error says nothing of what the broker did
			a.committed(next)
		}
	}
	leave, cancel := context.WithTimeout(context.Background(), closeTime)
	defer cancel()
	_ = m.Close(leave) // a coordinator that cannot be reached lets the session end
	return nil
}

func (g *GroupJudge) franz(ctx context.Context, bootstrap string, r *Recorder) error {
	a := g.attend("franz-go")
	c, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(bootstrap, ",")...), kgo.ConsumerGroup(g.ID), kgo.ConsumeTopics(r.Topic), kgo.Balancers(kgo.RangeBalancer()), kgo.DisableAutoCommit(),
		kgo.BlockRebalanceOnPoll(), kgo.SessionTimeout(memberSession), kgo.HeartbeatInterval(memberSession/10), kgo.FetchMaxWait(100*time.Millisecond),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, list map[string][]int32) { a.given(list[r.Topic]...) }))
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
				a.got(k.Partition, k.Offset)
			}
			last = append(last, p.Records[len(p.Records)-1])
			next[p.Partition] = last[len(last)-1].Offset + 1
		})
		a.tries(next)
		if len(last) > 0 && c.CommitRecords(ctx, last...) == nil {
			a.committed(next)
		}
		c.AllowRebalance()
	}
	return nil
}

func (g *GroupJudge) librdkafka(ctx context.Context, bootstrap string, r *Recorder) error {
	a := g.attend("librdkafka")
	c, err := kafka.NewConsumer(&kafka.ConfigMap{"bootstrap.servers": bootstrap, "group.id": g.ID, "auto.offset.reset": "earliest", "enable.auto.commit": false,
		"session.timeout.ms": int(memberSession.Milliseconds()), "heartbeat.interval.ms": int(memberSession.Milliseconds() / 10), "partition.assignment.strategy": "range",
		"reconnect.backoff.max.ms": 200, "log_level": 0})
	if err != nil {
		return err
	}
	defer r.closed(16, func() { _ = c.Close() })
	err = c.SubscribeTopics([]string{r.Topic}, func(_ *kafka.Consumer, e kafka.Event) error {
		if given, ok := e.(kafka.AssignedPartitions); ok {
			for _, tp := range given.Partitions {
				a.given(tp.Partition)
			}
		}
		return nil // it assigns and revokes by itself then
	})
	if err != nil {
		return err
	}
	next := map[int32]int64{}
	for ctx.Err() == nil {
		m, ok := c.Poll(100).(*kafka.Message)
		if ok && m.TopicPartition.Error == nil {
			p, at := m.TopicPartition.Partition, int64(m.TopicPartition.Offset)
			a.got(p, at)
			if next[p] = at + 1; at%20 != 0 {
				continue
			}
		}
		if len(next) == 0 {
			continue
		}
		a.tries(next)
		if all, err := c.Commit(); err == nil {
			for _, tp := range all {
				if tp.Error == nil && tp.Offset >= 0 {
					a.committed(map[int32]int64{tp.Partition: int64(tp.Offset)})
				}
			}
		}
		clear(next)
	}
	return nil
}

// Finish has a last member read what the others have left, until all is committed, and judges the whole. The nodes are at rest then.
func (g *GroupJudge) Finish(ctx context.Context, bootstrap string, r *Recorder) error {
	ctx, cancel := context.WithTimeout(ctx, r.Drain)
	defer cancel()
	looks, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(bootstrap, ",")...))
	if err != nil {
		return err
	}
	defer r.closed(0, looks.Close)
	listed, err := kadm.NewClient(looks).ListEndOffsets(ctx, r.Topic)
	if err != nil {
		return err
	}
	ends := map[int32]int64{}
	listed.Each(func(o kadm.ListedOffset) { ends[o.Partition] = o.Offset })
	reading, stop := context.WithCancel(ctx)
	told := make(chan error, 1)
	go func() { told <- g.ours(reading, bootstrap, r.Topic, "the last member") }()
	left := awaitCommitted(ctx, kadm.NewClient(looks), g.ID, r.Topic, ends)
	stop()
	return errors.Join(<-told, left, g.judge(ends))
}

// awaitCommitted waits until a group stands at the ends.
func awaitCommitted(ctx context.Context, admin *kadm.Client, group, topic string, ends map[int32]int64) error {
	for {
		fetched, err := admin.FetchOffsets(ctx, group)
		behind := ""
		for p, end := range ends { // any order: a text
			if o, _ := fetched.Lookup(topic, p); end > 0 && (o.Err != nil || o.At != end) {
				behind += fmt.Sprintf(", partition %d at %d of %d", p, o.At, end)
			}
		}
		if err == nil && behind == "" {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("group %s does not come to the end%s (%v)", group, behind, err)
		case <-time.After(50 * time.Millisecond):
		}
	}
}
