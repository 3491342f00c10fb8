package compaction

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/bench/steady"
)

// The watcher must see file operations, and the timeline must list them next to the concurrent produce requests.
func TestTimeline(t *testing.T) {
	dir := t.TempDir()
	w, err := watch(dir)
	if err != nil {
		t.Fatal(err)
	}
	start := time.Now()
	made, named := filepath.Join(dir, "0042.log.cleaned"), filepath.Join(dir, "0042.log")
	for _, err := range []error{os.WriteFile(made, nil, 0o600), os.Rename(made, named), os.Remove(named)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	r := Result{Steps: w.end(), Busy: &steady.Produces{}}
	var text strings.Builder
	if err := r.Timeline(&text); err != nil || text.Len() > 0 {
		t.Errorf("want an empty timeline without produce requests: %v, %q", err, text.String())
	}
	for i := range 1000 {
		r.Busy.All = append(r.Busy.All, steady.Answered{At: start, Took: time.Duration(i) * time.Millisecond})
	}
	if err := r.Timeline(&text); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"made 42.log.cleaned", "renamed 42.log", "removed 42.log", "990ms", "999ms"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("%q is not in the timeline:\n%s", want, text.String())
		}
	}
}
