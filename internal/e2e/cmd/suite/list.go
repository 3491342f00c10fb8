package suite

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// kinds are why a test may stand in the list, with their columns in the table.
var kinds = []struct{ name, title string }{
	{"lacks", "Need an unsupported feature"},
	{"inside", "Need Kafka internals"},
	{"differs", "Differ by design"},
	{"fault", "Fail"},
}

// An entry names tests that do not pass.
type entry struct {
	pattern, kind, reason string
	line                  int
}

type list []entry

// readList reads not-passing.txt: a line "kind: reason", and indented below it the tests.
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
				return nil, fmt.Errorf("line %d: want one Class.test, below a line with its reason", i+1)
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

// find returns the first entry that names Class.test; nil if none does.
func (l list) find(name string) *entry {
	for i := range l {
		if matches(l[i].pattern, name) {
			return &l[i]
		}
	}
	return nil
}

// matches reports whether a pattern names a test. A * stands for any letters, and the name of a
// method for each of its invocations, method[1] and so on.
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

// judge returns a line for each test that fails and is not listed, or is listed and passes.
func judge(chosen []class, l list, results *results) (wrong []string) {
	for _, c := range chosen {
		for _, r := range results.of(c) {
			switch e := l.find(r.name()); {
			case r.outcome == failed && e == nil:
				wrong = append(wrong, fmt.Sprintf("FAILS %s: %.300s (%s)", r.name(), r.why, r.logs))
			case r.outcome == passed && e != nil:
				wrong = append(wrong, fmt.Sprintf("PASSES %s: take it out of line %d", r.name(), e.line))
			}
		}
	}
	return wrong
}

// unused returns a line for each entry that names no failed test, though its classes have run.
func unused(all []class, l list, results *results) (wrong []string) {
	for _, e := range l {
		classes, _, _ := strings.Cut(e.pattern, ".")
		if !slices.ContainsFunc(all, func(c class) bool {
			return matches(classes, c.name) && (!results.whole(c) || slices.ContainsFunc(results.of(c),
				func(r result) bool { return r.outcome == failed && matches(e.pattern, r.name()) }))
		}) {
			wrong = append(wrong, fmt.Sprintf("UNUSED %s: take line %d out", e.pattern, e.line))
		}
	}
	return wrong
}
