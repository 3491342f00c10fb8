package archtest

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const recordsDir = "../../docs/decisions"

var (
	recordSections = []string{"Context", "Decision", "Consequences", "Rejected alternatives"}
	sectionHeading = regexp.MustCompile(`(?m)^## (.+)$`)
)

// recordProblems checks the title and sections of a design record, and its entry in the index.
func recordProblems(file, text, index string) (problems []string) {
	digits, _, _ := strings.Cut(file, "-")
	number := strings.TrimLeft(digits, "0")
	firstLine, _, _ := strings.Cut(text, "\n")
	if title, ok := strings.CutPrefix(firstLine, "# "+number+". "); !ok {
		problems = append(problems, fmt.Sprintf("the first line is %q, want \"# %s. TITLE\"", firstLine, number))
	} else if entry := fmt.Sprintf("| %s | [%s](%s) |", number, title, file); !strings.Contains(index, entry) {
		problems = append(problems, fmt.Sprintf("README.md has no row that starts with %q", entry))
	}
	var sections []string
	for _, m := range sectionHeading.FindAllStringSubmatch(fence.ReplaceAllString(text, ""), -1) {
		sections = append(sections, m[1])
	}
	if !slices.Equal(sections, recordSections) {
		problems = append(problems, fmt.Sprintf("the sections are %q, want %q", sections, recordSections))
	}
	return problems
}

// TestDesignRecords checks that every design record has the four sections and is listed in the index by its title.
func TestDesignRecords(t *testing.T) {
	index := readText(t, recordsDir+"/README.md")
	for _, path := range markdownBelow(t, recordsDir) {
		file := filepath.Base(path)
		if file == "README.md" {
			continue
		}
		for _, problem := range recordProblems(file, readText(t, path), index) {
			t.Errorf("docs/decisions/%s: %s", file, problem)
		}
	}
}

func TestRecordProblems(t *testing.T) {
	const (
		index = "| 10 | [Use a loop](0010-loop.md) | Summary. |"
		valid = "# 10. Use a loop\n## Context\n## Decision\n### Detail\n## Consequences\n## Rejected alternatives\n"
	)
	for _, c := range []struct {
		name, file, text string
		want             int
	}{
		{"valid", "0010-loop.md", valid, 0},
		{"not in the index", "0010-other.md", valid, 1},
		{"wrong number", "0011-loop.md", valid, 1},
		{"outdated title in the index", "0010-loop.md", strings.Replace(valid, "a loop", "threads", 1), 1},
		{"missing section", "0010-loop.md", strings.Replace(valid, "## Consequences\n", "", 1), 1},
		{"additional section", "0010-loop.md", valid + "## History\n", 1},
	} {
		if got := recordProblems(c.file, c.text, index); len(got) != c.want {
			t.Errorf("%s: got %q, want %d problems", c.name, got, c.want)
		}
	}
}
