package archtest

import (
	"io/fs"
	"os"
	"slices"
	"testing"
)

func TestMainIsTheOnlyGoFileInTheRoot(t *testing.T) {
	names, err := fs.Glob(os.DirFS("../.."), "*.go")
	if err != nil || !slices.Equal(names, []string{"main.go"}) {
		t.Errorf("the root has the Go files %v (%v), want only main.go; use internal/admin/commands", names, err)
	}
}
