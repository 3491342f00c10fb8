package suite

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// counts holds the totals for one row of the table. It includes only tests that started a node, or that failed before a
// node could start.
type counts struct {
	classes, completeClasses int
	tests, passed            int
	byKind                   map[string]int // an unlisted failure counts as "fault"
	missingByFeature         map[string]int // failures for missing features, by reason
}

func count(classes []class, l list, results *results) counts {
	n := counts{classes: len(classes), byKind: map[string]int{}, missingByFeature: map[string]int{}}
	for _, c := range classes {
		if results.complete(c) {
			n.completeClasses++
		}
		for _, r := range results.forClass(c) {
			switch e := l.find(r.name()); {
			case r.outcome == passed:
				n.passed++
			case r.outcome != failed:
				continue
			case e == nil:
				n.byKind["fault"]++
			default:
				if n.byKind[e.kind]++; e.kind == "lacks" {
					n.missingByFeature[e.reason]++
				}
			}
			n.tests++
		}
	}
	return n
}

func (n counts) row(title string) string {
	classes := fmt.Sprint(n.classes)
	if n.completeClasses < n.classes {
		classes = fmt.Sprintf("%d of %d", n.completeClasses, n.classes)
	}
	row := fmt.Sprintf("| %s | %s | %d | %d |", title, classes, n.tests, n.passed)
	for _, k := range kinds {
		row += fmt.Sprintf(" %d |", n.byKind[k.name])
	}
	return row + "\n"
}

func table(classes []class, l list, results *results) string {
	out := "| Component | Classes run | Tests | Pass |"
	for _, k := range kinds {
		out += " " + k.title + " |"
	}
	out += "\n|---" + strings.Repeat("|--:", 3+len(kinds)) + "|\n"
	for _, p := range components {
		of := slices.DeleteFunc(slices.Clone(classes), func(c class) bool { return c.component != p.name })
		if len(of) > 0 {
			out += count(of, l, results).row(p.title + ", " + of[0].version)
		}
	}
	return out + count(classes, l, results).row("all")
}

// missingFeatures lists the unsupported features, sorted by the number of tests that need them.
func (n counts) missingFeatures() string {
	reasons := slices.Sorted(maps.Keys(n.missingByFeature))
	slices.SortStableFunc(reasons, func(a, b string) int { return n.missingByFeature[b] - n.missingByFeature[a] })
	for i, reason := range reasons {
		reasons[i] = fmt.Sprintf("%s (%d)", reason, n.missingByFeature[reason])
	}
	return "\nUnsupported features that these tests need, with the number of tests: " + strings.Join(reasons, ", ") +
		".\n"
}

func writeDocs(root string, all []class, l list, results *results) error {
	n := count(all, l, results)
	err := replace(filepath.Join(root, "docs/reference/protocol.md"),
		`(?s)(<!-- suite: [^\n]*-->\n).*(<!-- suite: end -->)`,
		table(all, l, results)+n.missingFeatures())
	if err != nil {
		return err
	}
	return replace(filepath.Join(root, "README.md"), `(\[)\d+ of \d+( of Apache Kafka's own integration tests\])`,
		fmt.Sprintf("%d of %d", n.passed, n.tests))
}

// replace replaces the text between the two capture groups of a regular expression in a file.
func replace(path, expression, text string) error {
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	at := regexp.MustCompile(expression).FindSubmatchIndex(old)
	if at == nil {
		return fmt.Errorf("%s has no placeholder for the results: want %s", path, expression)
	}
	return os.WriteFile(path, slices.Concat(old[:at[3]], []byte(text), old[at[4]:]), 0o644)
}
