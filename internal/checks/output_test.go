package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestReadOutputOfGoTest reads what the installed toolchain prints.
func TestReadOutputOfGoTest(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":           "module sample\n",
		"broken/x_test.go": "package x\nvar _ = undeclared\n",
		"x_test.go": `package x
import ("os"; "strings"; "testing")
func TestPass(t *testing.T) { t.Log("harmless"); t.Run("sub", func(*testing.T) {}) }
func TestSkip(t *testing.T) { t.Log("earlier"); t.Skip("no \"kcat\"") }
func TestFail(t *testing.T) { t.Error("lost a record"); t.Log(strings.Repeat("node log\n", 200)) }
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
	o := readOutput(string(raw))
	if o.passed != 2 || o.failed < 1 || !slices.Equal(o.skips, []skip{{"TestSkip", `no "kcat"`}}) {
		t.Errorf("%d passed, %d failed, skipped %q\n%s", o.passed, o.failed, o.skips, raw)
	}
	for _, want := range []string{"undeclared", "lost a record", "last words"} {
		if !strings.Contains(o.failures, want) {
			t.Errorf("the failures lack %q:\n%s", want, o.failures)
		}
	}
	excerpt := o.excerpt()
	if !strings.Contains(excerpt, "lost a record") || strings.Count(excerpt, "\n") > excerptLines+excerptMessages+1 {
		t.Errorf("the excerpt is too long, or lacks the test's message:\n%s", excerpt)
	}
	if strings.Contains(o.failures, "harmless") || !strings.Contains(o.text, "harmless") {
		t.Errorf("the output of a passing test belongs only in the whole text:\n%s", o.text)
	}
}
