package recordcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/cmdclass"
)

// pollInterval is how often an export that receives nothing checks its position.
const pollInterval = 50 * time.Millisecond

type exporter struct {
	selection
	path                   string
	overwrite, uncommitted bool

	s        *subcommand.Session
	consumer *clientlib.Consumer
	encoder  *Encoder
	progress *progress
}

// Export returns odradek topic export.
func Export() subcommand.Command {
	cmd := &cobra.Command{
		Use: "export TOPIC", Short: "Save records as JSON Lines",
		Long: "Write one JSON object for each record, with its partition, offset, timestamp, key, value and headers. " +
			"Data that is not UTF-8 is written in Base64. odradek topic import produces the records again.\n\n" +
			"The command reads one partition after another, up to the end offsets that it found at startup. It omits " +
			"records of aborted and open transactions. A time selects the first offset whose record is not older.\n\n" +
			"With --file, the file appears only when the export is complete.",
		Example: `  odradek topic export orders --file orders.jsonl
  odradek topic export orders --from -2h --until -1h --key-match '^alice$'
  odradek topic export orders -p 3 --from 4000 --until 5000 | gzip > orders-3.jsonl.gz`,
		Args: cobra.ExactArgs(1),

		Annotations: cmdclass.Sensitive.Annotations(),
	}
	e := &exporter{}
	e.addFlags(cmd)
	cmd.Flags().StringVarP(&e.path, "file", "f", "-", "file to create, or - for standard output")
	cmd.Flags().BoolVar(&e.overwrite, "overwrite", false, "replace the file if it exists")
	cmd.Flags().BoolVar(&e.uncommitted, "uncommitted", false, "include records of aborted and open transactions")
	cmdclass.Destructive.MarkFlags(cmdclass.WithDryRun(cmd), "overwrite")
	return subcommand.Command{Command: cmd, Arguments: "a topic name", Action: e.run}
}

func (e *exporter) run(ctx context.Context, s *subcommand.Session, args []string) error {
	e.s = s
	if err := errors.Join(e.parse(s), s.RejectEmpty("file")); err != nil {
		return err
	}
	config := s.Consumer
	config.ReadCommitted = !e.uncommitted && (config.ReadCommitted || !s.IsSet("isolation.level"))
	// A fetch that waited at the end of one partition would delay the next partition of the same broker.
	config.Reset, config.MaxWait, config.NoSessions = proto.ResetNone, -1, true
	ranges, total, err := e.ranges(ctx, args[0], config.ReadCommitted)
	if err != nil {
		return err
	}
	if cmdclass.IsDryRun(s.Command) {
		return e.preview(args[0], total)
	}
	ids, err := topicIDs(ctx, s.Admin(), ranges)
	if err != nil {
		return err
	}
	if e.consumer, err = s.Client.NewConsumer(config); err != nil {
		return err
	}
	out, err := createOutput(ctx, e.path, e.overwrite, s.Command.OutOrStdout())
	if err != nil {
		return err
	}
	e.encoder = NewEncoder(out, false)
	e.progress = startProgress(s, "exported", total)
	for i := 0; i < len(ranges) && err == nil; i++ {
		err = e.exportRange(ctx, ranges[i])
	}
	e.progress.finish()
	if err == nil { // the consumer does not notice a recreated topic
		err = requireSameTopics(ctx, s.Admin(), ids)
	}
	if err == nil {
		err = out.commit()
	}
	if err != nil {
		s.Log("odradek: the export is incomplete: %s", out.abandon())
		return err
	}
	s.Log("%s exported from %s", countRecords(e.progress.records.Load()), args[0])
	return nil
}

func (e *exporter) preview(topic string, offsets int64) error {
	if info, err := os.Stat(e.path); e.path != "-" && err == nil && info.Mode().IsRegular() {
		if !e.overwrite {
			return existsError(e.path)
		}
		e.s.Log("dry run: would replace %s, which has %d bytes", e.path, info.Size())
	}
	e.s.Log("dry run: would read up to %s from %s", countRecords(offsets), topic)
	return nil
}

// ranges returns the offsets to read, and their number.
func (e *exporter) ranges(
	ctx context.Context, topic string, committed bool,
) (ranges []offsetRange, total int64, _ error) {
	if len(e.partitions) > 0 {
		var numbers []string
		for _, n := range e.partitions {
			numbers = append(numbers, strconv.Itoa(int(n)))
		}
		topic += ":" + strings.Join(numbers, ",")
	}
	partitions, err := e.s.Partitions(ctx, []string{topic})
	if err != nil {
		return nil, 0, err
	}
	logs, err := logRanges(ctx, e.s.Admin(), committed, partitions)
	if err != nil {
		return nil, 0, err
	}
	from, fromErr := e.from.resolve(ctx, e.s.Admin(), logs)
	until, untilErr := e.until.resolve(ctx, e.s.Admin(), logs)
	if err := errors.Join(fromErr, untilErr); err != nil {
		return nil, 0, err
	}
	for i, log := range logs {
		if from[i] < log.start {
			return nil, 0, fmt.Errorf("offset %d of %s-%d is already deleted: the log starts at %d, which "+
				"--from earliest selects", from[i], log.Topic, log.Partition, log.start)
		}
		if r := (offsetRange{log.TopicPartition, from[i], min(until[i], log.end)}); r.start < r.end {
			ranges, total = append(ranges, r), total+r.end-r.start
		}
	}
	if committed {
		err = e.noteOpenTransactions(ctx, logs, until)
	}
	return ranges, total, err
}

// noteOpenTransactions warns of partitions whose export ends early.
func (e *exporter) noteOpenTransactions(ctx context.Context, logs []offsetRange, until []int64) error {
	ends, err := offsetsOf(ctx, e.s.Admin(), clientlib.OffsetLatest, false, logs)
	if err != nil {
		return err
	}
	// The last stable offset is read after the end offset, so it can be lower only because of an open transaction.
	stable, err := offsetsOf(ctx, e.s.Admin(), clientlib.OffsetLatest, true, logs)
	for i := range stable {
		if log := logs[i]; stable[i] < ends[i] && until[i] >= log.end {
			e.s.Log("odradek: the export of %s-%d ends before offset %d because of an open transaction", log.Topic,
				log.Partition, log.end)
		}
	}
	return err
}

func (e *exporter) exportRange(ctx context.Context, r offsetRange) error {
	if e.isFull(e.progress.records.Load()) {
		return nil
	}
	e.consumer.Assign(r.Topic, r.Partition, proto.At(record.Offset(r.start)))
	defer e.consumer.Unassign(r.Topic, r.Partition)
	for next, idle := r.start, e.s.Client.Stopwatch(); next < r.end; {
		records, err := e.poll(ctx)
		if full, writeErr := e.write(records, r.end); full || writeErr != nil {
			return writeErr
		}
		position, _, _ := e.consumer.Position(r.Topic, r.Partition)
		switch position = min(position, r.end); {
		case position >= r.end && ctx.Err() == nil: // any error concerns later records
		case clientlib.Code(err) == errcode.OffsetOutOfRange:
			if position, err = e.skipDeleted(ctx, r, next); err != nil {
				return err
			}
			r.start = position
		case err != nil:
			return err
		case position <= next && idle() > e.s.StallTimeout:
			return e.stalled(r, next)
		}
		if position > next {
			e.progress.done.Add(position - next)
			next, idle = position, e.s.Client.Stopwatch()
		}
	}
	return nil
}

// skipDeleted handles the case that the next offset was deleted during the export. If the export began at the log start
// and has not advanced in this partition yet, skipDeleted continues at the new log start and returns that offset.
// Otherwise it returns an error, because the export would have a gap.
func (e *exporter) skipDeleted(ctx context.Context, r offsetRange, next int64) (int64, error) {
	starts, err := offsetsOf(ctx, e.s.Admin(), clientlib.OffsetEarliest, false, []offsetRange{r})
	if err != nil {
		return 0, err
	}
	start := min(starts[0], r.end)
	if start <= next {
		return 0, fmt.Errorf("%s-%d no longer has offset %d, because the log was truncated or the topic was created "+
			"again: repeat the export", r.Topic, r.Partition, next)
	}
	deleted := fmt.Sprintf("offsets %d to %d of %s-%d were deleted during the export", next, start-1, r.Topic,
		r.Partition)
	if e.from.kind != atStart || next > r.start {
		return 0, fmt.Errorf("%s: raise the topic's retention, or select a later --from", deleted)
	}
	e.s.Log("odradek: warning: %s, so it omits them", deleted)
	e.consumer.Seek(r.Topic, r.Partition, proto.At(record.Offset(start)))
	return start, nil
}

// poll returns the next records, or none after pollInterval.
func (e *exporter) poll(ctx context.Context) ([]clientlib.Consumed, error) {
	wait, cancel := context.WithTimeout(ctx, pollInterval)
	defer cancel()
	fetched, err := e.consumer.PollPartition(wait)
	if ctx.Err() != nil || errors.Is(err, context.DeadlineExceeded) {
		err = ctx.Err()
	}
	return fetched.Records, err
}

// write writes the selected records below an offset, and reports whether -n is reached.
func (e *exporter) write(records []clientlib.Consumed, end int64) (full bool, _ error) {
	for i := range records {
		if r := &records[i]; r.Offset < end && e.matches(r) {
			if err := e.encoder.Encode(r); err != nil {
				return false, err
			}
			if e.isFull(e.progress.records.Add(1)) {
				return true, nil
			}
		}
	}
	return false, nil
}

func (e *exporter) stalled(r offsetRange, next int64) error {
	causes := []error{fmt.Errorf("%s-%d: %w: received no records from offset %d for %v; check odradek cluster health, "+
		"or raise --timeout", r.Topic, r.Partition, proto.ErrTimeout, next, e.s.StallTimeout)}
	for _, w := range e.consumer.Waiting() {
		causes = append(causes, w.Err)
	}
	return errors.Join(causes...)
}
