package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/base/input/cmdclass"
)

type describedJSON struct {
	Name       string          `json:"name"`
	ID         string          `json:"id"`
	Internal   bool            `json:"internal"`
	Partitions []partitionJSON `json:"partitions"`
	Configs    []configJSON    `json:"configs"` // those that are not the default
}

type partitionJSON struct {
	Partition     int32   `json:"partition"`
	Leader        int32   `json:"leader"`
	LeaderEpoch   int32   `json:"leaderEpoch"`
	Replicas      []int32 `json:"replicas"`
	ISR           []int32 `json:"isr"`
	LogStart      int64   `json:"logStart"`        // -1: nobody could say
	HighWatermark int64   `json:"highWatermark"`   // -1: nobody could say
	ELR           []int32 `json:"elr"`             // may lead besides the ISR
	Offline       []int32 `json:"offline"`         // replicas whose broker or directory is gone
	State         string  `json:"state"`           // ok, moving, under-replicated, no-leader
	Kafka         []int32 `json:"kafka,omitempty"` // replicas on brokers of Apache Kafka, beside nodes of Odradek
}

func topicDescribe() *cobra.Command {
	return topicFlag(onCluster(&cobra.Command{
		Use: "describe NAME...", Short: "Describe the partitions and configuration of topics",
		Long: "For each partition, print the leader, leader epoch, replicas, in-sync replicas (ISR), log start " +
			"offset, high watermark, eligible leader replicas (ELR), offline replicas and state. Then print the " +
			"topic configs that differ from the defaults.\n\n" +
			"A dash marks a value that could not be fetched. The command then prints the reason to stderr and exits " +
			"with a non-zero code, unless the reason is that the partition has no leader.\n\n" +
			"In piped output, each line describes one partition and starts with the topic name. Configs are omitted; " +
			"use odradek config describe to get them.",
		Example: `  odradek topic describe orders
  odradek topic describe orders -o json`,
		Args: args(cobra.MinimumNArgs(1), "one or more topic names"), ValidArgsFunction: completeTopics(true),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, names []string) error {
		topics, err := s.admin().TopicsMoving(ctx, names...)
		list, incomplete := s.described(ctx, topics)
		if err = errors.Join(err, incomplete); ctx.Err() != nil {
			return ctx.Err()
		}
		if len(list) == 0 {
			return err
		}
		if s.json() {
			return s.show(list, nil, [][]string{{}}, err)
		}
		if writing := s.printDescribed(list); writing != nil {
			return writing
		}
		return err
	}))
}

// lookPatience is how long a look at a topic tries again what a partition refuses: it is to show the trouble, not to wait for its end.
const lookPatience = time.Second

// described gathers the details of topics with requests that cover all of them. The error explains
// the details that are missing.
func (s *session) described(ctx context.Context, topics []clientlib.Topic) ([]describedJSON, error) {
	if len(topics) == 0 {
		return nil, nil
	}
	var names []string
	var led []clientlib.TopicPartition
	for i := range topics {
		names = append(names, topics[i].Name)
		for _, p := range topics[i].Partitions {
			if p.Leader >= 0 {
				led = append(led, clientlib.TopicPartition{Topic: topics[i].Name, Partition: p.Partition})
			}
		}
	}
	names = slices.Compact(names)
	eligible, eligibleErr := s.admin().Eligible(ctx, names...)
	starts, startsErr := s.offsetsByPartition(ctx, clientlib.OffsetEarliest, led)
	ends, endsErr := s.offsetsByPartition(ctx, clientlib.OffsetLatest, slices.Collect(maps.Keys(starts)))
	configs, configsErr := s.admin().TopicConfigs(ctx, names)
	kafkas := s.kafkaBrokers(ctx)
	list := make([]describedJSON, len(topics))
	for i := range topics {
		t, d := &topics[i], &list[i]
		*d = describedJSON{Name: t.Name, ID: topicID(t.ID), Internal: t.Internal, Partitions: []partitionJSON{},
			Configs: []configJSON{}}
		for j := range t.Partitions {
			p := &t.Partitions[j]
			tp := clientlib.TopicPartition{Topic: t.Name, Partition: p.Partition}
			d.Partitions = append(d.Partitions, partitionJSON{p.Partition, p.Leader, p.LeaderEpoch, p.Replicas, p.ISR,
				offsetIn(starts, tp), offsetIn(ends, tp), some(eligible[tp].ELR), some(p.Offline), stateOf(p), nil})
		}
		for _, e := range configs[t.Name] {
			if !e.Default {
				d.Configs = append(d.Configs, configOf(&e))
			}
		}
		d.markKafkaReplicas(kafkas)
	}
	return list, errors.Join(eligibleErr, startsErr, endsErr, configsErr)
}

// offsetIn returns the offset of a partition, or -1 if it is unknown.
func offsetIn(offsets map[clientlib.TopicPartition]int64, tp clientlib.TopicPartition) int64 {
	if offset, ok := offsets[tp]; ok {
		return offset
	}
	return -1
}

// some is a list as JSON has it: empty, not null.
func some(ids []int32) []int32 {
	if ids == nil {
		return []int32{}
	}
	return ids
}

func stateOf(p *clientlib.Partition) string {
	switch {
	case p.Leader < 0:
		return "no-leader"
	case !p.Healthy():
		return "under-replicated"
	case len(p.Adding) > 0:
		return "moving"
	}
	return "ok"
}

func (s *session) printDescribed(list []describedJSON) error {
	out := s.cmd.OutOrStdout()
	person := terminal(out)
	for i := range list {
		d := &list[i]
		headings := []string{"PARTITION", "LEADER", "EPOCH", "REPLICAS", "ISR", "LOG START", "HIGH WATERMARK", "ELR", "OFFLINE", "STATE"}
		var lines [][]string
		for _, p := range d.Partitions {
			replicas := ids(p.Replicas)
			if person {
				replicas = formatWithAsterisks(p.Replicas, p.Kafka)
			}
			line := []string{strconv.Itoa(int(p.Partition)), strconv.Itoa(int(p.Leader)), strconv.Itoa(int(p.LeaderEpoch)), replicas, ids(p.ISR), known(p.LogStart), known(p.HighWatermark),
				ids(p.ELR), ids(p.Offline), p.State}
			if !person {
				line = append([]string{d.Name}, line...)
			}
			lines = append(lines, line)
		}
		if person {
			if i > 0 {
				fmt.Fprintln(out)
			}
			fmt.Fprintf(out, "%s  id %s, %s\n\n", d.Name, d.ID, count(int64(len(d.Partitions)), "partition"))
		}
		if err := s.table(headings, lines); err != nil {
			return err
		}
		if person && slices.ContainsFunc(d.Partitions, func(p partitionJSON) bool { return len(p.Kafka) > 0 }) {
			fmt.Fprintln(out,
				"* Apache Kafka broker: it acknowledges acks=all writes from its page cache, without fsync")
		}
		if person && len(d.Configs) > 0 {
			fmt.Fprintln(out)
			if err := s.table([]string{"CONFIG", "VALUE", "SOURCE"}, configLines(d.Configs)); err != nil {
				return err
			}
		}
	}
	return nil
}

// known writes a number, or a dash where nobody could say.
func known(n int64) string {
	if n < 0 {
		return "-"
	}
	return strconv.FormatInt(n, 10)
}
