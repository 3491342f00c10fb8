//go:build linux

package cli

import (
	"os"
	"path/filepath"
	"testing"

	"odradek/core/config"
	"odradek/node/runtime"
)

// Two names of one file are what a disk that ignores case shows.
func TestDiskThatIgnoresCase(t *testing.T) {
	dir := t.TempDir()
	o := runtime.Options{Paths: []string{dir}}
	file := filepath.Join(dir, "meta.properties")
	if err := os.WriteFile(file, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if mindCase(&o); len(o.Config) != 0 {
		t.Fatalf("a disk that tells cases apart gets %v", o.Config)
	}
	if err := os.Link(file, filepath.Join(dir, "META.PROPERTIES")); err != nil {
		t.Fatal(err)
	}
	if mindCase(&o); len(o.Config) != 1 || o.Config[0].Key != config.IgnoreCase {
		t.Fatalf("a disk that does not gets %v", o.Config)
	}
}
