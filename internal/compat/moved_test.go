package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// sourceTree imports packages from the source of their only file, by import path.
type sourceTree map[string]string

func (s sourceTree) Import(path string) (*types.Package, error) {
	source, ok := s[path]
	if !ok {
		return nil, fmt.Errorf("no package %s", path)
	}
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, "package p;"+source, 0)
	if err != nil {
		return nil, err
	}
	return (&types.Config{Importer: s}).Check(path, files, []*ast.File{file}, nil)
}

func TestMovedTypesAreCompared(t *testing.T) {
	const definitions = `
		type inner struct{ Promoted int }
		type T struct { inner; Field []byte; Next *T }
		func (T) Value() {}
		func (*T) Pointer(name string, more ...T) error { return nil }
		type Kind int
		func New() *T { return nil }`
	const forwarder = `
		import p "odradek/%s"
		type T = p.T
		type Kind = p.Kind
		func New() %s { return nil }`
	reported := []string{"./p.T: changed from T to p.T", "./p.New: changed from func() *T to func() *T"}
	for _, c := range []struct {
		name, old, new string // an edit of the moved package
		dir, result    string // the moved package, and the result of the forwarder's New
		want           []string
	}{
		{name: "only moved"},
		{name: "parameter renamed", old: "name string", new: "label string"},
		{name: "equivalent type", old: "[]byte", new: "[]uint8"},
		{name: "field added", old: "Next *T", new: "Next, Previous *T"},
		{name: "method removed", old: "Pointer(", new: "pointer(", want: []string{"./p.(*T).Pointer: removed"}},
		{name: "receiver changed", old: "(T) Value", new: "(*T) Value", want: []string{"./p.T.Value: removed"}},
		{name: "field removed", old: "Field", new: "field", want: []string{"./p.T.Field: removed"}},
		{name: "promoted field removed", old: "inner;", want: []string{"./p.T.Promoted: removed"}},
		{name: "field changed", old: "Next *T", new: "Next *Kind",
			want: []string{"./p.T.Next: changed from field *p.T to field *p.Kind"}},
		{name: "no longer variadic", old: "...T", new: "[]T", want: []string{"./p.(*T).Pointer: changed from " +
			"func(string, []p.T...) (error) to func(string, []p.T) (error)"}},
		{name: "underlying type changed", old: "Kind int", new: "Kind string",
			want: []string{"./p.Kind: changed from int to string"}},
		{name: "function changed", result: "*Kind", want: reported[1:]},
		{name: "moved outside internal", dir: "other/p", want: reported[:1]},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := cmp.Or(c.dir, "internal/p")
			api := movedAPI{released: sourceTree{"odradek/p": definitions}, today: sourceTree{
				"odradek/p":      fmt.Sprintf(forwarder, dir, cmp.Or(c.result, "*T")),
				"odradek/" + dir: strings.Replace(definitions, c.old, c.new, 1),
			}}
			if got, err := api.compare("p", reported); err != nil || !slices.Equal(got, c.want) {
				t.Errorf("got %q, %v; want %q", got, err, c.want)
			}
		})
	}
}
