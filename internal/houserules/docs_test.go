package houserules

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// pages are those of the manual, each for one reader. Who needs another one finds out first whose it is.
var pages = []string{"ARCHITECTURE.md", "BENCHMARKS.md", "CHANGING.md", "VOTERS.md", "CLUSTER.md", "COMMANDS.md", "COMPATIBILITY.md", "FAULTS.md", "GO-CLIENT.md", "GUARANTEES.md", "KAFKA-DIRECTORIES.md", "MOVING-IN.md", "OPERATING.md", "RECORDINGS.md", "SIMULATION.md", "TESTING.md"}

var (
	link    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading = regexp.MustCompile(`(?m)^#+ (.+)$`)
	notWord = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
	fence   = regexp.MustCompile("(?ms)^```.*?^```")
)

// TestManual: the pages are those that there should be.
func TestManual(t *testing.T) {
	found, err := filepath.Glob("../../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range found {
		if name := filepath.Base(page); !slices.Contains(pages, name) {
			t.Errorf("docs/%s is no page of the manual", name)
		}
	}
	if len(found) != len(pages) {
		t.Errorf("%d pages, want %d", len(found), len(pages))
	}
}

// TestLinks: every link of the docs leads to a file that is there, and to a heading in it.
func TestLinks(t *testing.T) {
	var all []string
	for _, dir := range []string{"../..", "../../docs", "../../docs/decisions", "../../docs/bench", "../../docs/bench/limits", "../../sim/planted"} {
		in, err := filepath.Glob(dir + "/*.md")
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, in...)
	}
	for _, page := range all {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range link.FindAllStringSubmatch(fence.ReplaceAllString(string(text), ""), -1) {
			path, anchor, _ := strings.Cut(m[1], "#")
			if strings.Contains(path, "://") {
				continue
			}
			to := page
			if path != "" {
				to = filepath.Join(filepath.Dir(page), path)
			}
			there, err := os.ReadFile(to)
			if info, statErr := os.Stat(to); statErr == nil && info.IsDir() {
				continue
			}
			if err != nil {
				t.Errorf("%s: %s leads nowhere", page, m[1])
			} else if anchor != "" && !slices.Contains(anchors(string(there)), anchor) {
				t.Errorf("%s: %s leads to no heading", page, m[1])
			}
		}
	}
}

// anchors are the names by which headings are linked to.
func anchors(text string) (names []string) {
	for _, m := range heading.FindAllStringSubmatch(text, -1) {
		name := notWord.ReplaceAllString(strings.ToLower(m[1]), "")
		names = append(names, strings.ReplaceAll(name, " ", "-"))
	}
	return names
}

// walk is a file with functions of it, as ARCHITECTURE's walks name them.
var (
	walk = regexp.MustCompile("`([a-z]+/[a-z/]+\\.go)`: ((?:`\\w+`(?:, )?)+)")
	name = regexp.MustCompile("`(\\w+)`")
)

// TestWalks: the functions that the manual names are in the files that it names.
func TestWalks(t *testing.T) {
	found := 0
	for _, page := range pages {
		text, err := os.ReadFile("../../docs/" + page)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range walk.FindAllStringSubmatch(string(text), -1) {
			source, err := os.ReadFile("../../" + m[1])
			if err != nil {
				t.Errorf("docs/%s: %v", page, err)
				continue
			}
			for _, f := range name.FindAllStringSubmatch(m[2], -1) {
				found++
				if !regexp.MustCompile(`(?m)^func (\([^)]*\) )?` + f[1] + `[\[(]`).Match(source) {
					t.Errorf("docs/%s: %s has no function %s", page, m[1], f[1])
				}
			}
		}
	}
	if found < 20 {
		t.Errorf("only %d functions were found in the manual", found)
	}
}
