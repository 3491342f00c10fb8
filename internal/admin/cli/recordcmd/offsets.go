package recordcmd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/quantity"
)

// namedOffsets are the special timestamps of the ListOffsets request, with the names of Kafka's tool.
var namedOffsets = map[string]clientlib.OffsetSpec{
	"latest": clientlib.OffsetLatest, "earliest": clientlib.OffsetEarliest, "max-timestamp": clientlib.OffsetMaxTime,
	"earliest-local": -4, "latest-tiered": -5, "earliest-pending-upload": -6,
}

type offsetJSON struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`    // -1 if there is no such record
	Timestamp int64  `json:"timestamp"` // -1 unless the offset was found by its timestamp
}

// Offsets returns odradek topic offsets.
func Offsets() subcommand.Command {
	cmd := &cobra.Command{
		Use:   "offsets [TOPIC[:PARTITION,...]...]",
		Short: "List the offsets of partitions at their start, end or a time",
		Long: "Print one offset of each partition. For a time, that is the offset of the first record that is not " +
			"older, with the record's timestamp. A dash means that there is no such record.\n\n" +
			"Without arguments, the command lists all topics except the internal ones.",
		Example: `  odradek topic offsets orders
  odradek topic offsets orders:0,2 --at earliest
  odradek topic offsets orders --at -1h`,
		Args: cobra.ArbitraryArgs,

		Annotations: cmdclass.Routine.Annotations(),
	}
	names := strings.Join(slices.Sorted(maps.Keys(namedOffsets)), ", ")
	at := cmd.Flags().String("at", "latest", "a time, or one of "+names)
	committed := cmd.Flags().Bool("committed", false, "ignore records from the first open transaction on")
	internal := cmd.Flags().BoolP("internal", "i", false, "without arguments, include internal topics")
	action := func(ctx context.Context, s *subcommand.Session, selections []string) error {
		spec, named := namedOffsets[strings.ToLower(strings.TrimSpace(*at))]
		if !named {
			when, _, err := quantity.ParseTime(*at, time.Now(), time.Local)
			if err != nil {
				return subcommand.Usagef("invalid --at %s: %w; you can also use %s", *at, err, names)
			}
			spec = clientlib.OffsetSpec(max(when.UnixMilli(), 0))
		}
		partitions, err := s.Partitions(ctx, selections)
		if len(selections) == 0 {
			partitions, err = allPartitions(ctx, s, *internal)
		}
		if err != nil {
			return err
		}
		offsets, err := s.Admin().Offsets(ctx, spec, *committed, partitions...)
		list, lines := []offsetJSON{}, [][]string{}
		for _, o := range offsets {
			list = append(list, offsetJSON{o.Topic, o.Partition, o.Offset, o.Timestamp})
			lines = append(lines, []string{o.Topic, fmt.Sprint(o.Partition), subcommand.Number(o.Offset),
				subcommand.Timestamp(o.Timestamp)})
		}
		return s.Show(list, []string{"TOPIC", "PARTITION", "OFFSET", "TIMESTAMP"}, lines, err)
	}
	return subcommand.Command{Command: cmd, Action: action}
}

func allPartitions(ctx context.Context, s *subcommand.Session, internal bool) (
	all []clientlib.TopicPartition, _ error) {
	topics, err := s.Admin().Topics(ctx)
	if err != nil {
		return nil, err
	}
	for _, t := range topics {
		for i := 0; i < len(t.Partitions) && (internal || !t.Internal); i++ {
			all = append(all, clientlib.TopicPartition{Topic: t.Name, Partition: t.Partitions[i].Partition})
		}
	}
	return all, s.RequireVisibleTopics(ctx, len(topics))
}
