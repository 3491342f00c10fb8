package main

import (
	"os"
	"path/filepath"
	"testing"
)

// TestReasonsFitTheTree checks that each line of unreached.txt matches an existing block.
func TestReasonsFitTheTree(t *testing.T) {
	root, err := findRoot()
	if err != nil {
		t.Fatal(err)
	}
	reasons, err := readReasons(root)
	if err != nil || len(reasons) == 0 {
		t.Fatalf("%d reasons: %v", len(reasons), err)
	}
	var blocks []codeBlock
	read := map[string]bool{}
	for _, r := range reasons {
		if read[r.path] {
			continue
		}
		read[r.path] = true
		source, err := os.ReadFile(filepath.Join(root, r.path))
		if err != nil {
			t.Fatal(err)
		}
		_, found, err := markFile(r.path, string(source), 0)
		if err != nil {
			t.Fatal(err)
		}
		blocks = append(blocks, found...)
	}
	for _, line := range staleReasons(reasons, blocks) {
		t.Errorf("%s: no block matches %q", reasonsFile, line)
	}
}

func TestReasons(t *testing.T) {
	list, err := parseReasons("# a\n\na.go | x > 1 | never\nb.go |  | all of it\n")
	if err != nil || len(list) != 2 {
		t.Fatalf("%+v, %v", list, err)
	}
	for _, c := range []struct{ path, text, want string }{{"a.go", "if x > 1 {", "never"}, {"a.go", "if y {", ""}, {"b.go", "if y {", "all of it"}, {"c.go", "if x > 1 {", ""}} {
		if got := reasonFor(list, &codeBlock{path: c.path, text: c.text}); got != c.want {
			t.Errorf("%s, %s: %q, want %q", c.path, c.text, got, c.want)
		}
	}
	if _, err := parseReasons("a.go | x"); err == nil {
		t.Error("a line without a reason was accepted")
	}
}
