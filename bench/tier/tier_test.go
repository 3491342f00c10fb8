package tier

import (
	"io"
	"testing"

	"odradek/bench/target"
	"odradek/internal/testkit/need"
)

func TestUploadsMeetTheirTargets(t *testing.T) {
	need.Long(t)
	dir := t.TempDir()
	binary, err := target.Build(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	plan := &Plan{Binary: binary, Dir: dir, Rounds: 1, Only: "uploads", Files: true}
	results, err := Run(t.Context(), plan, io.Discard)
	if err != nil || len(results) != 4 {
		t.Fatalf("got %d results, %v", len(results), err)
	}
	for _, r := range results {
		if r.Missed() || !(r.Value > 0) {
			t.Errorf("%+v", r)
		}
	}
}

func TestVerdict(t *testing.T) {
	for want, r := range map[string]Result{"≤ 2": {Value: 2.004, Limit: 2}, "≤ 2, MISSED": {Value: 2.01, Limit: 2},
		"-": {Value: 9, Limit: noTarget}} {
		if got := r.Verdict(); got != want {
			t.Errorf("%+v: got %q, want %q", r, got, want)
		}
	}
}
