package archtest

import (
	"bytes"
	"encoding/json"
	"errors"
	"go/ast"
	"go/format"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// listed is what go list tells of a package.
type listed struct {
	ImportPath, Dir, Export            string
	GoFiles, TestGoFiles, XTestGoFiles []string
	Module                             *struct{ Path string }
	DepOnly                            bool
}

// TestArchitectureRules holds the whole module against the rules.
func TestArchitectureRules(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	out, err := command(root, "go", "list", "-export", "-deps",
		"-json=ImportPath,Dir,Export,GoFiles,TestGoFiles,XTestGoFiles,Module,DepOnly", "./...")
	if err != nil {
		t.Fatal(err)
	}
	exports := map[string]string{}
	var ours []listed
	for d := json.NewDecoder(bytes.NewReader(out)); ; {
		var p listed
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		exports[p.ImportPath] = p.Export
		if !p.DepOnly {
			ours = append(ours, p)
		}
	}
	if len(ours) < 20 {
		t.Fatalf("only %d packages were found: the check would be empty", len(ours))
	}
	for i := range ours {
		p, err := load(&ours[i], exports)
		if err != nil {
			t.Errorf("%s: %v", ours[i].ImportPath, err)
			continue
		}
		for _, f := range Check(p) {
			t.Error(strings.TrimPrefix(f.String(), root+"/"))
		}
		for name, source := range p.Sources {
			if formatted, err := format.Source([]byte(source)); err != nil || string(formatted) != source {
				t.Errorf("%s is not formatted: run gofmt -w", strings.TrimPrefix(name, root+"/"))
			}
		}
	}
}

func command(dir, name string, args ...string) ([]byte, error) {
	cmd := exec.Command(name, args...)
	cmd.Dir = dir
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, errors.New(stderr.String() + err.Error())
	}
	return out, nil
}

// load parses a package with its tests, and type-checks the part that is no test.
func load(l *listed, exports map[string]string) (*Package, error) {
	p := &Package{Folder: strings.TrimPrefix(strings.TrimPrefix(l.ImportPath, "odradek"), "/"), Files: token.NewFileSet(), Sources: map[string]string{}}
	var checked []*ast.File
	for i, names := range [][]string{l.GoFiles, l.TestGoFiles, l.XTestGoFiles} {
		for _, name := range names {
			path := filepath.Join(l.Dir, name)
			source, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			f, err := parser.ParseFile(p.Files, path, source, parser.ParseComments)
			if err != nil {
				return nil, err
			}
			p.Syntax, p.Sources[path] = append(p.Syntax, f), string(source)
			if i == 0 {
				checked = append(checked, f)
			}
		}
	}
	return p, typeCheck(p, checked, exports)
}

func typeCheck(p *Package, files []*ast.File, exports map[string]string) error {
	p.Types = &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}}
	lookup := func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) }
	config := types.Config{Importer: importer.ForCompiler(p.Files, "gc", lookup)}
	_, err := config.Check(p.Folder, p.Files, files, p.Types)
	return err
}

// TestRulesCanBeBroken shows each rule broken by a small file, so that none of them is a check that cannot fail.
func TestRulesCanBeBroken(t *testing.T) {
	cases := []struct{ name, folder, source, rule string }{
		{"clock", "core", `package x; import "time"; var _ = errNow(time.Now()); func errNow(time.Time) error { return nil }`, "pure package must not import time"},
		{"random", "core/record", `package x; import _ "math/rand"`, "must not import math/rand"},
		{"lock", "net/wire", `package x; import _ "sync"`, "must not import sync"},
		{"disk from core", "core", `package x; import _ "odradek/disk/segment"`, "core must not import disk/segment"},
		{"cluster from scenario", "sim/scenario", `package x; import _ "odradek/sim/cluster"`,
			"sim/scenario must not import sim/cluster"},
		{"inject from cluster", "sim/cluster", `package x; import _ "odradek/sim/inject"`,
			"sim/cluster must not import sim/inject"},
		{"workload from inject", "sim/inject", `package x; import _ "odradek/sim/workload"`,
			"sim/inject must not import sim/workload"},
		{"sim from workload", "sim/workload", `package x; import _ "odradek/sim"`, "sim/workload must not import sim"},
		{"node from sim", "sim", `package x; import _ "odradek/node/runtime"`, "sim must not import node/runtime"},
		{"impure from pure", "disk/segment", `package x; import _ "odradek/disk/vfs/osfs"`, "only pure packages"},
		{"client from node", "node/admin", `package x; import _ "odradek/clientlib"`, "point downward"},
		{"admin from services", "internal/services/registry", `package x; import _ "odradek/internal/admin/cli/table"`,
			"point downward"},
		{"services from base", "internal/base/idle", `package x; import _ "odradek/internal/services/healing"`,
			"point downward"},
		{"admin from the client", "clientlib/moves", `package x; import _ "odradek/internal/admin/queues"`,
			"point downward"},
		{"services from the client", "clientlib", `package x; import _ "odradek/internal/services/registry"`,
			"point downward"},
		{"testkit from admin", "internal/admin/cli", `package x; import _ "odradek/internal/testkit/need"`,
			"point downward"},
		{"testkit from node", "node/runtime", `package x; import _ "odradek/internal/testkit/allocs"`,
			"point downward"},
		{"testkit through a test library", "clientlib/schema", `package x; import _ "odradek/` + formatTests + `"`,
			"only tests import a test library"},
		{"layout of internal", "internal/extras", "package x", "not in the table of packages"},
		{"store from network", "net/tcp", `package x; import _ "odradek/disk/store"`, "point downward"},
		{"machine to machine", "core/replica/partition", `package x; import _ "odradek/core/cluster/quorum"`,
			"machines of core know only what lies below"},
		{"core without carrying it", "disk/segment", `package x; import _ "odradek/core"`, "disk/segment must not import core: only its carriers do"},
		{"upwards in core", "core/record", `package x; import _ "odradek/core/image"`, "machines of core know only what lies below"},
		{"ours in the judges", "linearizability", `package x; import _ "odradek/core"`, "linearizability must not import core"},
		{"goroutine", "core", "package x; func f() { go f() }", "no goroutine"},
		{"select", "disk/segment", "package x; func f() { select {} }", "no select"},
		{"channel", "core", "package x; type t chan int", "no channel"},
		{"float", "core", "package x; func f(a, b int) int { x := 0.5; return int(x) }", "floating-point"},
		{"float by inference", "core", `package x; import "math"; func f() bool { return math.Inf(1) == math.NaN() }`, "floating-point"},
		{"address", "core", `package x; import "fmt"; func f(p *int) string { return fmt.Sprintf("%p", p) }`, "no %p"},
		{"map order", "core", "package x; type m map[int]int; func f(v m) { for range v { return } }", "range over a map"},
		{"state", "core", "package x; var counter int", "neither a table nor an error"},
		{"state by function", "core", "package x; var now = func() int { return 1 }", "neither a table nor an error"},
		{"length", "node", "package x; func f() {\n" + strings.Repeat("\tf()\n", 70) + "}", "has 72 lines"},
		{"doors", "core", `package x; import "odradek/core/logdir"; func f(l *logdir.Dirs) { l.Dirs[0].Failed = true }`, "must not change Failed, which is core/logdir's"},
		{"doors of an element", "core/roles/leader",
			`package x; import "odradek/core/replica"
			func f(l *replica.Logs) { delete(l.Replicas, l.LocalChanges[0]) }`,
			"must not change Replicas"},
		{"layout", "extras", "package x", "not in the table of packages"},
	}
	exports := standardExports(t)
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			found := checkSource(t, c.folder, c.source, exports)
			if len(found) == 0 || !strings.Contains(found[0].String(), c.rule) {
				t.Fatalf("found %v, want %q", found, c.rule)
			}
		})
	}
	allowed := "package x; type m map[int]int; func f(v m) (n int) {\n\tfor range v { // any order: they are only counted\n\t\tn++\n\t}\n\treturn n\n}"
	shared := `package x; import "odradek/core/env"; func f(e *env.Env) { e.Active = true }`
	for _, source := range []string{allowed, shared} {
		if found := checkSource(t, "core", source, exports); len(found) != 0 {
			t.Fatalf("an allowed file was found wrong: %v", found)
		}
	}
}

func TestPlainSwitchIsExemptFromTheLengthLimit(t *testing.T) {
	calls := func(n int) string { return strings.Repeat("f(v)\n", n) }
	plainCases := strings.Repeat("case nil:\n"+calls(maxPlainCase-1), maxFunction)
	plain := "switch v {\n" + plainCases + "}\n"
	exports := standardExports(t)
	for name, c := range map[string]struct {
		body    string
		tooLong bool
	}{
		"plain switch":               {plain, false},
		"plain type switch":          {"switch v.(type) {\n" + plainCases + "}\n", false},
		"plain switch in a loop":     {"for {\n" + plain + "}\n", false},
		"one long case":              {"switch v {\n" + plainCases + "default:\n" + calls(maxPlainCase) + "}\n", true},
		"other lines at the limit":   {plain + calls(maxFunction-3), false},
		"other lines over the limit": {plain + calls(maxFunction-2), true},
	} {
		found := checkSource(t, "node", "package x; func f(v any) {\n"+c.body+"}", exports)
		if tooLong := len(found) > 0; tooLong != c.tooLong {
			t.Errorf("%s: found %v, want a finding: %t", name, found, c.tooLong)
		}
	}
}

func checkSource(t *testing.T, folder, source string, exports map[string]string) []Finding {
	p := &Package{Folder: folder, Files: token.NewFileSet(), Sources: map[string]string{"x.go": source}}
	f, err := parser.ParseFile(p.Files, "x.go", source, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	p.Syntax = []*ast.File{f}
	_ = typeCheck(p, p.Syntax, exports) // imports of ours do not resolve here; what was typed before suffices
	return Check(p)
}

func standardExports(t *testing.T) map[string]string {
	out, err := command(".", "go", "list", "-export", "-f", "{{.ImportPath}} {{.Export}}", "-deps", "math", "fmt", "time", "math/rand", "sync",
		"odradek/core/logdir", "odradek/core/replica")
	if err != nil {
		t.Fatal(err)
	}
	exports := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exports[path] = file
	}
	return exports
}
