package logevents

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// site is a place in the source that names a msg value.
type site struct {
	pos    token.Pos
	msg    string
	level  string // empty if the site does not set it
	fields []string
}

// forwarded lists the message expressions that only pass on a message. The scanner skips them, because it finds their
// values where they are defined.
var forwarded = []string{"string(note.Kind)", "w.Message", "message"}

type scanner struct {
	t     *testing.T
	files *token.FileSet
	sites []site
	kinds map[string]string // the value of each contract.NoteKind constant
	notes []site            // calls that pass such a constant; msg is its name
}

// TestTableMatchesSource fails if the source can log a msg, level or field that the table lacks, or if the table
// has a msg that the source cannot log.
func TestTableMatchesSource(t *testing.T) {
	s := scan(t, "core", "disk", "net", "node", "internal/services/registry", "internal/admin/console",
		"internal/services/mirroring/host",
		"internal/services/healing/host", "internal/services/iceberg/host")
	logged := map[string]bool{}
	for _, at := range s.sites {
		i := slices.IndexFunc(events, func(e Event) bool { return e.Msg == at.msg })
		if logged[at.msg] = true; i < 0 {
			t.Errorf("%s: the table has no entry for msg %q", s.files.Position(at.pos), at.msg)
			continue
		}
		e := events[i]
		if at.level != "" && at.level != e.Level.String() && !strings.Contains(e.Action, "the level is "+at.level) {
			t.Errorf("%s: %q is logged at %s, but the table has %s", s.files.Position(at.pos), e.Msg, at.level, e.Level)
		}
		for _, field := range at.fields {
			if field != DescriptionKey && !slices.Contains(strings.Fields(e.Fields), field) {
				t.Errorf("%s: the entry of %q lacks the field %s", s.files.Position(at.pos), e.Msg, field)
			}
		}
	}
	for _, e := range events {
		if !logged[e.Msg] {
			t.Errorf("the table has %q twice, or no code logs it", e.Msg)
		}
		delete(logged, e.Msg)
	}
}

func scan(t *testing.T, dirs ...string) *scanner {
	s := &scanner{t: t, files: token.NewFileSet(), kinds: map[string]string{}}
	for _, dir := range dirs {
		err := filepath.WalkDir("../../"+dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			file, err := parser.ParseFile(s.files, path, nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			for _, decl := range file.Decls {
				ast.Inspect(decl, func(n ast.Node) bool { s.visit(decl, n); return true })
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, note := range s.notes {
		note.msg = s.kinds[note.msg]
		s.sites = append(s.sites, note)
	}
	return s
}

func (s *scanner) visit(decl ast.Decl, n ast.Node) {
	switch n := n.(type) {
	case *ast.ValueSpec:
		if n.Type != nil && strings.HasSuffix(types.ExprString(n.Type), "NoteKind") && len(n.Values) == 1 {
			s.kinds[n.Names[0].Name] = literal(n.Values[0])
			s.sites = append(s.sites, site{pos: n.Pos(), msg: literal(n.Values[0])})
		}
	case *ast.CompositeLit:
		for _, element := range n.Elts {
			pair, ok := element.(*ast.KeyValueExpr)
			if ok && n.Type != nil && types.ExprString(n.Type) == "Warning" && types.ExprString(pair.Key) == "Message" {
				s.add(decl, pair.Value, "WARN", nil)
			}
		}
	case *ast.CallExpr:
		s.call(decl, n)
	}
}

func (s *scanner) call(decl ast.Decl, call *ast.CallExpr) {
	function, args := types.ExprString(call.Fun), call.Args
	method := function[strings.LastIndexByte(function, '.')+1:]
	level := func(e ast.Expr) string {
		if name, ok := strings.CutPrefix(types.ExprString(e), "slog.Level"); ok {
			return strings.ToUpper(name)
		}
		return ""
	}
	switch {
	case len(args) == 0 || function == "http.Error":
	case method != function && slices.Contains([]string{"Debug", "Info", "Warn", "Error"}, method):
		s.add(decl, args[0], strings.ToUpper(method), args[1:])
	case (method == "Log" || method == "LogAttrs") && len(args) > 2:
		s.add(decl, args[2], level(args[1]), args[3:])
	case strings.HasSuffix(function, "lines.write"):
		s.add(decl, args[2], level(args[0]), args[3:])
	case function == "jsonLine":
		s.add(decl, args[0], "", args[1:])
	case strings.HasPrefix(types.ExprString(args[0]), "contract.Note"):
		note := site{pos: call.Pos(), msg: strings.TrimPrefix(types.ExprString(args[0]), "contract.")}
		ast.Inspect(call, func(n ast.Node) bool {
			if field, ok := n.(*ast.CallExpr); ok && len(field.Args) == 2 &&
				strings.HasPrefix(types.ExprString(field.Fun), "env.") && literal(field.Args[0]) != "" {
				note.fields = append(note.fields, literal(field.Args[0]))
			}
			return true
		})
		s.notes = append(s.notes, note)
	}
}

// add records the values that a message argument can have: a literal, or the literals assigned to a local variable.
func (s *scanner) add(decl ast.Decl, msg ast.Expr, level string, args []ast.Expr) {
	if slices.Contains(forwarded, types.ExprString(msg)) {
		return
	}
	at := site{pos: msg.Pos(), level: level}
	for i := 0; i+1 < len(args); i += 2 {
		at.fields = append(at.fields, literal(args[i]))
	}
	var values []string
	ast.Inspect(decl, func(n ast.Node) bool {
		if a, ok := n.(*ast.AssignStmt); ok && types.ExprString(a.Lhs[0]) == types.ExprString(msg) {
			values = append(values, literal(a.Rhs[0]))
		}
		return true
	})
	if values == nil {
		values = []string{literal(msg)}
	}
	for _, at.msg = range values {
		if at.msg == "" {
			s.t.Errorf("%s: the msg is not a string literal", s.files.Position(at.pos))
		}
		s.sites = append(s.sites, at)
	}
}

// literal returns the constant text at the start of a string expression.
func literal(e ast.Expr) string {
	text, _ := constantPrefix(e)
	return text
}

func constantPrefix(e ast.Expr) (text string, whole bool) {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(e.Value)
		return text, err == nil
	case *ast.BinaryExpr:
		left, whole := constantPrefix(e.X)
		if !whole {
			return left, false
		}
		right, whole := constantPrefix(e.Y)
		return left + right, whole
	}
	return "", false
}
