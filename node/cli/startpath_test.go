package cli

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// sharedWithDoctor are the functions that both serve and doctor call.
var sharedWithDoctor = []string{"cli.gather", "cli.validate", "runtime.newNode", "runtime.validate",
	"runtime.checkDirSet", "runtime.eachDir", "runtime.wrong", "runtime.unbound", "cli.adminBindError", "cli.tolerate"}

// serveOnly lists the other functions on the startup path that can fail, with the number of places where each
// assigns or returns an error, and the reason why validation cannot replace it.
var serveOnly = map[string]struct {
	failures int
	reason   string
}{
	"cli.suggestDiagnosis":    {3, "only adds a hint to another error"},
	"cli.serve":               {17, "passes on the errors of the others, and of the running node"},
	"cli.shutDown":            {2, "runs after the node has started"},
	"cli.listenAdmin":         {2, "binds a port; probeAddress predicts the result"},
	"cli.awaitShutdown":       {2, "runs after the node has started"},
	"cli.listenHTTP":          {3, "binds ports; probeAddress predicts the result"},
	"cli.listen":              {3, "binds the registry's port; probeAddress predicts the result"},
	"cli.serveHTTP":           {2, "passes on the error of launch"},
	"cli.startServices":       {5, "passes on the errors of the apply file, serveHTTP and startTables"},
	"cli.createResources":     {2, "passes on the error of run"},
	"cli.run":                 {3, "needs the running node; readApplyFile has checked the file and the credentials"},
	"cli.retry":               {2, "passes on what the running cluster answers to the apply file"},
	"cli.startTables":         {2, "openLake has checked the credentials that the writers need"},
	"cli.launch":              {2, "needs the running node; CheckBrokerEndpoint predicts the result"},
	"cli.openDirs":            {2, "creates directories; probeDir predicts the result"},
	"cli.openDir":             {7, "creates a directory; probeDir predicts the result"},
	"runtime.Start":           {3, "passes on the errors of attemptStart"},
	"runtime.attemptStart":    {7, "passes on the errors of the others"},
	"runtime.listen":          {2, "binds ports; probeAddress predicts the result"},
	"runtime.claimDirs":       {8, "writes to the directories"},
	"runtime.claim":           {14, "writes to a directory"},
	"runtime.formatQuorum":    {4, "writes to a directory"},
	"runtime.limitConsent":    {3, "writes to a directory"},
	"runtime.resolveConflict": {9, "writes to a directory"},
	"runtime.recover":         {8, "recovers the logs, which a running node still changes"},
	"runtime.readQuorum":      {4, "reads quorum state, which a running node still changes"},
	"runtime.boot":            {6, "replays the metadata log, waits for the quorum and opens the listeners"},
	"runtime.start":           {2, "passes on the error of apply"},
	"runtime.apply":           {3, "fails only if a static listener cannot open"},
	"runtime.open":            {3, "binds a port and uses its stores; probeAddress and validate predict the result"},
	"runtime.applyPerIP":      {2, "applies a dynamic value; its error is logged, and the node starts"},
	"runtime.resolve":         {2, "passes its error to applyPerIP; validate resolves the static value"},
}

// fallible returns the functions of a package whose last result is an error, by name.
func fallible(t *testing.T, pkg string) map[string][]*ast.FuncDecl {
	out := map[string][]*ast.FuncDecl{}
	paths, _ := filepath.Glob("../" + pkg + "/*.go")
	for _, path := range slices.DeleteFunc(paths, func(p string) bool { return strings.HasSuffix(p, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if ok && f.Type.Results.NumFields() > 0 &&
				types.ExprString(f.Type.Results.List[len(f.Type.Results.List)-1].Type) == "error" {
				out[f.Name.Name] = append(out[f.Name.Name], f)
			}
		}
	}
	return out
}

// failures counts the places where a function assigns or returns an error, and returns the names that it calls.
func failures(f *ast.FuncDecl) (count int, calls []string) {
	ast.Inspect(f.Body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.ReturnStmt:
			if len(n.Results) > 0 && types.ExprString(n.Results[len(n.Results)-1]) != "nil" {
				count++
			}
		case *ast.AssignStmt:
			if types.ExprString(n.Lhs[len(n.Lhs)-1]) == "err" {
				count++
			}
		case *ast.CallExpr:
			name := types.ExprString(n.Fun)
			calls = append(calls, name[strings.LastIndexByte(name, '.')+1:])
		}
		return true
	})
	return count, calls
}

// TestServeRejectsOnlyThroughValidation follows the call graph of serve. It fails if you add an error path to serve
// that odradek doctor does not check too.
func TestServeRejectsOnlyThroughValidation(t *testing.T) {
	found := map[string]int{}
	for pkg, root := range map[string]string{"cli": "serve", "runtime": "Start"} {
		functions := fallible(t, pkg)
		for todo := []string{root}; len(todo) > 0; todo = todo[1:] {
			name := pkg + "." + todo[0]
			if _, seen := found[name]; seen || slices.Contains(sharedWithDoctor, name) {
				continue
			}
			for _, f := range functions[todo[0]] {
				count, calls := failures(f)
				found[name], todo = found[name]+count, append(todo, calls...)
			}
		}
	}
	for name, count := range found {
		if want, ok := serveOnly[name]; !ok || count != want.failures {
			t.Errorf("%s assigns or returns an error in %d places, but serveOnly has %d (%s). Move a new check "+
				"into validate, so that doctor reports it; otherwise update serveOnly", name, count, want.failures,
				want.reason)
		}
	}
	for name := range serveOnly {
		if _, ok := found[name]; !ok {
			t.Errorf("serveOnly lists %s, which serve does not call", name)
		}
	}
}
