// Package generated finds the tests that generate their own cases. Only such a test can find a bug that no one has
// thought of, so scripts/properties runs them for longer, and mutation testing counts them separately.
package generated

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Kind is the way in which a test generates its cases.
type Kind string

// The kinds of generated tests.
const (
	Property   Kind = "property"   // it calls rapid.Check
	Seeded     Kind = "seeded"     // it is named TestSeeded, and uses package seeded
	Exhaustive Kind = "exhaustive" // its name begins with TestExhaustive; every run visits the same states
)

// Test is a top-level test function.
type Test struct {
	Dir  string // the package's directory, relative to the module and with slashes
	Name string
	Kind Kind
}

func (t Test) String() string { return t.Dir + "." + t.Name }

// Flags returns the arguments of a test binary that run a number of cases, which a seed determines.
func (t Test) Flags(seed uint64, cases int) []string {
	switch t.Kind {
	case Property:
		return []string{fmt.Sprint("-rapid.seed=", seed), fmt.Sprint("-rapid.checks=", cases)}
	case Seeded:
		return []string{fmt.Sprintf("-seeds=%d-%d", seed, seed+uint64(cases)-1)}
	}
	return nil
}

// Find returns the generated tests of the module in root, in the order of their files.
func Find(root string) (tests []Test, err error) {
	err = fs.WalkDir(os.DirFS(root), ".", func(dir string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		_, noModule := os.Stat(filepath.Join(root, dir, "go.mod"))
		ignoredByGo := noModule == nil || d.Name() == "testdata" || strings.ContainsAny(d.Name()[:1], "._")
		if dir != "." && ignoredByGo {
			return fs.SkipDir
		}
		functions, err := parseTests(filepath.Join(root, dir))
		for _, f := range functions {
			if kind := kindOf(f, functions); kind != "" {
				tests = append(tests, Test{dir, f.Name.Name, kind})
			}
		}
		return err
	})
	return tests, err
}

// parseTests returns the functions and methods in the test files of a directory.
func parseTests(dir string) (functions []*ast.FuncDecl, err error) {
	names, err := fs.Glob(os.DirFS(dir), "*_test.go")
	for _, name := range names {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok {
				functions = append(functions, f)
			}
		}
	}
	return functions, err
}

func kindOf(f *ast.FuncDecl, functions []*ast.FuncDecl) Kind {
	switch name := f.Name.Name; {
	case f.Recv != nil || !strings.HasPrefix(name, "Test") || name == "TestMain":
	case name == "TestSeeded":
		return Seeded
	case strings.HasPrefix(name, "TestExhaustive"):
		return Exhaustive
	case checksProperty(f, functions, map[string]bool{}):
		return Property
	}
	return ""
}

// checksProperty reports whether a function calls rapid.Check, directly or through the given functions.
func checksProperty(f *ast.FuncDecl, functions []*ast.FuncDecl, visited map[string]bool) bool {
	for node := range ast.Preorder(f) {
		switch node := node.(type) {
		case *ast.SelectorExpr:
			if x, ok := node.X.(*ast.Ident); ok && x.Name == "rapid" && strings.HasSuffix(node.Sel.Name, "Check") {
				return true
			}
		case *ast.Ident:
			if visited[node.Name] {
				continue
			}
			visited[node.Name] = true
			for _, other := range functions {
				if other.Name.Name == node.Name && other != f && checksProperty(other, functions, visited) {
					return true
				}
			}
		}
	}
	return false
}
