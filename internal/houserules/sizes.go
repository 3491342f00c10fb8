package houserules

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode/utf8"
)

// Limits that keep packages small and features easy to add. Lines exclude tests.
const (
	maxPackageLines       = 10_000
	maxSimPackageLines    = 8_000
	maxSimRootLines       = 2_000
	maxSimMethods         = 125 // of one type
	maxProfileComparisons = 6   // with the name of a profile; use a field of the profile table instead
	maxColumns            = 120 // a tab counts as four
)

// Sizes holds the measurements of a source tree.
type Sizes struct {
	PackageLines       map[string]int // by directory, without tests
	SimMethods         map[string]int // by directory and type
	LongLines          map[string]int // by file, with tests
	ProfileComparisons []string       // positions
}

// Measure reads every Go file of a source tree.
func Measure(tree fs.FS) (*Sizes, error) {
	s := &Sizes{PackageLines: map[string]int{}, SimMethods: map[string]int{}, LongLines: map[string]int{}}
	return s, fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && strings.HasPrefix(d.Name(), "."):
			return fs.SkipDir
		case !d.IsDir() && strings.HasSuffix(name, ".go"):
			return s.add(tree, name)
		}
		return nil
	})
}

func (s *Sizes) add(tree fs.FS, name string) error {
	source, err := fs.ReadFile(tree, name)
	if err != nil {
		return err
	}
	lines := 0
	for line := range strings.Lines(string(source)) {
		lines++
		if utf8.RuneCountInString(strings.TrimSuffix(line, "\n"))+3*strings.Count(line, "\t") > maxColumns {
			s.LongLines[name]++
		}
	}
	if strings.HasSuffix(name, "_test.go") {
		return nil
	}
	s.PackageLines[path.Dir(name)] += lines
	if !within("sim", name) {
		return nil
	}
	files := token.NewFileSet()
	f, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	for n := range ast.Preorder(f) {
		if fn, ok := n.(*ast.FuncDecl); ok && fn.Recv != nil {
			s.SimMethods[path.Dir(name)+"."+firstIdent(fn.Recv.List[0].Type)]++
		} else if comparesProfile(n) {
			s.ProfileComparisons = append(s.ProfileComparisons, files.Position(n.Pos()).String())
		}
	}
	return nil
}

func firstIdent(e ast.Expr) string {
	for n := range ast.Preorder(e) {
		if id, ok := n.(*ast.Ident); ok {
			return id.Name
		}
	}
	return ""
}

// profileConstants are the constants of sim/scenario that name profiles.
var profileConstants = []string{"Single", "Brief", "Quorum", "Cluster", "Duel", "Groups", "Txns", "Change", "Voters",
	"Upgrade", "Rehearse", "All"}

// comparesProfile reports whether a node is ==, != or a switch case with the name of a profile.
func comparesProfile(n ast.Node) bool {
	var operands []ast.Expr
	switch n := n.(type) {
	case *ast.BinaryExpr:
		if n.Op == token.EQL || n.Op == token.NEQ {
			operands = []ast.Expr{n.X, n.Y}
		}
	case *ast.CaseClause:
		operands = n.List
	}
	return slices.ContainsFunc(operands, func(e ast.Expr) bool {
		if s, ok := e.(*ast.SelectorExpr); ok && firstIdent(s.X) == "scenario" {
			e = s.Sel
		}
		id, ok := e.(*ast.Ident)
		return ok && slices.Contains(profileConstants, id.Name)
	})
}

// Check returns the exceeded limits. allowed has the number of long lines that each older file may keep.
func (s *Sizes) Check(allowed map[string]int) (found []Finding) {
	limit := func(pos string, n, most int, what, fix string) {
		if n > most {
			found = append(found, Finding{pos, "size", fmt.Sprintf("%d %s, at most %d; %s", n, what, most, fix)})
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(s.PackageLines)) {
		most := maxPackageLines
		if dir == "sim" {
			most = maxSimRootLines
		} else if within("sim", dir) {
			most = maxSimPackageLines
		}
		limit(dir, s.PackageLines[dir], most, "lines", "split the package")
	}
	for _, name := range slices.Sorted(maps.Keys(s.SimMethods)) {
		limit(name, s.SimMethods[name], maxSimMethods, "methods", "give the new behavior a type of its own")
	}
	limit("sim", len(s.ProfileComparisons), maxProfileComparisons, "comparisons with a profile name",
		"add a field to the profile table: "+strings.Join(s.ProfileComparisons, " "))
	for _, name := range slices.Sorted(maps.Keys(s.LongLines)) {
		limit(name, s.LongLines[name], allowed[name], fmt.Sprintf("lines over %d columns", maxColumns), "wrap them")
	}
	return found
}
