// Package fieldtest verifies that a JSON file format rejects incomplete input.
package fieldtest

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"odradek/internal/base/input/jsonfile"
	"odradek/internal/base/input/textfile/variants"
)

// Format is a file format under test. Optional and Nullable contain paths without indexes, such as "topics.name".
type Format struct {
	Type     reflect.Type
	Sample   string // A valid file that contains every field of Type.
	Optional []string
	Nullable []string
	Read     func(path string) error
}

// Run removes each field of the sample in turn, and sets each field and element to null. Read must return an error
// with the file, line and field, except for the listed fields. Run also tests an empty file and the text encodings.
func (f Format) Run(t *testing.T) {
	t.Helper()
	r := &run{Format: f, t: t, file: filepath.Join(t.TempDir(), "input.json")}
	for name, content := range variants.Of(f.Sample + "\n") {
		if err := r.read(content); err != nil {
			t.Fatalf("valid sample in %s: %v", name, err)
		}
	}
	for _, content := range variants.Of("\n") {
		if err := r.read(content); err == nil || !containsAll(err, r.file, "empty") {
			t.Errorf("empty file %q: got %v, want an error that names the file", content, err)
		}
	}
	if err := json.Unmarshal([]byte(f.Sample), &r.root); err != nil {
		t.Fatal(err)
	}
	r.visit(r.root, func(v any) { r.root = v }, f.Type, "")
	t.Logf("%d cases", r.cases)
}

type run struct {
	Format
	t     *testing.T
	file  string
	root  any
	cases int
}

func (r *run) read(content string) error {
	if err := os.WriteFile(r.file, []byte(content), 0o600); err != nil {
		r.t.Fatal(err)
	}
	return r.Read(r.file)
}

func (r *run) text() string {
	text, err := json.MarshalIndent(r.root, "", " ")
	if err != nil {
		r.t.Fatal(err)
	}
	return string(text)
}

// visit tests the children of a value. set replaces the value in the document.
func (r *run) visit(value any, set func(any), t reflect.Type, path string) {
	switch v := value.(type) {
	case []any:
		if len(v) == 0 {
			r.t.Errorf("%s is empty in the sample: add an element", path)
		}
		for i := range v {
			r.visitChild(v[i], func(x any) { v[i] = x }, t.Elem(), path, false)
		}
	case map[string]any:
		if t.Kind() == reflect.Map {
			for _, key := range slices.Sorted(maps.Keys(v)) {
				r.visitChild(v[key], func(x any) { v[key] = x }, t.Elem(), path, false)
			}
			return
		}
		line := r.lineOf(value, set)
		for _, field := range jsonfile.Fields(t) {
			fieldPath := strings.TrimPrefix(path+"."+field.Name, ".")
			child, ok := v[field.Name]
			if !ok {
				r.t.Errorf("the sample lacks the field %s: add it, and list it if it is optional", fieldPath)
				continue
			}
			delete(v, field.Name)
			r.expect(fieldPath, "missing", line, slices.Contains(r.Optional, fieldPath))
			v[field.Name] = child
			r.visitChild(child, func(x any) { v[field.Name] = x }, field.Type, fieldPath,
				slices.Contains(r.Nullable, fieldPath))
		}
	}
}

func (r *run) visitChild(value any, set func(any), t reflect.Type, path string, nullable bool) {
	line := r.lineOf(value, set)
	set(nil)
	r.expect(path, "null", line, nullable)
	set(value)
	r.visit(value, set, t, path)
}

func (r *run) lineOf(value any, set func(any)) int {
	const marker = "fieldtest-marker"
	set(marker)
	defer set(value)
	before, _, _ := strings.Cut(r.text(), marker)
	return 1 + strings.Count(before, "\n")
}

func (r *run) expect(path, problem string, line int, allowed bool) {
	r.cases++
	name := path[strings.LastIndexByte(path, '.')+1:]
	switch err := r.read(r.text()); {
	case allowed && err != nil:
		r.t.Errorf("%s may be %s, but: %v", path, problem, err)
	case !allowed && (err == nil || !containsAll(err, r.file, fmt.Sprintf("line %d:", line), name, "is "+problem)):
		r.t.Errorf("%s is %s: got %v, want an error with the file, line %d and the field", path, problem, err, line)
	}
}

func containsAll(err error, parts ...string) bool {
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(err.Error(), part) })
}
