package cli

import (
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/sim/cli/search"
	"odradek/sim/scenario"
)

func TestTimedSearchContinuesFromItsFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "coverage.json")
	var next uint64
	for night := range 2 {
		out, err := run("--for=1ns", "--profile=brief", "--shadow=false", "--coverage-file", path, "--seeds=0-99")
		if err != nil || strings.Count(out, "\n") > 5 || !strings.Contains(out, "\n1 seeds, 0 failed") {
			t.Fatal(err, out)
		}
		v, err := search.Load(path)
		if err != nil || v.Traits["profile brief"].Runs != uint(night+1) || v.NextSeed <= next || v.NextSeed > 99 {
			t.Fatalf("night %d: %v, %+v", night, err, v)
		}
		next = v.NextSeed
	}
}

func TestSearchesFromOneFileRunDifferentSeeds(t *testing.T) {
	f := &flags{drawn: scenario.Standard, length: time.Hour, coverageFile: filepath.Join(t.TempDir(), "coverage.json")}
	const saved = `{"format":1,"nextSeed":7,"traits":{},"marks":{}}`
	if err := os.WriteFile(f.coverageFile, []byte(saved), 0o600); err != nil {
		t.Fatal(err)
	}
	var seeds [2]uint64
	for i := range seeds {
		p, err := f.planSearch(&search.Range{Last: math.MaxUint64})
		if err != nil {
			t.Fatal(err)
		}
		seeds[i], _ = p.Next()
	}
	if seeds[0] == seeds[1] {
		t.Errorf("both searches run seed %d", seeds[0])
	}
}

func TestProgramNameCanBeRunAgain(t *testing.T) {
	for path, want := range map[string]string{"./broken": "./broken", "/a b/odradek": "'/a b/odradek'",
		"/tmp/go-build12/b001/exe/odradek": "go run .", "/c/go-build/3f/3f0a-d/planted": "go run ./sim/planted"} {
		if got := programName(path); got != want {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}
}
