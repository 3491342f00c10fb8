package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// pagePath is the page with the recorded seeds. Its text is written by hand, and --page writes the table at its end.
const pagePath = "sim/planted/results.md"

// shortSearch is the number of seeds that a search tries for a bug of any class. The page records only higher seeds,
// because most changes of the simulator outdate a recorded seed.
const shortSearch = 100

var pageRow = regexp.MustCompile(`(?m)^\| \[(.+)\]\(.*\) \| (\d+) \|\n`)

// parsePage returns the recorded seeds by the name of their bug.
func parsePage(text string) map[string]int {
	seeds := map[string]int{}
	for _, row := range pageRow.FindAllStringSubmatch(text, -1) {
		if seed, err := strconv.Atoi(row[2]); err == nil {
			seeds[row[1]] = seed
		}
	}
	return seeds
}

func readPage(root string) (map[string]int, error) {
	text, err := os.ReadFile(filepath.Join(root, pagePath))
	return parsePage(string(text)), err
}

// renderPage updates the page with one verdict. Every other bug keeps its row, unless the bug no longer exists.
func renderPage(text string, all []bug, v *verdict) string {
	seeds := parsePage(text)
	delete(seeds, v.bug.name)
	if v.caught != nil && v.caught.seed >= shortSearch {
		seeds[v.bug.name] = v.caught.seed
	}
	var page strings.Builder
	page.WriteString(pageRow.ReplaceAllString(text, ""))
	for i := range all {
		if seed, recorded := seeds[all[i].name]; recorded {
			fmt.Fprintf(&page, "| [%s](bugs/%[1]s.txt) | %d |\n", all[i].name, seed)
		}
	}
	return page.String()
}

func writePage(root string, all []bug, v *verdict) error {
	path := filepath.Join(root, pagePath)
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return os.WriteFile(path, []byte(renderPage(string(text), all, v)), 0o644)
}
