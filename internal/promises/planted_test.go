package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// scripts/promises -planted takes many minutes to reach a change that no longer applies.
func TestPlantedChangesApply(t *testing.T) {
	for _, p := range plants {
		for _, e := range p.edits {
			path := filepath.Join("../..", e.path)
			files, _ := filepath.Glob(filepath.Join(path, "*.go")) // the pattern is valid
			found := false
			for _, file := range append(files, path) {
				text, err := os.ReadFile(file)
				found = found || err == nil && strings.Contains(string(text), e.old)
			}
			if !found {
				t.Errorf("%s: %s no longer contains %q; update the planted change", p.name, e.path, e.old)
			}
		}
	}
}
