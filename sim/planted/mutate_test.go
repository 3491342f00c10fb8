package main

import (
	"go/parser"
	"go/token"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// changes are those of the mutants of some statements.
func changes(t *testing.T, statements string) (list []string) {
	t.Helper()
	source := "package p\n\nfunc f() {\n" + statements + "\n}\n"
	found, err := mutantsOf("p.go", source)
	if err != nil {
		t.Fatal(err)
	}
	for i := range found {
		m := &found[i]
		list = append(list, m.operator+": "+m.change())
		text, err := m.apply(source)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Count(text, "\n") != strings.Count(source, "\n") {
			t.Errorf("%s: lines are moved:\n%s", m.change(), text)
		}
		if text == source {
			t.Errorf("%s: nothing is changed", m.change())
		}
		if _, err := parser.ParseFile(token.NewFileSet(), "p.go", text, 0); err != nil {
			t.Errorf("%s: %v\n%s", m.change(), err, text)
		}
	}
	return list
}

func TestOperators(t *testing.T) {
	for _, c := range []struct {
		source string
		want   []string
	}{
		{"if ok {\n}", []string{"negated condition: ok => !(ok)"}},
		{"if a == b {\n}", []string{"negated condition: a == b => !(a == b)"}}, // swapped it would be the same
		{"for i < n {\n}", []string{"negated condition: i < n => !(i < n)", "boundary of a comparison: < => <="}},
		{"x := a >= b", []string{"boundary of a comparison: >= => >"}},
		{"x := a != b", []string{"swapped comparison: != => =="}},
		{"x := a && b", []string{"and for or: && => ||"}},
		{"x := a - b", []string{"plus for minus: - => +"}},
		{"x := a[7:]", []string{"off by one: 7 => (7+1)"}},
		{"x := true", []string{"flipped truth value: true => false"}},
		{"g(\n\ta,\n)", []string{"dropped statement: g( a, ) => (nothing)"}},
		{"a.b = c\nd++", []string{"dropped statement: a.b = c => (nothing)", "dropped statement: d++ => (nothing)"}},
		{"if a {\n\treturn\n}\nreturn", []string{"negated condition: a => !(a)", "dropped early end: return => (nothing)"}}, // the last goes nowhere else
		{"for {\n\tbreak\n}", []string{"dropped early end: break => (nothing)"}},
		{"switch {\ncase a:\n\tg()\n}", []string{"negated condition: a => !(a)", "dropped statement: g() => (nothing)"}},
		{"switch x {\ncase a:\n\tcontinue\n}", []string{"dropped early end: continue => (nothing)"}},
		{"c.fx.Disk = append(c.fx.Disk, op{Sync: now})", []string{"skipped persist: c.fx.Disk = append(c.fx.Disk, op{Sync: now}) => (nothing)", "skipped persist: now => false"}},
		{"x := file.SyncData()", []string{"skipped persist: file.SyncData() => error(nil)"}},
		{"x := func() {\n\tg()\n\treturn\n}", []string{"dropped statement: g() => (nothing)"}},
	} {
		got := changes(t, c.source)
		slices.Sort(got)
		slices.Sort(c.want)
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s\n got %q\nwant %q", c.source, got, c.want)
		}
	}
}

// What makes only text has no mutants.
func TestLeftOut(t *testing.T) {
	for _, source := range []string{`panic("invariant: " + s)`, `x := fmt.Errorf("%d", 1+2)`, "c.Note(NoteReady, env.Number(k, 1))", "c.noteTopic(old, id)", `x := errors.New("a" + b)`} {
		if got := changes(t, source); len(got) > 0 {
			t.Errorf("%s: %q", source, got)
		}
	}
	found, err := mutantsOf("p.go", "package p\n\nfunc (k kind) String() string { return names[k-1] }\n\nvar table = []int{1, 2}\n")
	if err != nil || len(found) > 0 {
		t.Error(found, err)
	}
	printer := "package p\n\nfunc (x Extent) Append(dst []byte) []byte {\n\tdst = append(dst, '+')\n\treturn dst\n}\n"
	if found, err = mutantsOf("core/stream/id.go", printer); err != nil || len(found) > 0 {
		t.Error(found, err)
	}
	if found, err = mutantsOf("core/record/header.go", printer); err != nil || len(found) != 1 {
		t.Error(found, err)
	}
	for path, want := range map[string]bool{"core/roles/leader/fetch.go": true, "core/image/image.go": true,
		"disk/segment/cut.go": true, "core/roles/leader/fetch_test.go": false, "core/contract/print.go": false,
		"core/takenover.go":   false,
		"disk/store/store.go": false, "core/testdata/x.txt": false, "coretwo/x.go": false} { // any order: each for itself
		if isMutated(path) != want {
			t.Errorf("%s: %t", path, !want)
		}
	}
}
