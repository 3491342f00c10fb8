package recordcmd

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/quantity"
)

// selection holds the flags that select the records of an export or an import.
type selection struct {
	fromText, untilText, keyText, valueText string
	partitions                              []int32
	headers                                 []string
	count                                   int64

	// Set by parse.
	from, until position
	key, value  *regexp.Regexp // nil matches every record
}

func (f *selection) addFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.fromText, "from", "earliest", "first position: an offset, or a time such as -1h")
	flags.StringVar(&f.untilText, "until", "latest", "position to stop before: an offset, or a time such as -10m")
	flags.Int32SliceVarP(&f.partitions, "partition", "p", nil, "comma-separated source partitions (default: all)")
	flags.StringVar(&f.keyText, "key-match", "", "select records whose key contains this regular expression")
	flags.StringVar(&f.valueText, "value-match", "", "select records whose value contains this regular expression")
	flags.StringArrayVar(&f.headers, "with-header", nil,
		"select records that have this header, as NAME or NAME=VALUE (repeatable; all must match)")
	flags.Int64VarP(&f.count, "count", "n", 0, "stop after this many selected records (default: no limit)")
}

func (f *selection) parse(s *subcommand.Session) (err error) {
	if err := s.RejectEmpty("from", "until", "key-match", "value-match", "with-header"); err != nil {
		return err
	}
	if f.count < 0 || f.count == 0 && s.Command.Flags().Changed("count") {
		return subcommand.Usagef("invalid -n %d: expected at least 1; omit the flag for no limit", f.count)
	}
	if f.from, err = parsePosition("from", f.fromText, time.Local); err != nil {
		return err
	}
	if f.until, err = parsePosition("until", f.untilText, time.Local); err != nil {
		return err
	}
	if kind := f.from.kind; kind == f.until.kind && (kind == atTime || kind == atOffset) &&
		f.from.value > f.until.value {
		return subcommand.Usagef("--from %s is after --until %s: swap them", f.fromText, f.untilText)
	}
	for _, header := range f.headers {
		if strings.Contains(header, ":") && !strings.Contains(header, "=") {
			s.Log("odradek: warning: --with-header %s is a name: to compare the value, write NAME=VALUE", header)
		}
	}
	warnOfSeconds(s, "from", f.from)
	warnOfSeconds(s, "until", f.until)
	if f.key, err = compile("key-match", f.keyText); err != nil {
		return err
	}
	f.value, err = compile("value-match", f.valueText)
	return err
}

// warnOfSeconds warns of an offset with ten digits, like the output of date +%s.
func warnOfSeconds(s *subcommand.Session, flag string, p position) {
	if p.kind == atOffset && quantity.LooksLikeSeconds(p.value) {
		s.Log("odradek: warning: --%s %d is an offset: for a time in Unix seconds, write @%[2]d000", flag, p.value)
	}
}

func compile(flag, pattern string) (*regexp.Regexp, error) {
	if pattern == "" {
		return nil, nil
	}
	compiled, err := regexp.Compile(pattern)
	if err != nil {
		return nil, subcommand.Usagef("invalid --%s: %w; expected a regular expression, such as ^user-.*", flag, err)
	}
	return compiled, nil
}

// matches applies the filters on the content of a record. No pattern matches null.
func (f *selection) matches(r *clientlib.Consumed) bool {
	if f.key != nil && (r.Key == nil || !f.key.Match(r.Key)) {
		return false
	}
	if f.value != nil && (r.Value == nil || !f.value.Match(r.Value)) {
		return false
	}
	for _, wanted := range f.headers {
		name, value, hasValue := strings.Cut(wanted, "=")
		if !slices.ContainsFunc(r.Headers, func(h clientlib.Header) bool {
			return h.Key == name && (!hasValue || h.Value != nil && string(h.Value) == value)
		}) {
			return false
		}
	}
	return true
}

// isFull reports whether -n ends the command after this many records.
func (f *selection) isFull(selected int64) bool { return f.count > 0 && selected >= f.count }
