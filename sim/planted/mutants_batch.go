package main

import (
	"cmp"
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Building the simulator takes longer than running the seeds that detect most mutants, so one simulator binary contains
// a whole batch of mutants. Each mutated function begins with a copy of its body that has the change, and runs that
// copy if an environment variable selects the mutant. In the original body, a probe before the mutated statement
// records which seeds reach it.

// mutantVariable is the environment variable with the number of the active mutant, or with the names of the active
// planted bugs, separated by commas.
const mutantVariable = "ODRADEK_MUTANT"

// generatedFiles exist only in the copy of the tree.
var generatedFiles = map[string]string{
	"core/mutation/mutation.go": `package mutation

import (
	"os"
	"strings"
)

func Active(name string) bool { return strings.Contains(","+os.Getenv("` + mutantVariable + `")+",", ","+name+",") }

var Reached [1 << 18]bool
`,
	"sim/planted/probes.go": `package main

import "odradek/core/mutation"

func init() {
	takeReached = func() (ids []int) {
		for id, reached := range &mutation.Reached {
			if reached {
				ids = append(ids, id)
			}
		}
		clear(mutation.Reached[:])
		return ids
	}
}
`}

// insertMutants returns a file's source with a guarded copy of the enclosing function for each mutant. mutants is keyed
// by mutant number.
func insertMutants(source string, mutants map[int]*mutant) (string, error) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "", source, parser.SkipObjectResolution)
	if err != nil {
		return "", err
	}
	offset := func(p token.Pos) int { return files.Position(p).Offset }
	text := func(n ast.Node) string { return source[offset(n.Pos()):offset(n.End())] }
	inserts := map[int]string{offset(file.Name.End()): `; import "odradek/core/mutation"; `}
	for _, decl := range file.Decls {
		fn, ok := decl.(*ast.FuncDecl)
		if !ok || fn.Body == nil {
			continue
		}
		begin, end := offset(fn.Body.Lbrace), offset(fn.Body.End())
		for _, id := range slices.Sorted(maps.Keys(mutants)) {
			if m := mutants[id]; m.from > begin && m.to < end {
				body := source[begin:m.from] + m.text + source[m.to:end]
				inserts[begin+1] += guardedCopy(id, fn, body, text)
				inserts[len(source)] += fmt.Sprintf("\nvar mutant%d = mutation.Active(%q)\n", id,
					cmp.Or(m.bug, strconv.Itoa(id)))
				if probe := statementAt(fn.Body, fn.Body.Lbrace+token.Pos(m.from-begin)); m.bug == "" {
					inserts[offset(probe)] += fmt.Sprintf("mutation.Reached[%d] = true; ", id)
				}
			}
		}
	}
	for _, at := range slices.Backward(slices.Sorted(maps.Keys(inserts))) {
		source = source[:at] + inserts[at] + source[at:]
	}
	return source, nil
}

// statementAt returns the start of the innermost statement that contains a position and before which a statement can be
// inserted.
func statementAt(body *ast.BlockStmt, at token.Pos) (start token.Pos) {
	ast.Inspect(body, func(n ast.Node) bool {
		var list []ast.Stmt
		switch n := n.(type) {
		case *ast.BlockStmt:
			list = n.List
		case *ast.CaseClause:
			list = n.Body
		}
		for _, s := range list {
			if _, clause := s.(*ast.CaseClause); !clause && s.Pos() <= at && at < s.End() {
				start = s.Pos()
			}
		}
		return true
	})
	return start
}

// guardedCopy returns the statement that runs a mutated function body. The body becomes a function literal with the
// same parameters and results, so its declarations and labels keep their meaning. The line directives make the compiler
// name the mutant in its errors.
func guardedCopy(id int, fn *ast.FuncDecl, body string, text func(ast.Node) string) string {
	var params, args []string
	for _, field := range fn.Type.Params.List {
		kind := text(field.Type)
		if rest, variadic := strings.CutPrefix(kind, "..."); variadic {
			kind = "[]" + rest
		}
		for _, name := range field.Names {
			if name.Name != "_" {
				params, args = append(params, name.Name+" "+kind), append(args, name.Name)
			}
		}
	}
	format := "func(%s) %s%s(%s); return"
	results := ""
	if fn.Type.Results != nil {
		format, results = "return func(%s) %s%s(%s)", text(fn.Type.Results)+" "
	}
	call := fmt.Sprintf(format, strings.Join(params, ", "), results, body, strings.Join(args, ", "))
	return fmt.Sprintf("if mutant%d { /*line mutant-%d.go:1:1*/%s /*line original.go:1:1*/};", id, id, call)
}

// allErrors makes the compiler report more than ten errors per package.
const allErrors = "-gcflags=odradek/...=-e"

var mutantInError = regexp.MustCompile(`mutant-(\d+)\.go:`)

// buildBatch builds one simulator with the given mutants, which are keyed by number. It returns the numbers of the
// mutants that do not compile.
func (t *tree) buildBatch(ctx context.Context, batch map[int]*mutant) (invalid map[int]bool, err error) {
	invalid = map[int]bool{}
	for { // the compiler stops at the lowest packages that have errors
		if err := t.insertAllMutants(batch, invalid); err != nil {
			return nil, err
		}
		failure := t.run(ctx, "build", "-trimpath", "-buildvcs=false", allErrors, "-o", simulator, "./sim/planted")
		if err := t.revert(); err != nil || failure == nil {
			return invalid, err
		}
		before := len(invalid)
		for _, match := range mutantInError.FindAllStringSubmatch(failure.Error(), -1) {
			id, _ := strconv.Atoi(match[1]) // the pattern matches only digits
			invalid[id] = true
		}
		if len(invalid) == before {
			return nil, failure
		}
	}
}

func (t *tree) insertAllMutants(batch map[int]*mutant, invalid map[int]bool) error {
	for name, source := range generatedFiles { // any order: each file is written by itself
		path := filepath.Join(t.root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(source), 0o644); err != nil {
			return err
		}
	}
	byFile := map[string]map[int]*mutant{}
	for id, m := range batch { // any order: insertMutants sorts them
		if invalid[id] {
			continue
		}
		if byFile[m.path] == nil {
			byFile[m.path] = map[int]*mutant{}
		}
		byFile[m.path][id] = m
	}
	for path, mutants := range byFile { // any order: each file is changed by itself
		if err := t.change(path,
			func(source string) (string, error) { return insertMutants(source, mutants) }); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return nil
}
