package archtest

import (
	"fmt"
	"io/fs"
	"strings"
	"unicode/utf8"
)

const maxColumns = 120 // a tab counts as four

// CheckColumns returns the lines of Go code that are too long. It accepts a long line if it also occurs in released,
// which is the Go code of the latest release. The comparison ignores the amount of white space, because gofmt realigns
// comments.
func CheckColumns(tree fs.FS, released string) (found []Finding, err error) {
	normalize := func(line string) string { return strings.Join(strings.Fields(line), " ") }
	known := map[string]bool{}
	for line := range strings.Lines(released) {
		if columns(line) > maxColumns {
			known[normalize(line)] = true
		}
	}
	err = fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && strings.HasPrefix(d.Name(), "."):
			return fs.SkipDir
		case d.IsDir() || !strings.HasSuffix(name, ".go"):
			return nil
		}
		source, err := fs.ReadFile(tree, name)
		for i, line := range strings.Split(string(source), "\n") {
			if n := columns(line); n > maxColumns && !known[normalize(line)] {
				text := fmt.Sprintf("the line has %d columns, at most %d; wrap it", n, maxColumns)
				found = append(found, Finding{fmt.Sprint(name, ":", i+1), "columns", text})
			}
		}
		return err
	})
	return found, err
}

func columns(line string) int {
	return utf8.RuneCountInString(strings.TrimSuffix(line, "\n")) + 3*strings.Count(line, "\t")
}
