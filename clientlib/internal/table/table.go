// Package table lays out the tables that commands print to a terminal.
package table

import (
	"slices"
	"strings"

	"github.com/charmbracelet/lipgloss"
	"github.com/charmbracelet/lipgloss/table"
)

// Widths, in characters.
const (
	ColumnGap   = 2  // between two columns
	columnLeast = 12 // to which a column is cut at most
)

// Fit cuts the longest texts of a table until a line of the terminal holds a line of it: one long
// name would make every line wrap. It reports whether something is cut.
func Fit(width int, headings []string, lines [][]string) (out [][]string, cut bool) {
	widths := make([]int, len(headings))
	for _, line := range append([][]string{headings}, lines...) {
		for i := range min(len(line), len(widths)) {
			widths[i] = max(widths[i], lipgloss.Width(line[i]))
		}
	}
	most := slices.Clone(widths)
	over := ColumnGap*(len(headings)-1) - width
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
		if from--; to < len(runes) &&
			lipgloss.Width(string(runes[:from]))+1+lipgloss.Width(string(runes[to:])) > most {
			to++
		}
	}
	return string(runes[:from]) + "…" + string(runes[to:])
}

// Render draws a table for a terminal; the renderer leaves colours out where NO_COLOR is set.
func Render(with *lipgloss.Renderer, headings []string, lines [][]string) string {
	cell, head := with.NewStyle().PaddingRight(ColumnGap), with.NewStyle().PaddingRight(ColumnGap).Bold(true)
	t := table.New().Headers(headings...).Rows(lines...).Border(lipgloss.HiddenBorder()).
		BorderTop(false).BorderBottom(false).BorderLeft(false).BorderRight(false).
		BorderColumn(false).BorderHeader(false).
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
