package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

// TestReadOutputOfGoTest reads what the installed toolchain prints.
func TestReadOutputOfGoTest(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":           "module sample\ngo 1.22\n",
		"broken/x_test.go": "package x\nvar _ = undeclared\n",
		"x_test.go": `package x
import ("os"; "strings"; "testing")
func TestPass(t *testing.T) { t.Log("harmless"); t.Run("sub", func(*testing.T) {}) }
func TestSkip(t *testing.T) { t.Log("earlier"); t.Skip("no \"kcat\"") }
func TestTool(t *testing.T) { t.Cleanup(func() { t.Log("node stopped") }); t.Skip("missing prerequisite: kcat") }
func TestFail(t *testing.T) { for range 25 { t.Log("step") }; t.Error("lost a record")
	t.Log(strings.Repeat("node log\n", 200)) }
func TestExit(t *testing.T) { println("last words"); os.Exit(7) }
`} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.Command("go", "test", "-json", "-vet=off", "./...")
	cmd.Dir = dir
	raw, _ := cmd.CombinedOutput()
	var text strings.Builder
	o, err := readOutput(bytes.NewReader(raw), &text)
	skips := []skip{{"TestSkip", `no "kcat"`}, {"TestTool", need.MissingPrefix + "kcat"}}
	if err != nil || o.passed != 2 || o.failed < 1 || !slices.Equal(o.skips, skips) {
		t.Errorf("%v: %d passed, %d failed, skipped %q\n%s", err, o.passed, o.failed, o.skips, raw)
	}
	excerpt := o.failures.String()
	for _, want := range []string{"undeclared", "lost a record", "last words"} {
		if !strings.Contains(excerpt, want) {
			t.Errorf("the excerpt lacks %q:\n%s", want, excerpt)
		}
	}
	if strings.Count(excerpt, "\n") > excerptLines+excerptMessages+1 || strings.Contains(excerpt, "harmless") {
		t.Errorf("the excerpt is too long, or has the output of a passing test:\n%s", excerpt)
	}
	if !strings.Contains(text.String(), "harmless") {
		t.Errorf("the whole text lacks the output of a passing test:\n%s", &text)
	}
	if got := o.missingTests([]string{"TestPass", "sample.TestPass", "other.TestPass"}); len(got) != 1 {
		t.Errorf("these tests are missing: %q, want only other.TestPass", got)
	}
}

func TestLargeOutputIsNotKeptInMemory(t *testing.T) {
	line := strings.Repeat("x", 3*maxLineBytes)
	raw := line + strings.Repeat("\n  a_test.go:1: a message", 1000) + line
	var text strings.Builder
	o, err := readOutput(strings.NewReader(raw), &text)
	if err != nil || text.String() != raw {
		t.Errorf("%v; the text has %d of %d bytes", err, text.Len(), len(raw))
	}
	if size := len(o.failures.String()); size > (excerptLines+excerptMessages+1)*(excerptColumns+3) {
		t.Errorf("the excerpt has %d bytes", size)
	}
}
