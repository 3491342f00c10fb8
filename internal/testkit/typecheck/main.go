// Typecheck type-checks packages and their tests for the platform that GOOS and GOARCH select. It finds the compiler's
// type errors in a fraction of the time, because it generates no code and skips the function bodies of dependencies.
// scripts/cross and sim/planted run it. The arguments are those of go list, so -test=false leaves out the tests.
package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// listed is the output of go list for one package.
type listed struct {
	ImportPath, Dir string // A test variant has the import path "path [path.test]".
	GoFiles         []string
	ImportMap       map[string]string
	DepOnly         bool
}

type checker struct {
	positions *token.FileSet
	files     map[string]*ast.File
	packages  map[string]*types.Package
	imports   map[string]string // the import map of the current package
	errs      []error
}

func main() {
	if err := check(".", os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func check(dir string, patterns []string) error {
	cmd := exec.Command("go", append([]string{"list", "-deps", "-test",
		"-json=ImportPath,Dir,GoFiles,ImportMap,DepOnly"}, patterns...)...)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("go list: %w", err)
	}
	c := &checker{positions: token.NewFileSet(), files: map[string]*ast.File{},
		packages: map[string]*types.Package{"unsafe": types.Unsafe}}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); { // go list prints each package after its dependencies.
		var p listed
		if err := d.Decode(&p); err != nil {
			return err
		}
		if p.ImportPath != "unsafe" && !strings.HasSuffix(p.ImportPath, ".test") {
			c.add(&p)
		}
	}
	return errors.Join(c.errs...)
}

func (c *checker) add(p *listed) {
	var files []*ast.File
	for _, name := range p.GoFiles {
		path := filepath.Join(p.Dir, name)
		if c.files[path] == nil {
			f, err := parser.ParseFile(c.positions, path, nil, parser.SkipObjectResolution)
			if err != nil {
				c.errs = append(c.errs, err)
				return
			}
			c.files[path] = f
		}
		files = append(files, c.files[path])
	}
	c.imports = p.ImportMap
	config := types.Config{Importer: c, IgnoreFuncBodies: p.DepOnly, Sizes: types.SizesFor("gc", build.Default.GOARCH),
		Error: func(err error) { c.errs = append(c.errs, err) }}
	path, _, _ := strings.Cut(p.ImportPath, " ")
	c.packages[p.ImportPath], _ = config.Check(path, c.positions, files, nil)
}

// Import implements types.Importer.
func (c *checker) Import(path string) (*types.Package, error) {
	if p := c.packages[cmp.Or(c.imports[path], path)]; p != nil {
		return p, nil
	}
	return nil, fmt.Errorf("%s was not read", path)
}
