package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/internal/checks/table"
)

// TestPlantedChangesApply checks that each mutation of scripts/promises -planted still applies to the source. The
// script itself would take many minutes to find that out.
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

func TestEveryPlantedChangeHasARow(t *testing.T) {
	for _, p := range plants {
		runs := func(c table.Check) bool {
			return strings.Contains(c.Command, "promises -planted") &&
				slices.Contains(strings.Fields(strings.ReplaceAll(c.Command, ";", " ")), p.check)
		}
		if !slices.ContainsFunc(table.All(), runs) {
			t.Errorf("%s: no row of internal/checks/table plants the changes of the check %s", p.name, p.check)
		}
	}
}
