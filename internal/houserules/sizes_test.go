package houserules

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

var rewrite = flag.Bool("rewrite", false, "lower the counts in "+longLinesFile+" to the current ones")

// longLinesFile lists the older files that have lines over maxColumns, with their number. It only shrinks.
const longLinesFile = "testdata/long-lines.txt"

func TestSizes(t *testing.T) {
	sizes, err := Measure(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	allowed := map[string]int{}
	listed, lowered := readText(t, longLinesFile), ""
	for line := range strings.Lines(listed) {
		var name string
		var n int
		if _, err := fmt.Sscan(line, &name, &n); err != nil {
			t.Fatalf("%s: %q: %v", longLinesFile, line, err)
		}
		allowed[name] = n
		if n = min(n, sizes.LongLines[name]); n > 0 {
			lowered += fmt.Sprintln(name, n)
		}
	}
	for _, f := range sizes.Check(allowed) {
		t.Error(f)
	}
	if *rewrite {
		if err := os.WriteFile(longLinesFile, []byte(lowered), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestSizeLimitsCanBeExceeded(t *testing.T) {
	repeated := func(code string) func(int) string {
		return func(n int) string { return "package x\n" + strings.Repeat(code+"\n", n) }
	}
	for _, c := range []struct {
		file   string
		source func(n int) string
		limit  int
		want   string
	}{
		{"old.go", repeated("// " + strings.Repeat("x", maxColumns)), 2, "3 lines over 120 columns"},
		{"new_test.go", func(n int) string { return "\t//" + strings.Repeat("é", n-6) }, maxColumns, "1 lines over"},
	} {
		for _, n := range []int{c.limit, c.limit + 1} {
			sizes, err := Measure(fstest.MapFS{c.file: {Data: []byte(c.source(n))}})
			if err != nil {
				t.Fatal(err)
			}
			found := sizes.Check(map[string]int{"old.go": 2})
			if got := fmt.Sprint(found); n == c.limit && found != nil || n > c.limit && !strings.Contains(got, c.want) {
				t.Errorf("%s with %d (limit %d): found %s", c.file, n, c.limit, got)
			}
		}
	}
}
