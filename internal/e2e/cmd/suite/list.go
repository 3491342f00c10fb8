package suite

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// kinds are the reasons for which a test may be listed, with their column titles in the table.
var kinds = []struct{ name, title string }{
	{"lacks", "Need an unsupported feature"},
	{"inside", "Need Kafka internals"},
	{"differs", "Differ by design"},
	{"fault", "Fail"},
}

// An entry is a pattern of tests that are expected to fail.
type entry struct {
	pattern, kind, reason string
	line                  int
}

type list []entry

// readList reads not-passing.txt. Each section has a line "kind: reason", followed by indented test patterns.
func readList(path string) (list, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	l, err := parseList(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return l, nil
}

func parseList(text string) (l list, _ error) {
	var head entry
	for i, line := range strings.Split(text, "\n") {
		word := strings.TrimSpace(line)
		switch {
		case word == "" || word[0] == '#':
		case line[0] != word[0]:
			if head.kind == "" || !strings.Contains(word, ".") || strings.ContainsAny(word, " \t") {
				return nil, fmt.Errorf("line %d: want one Class.test, indented under a line with its reason", i+1)
			}
			l = append(l, entry{word, head.kind, head.reason, i + 1})
		default:
			head.kind, head.reason, _ = strings.Cut(word, ": ")
			known := slices.ContainsFunc(kinds, func(k struct{ name, title string }) bool { return k.name == head.kind })
			if !known || head.reason == "" {
				return nil, fmt.Errorf("line %d: want lacks, inside, differs or fault, a colon and the reason", i+1)
			}
		}
	}
	return l, nil
}

// find returns the first entry that matches Class.test, or nil.
func (l list) find(name string) *entry {
	for i := range l {
		if matches(l[i].pattern, name) {
			return &l[i]
		}
	}
	return nil
}

// matches reports whether a pattern matches a test. A * matches any text, and a method name also matches its
// parameterized invocations, such as method[1].
func matches(pattern, name string) bool {
	head, rest, star := strings.Cut(pattern, "*")
	tail, ok := strings.CutPrefix(name, head)
	if !ok || !star {
		return ok && (tail == "" || tail[0] == '[')
	}
	for i := range len(tail) + 1 {
		if matches(rest, tail[i:]) {
			return true
		}
	}
	return false
}

// unexpectedResults returns a line for each test that fails but is not listed, or is listed but passes.
func unexpectedResults(chosen []class, l list, results *results) (problems []string) {
	for _, c := range chosen {
		for _, r := range results.forClass(c) {
			switch e := l.find(r.name()); {
			case r.outcome == failed && e == nil:
				problems = append(problems, fmt.Sprintf("FAILS %s: %.300s (%s)", r.name(), r.why, r.logs))
			case r.outcome == passed && e != nil:
				problems = append(problems, fmt.Sprintf("PASSES %s: take it out of line %d", r.name(), e.line))
			}
		}
	}
	return problems
}

// unused returns a line for each entry that matches no failed test, although its classes have run completely.
func unused(all []class, l list, results *results) (problems []string) {
	for _, e := range l {
		classes, _, _ := strings.Cut(e.pattern, ".")
		if !slices.ContainsFunc(all, func(c class) bool {
			return matches(classes, c.name) && (!results.complete(c) || slices.ContainsFunc(results.forClass(c),
				func(r result) bool { return r.outcome == failed && matches(e.pattern, r.name()) }))
		}) {
			problems = append(problems, fmt.Sprintf("UNUSED %s: take line %d out", e.pattern, e.line))
		}
	}
	return problems
}
