package cli

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/admin/queues"
	"odradek/internal/admin/validate"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/quantity"
)

// resetFlags holds the flags of odradek group reset-offsets.
type resetFlags struct {
	topics                        []string
	allTopics, share              bool
	earliest, latest, current     bool
	offset, shift                 int64
	datetime, duration            string
	execute, dryRun               bool
	toOffset, shiftBy, byDuration bool // whether these flags were given

	file     string
	export   bool
	fromFile map[clientlib.TopicPartition]int64
}

type resetJSON struct {
	Group     string `json:"group"`
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Old       int64  `json:"oldOffset"` // -1 if no offset was committed
	New       int64  `json:"newOffset"`
}

func groupReset() *cobra.Command {
	f := &resetFlags{}
	cmd := groupsFlag(onCluster(&cobra.Command{
		Use: "reset-offsets GROUP", Short: "Reset a consumer group's committed offsets",
		Long: "Preview new committed offsets for a consumer group, and apply them with --execute. The group must " +
			"have no active members. An offset outside the log is adjusted to the log start or end offset.\n\n" +
			"For a share group, the command sets the start offsets and discards all acknowledgements.",
		Example: `  odradek group reset-offsets billing --topic orders --to-earliest             # preview
  odradek group reset-offsets billing --topic orders --to-earliest --execute
  odradek group reset-offsets billing --topic orders:0,2 --shift-by -10 --execute
  odradek group reset-offsets billing --all-topics --to-datetime 2026-01-31T12:00 --execute`,
		Args: args(cobra.ArbitraryArgs, "a group name"),

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(ctx context.Context, s *session, given []string) error {
		id, err := oneGroup(s.cmd, given)
		if err != nil {
			return err
		}
		flags := s.cmd.Flags()
		f.toOffset, f.shiftBy, f.byDuration = flags.Changed("to-offset"), flags.Changed("shift-by"),
			flags.Changed("by-duration")
		if err := f.check(); err != nil {
			return err
		}
		if err := f.readFile(s, id); err != nil {
			return err
		}
		return s.resetOffsets(ctx, id, f)
	}))
	flags := cmd.Flags()
	flags.StringArrayVar(&f.topics, "topic", nil, "topic to reset, as TOPIC or TOPIC:PARTITION,... (repeatable)")
	flags.BoolVar(&f.allTopics, "all-topics", false, "reset all partitions for which the group has a committed offset")
	flags.BoolVar(&f.earliest, "to-earliest", false, "reset to the log start offset")
	flags.BoolVar(&f.latest, "to-latest", false, "reset to the log end offset")
	flags.BoolVar(&f.current, "to-current", false,
		"keep the committed offset, but move it to the log start or end offset if it is out of range")
	flags.Int64Var(&f.offset, "to-offset", 0, "reset to this offset")
	flags.Int64Var(&f.shift, "shift-by", 0, "move the offset forward by this many records, or backward if negative")
	flags.StringVar(&f.datetime, "to-datetime", "",
		"reset to the first record at or after this time, such as 2026-01-31T12:00 or -1h; UTC if no zone is given")
	flags.StringVar(&f.duration, "by-duration", "",
		"reset to the first record that is at most this old, such as 90m or PT1H30M")
	flags.StringVar(&f.file, "from-file", "", "reset to the offsets in this CSV file, as written by --export")
	flags.BoolVar(&f.export, "export", false, "print the new offsets as lines of TOPIC,PARTITION,OFFSET")
	flags.BoolVar(&f.share, "share", false, "if the group does not exist, create it as a share group")
	flags.BoolVar(&f.execute, "execute", false, "apply the new offsets")
	flags.BoolVar(&f.dryRun, "dry-run", false, "only preview the new offsets (the default)")
	return cmd
}

func (f *resetFlags) check() error {
	if err := validate.Offset(f.offset); err != nil {
		return usagef("invalid --to-offset %d: %w; use --to-earliest, --to-latest or --shift-by", f.offset, err)
	}
	ways := 0
	for _, given := range []bool{f.earliest, f.latest, f.current, f.toOffset, f.shiftBy, f.datetime != "",
		f.byDuration, f.file != ""} {
		if given {
			ways++
		}
	}
	switch {
	case ways != 1:
		return usagef("specify exactly one of --to-earliest, --to-latest, --to-current, --to-offset, --shift-by, " +
			"--to-datetime, --by-duration and --from-file")
	case f.execute && f.dryRun:
		return usagef("--execute and --dry-run cannot be combined")
	case f.file != "" && (f.allTopics || len(f.topics) > 0):
		return usagef("--from-file determines the partitions: remove --topic and --all-topics")
	case f.file == "" && f.allTopics == (len(f.topics) > 0):
		return usagef("specify exactly one of --topic TOPIC and --all-topics")
	}
	return nil
}

// readFile selects the partitions and offsets of --from-file.
func (f *resetFlags) readFile(s *session, group string) (err error) {
	if f.export && s.json() {
		return usagef("--export and -o json cannot be combined")
	}
	if f.file != "" {
		f.fromFile, err = readOffsetFile(f.file, group)
	}
	for id := range f.fromFile { // any order: the result is sorted
		f.topics = append(f.topics, fmt.Sprintf("%s:%d", id.Topic, id.Partition))
	}
	return err
}

func (s *session) resetOffsets(ctx context.Context, id string, f *resetFlags) error {
	offsets, err := queues.OffsetsOf(ctx, s.admin(), id)
	if err != nil {
		return err
	}
	offsets.Share = offsets.Share || f.share
	committed, err := offsets.Read(ctx)
	if err != nil {
		return err
	}
	old := map[clientlib.TopicPartition]int64{}
	var parts []clientlib.TopicPartition
	for _, o := range committed {
		if o.Offset >= 0 {
			old[o.TopicPartition] = o.Offset
		}
		if f.allTopics {
			parts = append(parts, o.TopicPartition)
		}
	}
	if !f.allTopics {
		if parts, err = s.topicPartitions(ctx, f.topics); err != nil {
			return err
		}
	}
	to, err := s.resetTargets(ctx, f, parts, old)
	if err != nil {
		return err
	}
	list, lines := []resetJSON{}, [][]string(nil)
	for _, o := range to {
		was, ok := old[o.TopicPartition]
		if !ok {
			was = -1
		}
		list = append(list, resetJSON{id, o.Topic, o.Partition, was, o.Offset})
		lines = append(lines, []string{id, o.Topic, fmt.Sprint(o.Partition), known(was),
			strconv.FormatInt(o.Offset, 10)})
	}
	if len(to) == 0 {
		s.say("odradek: nothing to reset: group %s has no committed offsets; check the name, or use --topic", id)
	}
	if f.execute && len(to) > 0 {
		if err := offsets.Alter(ctx, to...); err != nil {
			return err
		}
	} else if !f.execute {
		s.say("odradek: dry run: use --execute to apply these offsets")
	}
	if f.export {
		return writeOffsetFile(s.cmd.OutOrStdout(), list)
	}
	return s.show(list, []string{"GROUP", "TOPIC", "PARTITION", "OLD-OFFSET", "NEW-OFFSET"}, lines, nil)
}

// resetTargets computes the new offsets, limited to the range of each log.
func (s *session) resetTargets(ctx context.Context, f *resetFlags, parts []clientlib.TopicPartition,
	old map[clientlib.TopicPartition]int64) (out []clientlib.CommitOffset, err error) {
	starts, err := s.admin().Offsets(ctx, clientlib.OffsetEarliest, false, parts...)
	if err != nil {
		return nil, err
	}
	list, err := s.admin().Offsets(ctx, clientlib.OffsetLatest, false, parts...)
	if err != nil {
		return nil, err
	}
	ends := map[clientlib.TopicPartition]int64{}
	for _, e := range list {
		ends[e.TopicPartition] = e.Offset
	}
	wanted, err := s.resetTimes(ctx, f, parts)
	if err != nil {
		return nil, err
	}
	for _, start := range starts {
		tp := start.TopicPartition
		end, to := ends[tp], int64(0)
		was, committed := old[tp]
		switch {
		case f.earliest:
			to = start.Offset
		case f.latest:
			to = end
		case f.toOffset:
			to = f.offset
			if to < start.Offset || to > end {
				s.say("odradek: warning: offset %d is outside %s-%d (%d to %d); using the nearest offset", to, tp.Topic,
					tp.Partition, start.Offset, end)
			}
		case f.current || f.shiftBy:
			if to = validate.Shifted(was, f.shift); !committed && f.shiftBy {
				return nil, fmt.Errorf("cannot apply --shift-by: the group has no committed offset for %s-%d", tp.Topic,
					tp.Partition)
			} else if !committed {
				to = end
			}
		default:
			if to = wanted[tp]; to < 0 { // no record is that recent
				to = end
			}
		}
		out = append(out, clientlib.CommitOffset{TopicPartition: tp, Offset: min(max(to, start.Offset), end),
			LeaderEpoch: -1})
	}
	return out, nil
}

// resetTimes returns the offsets for the time given by --to-datetime or --by-duration, or else the offsets from
// --from-file.
func (s *session) resetTimes(ctx context.Context, f *resetFlags,
	parts []clientlib.TopicPartition) (map[clientlib.TopicPartition]int64, error) {
	var at time.Time
	var err error
	switch {
	case f.datetime != "":
		var zoned bool
		if at, zoned, err = parseDatetime(f.datetime); err == nil && !zoned {
			s.warnAssumedUTC(f.datetime, at)
		}
	case f.byDuration:
		var back time.Duration
		back, err = parseDuration(f.duration)
		at = time.Now().Add(-back)
	default:
		return f.fromFile, nil
	}
	if err != nil {
		return nil, err
	}
	if at.After(time.Now()) {
		s.say("odradek: warning: %s is in the future, so the group skips all earlier records", f.datetime)
	}
	list, err := s.admin().Offsets(ctx, clientlib.OffsetAt(at), false, parts...)
	out := map[clientlib.TopicPartition]int64{}
	for _, o := range list {
		out[o.TopicPartition] = o.Offset
	}
	return out, err
}

// parseDatetime parses --to-datetime. As in Kafka's tool, a time without a zone is UTC.
func parseDatetime(text string) (at time.Time, zoned bool, err error) {
	at, form, err := quantity.ParseTime(text, time.Now(), time.UTC)
	if err != nil {
		return at, false, usagef("invalid --to-datetime %s: %w", text, err)
	}
	return at, !form.NeedsZone(), nil
}

// warnAssumedUTC warns that a time without a zone was read as UTC, if the local zone differs from UTC.
func (s *session) warnAssumedUTC(text string, at time.Time) {
	if _, offset := at.Local().Zone(); offset != 0 {
		s.say("odradek: interpreting %s as UTC, which is %s in local time", text, at.Local().Format(time.RFC3339))
	}
}

// parseDuration parses --by-duration.
func parseDuration(text string) (time.Duration, error) {
	d, err := quantity.ParseDuration(text)
	if err != nil {
		return 0, usagef("invalid --by-duration %s: %w", text, err)
	} else if d < 0 {
		return 0, usagef("invalid --by-duration %s: expected a duration that is not negative, such as 90m", text)
	}
	return d, nil
}
