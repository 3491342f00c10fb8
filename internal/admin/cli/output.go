package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/charmbracelet/lipgloss"
	"github.com/spf13/cobra"
	"golang.org/x/term"

	"odradek/internal/admin/cli/table"
)

// output is the flag -o.
type output struct{ format string }

func (o *output) flag(cmd *cobra.Command) {
	cmd.Flags().StringVarP(&o.format, "output", "o", "",
		"output format: json (default: a table on a terminal, otherwise tab-separated lines)")
	_ = cmd.RegisterFlagCompletionFunc("output", cobra.FixedCompletions([]string{"json"}, cobra.ShellCompDirectiveNoFileComp))
}

func (o *output) check() error {
	if o.format != "" && o.format != "json" {
		return usagef("invalid -o %s: the only output format is json; omit the flag for text output", o.format)
	}
	return nil
}

func (o *output) json() bool { return o.format == "json" }

// writeJSON writes v, indented.
func writeJSON(out io.Writer, v any) error {
	e := json.NewEncoder(out)
	e.SetIndent("", "  ")
	return e.Encode(v)
}

// count writes how many there are of something.
func count(n int64, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprintf("%d %s", n, what)
}

// terminal reports whether a person reads what is written.
func terminal(out io.Writer) bool {
	file, ok := out.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// rows writes a table with headings on a terminal, tab-separated lines without them elsewhere.
func rows(out io.Writer, headings []string, lines [][]string) error {
	if !terminal(out) {
		for _, line := range lines {
			if _, err := fmt.Fprintln(out, strings.Join(line, "\t")); err != nil {
				return err
			}
		}
		return nil
	}
	_, err := fmt.Fprintln(out, table.Render(lipgloss.NewRenderer(out), headings, lines))
	return err
}

// table writes rows, cut to the width of a terminal.
func (s *session) table(headings []string, lines [][]string) error {
	out := s.cmd.OutOrStdout()
	lines, cut := table.Fit(width(out), headings, lines)
	if cut {
		defer s.say("odradek: long values are truncated to fit the terminal; use | cat or -o json to see them in full")
	}
	return rows(out, headings, lines)
}

// width is how many characters a line of a terminal has; 0: it does not tell.
func width(out io.Writer) int {
	file, ok := out.(*os.File)
	if !ok {
		return 0
	}
	columns, _, err := term.GetSize(int(file.Fd()))
	if err != nil {
		return 0
	}
	return columns
}
