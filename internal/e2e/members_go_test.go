package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// option returns the value of an option NAME=VALUE.
func option(options []string, name string) string {
	for _, o := range options {
		if value, ok := strings.CutPrefix(o, name+"="); ok {
			return value
		}
	}
	return ""
}

func franzMember(brokers []string, topic, group string, options []string) error {
	printEvent := func(what string) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(_ context.Context, _ *kgo.Client, all map[string][]int32) { fmt.Println(what, len(all[topic])) }
	}
	opts := []kgo.Opt{kgo.SeedBrokers(brokers...), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.SessionTimeout(groupSession), kgo.HeartbeatInterval(groupSession / 10), kgo.FetchMaxWait(100 * time.Millisecond),
		kgo.OnPartitionsAssigned(printEvent("assigned")), kgo.OnPartitionsRevoked(printEvent("revoked")),
		kgo.OnPartitionsLost(printEvent("lost"))}
	if option(options, "assignor") != "cooperative" {
		opts = append(opts, kgo.Balancers(kgo.RangeBalancer()))
	}
	if pattern := option(options, "pattern"); pattern != "" {
		opts = append(opts, kgo.ConsumeRegex(), kgo.ConsumeTopics(pattern))
	}
	if id := option(options, "instance"); id != "" {
		opts = append(opts, kgo.InstanceID(id), kgo.SessionTimeout(time.Minute))
	}
	if option(options, "protocol") == "consumer" {
		//lint:ignore SA1029 franz-go looks up this exact string
		opts = append(opts, kgo.Balancers(kgo.CooperativeStickyBalancer()), kgo.WithContext(context.WithValue(context.Background(), "opt_in_kafka_next_gen_balancer_beta", true)))
	}
	c, err := kgo.NewClient(opts...)
	if err != nil {
		return err
	}
	for {
		all := c.PollRecords(context.Background(), 100)
		last := map[int32]*kgo.Record{}
		all.EachRecord(func(r *kgo.Record) {
			printAction("read", r.Partition, r.Offset)
			last[r.Partition] = r
		})
		var commit []*kgo.Record
		for p, r := range last { // any order: one request
			printAction("try", p, r.Offset+1)
			commit = append(commit, r)
		}
		if err := c.CommitRecords(context.Background(), commit...); err == nil {
			for _, r := range commit {
				printAction("committed", r.Partition, r.Offset+1)
			}
		}
		c.AllowRebalance()
	}
}

type saramaHandler struct{}

func (saramaHandler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (saramaHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

// ConsumeClaim commits the marked offsets. Sarama does not report whether a commit succeeded.
func (saramaHandler) ConsumeClaim(s sarama.ConsumerGroupSession, c sarama.ConsumerGroupClaim) error {
	for n := 1; ; n++ {
		select {
		case m, ok := <-c.Messages():
			if !ok {
				return nil
			}
			printAction("read", m.Partition, m.Offset)
			printAction("try", m.Partition, m.Offset+1)
			s.MarkMessage(m, "")
			if n%50 == 0 || len(c.Messages()) == 0 {
				s.Commit()
			}
		case <-s.Context().Done():
			return nil
		}
	}
}

func saramaMember(brokers []string, topic, group string, options []string) error {
	cfg := sarama.NewConfig()
	cfg.Version = sarama.V3_6_0_0
	cfg.Consumer.Offsets.Initial, cfg.Consumer.Offsets.AutoCommit.Enable = sarama.OffsetOldest, false
	cfg.Consumer.Group.Session.Timeout, cfg.Consumer.Group.Heartbeat.Interval = groupSession, groupSession/10
	cfg.Consumer.Group.Rebalance.GroupStrategies = []sarama.BalanceStrategy{sarama.NewBalanceStrategyRange()}
	g, err := sarama.NewConsumerGroup(brokers, group, cfg)
	if err != nil {
		return err
	}
	for {
		if err := g.Consume(context.Background(), []string{topic}, saramaHandler{}); err != nil {
			fmt.Println("error:", err)
			time.Sleep(100 * time.Millisecond)
		}
	}
}

// kafkaGoMember starts a new reader whenever one fails. As group leader, kafka-go cannot decode the metadata of most
// other clients, which has fields that it does not know.
func kafkaGoMember(brokers []string, topic, group string, _ []string) error {
	for {
		r := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers, GroupID: group, Topic: topic, StartOffset: kafka.FirstOffset, SessionTimeout: groupSession, HeartbeatInterval: groupSession / 10,
			RebalanceTimeout: groupSession, JoinGroupBackoff: 100 * time.Millisecond, MaxWait: 100 * time.Millisecond, GroupBalancers: []kafka.GroupBalancer{kafka.RangeGroupBalancer{}}})
		fmt.Println("error:", consumeWithKafkaGo(r))
		_ = r.Close() // this leaves the group
	}
}

// consumeWithKafkaGo consumes until the reader fails, and returns the error.
func consumeWithKafkaGo(r *kafka.Reader) error {
	for {
		m, err := r.FetchMessage(context.Background())
		if err != nil {
			return err
		}
		printAction("read", int32(m.Partition), m.Offset)
		printAction("try", int32(m.Partition), m.Offset+1)
		if err := r.CommitMessages(context.Background(), m); err == nil {
			printAction("committed", int32(m.Partition), m.Offset+1)
		} else if !slices.Contains([]string{"", "EOF"}, err.Error()) {
			fmt.Println("error:", err)
		}
	}
}

// runClientlibMember runs a group member that uses Odradek's own client library.
func runClientlibMember(brokers []string, topic, group string, options []string) error {
	c, err := clientlib.New(clientlib.Config{Bootstrap: strings.Join(brokers, ",")})
	if err != nil {
		return err
	}
	printEvent := func(what string) func(context.Context, []clientlib.TopicPartition) {
		return func(_ context.Context, all []clientlib.TopicPartition) { fmt.Println(what, len(all)) }
	}
	cfg := clientlib.GroupConfig{ID: group, Topics: []string{topic}, AutoCommit: -1, Assigned: printEvent("assigned"),
		Revoked: printEvent("revoked"), Lost: printEvent("lost"),
		Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest}}
	if pattern := option(options, "pattern"); pattern != "" {
		cfg.Topics, cfg.Pattern = nil, pattern
	}
	if option(options, "protocol") == "consumer" {
		cfg.Protocol = clientlib.NextGen
	} else {
		cfg.SessionTimeout, cfg.HeartbeatInterval = groupSession, groupSession/10
	}
	g, err := c.Group(cfg)
	if err != nil {
		return err
	}
	for {
		records, err := g.Poll(context.Background())
		if err != nil {
			return err
		}
		for _, r := range records {
			printAction("read", r.Partition, r.Offset)
		}
		last := records[len(records)-1]
		printAction("try", last.Partition, last.Offset+1)
		if err := g.Commit(context.Background()); err == nil {
			printAction("committed", last.Partition, last.Offset+1)
		} else {
			fmt.Println("error:", err)
		}
	}
}
