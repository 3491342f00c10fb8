package main

import "testing"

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
