package houserules

import (
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"
)

const maxColumns = 120 // a tab counts as four

// Sizes holds the measurements of a source tree.
type Sizes struct {
	LongLines map[string]int // by file, with tests
}

// Measure reads every Go file of a source tree.
func Measure(tree fs.FS) (*Sizes, error) {
	s := &Sizes{LongLines: map[string]int{}}
	return s, fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && strings.HasPrefix(d.Name(), "."):
			return fs.SkipDir
		case !d.IsDir() && strings.HasSuffix(name, ".go"):
			return s.add(tree, name)
		}
		return nil
	})
}

func (s *Sizes) add(tree fs.FS, name string) error {
	source, err := fs.ReadFile(tree, name)
	for line := range strings.Lines(string(source)) {
		if utf8.RuneCountInString(strings.TrimSuffix(line, "\n"))+3*strings.Count(line, "\t") > maxColumns {
			s.LongLines[name]++
		}
	}
	return err
}

// Check returns the files with too many long lines. allowed has the number that each older file may keep.
func (s *Sizes) Check(allowed map[string]int) (found []Finding) {
	for _, name := range slices.Sorted(maps.Keys(s.LongLines)) {
		if n := s.LongLines[name]; n > allowed[name] {
			text := fmt.Sprintf("%d lines over %d columns, at most %d; wrap them", n, maxColumns, allowed[name])
			found = append(found, Finding{name, "size", text})
		}
	}
	return found
}
