package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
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
	}, func(ctx context.Context, s *session, names []string) error {
		topics, err := s.admin().TopicsMoving(ctx, names...)
		kafkas := s.kafkas(ctx)
		list := []describedJSON{}
		for i := range topics {
			d, wrong := s.described(ctx, &topics[i])
			d.mark(kafkas)
			if ctx.Err() != nil {
				return ctx.Err()
			}
			list, err = append(list, d), errors.Join(err, wrong)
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

// described gathers what can be said of a topic; err is why some of it cannot.
func (s *session) described(ctx context.Context, t *clientlib.Topic) (describedJSON, error) {
	d := describedJSON{Name: t.Name, ID: topicID(t.ID), Internal: t.Internal, Partitions: []partitionJSON{}, Configs: []configJSON{}}
	eligible, wrong := s.admin().Eligible(ctx, t.Name)
	var led []clientlib.TopicPartition
	for i := range t.Partitions {
		p := &t.Partitions[i]
		d.Partitions = append(d.Partitions, partitionJSON{p.Partition, p.Leader, p.LeaderEpoch, p.Replicas, p.ISR, -1, -1,
			some(eligible[clientlib.TopicPartition{Topic: t.Name, Partition: p.Partition}].ELR), some(p.Offline), stateOf(p), nil})
		if p.Leader >= 0 {
			led = append(led, clientlib.TopicPartition{Topic: t.Name, Partition: p.Partition})
		}
	}
	for _, spec := range []clientlib.OffsetSpec{clientlib.OffsetEarliest, clientlib.OffsetLatest} {
		offsets, err := s.admin().Impatient(lookPatience).Offsets(ctx, spec, false, led...)
		wrong = errors.Join(wrong, err)
		led = nil // of those that cannot say the one, the other is not asked for
		for _, o := range offsets {
			led = append(led, o.TopicPartition)
			for i := range d.Partitions {
				switch p := &d.Partitions[i]; {
				case p.Partition != o.Partition:
				case spec == clientlib.OffsetEarliest:
					p.LogStart = o.Offset
				default:
					p.HighWatermark = o.Offset
				}
			}
		}
	}
	entries, err := s.admin().Configs(ctx, clientlib.TopicResource(t.Name))
	for i := range entries {
		if !entries[i].Default {
			d.Configs = append(d.Configs, configOf(&entries[i]))
		}
	}
	return d, errors.Join(wrong, err)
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
				replicas = starred(p.Replicas, p.Kafka)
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
