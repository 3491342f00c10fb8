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
	ColumnGap      = 2  // the gap between two columns
	minColumnWidth = 12 // the width below which a column is never truncated
)

// Fit truncates the longest cells until each row fits on one line of the terminal, because one long name would make
// every row wrap. It reports whether it truncated anything.
func Fit(width int, headings []string, lines [][]string) (out [][]string, truncated bool) {
	widths := make([]int, len(headings))
	for _, line := range append([][]string{headings}, lines...) {
		for i := range min(len(line), len(widths)) {
			widths[i] = max(widths[i], lipgloss.Width(line[i]))
		}
	}
	limits := slices.Clone(widths)
	excess := ColumnGap*(len(headings)-1) - width
	for _, w := range widths {
		excess += w
	}
	for ; width > 0 && excess > 0; excess-- {
		widest := 0
		for i := range limits {
			if limits[i] > limits[widest] {
				widest = i
			}
		}
		if limits[widest] <= max(minColumnWidth, lipgloss.Width(headings[widest])) {
			break // The remaining excess wraps.
		}
		limits[widest]--
	}
	for _, line := range lines {
		line = slices.Clone(line)
		for i := range min(len(line), len(limits)) {
			if lipgloss.Width(line[i]) > limits[i] {
				line[i], truncated = shortened(line[i], limits[i]), true
			}
		}
		out = append(out, line)
	}
	return out, truncated
}

// shortened removes the middle of a text, because names with a common prefix differ at the end.
func shortened(text string, limits int) string {
	runes := []rune(text)
	from, to := (len(runes)+1)/2, (len(runes)+1)/2
	for from > 0 && lipgloss.Width(string(runes[:from]))+1+lipgloss.Width(string(runes[to:])) > limits {
		if from--; to < len(runes) &&
			lipgloss.Width(string(runes[:from]))+1+lipgloss.Width(string(runes[to:])) > limits {
			to++
		}
	}
	return string(runes[:from]) + "…" + string(runes[to:])
}

// Render formats a table for a terminal. The renderer omits colors if NO_COLOR is set.
func Render(renderer *lipgloss.Renderer, headings []string, lines [][]string) string {
	cell, head := renderer.NewStyle().PaddingRight(ColumnGap), renderer.NewStyle().PaddingRight(ColumnGap).Bold(true)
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
