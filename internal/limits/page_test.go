package limits

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
	"text/template"
	"time"

	"odradek/internal/testkit/golden"
)

// nodeCode has the directories of the code that runs in a node.
var nodeCode = []string{"core", "disk", "net", "node", "internal/services/mirroring", "internal/base/membudget",
	"internal/services/registry", "internal/services/httpproxy", "internal/services/iceberg/host",
	"internal/base/clientstats", "internal/base/trouble", "internal/base/label", "internal/base/system",
	"internal/base/weborigin"}

// constants holds the expression of each constant, by a name such as core/security/quota.maxAccounts.
type constants map[string]ast.Expr

func readConstants(t *testing.T) constants {
	all := constants{}
	for _, root := range nodeCode {
		err := fs.WalkDir(os.DirFS("../.."), root, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
				return err
			}
			file, err := parser.ParseFile(token.NewFileSet(), "../../"+name, nil, parser.SkipObjectResolution)
			if err == nil {
				all.add(path.Dir(name), file)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return all
}

func (c constants) add(dir string, file *ast.File) {
	for _, declaration := range file.Decls {
		if d, ok := declaration.(*ast.GenDecl); ok && d.Tok == token.CONST {
			for _, spec := range d.Specs {
				v := spec.(*ast.ValueSpec)
				for i, value := range v.Values {
					c[dir+"."+v.Names[i].Name] = value
				}
			}
		}
	}
}

var identifier = regexp.MustCompile(`\b[A-Za-z][\w.]*`)

// expand returns the expression of a constant, with the values of the constants to which it refers.
func (c constants) expand(name string) string {
	dir, _, _ := strings.Cut(name, ".")
	if c[name] == nil {
		return name
	}
	return "(" + identifier.ReplaceAllStringFunc(types.ExprString(c[name]), func(other string) string {
		if unit, ok := map[string]time.Duration{"time.Second": time.Second, "time.Minute": time.Minute}[other]; ok {
			return fmt.Sprint(int64(unit))
		}
		if strings.Contains(other, ".") { // of a sibling package
			return c.expand(path.Dir(dir) + "/" + other)
		}
		return c.expand(dir + "." + other)
	}) + ")"
}

func grouped(n int64) string {
	if n < 1000 {
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%s,%03d", grouped(n/1000), n%1000)
}

func size(n int64) string {
	unit := 0
	for ; n >= 1024 && n%1024 == 0; n /= 1024 {
		unit++
	}
	return grouped(n) + " " + []string{"bytes", "KiB", "MiB", "GiB"}[unit]
}

func TestPageOfLimits(t *testing.T) {
	all := readConstants(t)
	printer := func(format func(int64) string) func(string) (string, error) {
		return func(name string) (string, error) {
			result, err := types.Eval(token.NewFileSet(), nil, token.NoPos, all.expand(name))
			if err != nil {
				return "", fmt.Errorf("cannot evaluate the constant %s: %w", name, err)
			}
			n, _ := constant.Int64Val(result.Value)
			return format(n), nil
		}
	}
	var page strings.Builder
	err := template.Must(template.New("page.tmpl").Funcs(template.FuncMap{
		"count": printer(grouped), "size": printer(size),
		"time": printer(func(n int64) string { return fmt.Sprint(time.Duration(n).Seconds(), " s") }),
	}).ParseFiles("page.tmpl")).Execute(&page, nil)
	if err != nil {
		t.Fatal(err)
	}
	golden.Page(t, "../../docs/reference/limits.md", page.String())
}
