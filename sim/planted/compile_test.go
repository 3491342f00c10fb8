package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

// A developer who changes a file that bugs quote must get a list of all bugs that need updating.
func TestCompileNamesEachBug(t *testing.T) {
	need.Slow(t)
	here := &tree{root: t.TempDir(), pristine: map[string]string{}}
	for name, text := range map[string]string{
		"go.mod": "module example\n\ngo 1.26\n",
		"a/a.go": "package a\n\nimport \"fmt\"\n\nfunc A() {\n\tfmt.Println(1)\n}\n",
		"b/b.go": "package b\n\nfunc B() int {\n\treturn 1\n}\n",
	} {
		path := filepath.Join(here.root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	bugs := []bug{
		{name: "fine", edits: []edit{{"b/b.go", "\treturn 1\n", "\treturn 2\n"}}},
		{name: "gone", edits: []edit{{"b/b.go", "\treturn 3\n", "\treturn 2\n"}}},
		{name: "unused", edits: []edit{{"a/a.go", "\tfmt.Println(1)\n", ""}}},
		{name: "gone-too", edits: []edit{{"a/a.go", "\tfmt.Println(3)\n", ""}}},
	}
	err := compileAll(t.Context(), io.Discard, here, bugs)
	if err == nil {
		t.Fatal("compileAll ignored bugs that do not apply")
	}
	for _, want := range []string{"3 of 4", "gone: b/b.go: the text", "gone-too: a/a.go: the text",
		"unused: go build"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q is missing in\n%v", want, err)
		}
	}
	if strings.Contains(err.Error(), "fine") {
		t.Errorf("a bug that compiles is named:\n%v", err)
	}
	if err := compileAll(t.Context(), io.Discard, here, bugs[:1]); err != nil {
		t.Error(err)
	}
}
