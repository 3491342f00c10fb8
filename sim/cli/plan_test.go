package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"odradek/sim/cli/search"
)

func TestTimedSearchContinuesFromItsFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "coverage.json")
	var next uint64
	for night, seeds := range []string{"--seeds=0-99", "--seeds="} {
		out, err := run("--for=1ns", "--profile=brief", "--shadow=false", "--coverage-file", path, seeds)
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

func TestProgramNameCanBeRunAgain(t *testing.T) {
	for path, want := range map[string]string{"./broken": "./broken", "/a b/odradek": "'/a b/odradek'",
		"/tmp/go-build12/b001/exe/odradek": "go run .", "/c/go-build/3f/3f0a-d/planted": "go run ./sim/planted"} {
		if got := programName(path); got != want {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}
}
