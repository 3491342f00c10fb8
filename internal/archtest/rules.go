// Package archtest checks what the architecture demands of the source: which package may import which, and that pure
// packages are pure. It is used by its own test only; the rules stand here so that the test can also show each of them
// broken.
package archtest

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strconv"
	"strings"
)

// Finding is one broken rule.
type Finding struct {
	Pos  string // file:line
	Rule string
	Text string
}

func (f Finding) String() string { return f.Pos + ": " + f.Rule + ": " + f.Text }

// Package is one parsed and type-checked package. Folder is its path below the module, "" for the root.
type Package struct {
	Folder  string
	Files   *token.FileSet
	Syntax  []*ast.File
	Sources map[string]string // by file name
	Types   *types.Info
}

// Check returns the rules that a package breaks. Its tests may import more, and are not asked to be pure.
func Check(p *Package) []Finding {
	c := &checker{files: p.Files, pkg: p.Folder, pure: pureGroupOf(p.Folder), types: p.Types}
	for _, f := range p.Syntax {
		name := p.Files.Position(f.Package).Filename
		c.lines = strings.Split(p.Sources[name], "\n")
		if _, known := allowedImports[layerOf(p.Folder)]; !known {
			c.add(f.Package, "layout",
				fmt.Sprintf("folder %s is not in the table of packages (docs/internals/architecture.md)", p.Folder))
			continue
		}
		c.test = strings.HasSuffix(name, "_test.go")
		c.imports(f)
		if c.pure != nil && !c.test {
			c.purity(f)
			c.ownership(f)
		}
		c.lengths(f)
	}
	return c.found
}

type checker struct {
	files *token.FileSet
	pkg   string
	pure  *pureGroup // nil if the package is not pure
	types *types.Info
	lines []string
	test  bool
	found []Finding
}

func (c *checker) add(pos token.Pos, rule, text string) {
	p := c.files.Position(pos)
	c.found = append(c.found, Finding{p.Filename + ":" + strconv.Itoa(p.Line), rule, text})
}

func (c *checker) name() string {
	if c.pkg == "" {
		return "main"
	}
	return c.pkg
}

const (
	// maxFunction is the greatest length of a function in lines.
	maxFunction = 70
	// maxPlainCase is the greatest length in lines of a case in a plain switch, including its label.
	maxPlainCase = 5
)

func (c *checker) lengths(f *ast.File) {
	if c.test {
		return
	}
	for _, d := range f.Decls {
		if fn, ok := d.(*ast.FuncDecl); ok && fn.Body != nil {
			if n := c.functionLength(fn); n > maxFunction {
				c.add(fn.Pos(), "length", fmt.Sprintf("function %s has %d lines, at most %d", fn.Name.Name, n, maxFunction))
			}
		}
	}
}

// functionLength counts the lines of a function without the cases of its plain switches. A plain switch has only short
// cases, so it reads like a table, and splitting it would not make it easier to read.
func (c *checker) functionLength(fn *ast.FuncDecl) int {
	length := c.lineCount(fn)
	ast.Inspect(fn.Body, func(n ast.Node) bool {
		var cases *ast.BlockStmt
		switch s := n.(type) {
		case *ast.SwitchStmt:
			cases = s.Body
		case *ast.TypeSwitchStmt:
			cases = s.Body
		default:
			return true
		}
		if slices.ContainsFunc(cases.List, func(s ast.Stmt) bool { return c.lineCount(s) > maxPlainCase }) {
			return true
		}
		length -= c.lineCount(cases) - 1
		return false
	})
	return length
}

func (c *checker) lineCount(n ast.Node) int {
	return c.files.Position(n.End()).Line - c.files.Position(n.Pos()).Line + 1
}
