package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/core/errcode"
	"odradek/internal/admin/cli/schemacmd"
	"odradek/internal/base/input/cmdclass"
)

// produceFlags are those of odradek produce.
type produceFlags struct {
	key       string
	headers   []string
	partition int32
	codec     string
	rate      float64
	acks      string
	null      bool
	create    bool
	binary    bool
	parsed    []clientlib.Header
	encoding  schemacmd.Encoding
}

func produceCommand() *cobra.Command {
	f := &produceFlags{}
	cmd := onCluster(&cobra.Command{
		Use: "produce TOPIC", Aliases: []string{"producer"}, Short: "Write each line of stdin to a topic as a record",
		Long: "Send each line of stdin as one record. The command exits when the broker has acknowledged all " +
			"records, or with --acks 0 when all records are sent. With -o json, it prints the partition and offset " +
			"of each record.\n\n" +
			"The input is text: the command removes byte-order marks and CRLF line endings, and converts UTF-16 " +
			"that has a byte-order mark to UTF-8. Use --binary to keep every byte except the LF between records.\n\n" +
			"If a record is rejected, the command prints the line number and the error to stderr, sends the " +
			"remaining records and exits with code 1.",
		Example: `  echo hello | odradek produce greetings --create
  printf 'de:Berlin\nfr:Paris\n' | odradek produce capitals -k :
  odradek produce logs -z zstd -H host=web-1 --rate 100 < access.log
  echo '{"id": 1}' | odradek produce orders --value-schema latest`,
		Args: args(cobra.ExactArgs(1), "a topic name"), ValidArgsFunction: completeTopics(false),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, args []string) error {
		if err := f.apply(s.config); err != nil {
			return err
		}
		if strings.ContainsFunc(f.key, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }) {
			s.say("odradek: warning: -k sets the separator, not the key: for the key %s, use -k : and lines such "+
				"as %[1]s:VALUE", f.key)
		}
		s.warnOfHeaderLists(f.headers)
		if !f.create {
			topics, err := s.admin().Topics(ctx, args[0])
			if err != nil {
				if clientlib.Code(err) == errcode.UnknownTopicOrPartition {
					return fmt.Errorf("%w; create it with odradek topic create %s, or use --create if the broker "+
						"allows automatic topic creation", err, args[0])
				}
				return err
			}
			if n := len(topics[0].Partitions); int(f.partition) >= n {
				return noPartition(args[0], f.partition, n)
			}
		}
		if err := f.encoding.Prepare(ctx, s.forSchemas(), args[0], f.key); err != nil {
			return err
		}
		return s.produce(ctx, f, args[0])
	})
	topicFlag(cmd)
	registryFlag(cmd)
	f.encoding.AddFlags(cmd)
	flags := cmd.Flags()
	flags.StringVarP(&f.key, "key", "k", "",
		"separator between key and value, such as : or \\t; a line without the separator has no key")
	flags.StringArrayVarP(&f.headers, "header", "H", nil, "header to add to every record, as name=value (repeatable)")
	flags.Int32VarP(&f.partition, "partition", "p", clientlib.NoPartition,
		"partition to write to; -1 lets the partitioner choose")
	flags.StringVarP(&f.codec, "compression", "z", "", "compression codec: "+strings.Join(codecs, ", "))
	flags.Float64Var(&f.rate, "rate", 0, "maximum number of records per second (default: no limit)")
	flags.StringVar(&f.acks, "acks", "", "required acknowledgements: all, 1 or 0 (default: all)")
	flags.BoolVarP(&f.null, "null", "Z", false, "send empty keys and values as null")
	flags.BoolVar(&f.binary, "binary", false,
		"treat the input as binary: split records at each newline (LF) and send all other bytes unchanged")
	flags.BoolVar(&f.create, "create", false, "create a missing topic, if the broker allows automatic topic creation")
	_ = cmd.RegisterFlagCompletionFunc("compression", cobra.FixedCompletions(codecs, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

func (s *session) warnOfHeaderLists(headers []string) {
	for _, header := range headers {
		if _, rest, _ := strings.Cut(header, ","); strings.Contains(rest, "=") {
			name, _, _ := strings.Cut(header, "=")
			s.say("odradek: warning: the value of header %s includes the comma: repeat -H for several headers", name)
		}
	}
}

// apply checks the flags and puts them where -X puts its own.
func (f *produceFlags) apply(c *clientConfig) error {
	for _, given := range []struct{ key, value, flag string }{{"compression.type", f.codec, "-z"}, {"acks", f.acks, "--acks"}} {
		if given.value == "" {
			continue
		}
		i := slices.IndexFunc(settings, func(s setting) bool { return s.key == given.key })
		if err := settings[i].set(c, given.value); err != nil {
			return usagef("%s %s: %w", given.flag, given.value, err)
		}
	}
	values, err := pairs("-H", f.headers)
	if err != nil {
		return err
	}
	f.parsed = nil
	for _, v := range values {
		f.parsed = append(f.parsed, clientlib.Header{Key: v.Name, Value: []byte(v.Value)})
	}
	if f.rate < 0 || f.partition < clientlib.NoPartition {
		return usagef("--rate and -p must not be negative")
	}
	f.key = strings.NewReplacer(`\t`, "\t", `\n`, "\n", `\\`, `\`).Replace(f.key)
	c.producer.CreateTopics = f.create
	return nil
}

// record makes one of a line.
func (f *produceFlags) record(topic string, line []byte) *clientlib.Message {
	r := &clientlib.Message{Topic: topic, Value: line, Headers: f.parsed}
	if f.partition != clientlib.NoPartition {
		r.Partition = &f.partition
	}
	if f.key != "" {
		if key, value, ok := f.encoding.Cut(line, f.key); ok {
			r.Key, r.Value = key, value
		}
	}
	if f.null {
		if len(r.Value) == 0 {
			r.Value = nil
		}
		if len(r.Key) == 0 {
			r.Key = nil
		}
	} else if r.Value == nil {
		r.Value = []byte{}
	}
	return r
}

type sentJSON struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"` // -1: the broker did not say
}
