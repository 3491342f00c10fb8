// Package admincmd implements the smaller commands that replace Kafka's administration tools.
// docs/reference/kafka-tools.md maps the tools to the commands.
package admincmd

import (
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/cmdclass"
)

// conditions are the values of --only.
var conditions = map[string]func(p *clientlib.Partition, minISR int) bool{
	"offline":          func(p *clientlib.Partition, _ int) bool { return p.Leader < 0 },
	"under-replicated": func(p *clientlib.Partition, _ int) bool { return len(p.ISR) < len(p.Settled()) },
	"under-min-isr":    func(p *clientlib.Partition, minISR int) bool { return p.Leader < 0 || len(p.ISR) < minISR },
	"at-min-isr":       func(p *clientlib.Partition, minISR int) bool { return len(p.ISR) == minISR },
}

type partitionJSON struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Leader    int32   `json:"leader"`
	Replicas  []int32 `json:"replicas"`
	ISR       []int32 `json:"isr"`
	TopicID   string  `json:"topicId"`
}

// Partitions returns odradek topic partitions.
func Partitions() subcommand.Command {
	cmd := &cobra.Command{
		Use: "partitions [TOPIC...]", Short: "List partitions, or only those in a given state",
		Long: "List the leader, replicas, in-sync replicas (ISR) and topic ID of each partition. Without arguments, " +
			"the command includes all topics, also the internal ones.",
		Example: "  odradek topic partitions --only under-replicated\n" +
			"  odradek topic partitions orders --only at-min-isr",
		Args: cobra.ArbitraryArgs,

		Annotations: cmdclass.Routine.Annotations(),
	}
	names := strings.Join(slices.Sorted(maps.Keys(conditions)), ", ")
	only := cmd.Flags().String("only", "", "list only the partitions in this state: "+names)
	wantedID := cmd.Flags().String("topic-id", "", "list only the topic with this ID")
	action := func(ctx context.Context, s *subcommand.Session, args []string) error {
		if err := s.RejectEmpty("only", "topic-id"); err != nil {
			return err
		}
		matches := conditions[*only]
		if *only != "" && matches == nil {
			return subcommand.Usagef("invalid --only %s: expected one of %s", *only, names)
		}
		topics, err := selectTopics(ctx, s, args, *wantedID)
		if err != nil {
			return err
		}
		var minISR map[string]int
		if strings.HasSuffix(*only, "min-isr") {
			if minISR, err = readMinISR(ctx, s.Admin(), topics); err != nil {
				return err
			}
		}
		list, lines := []partitionJSON{}, [][]string{}
		for _, t := range topics {
			for _, p := range t.Partitions {
				// The broker never requires more in-sync replicas than the partition has.
				if matches == nil || matches(&p, min(minISR[t.Name], len(p.Settled()))) {
					list = append(list, partitionJSON{t.Name, p.Partition, p.Leader, p.Replicas,
						append([]int32{}, p.ISR...), topicID(t)})
					lines = append(lines, []string{t.Name, fmt.Sprint(p.Partition), subcommand.Number(int64(p.Leader)),
						joinIDs(p.Replicas), joinIDs(p.ISR), topicID(t)})
				}
			}
		}
		if len(list) == 0 {
			s.Log("no matching partitions")
		}
		return s.Show(list, []string{"TOPIC", "PARTITION", "LEADER", "REPLICAS", "ISR", "TOPIC-ID"}, lines, nil)
	}
	return subcommand.Command{Command: cmd, Action: action}
}

func selectTopics(ctx context.Context, s *subcommand.Session, names []string, id string) ([]clientlib.Topic, error) {
	topics, err := s.Admin().TopicsMoving(ctx, names...)
	if err == nil {
		err = s.RequireVisibleTopics(ctx, len(topics))
	}
	if err != nil || id == "" {
		return topics, err
	}
	if topics = slices.DeleteFunc(topics, func(t clientlib.Topic) bool { return topicID(t) != id }); len(topics) == 0 {
		return nil, subcommand.NotFoundf("no topic that you can describe has the ID %s", id)
	}
	return topics, nil
}

func readMinISR(ctx context.Context, admin *clientlib.Admin, topics []clientlib.Topic) (map[string]int, error) {
	const key = "min.insync.replicas"
	names := make([]string, len(topics))
	for i := range topics {
		names[i] = topics[i].Name
	}
	configs, err := admin.TopicConfigs(ctx, names, key)
	minISR := map[string]int{}
	for topic, entries := range configs {
		for _, e := range entries {
			if e.Name == key && e.Value != nil {
				minISR[topic], _ = strconv.Atoi(*e.Value)
			}
		}
	}
	return minISR, err
}

func topicID(t clientlib.Topic) string { return base64.RawURLEncoding.EncodeToString(t.ID[:]) }

func joinIDs(ids []int32) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(ids), "[]"), " ", ",")
}
