package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// pagePath is the page with the table of the last run. Its text is written by hand; the table, all lines that begin with a bar, by --page.
const pagePath = "sim/planted/results.md"

// pageRow is a line of the table.
type pageRow struct {
	name, row, class string
	oracle           string // that caught it; "missed", or "none" of a canary
	profile, seed    string
}

const (
	missed = "missed"
	none   = "none"
)

var pageHead = []string{"| bug | row | class | caught by | profile | seed |", "|---|---|---|---|---|---|"}

func (r *pageRow) line() string {
	return fmt.Sprintf("| [%s](bugs/%s.txt) | %s | %s | %s | %s | %s |", r.name, r.name, r.row, r.class, r.oracle,
		r.profile, r.seed)
}

// parsePage returns the rows of the page's table.
func parsePage(text string) (rows []pageRow) {
	for line := range strings.SplitSeq(text, "\n") {
		cells := strings.Split(strings.TrimSuffix(line, " |"), " | ")
		name, ok := strings.CutPrefix(cells[0], "| [")
		if !ok || len(cells) < 6 {
			continue
		}
		name, _, _ = strings.Cut(name, "]")
		rows = append(rows, pageRow{name, cells[1], cells[2], cells[3], cells[4], cells[5]})
	}
	return rows
}

func readPage(root string) ([]pageRow, error) {
	text, err := os.ReadFile(filepath.Join(root, pagePath))
	return parsePage(string(text)), err
}

// rowOf is what a verdict says in the table.
func rowOf(v *verdict) pageRow {
	r := pageRow{name: v.bug.name, row: v.bug.row, class: string(v.bug.class), oracle: missed, profile: v.bug.profile}
	switch {
	case v.bug.class == harmless && v.fine():
		r.oracle = none
	case v.caught != nil:
		r.oracle, r.seed = v.caught.oracle, strconv.Itoa(v.caught.seed)
	}
	return r
}

// silentHead begins the line that names the oracles which caught nothing.
const silentHead = "No planted bug is caught first by: "

// renderPage puts verdicts into the page's table. What was not run now keeps its row, unless there is no such bug any more.
func renderPage(text string, all []bug, verdicts []verdict, oracles map[string]string) string {
	rows := map[string]pageRow{}
	for _, r := range parsePage(text) {
		rows[r.name] = r
	}
	for i := range verdicts {
		rows[verdicts[i].bug.name] = rowOf(&verdicts[i])
	}
	var table []pageRow
	for i := range all {
		if r, ok := rows[all[i].name]; ok {
			table = append(table, r)
		}
	}
	slices.SortStableFunc(table, func(a, b pageRow) int {
		return cmp.Or(cmp.Compare(rowNumber(a.row), rowNumber(b.row)), cmp.Compare(a.name, b.name))
	})
	var out []string
	begun := false
	for line := range strings.SplitSeq(text, "\n") {
		switch {
		case strings.HasPrefix(line, silentHead):
			out = append(out, silentHead+strings.Join(silent(oracles, table), ", ")+".")
		case !strings.HasPrefix(line, "|"):
			out = append(out, line)
		case !begun:
			begun = true
			out = append(out, pageHead...)
			for i := range table {
				out = append(out, table[i].line())
			}
		}
	}
	return strings.Join(out, "\n")
}

// silent returns the oracles that caught nothing.
func silent(oracles map[string]string, table []pageRow) (names []string) {
	for o := range oracles { // any order: sorted below
		if !slices.ContainsFunc(table, func(r pageRow) bool { return r.oracle == o }) {
			names = append(names, o)
		}
	}
	slices.Sort(names)
	return names
}

// rowNumber orders rows of the corpus; our own come last.
func rowNumber(row string) int {
	if n, err := strconv.Atoi(row); err == nil {
		return n
	}
	return 1 << 20
}

func writePage(root string, all []bug, v *verdict, oracles map[string]string) error {
	path := filepath.Join(root, pagePath)
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return os.WriteFile(path, []byte(renderPage(string(text), all, []verdict{*v}, oracles)), 0o644)
}
