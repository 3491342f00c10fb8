package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/charmbracelet/lipgloss"
	"github.com/charmbracelet/lipgloss/table"
	"github.com/spf13/cobra"
	"golang.org/x/term"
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
	_, err := fmt.Fprintln(out, drawn(lipgloss.NewRenderer(out), headings, lines))
	return err
}

// table writes rows, cut to the width of a terminal.
func (s *session) table(headings []string, lines [][]string) error {
	out := s.cmd.OutOrStdout()
	lines, cut := fitted(width(out), headings, lines)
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

const (
	columnGap   = 2  // between two columns
	columnLeast = 12 // to which a column is cut at most
)

// fitted cuts the longest texts of a table until a line of the terminal holds a line of it: one long
// name would make every line wrap. It reports whether something is cut.
func fitted(width int, headings []string, lines [][]string) (out [][]string, cut bool) {
	widths := make([]int, len(headings))
	for _, line := range append([][]string{headings}, lines...) {
		for i := range min(len(line), len(widths)) {
			widths[i] = max(widths[i], lipgloss.Width(line[i]))
		}
	}
	most := slices.Clone(widths)
	over := columnGap*(len(headings)-1) - width
	for _, w := range widths {
		over += w
	}
	for ; width > 0 && over > 0; over-- {
		widest := 0
		for i := range most {
			if most[i] > most[widest] {
				widest = i
			}
		}
		if most[widest] <= max(columnLeast, lipgloss.Width(headings[widest])) {
			break // what is left wraps
		}
		most[widest]--
	}
	for _, line := range lines {
		line = slices.Clone(line)
		for i := range min(len(line), len(most)) {
			if lipgloss.Width(line[i]) > most[i] {
				line[i], cut = shortened(line[i], most[i]), true
			}
		}
		out = append(out, line)
	}
	return out, cut
}

// shortened takes the middle out of a text: names that begin alike differ at their end.
func shortened(text string, most int) string {
	runes := []rune(text)
	from, to := (len(runes)+1)/2, (len(runes)+1)/2
	for from > 0 && lipgloss.Width(string(runes[:from]))+1+lipgloss.Width(string(runes[to:])) > most {
		if from--; to < len(runes) && lipgloss.Width(string(runes[:from]))+1+lipgloss.Width(string(runes[to:])) > most {
			to++
		}
	}
	return string(runes[:from]) + "…" + string(runes[to:])
}

// drawn is a table for a terminal; the renderer leaves colours out where NO_COLOR is set.
func drawn(with *lipgloss.Renderer, headings []string, lines [][]string) string {
	cell, head := with.NewStyle().PaddingRight(columnGap), with.NewStyle().PaddingRight(columnGap).Bold(true)
	t := table.New().Headers(headings...).Rows(lines...).Border(lipgloss.HiddenBorder()).
		BorderTop(false).BorderBottom(false).BorderLeft(false).BorderRight(false).BorderColumn(false).BorderHeader(false).
		StyleFunc(func(row, _ int) lipgloss.Style {
			if row == table.HeaderRow {
				return head
			}
			return cell
		})
	text := strings.Split(t.String(), "\n")
	for i := range text {
		text[i] = strings.TrimRight(text[i], " ")
	}
	return strings.Join(text, "\n")
}
