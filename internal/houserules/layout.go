package houserules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// forwarders maps each released package that has moved into internal to its new directory. The old directory keeps
// forwarderFile, so that existing programs still compile.
var forwarders = map[string]string{
	"clientlib/cli":                 "internal/admin/cli",
	"clientlib/cli/format":          "internal/admin/cli/format",
	"clientlib/cli/help":            "internal/admin/cli/help",
	"clientlib/console":             "internal/admin/console",
	"clientlib/console/manual":      "internal/admin/console/manual",
	"clientlib/console/stored":      "internal/admin/console/stored",
	"clientlib/httpproxy":           "internal/services/httpproxy",
	"clientlib/registry":            "internal/services/registry",
	"clientlib/registry/state":      "internal/services/registry/state",
	"clientlib/registry/validation": "internal/services/registry/validation",
}

const forwarderFile = "deprecated.go"

// CheckLayout reports Go files in the root other than main.go, forwarders that do more than forward, and imports of a
// forwarder outside tests. It reads the files of all modules in the tree.
func CheckLayout(tree fs.FS) (found []Finding, err error) {
	err = walkFiles(tree, func(name string) error {
		if !strings.HasSuffix(name, ".go") {
			return nil
		}
		problems, err := layoutProblems(tree, name)
		for _, text := range problems {
			found = append(found, Finding{name, "layout", text})
		}
		return err
	})
	return found, err
}

func layoutProblems(tree fs.FS, name string) (problems []string, err error) {
	dir, base := path.Dir(name), path.Base(name)
	target, isForwarder := forwarders[dir]
	switch {
	case dir == "." && base != "main.go":
		return []string{"main.go is the only Go file in the root; use internal/admin/commands"}, nil
	case isForwarder && base != forwarderFile:
		return []string{"a forwarder has only " + forwarderFile + "; use " + target}, nil
	case strings.HasSuffix(base, "_test.go"):
		return nil, nil
	}
	source, err := fs.ReadFile(tree, name)
	if err != nil {
		return nil, err
	}
	mode := parser.ImportsOnly
	if isForwarder {
		mode = parser.ParseComments
	}
	f, err := parser.ParseFile(token.NewFileSet(), name, source, mode)
	if err != nil {
		return nil, err
	}
	for _, spec := range f.Imports {
		imported, _ := strconv.Unquote(spec.Path.Value)
		if moved, ok := forwarders[strings.TrimPrefix(imported, "odradek/")]; ok {
			problems = append(problems, "only tests import the forwarder "+imported+"; use "+moved)
		}
	}
	if isForwarder {
		problems = append(problems, forwarderProblems(f)...)
	}
	return problems, nil
}

// forwarderProblems checks that a forwarder is deprecated, and that each of its declarations refers to the same name in
// the moved package. The moved package has the same package name as the forwarder.
func forwarderProblems(f *ast.File) (problems []string) {
	if !strings.Contains(f.Doc.Text(), "\n\nDeprecated: ") {
		problems = append(problems, `the package comment of a forwarder needs a paragraph "Deprecated: "`)
	}
	require := func(name *ast.Ident, forwards bool) {
		if !forwards {
			problems = append(problems, name.Name+" must only forward to the moved package")
		}
	}
	isMoved := func(name *ast.Ident, e ast.Expr) bool { return types.ExprString(e) == f.Name.Name+"."+name.Name }
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.TypeSpec:
			require(n.Name, n.Assign.IsValid() && isMoved(n.Name, n.Type))
		case *ast.ValueSpec:
			for i, name := range n.Names {
				require(name, i < len(n.Values) && isMoved(name, n.Values[i]))
			}
		case *ast.FuncDecl:
			call := onlyCall(n)
			require(n.Name, call != nil && isMoved(n.Name, call.Fun) && passesParameters(n, call))
			return false
		}
		return true
	})
	return problems
}

// onlyCall returns the call that is the whole body of a function, or nil.
func onlyCall(fn *ast.FuncDecl) (call *ast.CallExpr) {
	if fn.Body == nil || len(fn.Body.List) != 1 {
		return nil
	}
	switch statement := fn.Body.List[0].(type) {
	case *ast.ExprStmt:
		call, _ = statement.X.(*ast.CallExpr)
	case *ast.ReturnStmt:
		if len(statement.Results) == 1 {
			call, _ = statement.Results[0].(*ast.CallExpr)
		}
	}
	return call
}

// passesParameters reports whether the arguments of a call are the parameters of a function, in their order.
func passesParameters(fn *ast.FuncDecl, call *ast.CallExpr) bool {
	var parameters []*ast.Ident
	for _, field := range fn.Type.Params.List {
		parameters = append(parameters, field.Names...)
	}
	return slices.EqualFunc(parameters, call.Args, func(parameter *ast.Ident, argument ast.Expr) bool {
		return types.ExprString(argument) == parameter.Name
	})
}
