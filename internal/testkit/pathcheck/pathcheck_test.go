package pathcheck

import (
	"fmt"
	"regexp"
	"slices"
	"testing"
)

// recorder collects the failures that a check reports.
type recorder struct {
	*testing.T
	failures []string
}

func (r *recorder) Errorf(format string, args ...any) {
	r.failures = append(r.failures, fmt.Sprintf(format, args...))
}

func (r *recorder) expectStale(entries ...string) {
	r.Helper()
	var want []string
	for _, entry := range entries {
		want = append(want, "list: "+entry+" matches no file")
	}
	if !slices.Equal(r.failures, want) {
		r.T.Errorf("got %q, want %q", r.failures, want)
	}
}

func TestPaths(t *testing.T) {
	r := &recorder{T: t}
	Paths(r, "list", "go.mod", "core", "./core/...", "core/*/*.go", "cor", "core/*.rs", "./core/gone/...", "[")
	r.expectStale("cor", "core/*.rs", "./core/gone/...", "[")
}

func TestPatternChecksEachAlternative(t *testing.T) {
	r := &recorder{T: t}
	Pattern(r, "list", regexp.MustCompile(`^(core|net)/(api|wire)/|^go\.(mod|sum)$|nonesuch`))
	r.expectStale(`\Anet/api/`, `\Acore/wire/`, "nonesuch")
}

func TestMentions(t *testing.T) {
	r := &recorder{T: t}
	Mentions(r, "list", "See core/api. Run go test ./core/... ./net/gone (disk/gone.go) $tree/sim/x sim/$name a/b")
	Mentions(r, "list", "grep -e ^odradek/core/api -e ^odradek/core/gone")
	r.expectStale("./net/gone", "disk/gone.go", "core/gone")
}

func TestFunctions(t *testing.T) {
	r := &recorder{T: t}
	Functions(r, "list", "core", "newParts", "(*Core).Step", "Step", "(*Core).Ste")
	want := []string{"list: no file of core declares Step", "list: no file of core declares (*Core).Ste"}
	if !slices.Equal(r.failures, want) {
		t.Errorf("got %q, want %q", r.failures, want)
	}
}
