package modeltest

import (
	"flag"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"runtime/debug"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/contract"
)

var traceFiles = flag.Bool("trace-files", false, "print each file operation among the steps of a failure")

func TestMain(m *testing.M) {
	if os.Getenv("RAPID_CHECKS") == "" {
		_ = flag.Set("rapid.checks", "500") // The command line is parsed later, and overrides this.
		_ = flag.Set("rapid.seed", "1")     // Each run has the same cases. scripts/properties tries new ones.
	}
	debug.SetGCPercent(1000) // Cases leave much garbage and keep almost nothing.
	os.Exit(m.Run())
}

// script is one case. Each step is the seed of one action, so rapid shrinks a failure by removing steps.
type script struct {
	Settings uint64
	Steps    [][]uint64 // nested, because rapid's slices have only about five elements
}

var scripts = rapid.Custom(func(t *rapid.T) script {
	steps := rapid.SliceOfN(rapid.SliceOf(rapid.Uint64()), 2, 12)
	// The sum is less biased towards small numbers than one draw.
	seed := rapid.Uint64().Draw(t, "settings") + rapid.Uint64().Draw(t, "more settings")<<24
	return script{seed, steps.Draw(t, "steps")}
})

func TestModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { run(t, scripts.Draw(t, "script"), new(generated)) })
}

// generated records the kinds of operations and jobs that cases have issued.
type generated struct{ ops, jobs [256]bool }

func TestEveryKindIsGenerated(t *testing.T) {
	var seen generated
	ops, jobs := countConstants(t, "DiskKind"), countConstants(t, "JobKind")
	missing := func() (lacksOps []contract.DiskKind, lacksJobs []contract.JobKind) {
		for kind := 1; kind <= max(ops, jobs); kind++ {
			if kind <= ops && !seen.ops[kind] {
				lacksOps = append(lacksOps, contract.DiskKind(kind))
			}
			if kind <= jobs && !seen.jobs[kind] {
				lacksJobs = append(lacksJobs, contract.JobKind(kind))
			}
		}
		return lacksOps, lacksJobs
	}
	for seed := range 500 {
		run(quiet{t}, scripts.Example(seed), &seen)
		if ops, jobs := missing(); ops == nil && jobs == nil {
			return
		}
	}
	lacksOps, lacksJobs := missing()
	t.Errorf("the model generates no DiskKind %v and no JobKind %v: add an action for each", lacksOps, lacksJobs)
}

type quiet struct{ *testing.T }

func (quiet) Logf(string, ...any) {}

// countConstants reads the source, so that a new kind fails the test until the model generates it.
func countConstants(t *testing.T, kind string) int {
	file, err := parser.ParseFile(token.NewFileSet(), "../../../core/contract/effects.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, decl := range file.Decls {
		if group, ok := decl.(*ast.GenDecl); ok && group.Tok == token.CONST {
			if name, ok := group.Specs[0].(*ast.ValueSpec).Type.(*ast.Ident); ok && name.Name == kind {
				return len(group.Specs)
			}
		}
	}
	t.Fatalf("package contract has no constants of type %s", kind)
	return 0
}
