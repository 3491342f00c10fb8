package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A Linux-only identifier is reported for other platforms, both in a function body and in a test.
func TestFindsWhatAnotherSystemLacks(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"go.mod": "module x\ngo 1.26\n", // any order
		"x.go":      "package x\nimport \"syscall\"\nfunc f() { syscall.Fdatasync(1) }\n",
		"x_test.go": "package x\nimport \"syscall\"\nfunc g() { _ = syscall.EPOLLIN }\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("GOOS", "linux")
	if err := check(dir, []string{"."}); err != nil {
		t.Error(err)
	}
	t.Setenv("GOOS", "darwin")
	if output := fmt.Sprint(check(dir, []string{"."})); !strings.Contains(output, "Fdatasync") ||
		!strings.Contains(output, "EPOLLIN") {
		t.Error(output)
	}
}
