package main

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

// newModule returns a module with the project's dependencies, and one test in each of three packages.
func newModule(t *testing.T) string {
	root, files := t.TempDir(), map[string]string{}
	for _, name := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile("../../../" + name)
		if err != nil {
			t.Fatal(err)
		}
		files[name] = string(text)
	}
	for dir, condition := range map[string]string{"right": "false", "wrong": "n%7 == 5", "skips": "true"} {
		files[dir+"/a_test.go"] = `package a
			import ("testing"; "pgregory.net/rapid")
			func TestNumbers(t *testing.T) {
				if "` + dir + `" == "skips" { t.Skip() }
				rapid.Check(t, func(t *rapid.T) {
					if n := rapid.Uint().Draw(t, "n"); ` + condition + ` { t.Fatalf("the number is %d", n) }
				})
			}`
	}
	for name, text := range files {
		name = filepath.Join(root, name)
		if os.MkdirAll(filepath.Dir(name), 0o755) != nil || os.WriteFile(name, []byte(text), 0o644) != nil {
			t.Fatal("cannot write", name)
		}
	}
	return root
}

func TestVerdicts(t *testing.T) {
	need.Slow(t)
	root := newModule(t)
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"./right/... --for 0 --jobs 1", 0, "100 cases  right.TestNumbers\n1 passed, 0 failed, 0 skipped"},
		{"--for 0 skips", 2, "No verdict: every test was skipped"},
		{"righ", 2, `"righ" has no generated test`},
		{"--jobs 0", 2, "--jobs must be at least 1"},
		{"--for 10", 2, `invalid value "10"`},
	} {
		var out strings.Builder
		if code := run(t.Context(), root, strings.Fields(c.args), &out); code != c.code ||
			!strings.Contains(out.String(), c.want) {
			t.Errorf("%s: exit code %d, want %d and %q in:\n%s", c.args, code, c.code, c.want, &out)
		}
	}
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()
	if code := run(interrupted, root, []string{"right"}, t.Output()); code != 2 {
		t.Errorf("an interrupted run has the exit code %d", code)
	}
}

func TestPrintedCommandRepeatsTheFailure(t *testing.T) {
	need.Slow(t)
	root := newModule(t)
	var out strings.Builder
	// A failed test gets no further turn, so the run does not last an hour.
	code := run(t.Context(), root, []string{"--for", "1h", "wrong", "skips"}, &out)
	if code != 1 || !strings.HasSuffix(out.String(), "0 passed, 1 failed, 1 skipped\n") {
		t.Fatalf("exit code %d after:\n%s", code, &out)
	}
	repeat := exec.Command("sh", "-c", regexp.MustCompile(`(?m)^  go test .*`).FindString(out.String()))
	repeat.Dir = root
	again, err := repeat.CombinedOutput()
	failure := regexp.MustCompile(`failed after \d+ tests: the number is \d+`)
	if first := failure.FindString(out.String()); err == nil || first == "" || first != string(failure.Find(again)) {
		t.Errorf("the first run printed:\n%s\nIts repetition printed:\n%s", &out, again)
	}
}
