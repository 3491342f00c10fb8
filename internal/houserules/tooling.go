package houserules

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Limits that keep the test tooling in one place.
const (
	maxLaunchers = 3  // files that start their own test nodes
	maxPrograms  = 2  // main packages in the end-to-end module
	maxScripts   = 24 // entries in scripts
)

const e2eModule = "internal/e2e"

// notLaunchers may start a node or mention the serve command without counting as a launcher.
var notLaunchers = []string{
	"node/cli", "clientlib/odradektest/internal/rig", "internal/packages", // the product
	"node/runtime",                          // testcluster imports it, so its own tests cannot use testcluster
	"node/admin/cmdline_test.go",            // it only redacts a command line
	"repeatedflags.go", "textinput_test.go", // their tables list every command
	"internal/houserules",
}

// tooling is what the rules about test tooling need to know of a source tree.
type tooling struct {
	launchers []string
	programs  []string
	nodeDirs  []string        // the packages under node
	imported  map[string]bool // packages that a file other than a test or test tooling imports
	found     []Finding
}

// CheckTooling returns the rules about test tooling that a source tree breaks.
func CheckTooling(tree fs.FS) ([]Finding, error) {
	t := &tooling{imported: map[string]bool{}}
	err := fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && (strings.HasPrefix(d.Name(), ".") || d.Name() == "testdata"):
			return fs.SkipDir
		case d.Name() == "go.mod" && within("node", name):
			t.found = append(t.found, Finding{name, "tooling", "node must not contain a module; use " + e2eModule})
		case !d.IsDir() && strings.HasSuffix(name, ".go"):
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
	scripts, err := fs.Glob(tree, "scripts/*")
	t.limit(t.launchers, maxLaunchers, "files start their own test nodes", "use internal/testcluster")
	t.limit(t.programs, maxPrograms, "programs are in "+e2eModule, "add a subcommand to "+e2eModule+"/cmd")
	t.limit(scripts, maxScripts, "entries are in scripts", "add a subcommand to scripts/e2e")
	return t.found, err
}

func (t *tooling) limit(names []string, most int, what, fix string) {
	if len(names) > most {
		text := fmt.Sprintf("%d %s, at most %d; %s: %s", len(names), what, most, fix, strings.Join(names, " "))
		t.found = append(t.found, Finding{".", "tooling", text})
	}
}

func (t *tooling) read(tree fs.FS, name string) error {
	source, err := fs.ReadFile(tree, name)
	if err != nil {
		return err
	}
	f, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	dir := path.Dir(name)
	if within(e2eModule, dir) && f.Name.Name == "main" && !slices.Contains(t.programs, dir) {
		t.programs = append(t.programs, dir)
	}
	if within("node", dir) && !slices.Contains(t.nodeDirs, dir) {
		t.nodeDirs = append(t.nodeDirs, dir)
	}
	product := !strings.HasSuffix(name, "_test.go") && !within("internal", dir) && !within("bench", dir)
	runtime := ""
	for _, spec := range f.Imports {
		imported, _ := strconv.Unquote(spec.Path.Value)
		if product {
			t.imported[strings.TrimPrefix(imported, "odradek/")] = true
		}
		if imported == "odradek/node/runtime" {
			if runtime = "runtime"; spec.Name != nil {
				runtime = spec.Name.Name
			}
		}
	}
	exempt := slices.ContainsFunc(notLaunchers, func(folder string) bool { return within(folder, name) })
	if !exempt && startsNodes(f, runtime) {
		t.launchers = append(t.launchers, name)
	}
	return nil
}

// startsNodes reports whether a file uses runtime.Start or has "serve" as a command-line argument.
// runtime is the name under which the file imports node/runtime.
func startsNodes(f *ast.File, runtime string) (starts bool) {
	for n := range ast.Preorder(f) {
		switch n := n.(type) {
		case *ast.BasicLit:
			starts = starts || n.Value == `"serve"`
		case *ast.SelectorExpr:
			pkg, ok := n.X.(*ast.Ident)
			starts = starts || ok && pkg.Name == runtime && n.Sel.Name == "Start"
		}
	}
	return starts
}
