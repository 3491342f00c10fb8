// Package cli is `odradek check`: it judges a recorded history.
package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/textfile"
	"odradek/linearizability"
)

// UsageError is a command line that cannot be carried out.
type UsageError struct{ Err error }

func (e UsageError) Error() string { return e.Err.Error() }

// ExitCode is that of wrong usage.
func (e UsageError) ExitCode() int { return 2 }

// Refused is a history with an anomaly that is not allowed.
type Refused struct{ Text string }

func (r Refused) Error() string { return r.Text }

// ExitCode is that of a promise that was broken, as in `odradek sim`.
func (Refused) ExitCode() int { return 22 }

type flags struct {
	guarantee string
	pages     string
	output    string
}

// Command returns `odradek check`.
func Command() *cobra.Command {
	var f flags
	cmd := &cobra.Command{
		Use:   "check HISTORY",
		Short: "Check a client history for lost, duplicated, changed or reordered records",
		Long: `Check a history: a JSON Lines file of the operations that clients performed and the results that
they received. Use - as HISTORY to read standard input.

Two checkers run. One detects the anomalies of Jepsen's Kafka workload. The other uses Porcupine to
verify linearizability: that a single log could have returned the same results.

The history declares each producer's delivery guarantee. --guarantee overrides it for all producers:
  at-most-once   no duplicates
  at-least-once  no lost records
  exactly-once   no duplicates, no lost records and no reordering

See docs/verification/history-checker.md for the file format.

Exit codes:
  0   the history is valid
  1   the file cannot be read or parsed, lacks a required field, or has no operations
  2   invalid usage
  22  a guarantee was violated`,
		Example: `  odradek check history.jsonl
  odradek check --guarantee at-least-once history.jsonl
  odradek check --html pages history.jsonl`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) != 1 {
				return UsageError{errors.New("expected exactly one history file: odradek check HISTORY")}
			}
			if f.output != "" && f.output != "json" {
				return UsageError{fmt.Errorf("invalid --output %s: the only supported format is json", f.output)}
			}
			return run(&f, args[0], cmd.InOrStdin(), cmd.OutOrStdout())
		},

		Annotations: cmdclass.Routine.Annotations(),
	}
	cmd.Flags().StringVar(&f.guarantee, "guarantee", "", "delivery guarantee of all producers: at-most-once, "+
		"at-least-once or\nexactly-once (default: as in the history, otherwise exactly-once)")
	cmd.Flags().StringVar(&f.pages, "html", "",
		"write a visualization of each non-linearizable partition history\nto this directory")
	cmd.Flags().StringVarP(&f.output, "output", "o", "",
		"output format: json prints the result as one object (default: text)")
	_ = cmd.RegisterFlagCompletionFunc("guarantee", cobra.FixedCompletions(
		[]string{string(linearizability.AtMostOnce), string(linearizability.AtLeastOnce), string(linearizability.ExactlyOnce)}, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

func run(f *flags, path string, stdin io.Reader, out io.Writer) error {
	var o linearizability.Options
	if f.guarantee != "" {
		g, err := linearizability.ParseGuarantee(f.guarantee)
		if err != nil {
			return UsageError{fmt.Errorf("--guarantee: %w", err)}
		}
		o.Guarantee = g
	}
	h, err := read(path, stdin)
	if err != nil {
		return err
	}
	if f.pages != "" {
		if err := os.MkdirAll(f.pages, 0o755); err != nil {
			return fmt.Errorf("--html: %w", err)
		}
		o.Draw = func(part string) (io.WriteCloser, error) { return os.Create(filepath.Join(f.pages, part+".html")) }
	}
	start := time.Now()
	v, err := linearizability.Check(h, o)
	if err != nil {
		return fmt.Errorf("--html: %w", err)
	}
	if f.output == "json" {
		if err := printJSON(out, v); err != nil {
			return err
		}
	} else {
		print(out, v, time.Since(start))
	}
	if !v.Good() {
		return Refused{fmt.Sprintf("%s: %d anomalies", path, total(v.Forbidden))}
	}
	return nil
}

func read(path string, stdin io.Reader) (linearizability.History, error) {
	text, err := textfile.ReadArgument(path, stdin)
	if err != nil {
		return nil, err
	}
	h, err := linearizability.Read(strings.NewReader(text))
	if err == nil && !slices.ContainsFunc(h, func(op linearizability.Operation) bool {
		return op.Op != linearizability.Client
	}) {
		err = errors.New("the history is empty: it has no operations to check; verify that the recorder wrote them")
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", textfile.ArgumentName(path), err)
	}
	return h, nil
}

// findingsShown bounds what a person is shown of one anomaly.
const findingsShown = 5

func print(out io.Writer, v *linearizability.Verdict, took time.Duration) {
	shown := map[linearizability.Anomaly]int{}
	for _, f := range v.Findings {
		if shown[f.Anomaly]++; shown[f.Anomaly] <= findingsShown {
			fmt.Fprintln(out, f)
		}
	}
	for _, a := range linearizability.Anomalies {
		if n := v.Forbidden[a]; n > 0 {
			fmt.Fprintf(out, "FORBIDDEN %s: %d\n", a, n)
		}
	}
	for _, a := range linearizability.Anomalies {
		if n := v.Allowed[a]; n > 0 {
			fmt.Fprintf(out, "allowed %s: %d\n", a, n)
		}
	}
	said := "good"
	if !v.Good() {
		said = "bad"
	}
	fmt.Fprintf(out, "verdict=%s operations=%d values=%d partitions=%d wall=%s\n", said, v.Operations, v.Values, v.Parts, took.Round(time.Millisecond))
}

func printJSON(out io.Writer, v *linearizability.Verdict) error {
	type finding struct {
		Anomaly   string `json:"anomaly"`
		Partition string `json:"partition"`
		Process   int    `json:"process"`
		Call      int64  `json:"call"`
		Text      string `json:"text"`
	}
	findings := []finding{}
	for _, f := range v.Findings {
		findings = append(findings, finding{string(f.Anomaly), f.Part, f.Process, f.Call, f.Text})
	}
	enc := json.NewEncoder(out)
	return enc.Encode(struct {
		Good       bool                            `json:"good"`
		Forbidden  map[linearizability.Anomaly]int `json:"forbidden"`
		Allowed    map[linearizability.Anomaly]int `json:"allowed"`
		Findings   []finding                       `json:"findings"`
		Operations int                             `json:"operations"`
		Values     int                             `json:"values"`
		Partitions int                             `json:"partitions"`
	}{v.Good(), v.Forbidden, v.Allowed, findings, v.Operations, v.Values, v.Parts})
}

func total(counts map[linearizability.Anomaly]int) int {
	n := 0
	for _, c := range slices.Collect(maps.Values(counts)) {
		n += c
	}
	return n
}
