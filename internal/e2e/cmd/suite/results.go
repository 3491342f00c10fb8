package suite

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// Outcomes of a test. Kafka may also report "skipped", and a test that starts no server passes as "no-server".
const (
	passed    = "passed"
	failed    = "failed"
	forgotten = "forgotten" // the test must run again
	done      = "done"      // recorded under the empty test name when a class is complete
)

type result struct{ class, test, outcome, seconds, logs, why string }

func (r result) name() string { return r.class + "." + r.test }

func (r result) line() string {
	return strings.Join([]string{r.class, r.test, r.outcome, r.seconds, r.logs, r.why}, "\t")
}

// results are appended to a file as they arrive, one per line. The last line for a test is its result.
type results struct {
	mu      sync.Mutex
	file    *os.File
	byClass map[string]map[string]result
	err     error // the first write error
}

func openResults(dir string) (*results, error) {
	path := filepath.Join(dir, "results.tsv")
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	rs := &results{byClass: map[string]map[string]result{}}
	for line := range strings.Lines(string(text)) {
		if f := strings.Split(strings.TrimSuffix(line, "\n"), "\t"); len(f) == 6 {
			rs.apply(result{f[0], f[1], f[2], f[3], f[4], f[5]})
		}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	rs.file, err = os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	return rs, err
}

func (rs *results) apply(r result) {
	if rs.byClass[r.class] == nil {
		rs.byClass[r.class] = map[string]result{}
	}
	if rs.byClass[r.class][r.test] = r; r.outcome == forgotten {
		delete(rs.byClass[r.class], r.test)
		delete(rs.byClass[r.class], "")
	}
}

func (rs *results) add(r result) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.apply(r)
	if _, err := fmt.Fprintln(rs.file, r.line()); rs.err == nil {
		rs.err = err
	}
}

func (rs *results) has(c class, test string) bool {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	_, ok := rs.byClass[c.name][test]
	return ok
}

// complete reports whether all tests of the class have run.
func (rs *results) complete(c class) bool { return rs.has(c, "") }

// forClass returns the results of the selected tests of a class, sorted by name.
func (rs *results) forClass(c class) (out []result) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	for _, test := range slices.Sorted(maps.Keys(rs.byClass[c.name])) {
		if test != "" && c.isSelected(test) {
			out = append(out, rs.byClass[c.name][test])
		}
	}
	return out
}

// forget discards the matching results, and returns the classes that had any.
func (rs *results) forget(classes []class, which func(result) bool) (of []class) {
	for _, c := range classes {
		if slices.ContainsFunc(rs.forClass(c), which) {
			of = append(of, c)
		}
		for _, r := range rs.forClass(c) {
			if which(r) {
				rs.add(result{class: r.class, test: r.test, outcome: forgotten})
			}
		}
	}
	return of
}
