package main

import (
	"slices"
	"strings"
	"testing"

	"odradek/internal/checks/table"
)

// TestPlantedChangesApply checks that each mutation of scripts/compat -planted still applies to the source. The
// script itself would take many minutes to find that out.
func TestPlantedChangesApply(t *testing.T) {
	for _, p := range plants {
		for _, e := range p.edits {
			if _, err := e.matches("../.."); err != nil {
				t.Errorf("%s: %v", p.name, err)
			}
		}
	}
}

func TestEveryPlantedChangeHasARow(t *testing.T) {
	for _, p := range plants {
		runs := func(c table.Check) bool {
			return strings.Contains(c.Command, "compat -planted") &&
				slices.Contains(strings.Fields(strings.ReplaceAll(c.Command, ";", " ")), p.check)
		}
		if !slices.ContainsFunc(table.All(), runs) {
			t.Errorf("%s: no row of internal/checks/table plants the changes of the check %s", p.name, p.check)
		}
	}
}
