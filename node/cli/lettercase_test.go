//go:build linux

package cli

import (
	"os"
	"path/filepath"
	"testing"

	"odradek/core/config"
	"odradek/node/runtime"
)

// A hard link with an upper-case name simulates a case-insensitive file system.
func TestDiskThatIgnoresCase(t *testing.T) {
	dir := t.TempDir()
	o := runtime.Options{Paths: []string{dir}}
	file := filepath.Join(dir, "meta.properties")
	if err := os.WriteFile(file, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if detectCaseInsensitiveDirs(&o); len(o.Config) != 0 {
		t.Fatalf("a case-sensitive file system got %v", o.Config)
	}
	if err := os.Link(file, filepath.Join(dir, "META.PROPERTIES")); err != nil {
		t.Fatal(err)
	}
	if detectCaseInsensitiveDirs(&o); len(o.Config) != 1 || o.Config[0].Key != config.IgnoreCase {
		t.Fatalf("a case-insensitive file system got %v", o.Config)
	}
}
