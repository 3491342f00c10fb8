package archtest

import (
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

const e2eModule = "internal/e2e"

// productGroups are the directories of internal that are part of the product.
var productGroups = []string{"internal/admin", "internal/services", "internal/base"}

// tooling holds the information about a source tree that CheckTooling needs.
type tooling struct {
	nodeDirs []string        // the packages under node
	imported map[string]bool // the packages that production code imports
	found    []Finding
}

// CheckTooling reports test tooling that is misplaced under node: nested modules, and packages that production code
// does not import.
func CheckTooling(tree fs.FS) ([]Finding, error) {
	t := &tooling{imported: map[string]bool{}}
	err := walkFiles(tree, func(name string) error {
		switch {
		case path.Base(name) == "go.mod" && within("node", name):
			t.found = append(t.found, Finding{name, "tooling", "node must not contain a module; use " + e2eModule})
		case strings.HasSuffix(name, ".go"):
			return t.read(tree, name)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, dir := range t.nodeDirs {
		if !t.imported[dir] {
			t.found = append(t.found, Finding{dir, "tooling", "the product does not import it; move it to internal"})
		}
	}
	return t.found, nil
}

// walkFiles visits every file of a tree, except in hidden directories and in testdata.
func walkFiles(tree fs.FS, visit func(name string) error) error {
	return fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case !d.IsDir():
			return visit(name)
		case name != "." && (strings.HasPrefix(d.Name(), ".") || d.Name() == "testdata"):
			return fs.SkipDir
		}
		return nil
	})
}

func (t *tooling) read(tree fs.FS, name string) error {
	source, err := fs.ReadFile(tree, name)
	if err != nil {
		return err
	}
	f, err := parser.ParseFile(token.NewFileSet(), name, source, parser.ImportsOnly)
	if err != nil {
		return err
	}
	dir := path.Dir(name)
	if strings.HasPrefix(dir, "node/") && !slices.Contains(t.nodeDirs, dir) {
		t.nodeDirs = append(t.nodeDirs, dir)
	}
	tool := within("bench", dir) || within("internal", dir) && !withinAny(productGroups, dir)
	product := !strings.HasSuffix(name, "_test.go") && !tool
	for _, spec := range f.Imports {
		if imported, _ := strconv.Unquote(spec.Path.Value); product {
			t.imported[strings.TrimPrefix(imported, "odradek/")] = true
		}
	}
	return nil
}
