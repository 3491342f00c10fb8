package archtest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	link    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading = regexp.MustCompile(`(?m)^#+ (.+)$`)
	notWord = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
	fence   = regexp.MustCompile("(?ms)^ *```.*?^ *```")
)

// TestIndex checks that the index links to every page.
func TestIndex(t *testing.T) {
	index := readText(t, "../../docs/README.md")
	for _, page := range manualPages(t) {
		if page != "README.md" && !strings.Contains(index, "]("+page+")") {
			t.Errorf("docs/README.md does not link to %s", page)
		}
	}
}

// markdownBelow returns the Markdown files in a directory and its subdirectories.
func markdownBelow(t *testing.T, dir string) (paths []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".md") {
			paths = append(paths, filepath.ToSlash(path))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

// manualPages returns the pages below docs, without design records and benchmark reports.
func manualPages(t *testing.T) (found []string) {
	t.Helper()
	for _, path := range markdownBelow(t, "../../docs") {
		page := strings.TrimPrefix(path, "../../docs/")
		if !strings.HasPrefix(page, "decisions/") && !strings.HasPrefix(page, "bench/") {
			found = append(found, page)
		}
	}
	return found
}

func readText(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// allMarkdown returns the paths of the Markdown files in the root, in docs and in sim.
func allMarkdown(t *testing.T) []string {
	t.Helper()
	all, err := filepath.Glob("../../*.md")
	if err != nil {
		t.Fatal(err)
	}
	return slices.Concat(all, markdownBelow(t, "../../docs"), markdownBelow(t, "../../sim"))
}

// TestLinks checks that every link in the docs leads to an existing file and heading.
func TestLinks(t *testing.T) {
	for _, page := range allMarkdown(t) {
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

// TestRunbooks checks that each alert refers to an existing section of the manual.
func TestRunbooks(t *testing.T) {
	alerts := readText(t, "../packages/files/chart/files/alerts.yml")
	runbooks := regexp.MustCompile(`runbook: (\S+)#(\S+)`).FindAllStringSubmatch(alerts, -1)
	if want := strings.Count(alerts, "- alert: "); len(runbooks) != want {
		t.Errorf("%d of %d alerts refer to a section", len(runbooks), want)
	}
	for _, m := range runbooks {
		if !slices.Contains(anchors(readText(t, "../../"+m[1])), m[2]) {
			t.Errorf("%s leads to no heading", m[0])
		}
	}
}

// anchors returns the link targets of a page's headings.
func anchors(text string) (names []string) {
	for _, m := range heading.FindAllStringSubmatch(fence.ReplaceAllString(text, ""), -1) {
		name := notWord.ReplaceAllString(strings.ToLower(m[1]), "")
		names = append(names, strings.ReplaceAll(name, " ", "-"))
	}
	return names
}

// walk is a file and some of its functions, as a request path in architecture.md lists them.
var (
	walk = regexp.MustCompile("`([a-z]+/[a-z/]+\\.go)`: ((?:`\\w+`(?:, )?)+)")
	name = regexp.MustCompile("`(\\w+)`")
)

// TestWalks checks that the functions that the manual names are in the files that it names.
func TestWalks(t *testing.T) {
	found := 0
	for _, page := range manualPages(t) {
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
