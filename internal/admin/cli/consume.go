package cli

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/clientlib/health"
	"odradek/clientlib/proto"
	"odradek/internal/admin/cli/format"
	"odradek/internal/admin/cli/schemacmd"
	"odradek/internal/base/input/cmdclass"
)

// consumeFlags are those of odradek consume.
type consumeFlags struct {
	from       string
	partitions []int32
	follow     bool
	exit       bool
	count      int64
	layout     string
	kcat       bool
	beginning  bool
	group      string
	share, ack string
	decoding   bool
	decode     func(*clientlib.Consumed) // nil without --decode
}

const verbHelp = "Format strings (-f) are the same as in rpk topic consume:\n" +
	"  %t %k %v   topic, key, value; modifiers: %v{hex} {base64} {base64raw} {unpack[>I]}\n" +
	"  %T %K %V   length of the topic, key, value\n" +
	"  %p %o %e   partition, offset, leader epoch\n" +
	"             number modifiers: {hex} {hex64} {big32} {little16} {byte} {bool}\n" +
	"  %d         timestamp in milliseconds; also %d{go[2006-01-02 15:04:05]} %d{strftime[%F %T]}\n" +
	"  %h{%k=%v } each header; %H is the number of headers\n" +
	"  %a{...}    attribute: compression, timestamp-type, transactional-bit or control-bit\n" +
	"  %x %y      producer ID, producer epoch\n" +
	"  %[ %| %]   log start offset, last stable offset, high watermark\n" +
	"  %i         number of records printed\n" +
	"  %% %{ %}   literal character; escapes: \\t \\n \\r \\\\ \\xNN\n\n" +
	"With --kcat, format strings are the same as in kcat -f:\n" +
	"  %s %S %R   value, value length, value length as 4 bytes\n" +
	"  %k %K      key, key length\n" +
	"  %t %p %o   topic, partition, offset\n" +
	"  %T %h      timestamp in milliseconds, headers"

func consumeCommand() *cobra.Command {
	f := &consumeFlags{}
	cmd := onCluster(&cobra.Command{
		Use: "consume TOPIC...", Aliases: []string{"consumer"}, Short: "Read records from topics and print them",
		Long: "Print the value of each record on its own line, or use the format given by -f or -o json. Records " +
			"from one partition are printed in order. The command exits at the end offsets that it found at " +
			"start-up, or after -n records. With --follow or --from latest, it waits for new records.\n\n" +
			"With --group, the command joins a consumer group, resumes from the committed offsets and commits the " +
			"records that it has printed. In that case --from earliest or --from latest applies only to partitions " +
			"without a committed offset. If stderr is a terminal, the command reports there which partitions the " +
			"group assigns to it and revokes. Without --group, no offsets are committed.\n\n" +
			"With --share, the command joins a share group, acknowledges the records that it has printed, and exits " +
			"when no more are available. Each delivery counts towards the group's delivery limit.\n\n" + verbHelp,
		Example: `  odradek consume orders                         # print all records and exit
  odradek consume orders --from -10 --follow     # the last 10 of each partition, then new records
  odradek consume orders --from -1h -f '%d{strftime[%T]} %p:%o %k %v\n'
  odradek consume orders -p 0 --from 42 -n 1 -o json
  odradek consume orders --decode                # print Avro or Protobuf records as JSON
  odradek consume orders --group billing --follow
  odradek consume jobs --share workers -n 1      # take one record from a work queue
  odradek consume orders --kcat -f '%t [%p] at offset %o: key %k: %s\n'`,
		Args: args(cobra.MinimumNArgs(1), "one or more topic names"), ValidArgsFunction: completeTopics(true),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, topics []string) error {
		if !f.decoding {
			return s.consume(ctx, f, topics)
		}
		return schemacmd.Decoding(ctx, s.forSchemas(), func(decode func(*clientlib.Consumed)) error {
			f.decode = decode
			return s.consume(ctx, f, topics)
		})
	})
	registryFlag(cmd)
	topicFlag(cmd)
	flags := cmd.Flags()
	flags.StringVar(&f.from, "from", "earliest", "start position: earliest, latest, an offset, -N (the last N "+
		"records of each partition), a local time, or a relative time such as -10m")
	flags.Int32SliceVarP(&f.partitions, "partition", "p", nil, "comma-separated partitions to read (default: all)")
	flags.BoolVarP(&f.follow, "follow", "F", false, "wait for new records at the end of the log")
	flags.BoolVarP(&f.exit, "exit", "e", false,
		"exit at the end of the log instead of waiting for new records, even with --from latest")
	flags.Int64VarP(&f.count, "count", "n", 0, "exit after this many records (default: no limit)")
	flags.StringVarP(&f.layout, "format", "f", "", "format string for each record (default: '%v\\n')")
	flags.StringVarP(&f.group, "group", "g", "", "join this consumer group and commit offsets")
	flags.StringVar(&f.share, "share", "", "join this share group and acknowledge each record")
	flags.StringVar(&f.ack, "ack", "accept", "with --share, how to acknowledge records: accept, release or reject")
	flags.BoolVar(&f.beginning, "from-beginning", false,
		"same as --from earliest, for compatibility with Kafka's tools")
	_ = flags.MarkHidden("from-beginning")
	flags.BoolVar(&f.decoding, "decode", false,
		"convert keys and values that have a schema ID to JSON; exit with code 1 at the end if any cannot be decoded")
	flags.BoolVar(&f.kcat, "kcat", false, "interpret the -f format string in kcat's syntax")
	return cmd
}

// printer returns what writes a record.
func (f *consumeFlags) printer(o output) (func(dst []byte, p *clientlib.Fetched, r *clientlib.Consumed) []byte, error) {
	if o.json() {
		if f.layout != "" {
			return nil, usagef("-f and -o json cannot be combined")
		}
		return func(dst []byte, _ *clientlib.Fetched, r *clientlib.Consumed) []byte { return appendJSON(dst, r) }, nil
	}
	layout, parse := f.layout, format.RPK
	if f.kcat {
		parse = format.Kcat
	}
	switch {
	case layout == "json":
		return nil, usagef("-f json would print that word for each record: use -o json")
	case layout == "" && f.kcat:
		layout = `%s\n`
	case layout == "":
		layout = `%v\n`
	}
	w, err := parse(layout)
	if err != nil {
		return nil, usagef("-f %s: %w", layout, err)
	}
	return w.Append, nil
}

func (s *session) consume(ctx context.Context, f *consumeFlags, topics []string) error {
	if f.beginning && s.cmd.Flags().Changed("from") {
		return usagef("--from-beginning and --from cannot be combined")
	}
	start, atEnd, err := parseFrom(f.from, time.Now())
	if err != nil {
		return err
	}
	switch {
	case f.follow && f.exit:
		return usagef("--follow and --exit cannot be combined")
	case f.count < 0:
		return usagef("invalid -n %d: the count must not be negative", f.count)
	case f.share != "" || s.cmd.Flags().Changed("ack"):
		return s.consumeShared(ctx, f, topics)
	}
	if f.group != "" {
		return s.consumeInGroup(ctx, f, topics)
	}
	print, err := f.printer(s.output)
	if err != nil {
		return err
	}
	parts, err := s.partitions(ctx, topics, f.partitions)
	if err != nil {
		return err
	}
	if !s.set("auto.offset.reset") {
		s.config.consumer.Reset = proto.ResetNone // an offset outside the log is an error
	}
	k, err := s.client.NewConsumer(s.config.consumer)
	if err != nil {
		return err
	}
	r := &consumption{s: s, consumer: k, print: print, decode: f.decode, watch: s.watcher(), remaining: f.count,
		hasLimit: f.count > 0,
		out:      bufio.NewWriterSize(s.cmd.OutOrStdout(), 64<<10)}
	why := &stallReporter{s: s, explain: (*health.Report).Unread}
	if !f.follow && (!atEnd || f.exit) {
		over := why.reportLater(ctx, parts)
		r.ends, r.endsErr = s.ends(ctx, parts)
		if over(); ctx.Err() != nil {
			return ctx.Err()
		}
	}
	if start, err = s.reached(ctx, f.from, start, parts, r.ends); err != nil {
		return err
	}
	tell, over := why.inBackground(ctx)
	defer over()
	r.watch.explain = tell
	r.assign(parts, start)
	if r.ends == nil && len(f.partitions) == 0 {
		grown, stop := context.WithCancel(ctx)
		defer stop()
		r.newPartitions = s.watchPartitions(grown, topics, parts)
	}
	if err = r.run(ctx); err != nil && ctx.Err() == nil {
		_ = r.out.Flush() // what was read comes first
		over()
		why.report(ctx, partitionsOf(err))
	}
	if flushing := r.out.Flush(); err == nil {
		err = flushing
	}
	return err
}

// set reports whether -X gave a key.
func (s *session) set(key string) bool {
	given, _ := s.cmd.Flags().GetStringArray("set")
	return slices.ContainsFunc(given, func(g string) bool { return len(g) > len(key) && g[:len(key)+1] == key+"=" })
}

// partitions are those of topics, or the wanted ones of them.
func (s *session) partitions(ctx context.Context, names []string, wanted []int32) ([]clientlib.TopicPartition, error) {
	topics, err := s.admin().Topics(ctx, names...)
	if err != nil {
		return nil, err
	}
	return selectPartitions(topics, wanted)
}

// selectPartitions returns the wanted partitions of each topic, or all if wanted is empty.
func selectPartitions(topics []clientlib.Topic, wanted []int32) ([]clientlib.TopicPartition, error) {
	var out []clientlib.TopicPartition
	for i := range topics {
		t := &topics[i]
		for _, n := range wanted {
			if !slices.ContainsFunc(t.Partitions, func(p clientlib.Partition) bool { return p.Partition == n }) {
				return nil, noPartition(t.Name, n, len(t.Partitions))
			}
		}
		for _, p := range t.Partitions {
			if len(wanted) == 0 || slices.Contains(wanted, p.Partition) {
				out = append(out, clientlib.TopicPartition{Topic: t.Name, Partition: p.Partition})
			}
		}
	}
	return out, nil
}

// ends are where partitions end now; those without a record are not among them, and those that nobody can say it of: err is why.
func (s *session) ends(ctx context.Context, parts []clientlib.TopicPartition) (ends map[clientlib.TopicPartition]int64, err error) {
	ends = map[clientlib.TopicPartition]int64{}
	latest, err := s.admin().Offsets(ctx, clientlib.OffsetLatest, s.config.consumer.ReadCommitted, parts...)
	var told []clientlib.TopicPartition
	for _, o := range latest {
		told = append(told, o.TopicPartition)
		ends[o.TopicPartition] = o.Offset
	}
	earliest, wrong := s.admin().Offsets(ctx, clientlib.OffsetEarliest, false, told...)
	for _, o := range earliest {
		if ends[o.TopicPartition] <= o.Offset {
			delete(ends, o.TopicPartition)
		}
	}
	return ends, errors.Join(err, wrong)
}

// consumedJSON is a record as rpk writes it; what is not UTF-8 is in base64 under another name.
type consumedJSON struct {
	Topic       string       `json:"topic"`
	Partition   int32        `json:"partition"`
	Offset      int64        `json:"offset"`
	Timestamp   int64        `json:"timestamp"`
	Key         *string      `json:"key"`
	KeyBase64   []byte       `json:"keyBase64,omitempty"`
	Value       *string      `json:"value"`
	ValueBase64 []byte       `json:"valueBase64,omitempty"`
	Headers     []headerJSON `json:"headers,omitempty"`
}

type headerJSON struct {
	Key         string  `json:"key"`
	Value       *string `json:"value"`
	ValueBase64 []byte  `json:"valueBase64,omitempty"`
}

// textOrBytes tells text from bytes; null is neither.
func textOrBytes(p []byte) (text *string, raw []byte) {
	switch {
	case p == nil:
		return nil, nil
	case utf8.Valid(p):
		s := string(p)
		return &s, nil
	}
	return nil, p
}

func appendJSON(dst []byte, r *clientlib.Consumed) []byte {
	j := consumedJSON{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Timestamp: r.Timestamp.UnixMilli()}
	j.Key, j.KeyBase64 = textOrBytes(r.Key)
	j.Value, j.ValueBase64 = textOrBytes(r.Value)
	for _, h := range r.Headers {
		text, raw := textOrBytes(h.Value)
		j.Headers = append(j.Headers, headerJSON{h.Key, text, raw})
	}
	line, _ := json.Marshal(j) // strings and numbers
	return append(append(dst, line...), '\n')
}
