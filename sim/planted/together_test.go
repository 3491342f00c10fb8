package main

import (
	"strings"
	"testing"
)

func TestChangedBodies(t *testing.T) {
	const source = "package p\n\nconst c = 1\n\nfunc f() { a(2) }\n\nfunc g(x int) { b(2) }\n"
	for _, c := range []struct {
		old, text string
		want      int
	}{
		{"a(2)", "a(3)", 1},
		{"(2)", "(3)", 2},
		{"c = 1", "c = 2", 0},
		{"x int) { b(2)", "y int) { b(y)", 0},
		{"a(2) }", "h() }\n\nfunc h() {}", 0},
		{"a(2)", "a(", 0},
	} {
		after := strings.ReplaceAll(source, c.old, c.text)
		found := changedBodies("p.go", source, after)
		if len(found) != c.want {
			t.Errorf("%q => %q: %d changed bodies, want %d", c.old, c.text, len(found), c.want)
		} else if c.want == 1 {
			if got, err := found[0].apply(source); got != after {
				t.Errorf("the mutant gives %q (%v), want %q", got, err, after)
			}
		}
	}
}
