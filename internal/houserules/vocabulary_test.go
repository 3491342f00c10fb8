package houserules

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// oldVocabulary maps wording that older code uses to the standard term that the documentation must use instead. A
// pattern leaves out the ordinary senses of a word, such as "race detector" and "replica lag".
var oldVocabulary = []struct{ pattern, use string }{
	{`says?|said`, "prints, logs, returns or specifies"},
	{`answer(s|ed|ing)?`, "response or respond"},
	{`whoever|for who|who (wants|is|has|asks)`, "you, a client or the operator"},
	{`told|tells?`, "reported, logged, returned or notified"},
	{`nobody|somebody|everybody`, "no client, a user or all principals"},
	{`refus(e|es|ed|al|ing)`, "reject or deny"},
	{`processors?`, "CPU or core"},
	{`go(es|ing)? on`, "continue or resume"},
	{`stands? (in|still)`, "is listed in, or pauses"},
	{`logins?|logs? in (to|by|with)|logged in (to|by|with)`, "authentication"},
	{`anew`, "again"},
	{`judg(e|es|ed|ing)`, "checker or check"},
	{`worlds?`, "simulation run or scenario"},
	{`(lie|lies|lay) (in|on)`, "is stored in"},
	{`beside`, "compared with, or in addition to"},
	{`folders?`, "directory"},
	{`promis(e|es|ed)`, "guarantee"},
	{`hears?|heard`, "receive"},
	{`draws?|drawn`, "generate at random"},
	{`rots?`, "data corruption"},
	{`mend(s|ed|ing)?`, "repair or fix"},
	{`tak(e|es|en) (away|back)`, "remove or revert"},
	{`(bytes|records|[KMG]i?B) a second`, "per second"},
	{`room`, "free disk space"},
	{`rights`, "permissions or ACLs"},
	{`a node alone`, "single-node cluster"},
	{`the race($|[.,:;]| against)`, "comparison benchmark"},
	{`(both|other) makes`, "Kafka and Odradek"},
	{`strikes?|struck`, "match, fire or inject"},
	{`(is|are) away`, "is down"},
	{`given up`, "offline or aborted"},
	{`house|floors?`, "architecture or layer"},
	{`pass(es|ed)? over`, "ignore"},
	{`(the|an|own) authority`, "certificate authority (CA)"},
	{`relaxed`, "without fsync"},
}

// notProse matches the places where fixed names occur: code spans, link targets, and the bold names of the rules in
// the comparison tests.
var notProse = regexp.MustCompile("`[^`]*`|" + `\]\([^)]*\)|\*\*[a-z]+(-[a-z]+)+\*\*`)

// oldWording returns a description of each use of the old vocabulary in a Markdown text.
func oldWording(text string) (found []string) {
	prose := notProse.ReplaceAllString(fence.ReplaceAllString(text, ""), "_")
	prose = strings.Join(strings.Fields(prose), " ")
	for _, term := range oldVocabulary {
		for _, at := range regexp.MustCompile(`(?i)\b(`+term.pattern+`)(\b|\B$| )`).FindAllStringIndex(prose, -1) {
			context := prose[max(0, at[0]-30):min(len(prose), at[1]+30)]
			found = append(found, "\""+context+"\": write "+term.use)
		}
	}
	return found
}

// TestVocabulary keeps the old project vocabulary out of the manual, the benchmark reports and the
// design records.
func TestVocabulary(t *testing.T) {
	paths := []string{"README.md", "CONTRIBUTING.md", "SECURITY.md"}
	for _, page := range manualPages(t) {
		paths = append(paths, "docs/"+page)
	}
	for _, path := range slices.Concat(markdownBelow(t, "../../docs/bench"), markdownBelow(t, recordsDir)) {
		paths = append(paths, strings.TrimPrefix(path, "../../"))
	}
	for _, path := range paths {
		for _, problem := range oldWording(readText(t, "../../"+path)) {
			t.Errorf("%s: %s", path, problem)
		}
	}
}

func TestOldWording(t *testing.T) {
	for text, want := range map[string]int{
		"The log says that the folder is\ngiven up.":                3,
		"See the race. It has 5 MB a second.":                       2,
		"The broker logs `mended`. See [repair](mend.md).":          0,
		"Run the race detector to amend it.\n```\nsays\n```\nDone.": 0,
	} {
		if got := oldWording(text); len(got) != want {
			t.Errorf("%q: got %q, want %d findings", text, got, want)
		}
	}
}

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
