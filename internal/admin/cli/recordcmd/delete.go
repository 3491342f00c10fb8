package recordcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/core/errcode"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/admin/retention/live"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/jsonfile"
	"odradek/internal/base/input/textfile"
	"odradek/internal/base/trouble"
)

const maxOffsetFile = 64 << 20

type deletionJSON struct {
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	LogStart    int64  `json:"logStart"`
	NewLogStart int64  `json:"newLogStart"`
	LogEnd      int64  `json:"logEnd"`
}

// offsetFile is the input of kafka-delete-records.
type offsetFile struct {
	Version    *int `json:"version,omitempty"`
	Partitions []struct {
		Topic     string `json:"topic"`
		Partition int32  `json:"partition"`
		Offset    int64  `json:"offset"` // -1 means the end of the log
	} `json:"partitions"`
}

type deleter struct {
	subcommand.Guard
	before, path string
}

// DeleteRecords returns odradek topic delete-records.
func DeleteRecords() subcommand.Command {
	cmd := &cobra.Command{
		Use:   "delete-records TOPIC[:PARTITION,...]... --before POSITION",
		Short: "Delete the oldest records of partitions",
		Long: "Delete all records before a position, by advancing the log start offset. You cannot undo this. The " +
			"command prints its plan and asks for confirmation. Records that arrive after the plan are not " +
			"deleted.\n\n" +
			"--before takes latest for all records, a past time with a zone, a relative time such as -7d, -N to " +
			"keep the last N offsets, or an offset if you select one partition.",
		Example: `  odradek topic delete-records orders --before -30d --dry-run
  odradek topic delete-records orders:3 --before 4711
  odradek topic delete-records orders --before latest --yes
  odradek topic delete-records --offset-json-file offsets.json`,
		Args: cobra.ArbitraryArgs,

		Annotations: cmdclass.Destructive.Annotations(),
	}
	d := &deleter{}
	d.AddFlags(cmd)
	cmd.Flags().StringVar(&d.before, "before", "", "position of the first record to keep")
	cmd.Flags().StringVar(&d.path, "offset-json-file", "",
		"file with an offset for each partition, in the format of kafka-delete-records")
	return subcommand.Command{Command: cmd, Action: d.run}
}

func (d *deleter) run(ctx context.Context, s *subcommand.Session, selections []string) error {
	if err := s.RejectEmpty("before", "offset-json-file"); err != nil {
		return err
	}
	if fromFile := d.path != ""; fromFile == (d.before != "") || fromFile == (len(selections) > 0) {
		return subcommand.Usagef("specify either topics and --before, or only --offset-json-file")
	}
	resolve := d.resolveFlag
	if d.path != "" {
		resolve = d.resolveFile
	}
	logs, offsets, err := resolve(ctx, s, selections)
	if err != nil {
		return err
	}
	ids, err := topicIDs(ctx, s.Admin(), logs)
	if err != nil {
		return err
	}
	list, lines, total := []deletionJSON{}, [][]string{}, int64(0)
	var deletions []clientlib.DeleteTo
	for i, log := range logs {
		if offsets[i] > log.end {
			return subcommand.Usagef("offset %d is beyond the end of %s-%d, which is %d: use --before latest to "+
				"delete all records, or @%[1]d for Unix milliseconds", offsets[i], log.Topic, log.Partition, log.end)
		}
		if offsets[i] > log.start {
			total += offsets[i] - log.start
			deletions = append(deletions, clientlib.DeleteTo{TopicPartition: log.TopicPartition, Offset: offsets[i]})
			list = append(list, deletionJSON{log.Topic, log.Partition, log.start, offsets[i], log.end})
			lines = append(lines, []string{log.Topic, fmt.Sprint(log.Partition), fmt.Sprint(log.start),
				fmt.Sprint(offsets[i]), fmt.Sprint(log.end)})
		}
	}
	if err := requireDeletable(ctx, s, deletions); err != nil {
		return err
	}
	headings := []string{"TOPIC", "PARTITION", "LOG-START", "NEW-LOG-START", "LOG-END"}
	if err := s.Show(list, headings, lines, nil); err != nil {
		return err
	}
	return d.execute(ctx, s, deletions, total, ids)
}

// requireDeletable returns an error if a topic is protected or has cleanup.policy=compact, because the brokers would
// then execute only a part of the plan. It skips topics whose configuration the user may not read; the brokers check
// those.
func requireDeletable(ctx context.Context, s *subcommand.Session, deletions []clientlib.DeleteTo) error {
	var names []string
	for _, d := range deletions {
		names = append(names, d.Topic)
	}
	names = slices.Compact(names)
	configs, _ := s.Admin().TopicConfigs(ctx, names, "cleanup.policy")
	protected, _ := live.Protected(ctx, s.Client, "DeleteRecords", names)
	for _, name := range names {
		if err := protected[name]; err != nil {
			return fmt.Errorf("nothing was deleted: %w", err)
		}
		for _, e := range configs[name] {
			if e.Name == "cleanup.policy" && e.Value != nil && strings.TrimSpace(*e.Value) == "compact" {
				return fmt.Errorf("nothing was deleted, because %s has cleanup.policy=compact: the policy must "+
					"include delete", name)
			}
		}
	}
	return nil
}

func (d *deleter) execute(ctx context.Context, s *subcommand.Session, deletions []clientlib.DeleteTo,
	total int64, ids map[string][16]byte) error {
	if len(deletions) == 0 {
		s.Log("nothing to delete: no partition has records before that position")
		return nil
	}
	partitions := trouble.Plural(len(deletions), "partition")
	// The number of records can be lower than the number of offsets, because of compaction and transaction markers.
	summary := fmt.Sprintf("the plan permanently deletes up to %s from %s", countRecords(total), partitions)
	if allowed, err := d.Allows(ctx, s, summary); !allowed {
		return err
	}
	if err := requireSameTopics(ctx, s.Admin(), ids); err != nil {
		return err
	}
	done, err := s.Admin().DeleteRecords(ctx, deletions...)
	s.Log("deleted the records in %d of %s", len(done), partitions)
	if clientlib.Code(err) == errcode.PolicyViolation {
		return fmt.Errorf("%w; the topic's cleanup.policy must include delete, its name must not match "+
			"topic.policy.protected.pattern, and log.deletion.paused must not be set; for a read-only topic of a "+
			"mirror, delete the records on the source", err)
	}
	return err
}

// resolveFlag returns the selected logs and their new start offsets.
func (d *deleter) resolveFlag(ctx context.Context, s *subcommand.Session, selections []string) (
	[]offsetRange, []int64, error) {
	before, err := parsePosition("before", d.before, nil)
	if err != nil {
		return nil, nil, err
	}
	if before.kind == atTime && before.value > time.Now().UnixMilli() {
		return nil, nil, subcommand.Usagef("--before %s is in the future: check the year, the zone and the unit, or "+
			"use --before latest to delete all records", d.before)
	}
	partitions, err := s.Partitions(ctx, selections)
	if err != nil {
		return nil, nil, err
	}
	logs, err := logRanges(ctx, s.Admin(), false, partitions)
	if err != nil {
		return nil, nil, err
	}
	if before.kind == atOffset && len(logs) > 1 {
		return nil, nil, subcommand.Usagef("an offset applies to one partition, but %d are selected: write "+
			"%s:PARTITION, or use a time such as @MILLISECONDS", len(logs), logs[0].Topic)
	}
	offsets, err := before.resolve(ctx, s.Admin(), logs)
	if err == nil && before.kind == atTime {
		err = requireTimestamps(ctx, s, logs, offsets)
	}
	return logs, offsets, err
}

// resolveFile returns the logs of the offset file and their new start offsets.
func (d *deleter) resolveFile(ctx context.Context, s *subcommand.Session, _ []string) ([]offsetRange, []int64, error) {
	text, err := textfile.Read(d.path, maxOffsetFile)
	if err != nil {
		return nil, nil, subcommand.Usagef("%w", err)
	}
	wanted, err := parseOffsetFile(text)
	if err != nil {
		return nil, nil, subcommand.Usagef("%s: %w", d.path, err)
	}
	var partitions []clientlib.TopicPartition
	for partition := range wanted {
		partitions = append(partitions, partition)
	}
	logs, err := logRanges(ctx, s.Admin(), false, partitions)
	offsets := make([]int64, len(logs))
	for i, log := range logs {
		if offsets[i] = wanted[log.TopicPartition]; offsets[i] < 0 {
			offsets[i] = log.end
		}
	}
	return logs, offsets, err
}

func parseOffsetFile(text string) (map[clientlib.TopicPartition]int64, error) {
	var file offsetFile
	root, err := jsonfile.Decode(text, &file, jsonfile.RejectUnknown)
	if err != nil {
		return nil, err
	}
	if file.Version != nil && *file.Version != 1 {
		return nil, root.Member("version").Errorf("unsupported version %d: expected 1", *file.Version)
	}
	offsets := map[clientlib.TopicPartition]int64{}
	for i, p := range file.Partitions {
		entry, partition := &root.Member("partitions").Children[i], clientlib.TopicPartition{Topic: p.Topic,
			Partition: p.Partition}
		if _, repeated := offsets[partition]; repeated {
			return nil, entry.Errorf("%s-%d appears twice", p.Topic, p.Partition)
		}
		if p.Offset < -1 {
			return nil, entry.Errorf("invalid offset %d: expected an offset, or -1 for the end of the log", p.Offset)
		}
		offsets[partition] = p.Offset
	}
	return offsets, nil
}
